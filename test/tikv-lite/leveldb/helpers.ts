/** Opens engines in temporary directories for the tests of this folder. */

import { createHash } from 'node:crypto';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { type Disk, type Key, type KeyRange, type KvPair, keyOf, realEnv } from '../../../base/index.ts';
import { openLevelEngine } from '../../../tikv-lite/index.ts';
import type { LevelEngine, LevelEngineOptions } from '../../../tikv-lite/leveldb/level-engine.ts';
import { put } from '../kv/engine-conformance.ts';
import { temporaryDirectory } from '../kv/temporary-directory.ts';

export const UNSYNCED = { sync: false };
export const ALL_ROWS = { start: keyOf('row'), end: keyOf('rox') };

export function rowKey(row: number): Key {
  return keyOf(`row ${String(row).padStart(5, '0')}`);
}

/** Snappy cannot shrink these values, so the file holds them as they are. */
export function rowValue(row: number): string {
  return createHash('sha384').update(String(row)).digest('base64');
}

/** The engine has `rows` rows in its memtable. */
export async function engineWithRows(t: TestContext, rows: number, more: Partial<LevelEngineOptions> = {}) {
  const { path, remove } = await temporaryDirectory();
  const options = { directory: join(path, 'db'), disk: realEnv.disk, timers: realEnv.timers, ...more };
  const engine = await openLevelEngine(options);
  t.after(() => engine.close().then(remove));
  await engine.write(
    Array.from({ length: rows }, (_, row) => put(rowKey(row), rowValue(row))),
    UNSYNCED,
  );
  return { engine, options, directory: options.directory };
}

export interface FileRead {
  readonly path: string;
  readonly offset: number;
  readonly length: number;
  readonly isSynchronous: boolean;
}

/** Returns the real disk, and a list to which it adds every read of an SSTable. */
export function recordingDisk(): { disk: Disk; reads: FileRead[] } {
  const reads: FileRead[] = [];
  const open: Disk['open'] = async (path, options) => {
    const file = await realEnv.disk.open(path, options);
    if (!path.endsWith('.ldb')) return file;
    const [read, readNow] = [file.read.bind(file), file.readNow.bind(file)];
    file.read = (offset, length, into) => {
      reads.push({ path, offset, length, isSynchronous: false });
      return read(offset, length, into);
    };
    file.readNow = (offset, length, into) => {
      reads.push({ path, offset, length, isSynchronous: true });
      return readNow(offset, length, into);
    };
    return file;
  };
  return { disk: { ...realEnv.disk, open }, reads };
}

/** Scans a whole range, page by page. */
export async function packedScan(engine: LevelEngine, range: KeyRange, pageSize: number): Promise<KvPair[]> {
  const found: KvPair[] = [];
  for (let start: Key | undefined = range.start; start !== undefined;) {
    const page = await engine.scanPacked({ ...range, start }, pageSize);
    if (page.pairs.count > pageSize) throw new Error(`a page has ${page.pairs.count} pairs`);
    for (const { key, value } of page.pairs.toPairs()) found.push({ key, value: Buffer.from(value) });
    page.pairs.release();
    start = page.next;
  }
  return found;
}
