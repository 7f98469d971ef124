/**
 * Reads a small key range from LevelDB's files while the database is closed. Opening it would already change the
 * directory, which a store must not do before it knows that the engine and the Raft log belong together.
 */

import { DiskError, type DiskFile, type Key, keyFromBytes } from '../../../base/index.ts';
import { damageMessage } from '../checksums/damage-marker.ts';
import {
  type Block,
  blockOf,
  Cursor,
  entriesEnd,
  entriesOf,
  FOOTER_BYTES,
  footerOf,
  KEY_SUFFIX_BYTES,
  problemOf,
  TRAILER_BYTES,
  verifiedContents,
} from '../sstable/sstable.ts';
import { intactRecords } from './log-records.ts';
import type { ManifestTable } from './manifest.ts';
import type { ReadOnlyDisk, StoredFiles } from './stored-files.ts';

export interface StoredRange {
  /** The pairs in the SSTables. */
  readonly flushed: ReadonlyMap<Key, Uint8Array>;
  /** The pairs after the intact beginning of each WAL has been replayed, too. */
  readonly written: ReadonlyMap<Key, Uint8Array>;
}

interface Bounds {
  readonly start: Key;
  readonly end: Key;
}

interface Version {
  readonly sequence: number;
  /** Undefined for a deletion. */
  readonly value: Uint8Array | undefined;
}

const PUT = 1;
/** A write batch begins with the sequence number of its first write and the number of writes. */
const BATCH_HEADER_BYTES = 12;

/** Rejects with DiskError EIO if an SSTable that holds a part of the range is damaged. */
export async function readStoredRange(
  disk: ReadOnlyDisk,
  directory: string,
  { tables, walNames }: StoredFiles,
  range: Bounds,
): Promise<StoredRange> {
  const versions = new Map<Key, Version>();
  for (const table of tables) {
    if (table.largestKey < range.start || table.smallestKey >= range.end) continue;
    const file = await disk.open(`${directory}/${table.name}`, { create: false, isReadOnly: true });
    try {
      await readTable(file, table, range, versions);
    } catch (error) {
      throw new DiskError('EIO', damageMessage(directory, table.name, problemOf(error)));
    } finally {
      await file.close();
    }
  }
  const flushed = new Map<Key, Uint8Array>();
  for (const [key, { value }] of versions) if (value !== undefined) flushed.set(key, value);
  const written = new Map(flushed);
  for (const name of walNames) {
    const wal = (await disk.readFile(`${directory}/${name}`)) ?? new Uint8Array(0);
    for (const { bytes } of intactRecords(wal)) replayBatch(bytes, range, written);
  }
  return { flushed, written };
}

async function readTable(
  file: DiskFile,
  { sizeBytes }: ManifestTable,
  range: Bounds,
  versions: Map<Key, Version>,
): Promise<void> {
  const contentsOf = async (block: Block): Promise<Uint8Array> =>
    verifiedContents(await file.read(block.start, block.end + TRAILER_BYTES - block.start), block);
  const { index } = footerOf(await file.read(sizeBytes - FOOTER_BYTES, FOOTER_BYTES), sizeBytes);
  for (const { keyPart, value } of entriesOf(await contentsOf(index))) {
    // No key of the block is greater than its index key.
    const bound = keyFromBytes(keyPart.subarray(0, -KEY_SUFFIX_BYTES));
    if (bound >= range.start) readBlock(await contentsOf(blockOf(value)), range, versions);
    if (bound >= range.end) return;
  }
}

function readBlock(block: Uint8Array, { start, end }: Bounds, versions: Map<Key, Version>): void {
  const cursor = new Cursor(block, 0, entriesEnd(block));
  let internalKey = Buffer.alloc(0);
  while (cursor.at < cursor.end) {
    const [sharedBytes, ownBytes, valueBytes] = [cursor.varint(), cursor.varint(), cursor.varint()];
    internalKey = Buffer.concat([internalKey.subarray(0, sharedBytes), cursor.take(ownBytes)]);
    const value = cursor.take(valueBytes);
    const suffixAt = internalKey.length - KEY_SUFFIX_BYTES;
    const key = keyFromBytes(internalKey.subarray(0, suffixAt));
    const sequence = Number(internalKey.readBigUInt64LE(suffixAt) >> 8n);
    if (key < start || key >= end || sequence < (versions.get(key)?.sequence ?? 0)) continue;
    versions.set(key, { sequence, value: internalKey[suffixAt] === PUT ? Uint8Array.from(value) : undefined });
  }
}

function replayBatch(batch: Uint8Array, { start, end }: Bounds, pairs: Map<Key, Uint8Array>): void {
  const lastFirstByte = end.charCodeAt(0);
  const cursor = new Cursor(batch, BATCH_HEADER_BYTES, batch.length);
  while (cursor.at < cursor.end) {
    const isPut = batch[cursor.skip(1)] === PUT;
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
