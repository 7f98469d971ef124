/**
 * Reads snapshot files of the older format 1. Such a file contains all files of a store, including its Raft log. The
 * log may hold writes that are not yet in the saved key-value pairs, so it must be replayed.
 */

import { type FileImage, type Key, type KvPair, MemoryDisk, withResource } from '../base/index.ts';
import { copyInMemory, MemoryEngine, openStandaloneStore } from '../tikv-lite/index.ts';
import { embeddedEnv } from './environment.ts';

export interface ContentsWithLog {
  readonly files?: readonly { readonly path: string; readonly size: number; readonly pages: readonly number[] }[];
  readonly pairs: number;
}

const DIRECTORY = 'shoal-data';

/**
 * Recovers the store and returns its contents. `next` returns the pages of the files, followed by the keys and values.
 */
export async function readFormat1Snapshot(
  { files = [], pairs }: ContentsWithLog,
  next: () => Buffer,
): Promise<MemoryEngine> {
  const images = new Map<string, FileImage>();
  for (const { path, size, pages } of files) {
    images.set(path, { size, pages: new Map(pages.map((number) => [number, next()])) });
  }
  const known: KvPair[] = [];
  for (let i = 0; i < pairs; i++) known.push({ key: next().toString('latin1') as Key, value: next() });
  const { storage } = embeddedEnv({ disk: MemoryDisk.of(images) });
  const store = await openStandaloneStore(storage, {
    directory: DIRECTORY,
    pdDirectory: `${DIRECTORY}/pd`,
    address: '127.0.0.1:0',
    cacheBytes: 0,
    openEngine: async () => new MemoryEngine(known),
  });
  return withResource(store, copyInMemory);
}
