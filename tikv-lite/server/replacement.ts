/**
 * Atomically replaces a standalone store and its PD data, so that a crash leaves either the old or the new store.
 *
 * The new store is built in `next.new/` under the data directory and is committed by renaming that to `next/`. The next
 * open moves it into place. During the move there is no `STORE` file, so a mixture of both is never opened as a store.
 */

import { type Disk, DiskError } from '../../base/index.ts';
import { takeLock } from '../raftstore/open-store.ts';

const READY = 'next';
const UNFINISHED = 'next.new';
const IDENTITY = 'STORE';
const PARTS = ['raft', 'kv'];

/** `make` creates a store in the given directory. The caller must hold the directory lock. */
export async function makeReplacement(
  disk: Disk,
  directory: string,
  make: (place: string) => Promise<void>,
): Promise<void> {
  const place = `${directory}/${UNFINISHED}`;
  await disk.remove(place);
  await make(place);
  await disk.remove(`${directory}/${READY}`);
  await disk.rename(place, `${directory}/${READY}`);
  await disk.syncDirectory(directory);
}

/** Moves a pending replacement into place. Rejects with StoreError 'locked' while the old store is in use. */
export async function takeReplacement(disk: Disk, directory: string, pdDirectory: string): Promise<void> {
  if (!(await isPresent(disk, directory))) return;
  const lock = await takeLock(disk, directory);
  try {
    await disk.remove(`${directory}/${UNFINISHED}`);
    const place = `${directory}/${READY}`;
    const names = await namesIn(disk, place);
    if (names.includes(IDENTITY)) await move(disk, place, names, { directory, pdDirectory });
    await disk.remove(place);
  } finally {
    await lock.release();
  }
}

/** Returns whether the directory has a finished or unfinished replacement. */
async function isPresent(disk: Disk, directory: string): Promise<boolean> {
  return (await namesIn(disk, directory)).some((name) => name === READY || name === UNFINISHED);
}

async function move(
  disk: Disk,
  place: string,
  names: readonly string[],
  { directory, pdDirectory }: { readonly directory: string; readonly pdDirectory: string },
): Promise<void> {
  await disk.remove(`${directory}/${IDENTITY}`);
  await disk.syncDirectory(directory);
  for (const part of PARTS.filter((name) => names.includes(name))) {
    await disk.remove(`${directory}/${part}`);
    await disk.rename(`${place}/${part}`, `${directory}/${part}`);
  }
  // Move the files one by one, because the directory may contain a lock file that is in use.
  await disk.makeDirectory(pdDirectory);
  for (const name of await namesIn(disk, `${place}/pd`)) {
    await disk.rename(`${place}/pd/${name}`, `${pdDirectory}/${name}`);
  }
  await disk.syncDirectory(pdDirectory);
  await disk.syncDirectory(directory);
  await disk.rename(`${place}/${IDENTITY}`, `${directory}/${IDENTITY}`);
  await disk.syncDirectory(directory);
}

/** Returns an empty list if the directory does not exist. */
export async function namesIn(disk: Disk, directory: string): Promise<readonly string[]> {
  try {
    return await disk.list(directory);
  } catch (error) {
    if (error instanceof DiskError && error.code === 'ENOENT') return [];
    throw error;
  }
}
