/**
 * Atomically replaces a standalone store and its PD data, so that a crash leaves either the old or the new store.
 *
 * The new store is built in `next.new/` under the data directory and is committed by renaming that to `next/`. The next
 * open moves it into place. During the move there is no `STORE` file, so a mixture of both is never opened as a store.
 */

import type { Disk } from '../../base/index.ts';
import { listFileNames } from '../leveldb/recovery/stored-files.ts';
import { acquireDirectoryLock } from '../raftstore/open-store.ts';

const READY_DIRECTORY = 'next';
const STAGING_DIRECTORY = 'next.new';
const STORE_IDENTITY_FILE = 'STORE';
const STORE_SUBDIRECTORIES = ['raft', 'kv'];

/** `make` creates a store in the given directory. The caller must hold the directory lock. */
export async function stageReplacementStore(
  disk: Disk,
  directory: string,
  make: (place: string) => Promise<void>,
): Promise<void> {
  const place = `${directory}/${STAGING_DIRECTORY}`;
  await disk.remove(place);
  await make(place);
  await disk.remove(`${directory}/${READY_DIRECTORY}`);
  await disk.rename(place, `${directory}/${READY_DIRECTORY}`);
  await disk.syncDirectory(directory);
}

/** Moves a pending replacement into place. Rejects with StoreError 'locked' while the old store is in use. */
export async function installReplacementStore(disk: Disk, directory: string, pdDirectory: string): Promise<void> {
  const present = await listFileNames(disk, directory);
  if (!present.includes(READY_DIRECTORY) && !present.includes(STAGING_DIRECTORY)) return;
  const lock = await acquireDirectoryLock(disk, directory);
  try {
    await disk.remove(`${directory}/${STAGING_DIRECTORY}`);
    const place = `${directory}/${READY_DIRECTORY}`;
    const names = await listFileNames(disk, place);
    if (names.includes(STORE_IDENTITY_FILE)) await move(disk, names, directory, pdDirectory);
    await disk.remove(place);
  } finally {
    await lock.release();
  }
}

async function move(disk: Disk, names: readonly string[], directory: string, pdDirectory: string): Promise<void> {
  const place = `${directory}/${READY_DIRECTORY}`;
  await disk.remove(`${directory}/${STORE_IDENTITY_FILE}`);
  await disk.syncDirectory(directory);
  for (const part of STORE_SUBDIRECTORIES.filter((name) => names.includes(name))) {
    await disk.remove(`${directory}/${part}`);
    await disk.rename(`${place}/${part}`, `${directory}/${part}`);
  }
  // Move the files one by one, because the directory may contain a lock file that is in use.
  await disk.makeDirectory(pdDirectory);
  for (const name of await listFileNames(disk, `${place}/pd`)) {
    await disk.rename(`${place}/pd/${name}`, `${pdDirectory}/${name}`);
  }
  await disk.syncDirectory(pdDirectory);
  await disk.syncDirectory(directory);
  await disk.rename(`${place}/${STORE_IDENTITY_FILE}`, `${directory}/${STORE_IDENTITY_FILE}`);
  await disk.syncDirectory(directory);
}
