/**
 * Reads older MVCC versions in batches, for keys whose newest version is above the read timestamp. A scan that runs
 * during a bulk load or a bulk update meets thousands of such keys, and most of them have no older version. One scan of
 * the history column family therefore serves many keys.
 */

import { chain, type Key, type KeyRange, type KvPair, type Ts, type ValueOrPromise } from '../../base/index.ts';
import type { KvReader } from '../kv/kv-engine.ts';
import { effectiveLimit, PAGE_BYTES } from '../kv/page-size.ts';
import { historyRange } from './keys.ts';
import type { ReadTs } from './read.ts';
import { isPut, valueBytesOf } from './version.ts';

/** The number of records that one scan reads in addition to two per key. */
const EXTRA_RECORDS_PER_SCAN = 16;

/** The older values of one page may have this size. A page of tombstones does not show how large they are. */
const MAX_OLDER_VALUE_BYTES = 4 * PAGE_BYTES;

/**
 * Calls `found` with the value of each of the ascending `keys`, or undefined if the key had none at that timestamp. It
 * stops early if the values are too large for one page, and returns the number of keys that it has reported.
 */
export function readOlderVersions(
  kv: KvReader,
  keys: readonly Key[],
  at: ReadTs,
  found: (index: number, value: Uint8Array | undefined) => void,
): ValueOrPromise<number> {
  const ranges = keys.map((key) => historyRange(key, at.ts));
  let bytes = 0;
  const report = (index: number, value: Uint8Array | undefined): void => {
    bytes += value?.length ?? 0;
    found(index, value);
  };
  return readHistoryRanges(kv, ranges, 0, report, () => bytes >= MAX_OLDER_VALUE_BYTES);
}

/** A change of a key, whose old value is the newest one in the history column family at or below `ts`. */
export interface OldValueRequest {
  readonly change: { readonly key: Key; oldValue: Uint8Array | undefined };
  readonly ts: Ts;
}

/** Sets the old values of changes, which may be in any order and may repeat a key. */
export function fillOldValues(kv: KvReader, requests: readonly OldValueRequest[]): ValueOrPromise<unknown> {
  const sorted = requests
    .map(({ change, ts }) => ({ change, range: historyRange(change.key, ts) }))
    .sort((a, b) => (a.range.start < b.range.start ? -1 : Number(a.range.start > b.range.start)));
  const ranges = sorted.map(({ range }) => range);
  return readHistoryRanges(kv, ranges, 0, (index, value) => {
    sorted[index]!.change.oldValue = value;
  });
}

function readHistoryRanges(
  kv: KvReader,
  ranges: readonly KeyRange[],
  first: number,
  found: (index: number, value: Uint8Array | undefined) => void,
  isFull?: () => boolean,
): ValueOrPromise<number> {
  const start = ranges[first]?.start;
  if (start === undefined || isFull?.() === true) return first;
  const isLast = first === ranges.length - 1;
  const limit = isLast ? 1 : 2 * (ranges.length - first) + EXTRA_RECORDS_PER_SCAN;
  return chain(kv.scan({ start, end: ranges.at(-1)?.end }, limit, false, PAGE_BYTES), (records) => {
    const count = effectiveLimit(records, limit);
    const known = reportCoveredKeys(records.slice(0, count), records.length < count, ranges, first, found);
    // A key with many versions can fill the page, so continue at the next key.
    return readHistoryRanges(kv, ranges, known, found, isFull);
  });
}

/**
 * Reports the keys that the records cover, and returns the index of the first other key. The first record is never
 * before the first range.
 */
function reportCoveredKeys(
  records: readonly KvPair[],
  areAll: boolean,
  ranges: readonly KeyRange[],
  first: number,
  found: (index: number, value: Uint8Array | undefined) => void,
): number {
  let at = 0;
  for (let i = first; i < ranges.length; i++) {
    const { start, end } = ranges[i] as KeyRange;
    while (at < records.length && (records[at] as KvPair).key < start) at++;
    const record = records[at];
    if (record === undefined && !areAll) return i;
    const isOwn = record !== undefined && (end === undefined || record.key < end);
    found(i, isOwn && isPut(record.value) ? valueBytesOf(record.value) : undefined);
  }
  return ranges.length;
}
