/**
 * Reads snapshot files of format 1. They contain the files of a whole store, whose Raft log may have writes that are
 * not yet in its key-value pairs.
 */

import { type FileImage, type Key, type KvPair, MemoryDisk } from '../base/index.ts';
import { copyInMemory, MemoryEngine, openLoneStore } from '../tikv-lite/index.ts';
import { embeddedEnv } from './environment.ts';

export interface ContentsWithLog {
  readonly files?: readonly { readonly path: string; readonly size: number; readonly pages: readonly number[] }[];
  readonly pairs: number;
}

const DIRECTORY = 'shoal-data';

/**
 * Recovers the store and returns its contents. `next` returns the pages of the files, followed by the keys and values.
 */
export async function readWithLog({ files = [], pairs }: ContentsWithLog, next: () => Buffer): Promise<MemoryEngine> {
  const images = new Map<string, FileImage>();
  for (const { path, size, pages } of files) {
    images.set(path, { size, pages: new Map(pages.map((number) => [number, next()])) });
  }
  const known: KvPair[] = [];
  for (let i = 0; i < pairs; i++) known.push({ key: next().toString('latin1') as Key, value: next() });
  const { storage } = embeddedEnv({ disk: MemoryDisk.of(images), now: undefined, random: undefined });
  const store = await openLoneStore(storage, {
    directory: DIRECTORY,
    pdDirectory: `${DIRECTORY}/pd`,
    address: '127.0.0.1:0',
    cacheBytes: 0,
    openEngine: async () => new MemoryEngine(known),
  });
  try {
    return await copyInMemory(store);
  } finally {
    await store.close();
  }
}
