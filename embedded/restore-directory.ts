/** Writes the contents of a snapshot into a data directory. */

import { join } from 'node:path';
import { realEnv, runtime, unavailableInBrowser } from '../base/index.ts';
import { copyToDirectory, type MemoryEngine, refuseForeignDirectory } from '../tikv-lite/index.ts';
import { embeddedEnv } from './environment.ts';
import { compacted } from './snapshot-compaction.ts';

const { disk } = realEnv;

/**
 * Stages `data` to replace the directory's contents the next time that it is opened, regardless of what the open
 * database does.
 */
export async function stageReplacement(dataDir: string, data: MemoryEngine): Promise<void> {
  if (runtime === 'browser') throw unavailableInBrowser('dataDir');
  return copyToDirectory(embeddedEnv({ disk }).storage, await compacted(data), dataDir);
}

/** Initializes a directory with `data`, unless it already holds a database. */
export async function initializeDirectory(dataDir: string, data: MemoryEngine): Promise<void> {
  await refuseForeignDirectory(disk, dataDir);
  await disk.makeDirectory(dataDir);
  const lock = await disk.lock(join(dataDir, 'LOCK'));
  try {
    const identities = ['STORE', 'next/STORE'].map((path) => disk.readFile(join(dataDir, path)));
    if ((await Promise.all(identities)).every((identity) => identity === undefined))
      await stageReplacement(dataDir, data);
  } finally {
    await lock.release();
  }
}
