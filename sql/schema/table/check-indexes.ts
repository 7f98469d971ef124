/**
 * Checks that a table's indexes are consistent with its rows. Rows and index entries are read once, at one timestamp.
 * Expected entries are added to hash buckets and actual ones subtracted, so memory use is constant. If a bucket is not
 * zero in the end, both sides are read again to find the faulty entries in it.
 */

import { type Key, type KeyRange, nextKey, type YieldPoint } from '../../../base/index.ts';
import {
  type Datum,
  decodeIntHandle,
  type Handle,
  type IndexCodec,
  indexRanges,
  recordRanges,
  type TableInfo,
  type TimeZone,
} from '../../../engine/index.ts';
import type { Reader } from '../../../tikv-lite/index.ts';
import { firstPage } from '../../metadata/range-scans.ts';
import { tableCodec } from './table-codec.ts';

export interface IndexCheckContext {
  /** Reads at a single timestamp. */
  readonly reader: Reader;
  readonly zone: TimeZone;
  /** Called between pages. It yields, and throws if the statement was killed. */
  readonly yieldPoint: YieldPoint;
  /** Corrects the stored values of a row, from which its expected entries are then derived. */
  readonly recompute?: ((values: Datum[]) => void) | undefined;
}

export interface IndexCheck {
  readonly index: string;
  readonly entries: number;
  /** A sample of the entries that are missing or have no row. */
  readonly faults: readonly IndexEntryMismatch[];
}

export interface IndexEntryMismatch {
  readonly kind: 'missing' | 'extra';
  /** The row's handle in readable form. */
  readonly handle: string;
  readonly values: readonly Datum[];
}

export interface TableCheck {
  readonly rows: number;
  readonly indexes: readonly IndexCheck[];
}

interface CheckedIndex {
  readonly codec: IndexCodec;
  /** Returns the index keys that a row should have. */
  keys(values: readonly Datum[], handle: Handle): readonly Key[];
}

const CHECKSUM_BUCKETS = 4096;
const PAGE_ROWS = 1024;
const MAX_REPORTED_MISMATCHES = 10;

/** Signed counts and hash sums of entries, by hash bucket. */
class BucketChecksums {
  readonly #sums = new Int32Array(2 * CHECKSUM_BUCKETS);
  entries = 0;

  add(key: string, handle: Handle, sign: 1 | -1): void {
    const hash = hashOf(key, handle);
    const at = 2 * bucketOf(hash);
    this.#sums[at] = (this.#sums[at] as number) + sign;
    this.#sums[at + 1] = (this.#sums[at + 1] as number) + sign * hash;
  }

  /** The first bucket that is not zero. */
  get firstMismatchedBucket(): number | undefined {
    const at = this.#sums.findIndex((sum) => sum !== 0);
    return at < 0 ? undefined : at >> 1;
  }
}

function hashOf(key: string, handle: Handle): number {
  let hash = 0x811c9dc5;
  for (let i = 0; i < key.length; i++) hash = Math.imul(hash ^ key.charCodeAt(i), 0x01000193);
  for (let i = 0; i < handle.length; i++) hash = Math.imul(hash ^ handle.charCodeAt(i), 0x01000193);
  return hash ^ (hash >>> 15);
}

function bucketOf(hash: number): number {
  return hash & (CHECKSUM_BUCKETS - 1);
}

