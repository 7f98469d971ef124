/** Snapshot scans that return many rows packed into one buffer: the bulk counterpart of `read.ts`. */

import { chain, isPromise, type Key, type KeyRange, recoverWith, type ValueOrPromise } from '../../base/index.ts';
import { ENTRY_OFFSETS } from '../kv/entries.ts';
import type { KvReader } from '../kv/kv-engine.ts';
import type { PackedPage, PackedPairs } from '../kv/packed-pairs.ts';
import { cachedRecord } from './cached-versions.ts';
import { leadingTombstones, skipCachedTombstones } from './deleted-keys.ts';
import { DATA_FAMILY, familyRange, plainUserKey } from './keys.ts';
import { readOlderVersions } from './older-versions.ts';
import type { ReadTs } from './read.ts';
import { readUint32 } from './timestamp.ts';
import { COMMIT_TS_OFFSET, isPut, isPutFlags, valueBytesOf, valueOffset } from './version.ts';

export interface PackedScanPage {
  /** User keys and values. */
  readonly rows: PackedPairs;
  readonly rest: KeyRange | undefined;
}

/** Returns undefined if `readPage` is as fast or has to do it. A page may be empty and still have a remaining range. */
export function readPackedPage(
  kv: KvReader,
  range: KeyRange,
  at: ReadTs,
  limit: number,
): ValueOrPromise<PackedScanPage | undefined> {
  const unknown = skipCachedTombstones(kv, familyRange(DATA_FAMILY, range), at, false);
  const scanned = kv.scanPacked?.(unknown, limit);
  if (scanned === undefined) return undefined;
  const survey = kv.tombstones?.beginScan(unknown, false);
  if (isPromise(scanned)) scanned.catch(recoverWith(() => survey?.end()));
  return chain(scanned, (page) => {
    survey?.end(page && leadingTombstones(page, at));
    return page && committedRows(kv, page, range, at);
  });
}

/** Filters the page in place to the rows that are visible at the timestamp. Returns undefined if they are too large. */
function committedRows(
  kv: KvReader,
  { pairs, next }: PackedPage,
  range: KeyRange,
  at: ReadTs,
): ValueOrPromise<PackedScanPage | undefined> {
  const rest = next === undefined ? undefined : { start: plainUserKey(next), end: range.end };
  const newer = keepVisibleVersions(pairs, at);
  if (newer === undefined) return { rows: pairs, rest };
  return chain(valuesAt(kv, newer, at), (older) => {
    if (older === undefined) return void pairs.release();
    substituteOlderVersions(pairs, older);
    return { rows: pairs, rest };
  });
}

/** Returns the rows of several ranges if all of them are cached, and none was written after the timestamp. */
export function packCachedRecords(
  kv: KvReader,
  ranges: readonly KeyRange[],
  at: ReadTs,
  limit: number,
): PackedPairs | undefined {
  const pairs = kv.cache?.packCached(DATA_FAMILY, ranges, limit);
  if (pairs === undefined || keepVisibleVersions(pairs, at) === undefined) return pairs;
  pairs.release();
  return undefined;
}

/** Turns records into rows and drops deletions. Returns the keys whose record is too new, for `substituteOlderVersions`. */
function keepVisibleVersions(pairs: PackedPairs, at: ReadTs): Key[] | undefined {
  const { bytes, places, count } = pairs;
  let newer: Key[] | undefined;
  let kept = 0;
  for (let from = 0; from < ENTRY_OFFSETS * count; from += ENTRY_OFFSETS) {
    const record = places[from + 2]!;
    const flags = bytes[record]!;
    const high = readUint32(bytes, record + COMMIT_TS_OFFSET);
    if (high > at.high || (high === at.high && readUint32(bytes, record + COMMIT_TS_OFFSET + 4) > at.low)) {
      newer ??= [];
      newer.push(pairs.text(places[from]! + 1, places[from + 1]!));
      places[kept + 2] = -newer.length;
    } else if (isPutFlags(flags)) places[kept + 2] = record + valueOffset(flags);
    else continue;
    places[kept] = places[from]! + 1;
    places[kept + 1] = places[from + 1]!;
    places[kept + 3] = places[from + 3]!;
    kept += ENTRY_OFFSETS;
  }
  pairs.count = kept / ENTRY_OFFSETS;
  return newer;
}

/**
 * Returns the older values of ascending keys that were written after the timestamp, or undefined for keys that had
 * none. Returns undefined if they are too large for one page.
 */
function valuesAt(
  kv: KvReader,
  keys: readonly Key[],
  at: ReadTs,
): ValueOrPromise<readonly (Uint8Array | undefined)[] | undefined> {
  const forgotten: number[] = [];
  const values = keys.map((key, i): Uint8Array | undefined => {
    const record = cachedRecord(kv, key, at.high, at.low);
    if (record === undefined) forgotten.push(i);
    return record && isPut(record) ? valueBytesOf(record) : undefined;
  });
  const unknown = forgotten.map((i) => keys[i]!);
  const read = readOlderVersions(kv, unknown, at, (i, value) => {
    values[forgotten[i]!] = value;
  });
  return chain(read, (count) => (count < unknown.length ? undefined : values));
}

/** Replaces each value offset −n by the n-th of `older`, and drops the row if that is undefined. */
function substituteOlderVersions(pairs: PackedPairs, older: readonly (Uint8Array | undefined)[]): void {
  const { places } = pairs;
  let kept = 0;
  for (let from = 0; from < ENTRY_OFFSETS * pairs.count; from += ENTRY_OFFSETS) {
    let start = places[from + 2]!;
    let end = places[from + 3]!;
    if (start < 0) {
      const value = older[-start - 1];
      if (value === undefined) continue;
      start = pairs.reserve(value.length);
      end = start + value.length;
      pairs.bytes.set(value, start);
    }
    places[kept] = places[from]!;
    places[kept + 1] = places[from + 1]!;
    places[kept + 2] = start;
    places[kept + 3] = end;
    kept += ENTRY_OFFSETS;
  }
  pairs.count = kept / ENTRY_OFFSETS;
}
