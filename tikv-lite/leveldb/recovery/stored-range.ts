/**
 * Reads a small key range from LevelDB's files while the database is closed. Opening it would already change the
 * directory, which a store must not do before it knows that the engine and the Raft log belong together.
 */

import { type Key, keyFromBytes, type Timers } from '../../../base/index.ts';
import type { BoundedRange } from '../../kv/key-tree.ts';
import { damagedFileError } from '../checksums/damage-marker.ts';
import { BlockCache } from '../read/block-cache.ts';
import { SstableReader } from '../read/table.ts';
import { Version } from '../read/version.ts';
import { LsmReadView } from '../read/view.ts';
import { ReadLatency } from '../read-latency.ts';
import { DamagedTableError } from '../sstable/damage.ts';
import { Cursor } from '../sstable/sstable.ts';
import { intactRecords } from './log-records.ts';
import { levelsOf } from './manifest.ts';
import type { ReadOnlyDisk, StoredFiles } from './stored-files.ts';

export interface StoredRange {
  /** The pairs in the SSTables. */
  readonly flushed: ReadonlyMap<Key, Uint8Array>;
  /** The pairs after the intact beginning of each WAL has been replayed, too. */
  readonly written: ReadonlyMap<Key, Uint8Array>;
}

const VALUE_TYPE_PUT = 1;
/** A write batch begins with the sequence number of its first write and the number of writes. */
const BATCH_HEADER_BYTES = 12;

/** Rejects with DiskError EIO if an SSTable that holds a part of the range is damaged. */
export async function readStoredRange(
  { disk, timers }: { readonly disk: ReadOnlyDisk; readonly timers: Timers },
  directory: string,
  { tables, walNames }: StoredFiles,
  range: BoundedRange,
): Promise<StoredRange> {
  const context = { cache: new BlockCache(0), latency: new ReadLatency(), timers };
  const overlapping = tables.filter((table) => table.largestKey >= range.start && table.smallestKey < range.end);
  const opened = new Map<string, SstableReader>();
  const flushed = new Map<Key, Uint8Array>();
  try {
    for (const table of overlapping) {
      const file = await disk.open(`${directory}/${table.name}`, { create: false, isReadOnly: true });
      opened.set(table.name, await SstableReader.open(file, table, context));
    }
    const levels = levelsOf(overlapping).map((level) => level.map(({ name }) => opened.get(name)!));
    const view = new LsmReadView(context, [], new Version(levels, () => {}));
    for (const { key, value } of await view.scan(range, Number.MAX_SAFE_INTEGER, false)) flushed.set(key, value);
  } catch (error) {
    throw error instanceof DamagedTableError ? damagedFileError(directory, error.table, error.message) : error;
  } finally {
    for (const table of opened.values()) await table.close();
  }
  const written = new Map(flushed);
  for (const name of walNames) {
    const wal = (await disk.readFile(`${directory}/${name}`)) ?? new Uint8Array(0);
    for (const { bytes } of intactRecords(wal)) replayBatch(bytes, range, written);
  }
  return { flushed, written };
}

function replayBatch(batch: Uint8Array, { start, end }: BoundedRange, pairs: Map<Key, Uint8Array>): void {
  const lastFirstByte = end.charCodeAt(0);
  const cursor = new Cursor(batch, BATCH_HEADER_BYTES, batch.length);
  while (cursor.at < cursor.end) {
    const isPut = batch[cursor.skip(1)] === VALUE_TYPE_PUT;
    const keyAt = cursor.skip(cursor.varint());
    const keyEnd = cursor.at;
    const valueAt = isPut ? cursor.skip(cursor.varint()) : keyEnd;
    // A WAL may have a million writes, and this test rejects nearly all of them without an allocation.
    if (batch[keyAt]! > lastFirstByte) continue;
    const key = keyFromBytes(batch.subarray(keyAt, keyEnd));
    if (key < start || key >= end) continue;
    if (isPut) pairs.set(key, Uint8Array.from(batch.subarray(valueAt, cursor.at)));
    else pairs.delete(key);
  }
}