/** Rethrows the decoding error of an unreadable record. */
export async function checkIndexes(host: IndexCheckContext, table: TableInfo): Promise<TableCheck> {
  const { indexes: ordered, arrays } = tableCodec(table);
  const checked = [
    ...ordered.map(
      (codec): CheckedIndex => ({ codec, keys: (values, handle) => [codec.encodeKey(values, handle, host.zone)] }),
    ),
    ...arrays.map(
      (array): CheckedIndex => ({
        codec: array.codec,
        keys: (values, handle) => array.entries(values, handle, host.zone).map(({ key }) => key),
      }),
    ),
  ].filter(({ codec }) => codec.index.state === 'public');
  const tallies = checked.map(() => new BucketChecksums());
  let rows = 0;
  await forEachRow(host, table, (handle, values) => {
    rows++;
    for (let i = 0; i < checked.length; i++) {
      for (const key of (checked[i] as CheckedIndex).keys(values, handle)) tallies[i]?.add(key, handle, 1);
    }
  });
  const indexes: IndexCheck[] = [];
  for (const [i, index] of checked.entries()) {
    const { codec } = index;
    const tally = tallies[i] as BucketChecksums;
    await forEachIndexEntry(host, table, codec, (key, handle) => {
      tally.entries++;
      tally.add(key, handle, -1);
    });
    const bucket = tally.firstMismatchedBucket;
    const faults = bucket === undefined ? [] : await findMismatches(host, table, index, bucket);
    indexes.push({ index: codec.index.name, entries: tally.entries, faults });
  }
  return { rows, indexes };
}

export async function forEachRow(
  host: IndexCheckContext,
  table: TableInfo,
  visit: (handle: Handle, values: readonly Datum[]) => void,
): Promise<void> {
  const codec = tableCodec(table);
  const decoder = codec.rowDecoder();
  for (const range of recordRanges(table)) {
    await forEachKvPair(host, range, (key, value) => {
      const handle = codec.handleOf(key);
      const values = decoder.decode(handle, value, host.zone);
      host.recompute?.(values);
      visit(handle, values);
    });
  }
}

async function forEachIndexEntry(
  host: IndexCheckContext,
  table: TableInfo,
  codec: IndexCodec,
  visit: (key: Key, handle: Handle, value: Uint8Array) => void,
): Promise<void> {
  for (const range of indexRanges(table, codec.index)) {
    await forEachKvPair(host, range, (key, value) => {
      if (codec.isLeftover?.(value) !== true) visit(key, codec.decodeHandle(key, value), value);
    });
  }
}

export async function forEachKvPair(
  { reader, yieldPoint }: IndexCheckContext,
  range: KeyRange,
  visit: (key: Key, value: Uint8Array) => void,
): Promise<void> {
  for (let start: Key | undefined = range.start; start !== undefined;) {
    const scanner = reader.scan({ start, end: range.end }, { limit: PAGE_ROWS });
    const page = await firstPage(scanner, PAGE_ROWS);
    for (const { key, value } of page) visit(key, value);
    start = page.length === 0 ? undefined : nextKey(page.at(-1)!.key);
    await yieldPoint();
  }
}

async function findMismatches(
  host: IndexCheckContext,
  table: TableInfo,
  { codec, keys }: CheckedIndex,
  bucket: number,
): Promise<readonly IndexEntryMismatch[]> {
  const faults = new Map<string, IndexEntryMismatch>();
  const { columns } = codec.index;
  await forEachRow(host, table, (handle, values) => {
    for (const key of keys(values, handle)) {
      if (bucketOf(hashOf(key, handle)) !== bucket) continue;
      const indexed = columns.map(({ columnOffset }) => values[columnOffset] ?? null);
      faults.set(key + handle, { kind: 'missing', handle: handleText(table, handle), values: indexed });
    }
  });
  await forEachIndexEntry(host, table, codec, (key, handle, value) => {
    if (bucketOf(hashOf(key, handle)) !== bucket || faults.delete(key + handle)) return;
    const values = codec.decode(key, value, host.zone);
    faults.set(key + handle, { kind: 'extra', handle: handleText(table, handle), values });
  });
  return [...faults.values()].slice(0, MAX_REPORTED_MISMATCHES);
}

function handleText(table: TableInfo, handle: Handle): string {
  if (table.isCommonHandle) return Buffer.from(handle, 'latin1').toString('hex');
  return String(decodeIntHandle(handle));
}
