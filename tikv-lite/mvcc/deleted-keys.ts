/**
 * Skips MVCC tombstones (deleted keys) in scans. Tombstones remain until the GC safe point passes them, so a scan of a
 * table that is used as a queue meets thousands before and between its live rows. The first scan reads through them
 * and caches their key ranges. Later scans skip those ranges.
 */

import {
  bytesOfPairs,
  chain,
  defined,
  isPromise,
  type Key,
  type KeyRange,
  type KvPair,
  maxOfTs,
  NO_TS,
  nextKey,
  recoverWith,
  type ValueOrPromise,
} from '../../base/index.ts';
import { ENTRY_OFFSETS } from '../kv/entries.ts';
import type { KvReader } from '../kv/kv-engine.ts';
import type { PackedPage } from '../kv/packed-pairs.ts';
import { effectiveLimit, PAGE_BYTES } from '../kv/page-size.ts';
import { MIN_TOMBSTONES_PER_RANGE, type SkippedTombstones } from '../kv/tombstone-ranges.ts';
import type { ReadTs } from './read.ts';
import { isTsAbove, readTs, readUint32 } from './timestamp.ts';
import { COMMIT_TS_OFFSET, commitTsOf, isCommittedAfter, isPut, isPutFlags } from './version.ts';

/** The page size of the first step, which is usually the last, and of further steps. */
const FIRST_SCAN_PAGE_SIZE = 8;
const SCAN_PAGE_SIZE = 256;
/** The maximum number of steps before control returns to the caller. */
const MAX_SCAN_PAGES = 16;

/** Returns whether a `d` record shows its key as deleted to a read at this timestamp. */
export function isDeleted({ value }: KvPair, at: ReadTs): boolean {
  return !isPut(value) && !isCommittedAfter(value, at.high, at.low);
}

/** Removes the cached tombstone range from the near end of a `d` range. */
export function skipCachedTombstones(kv: KvReader, range: KeyRange, at: ReadTs, reverse: boolean): KeyRange {
  return kv.tombstones?.skipCached(range, at.ts, reverse) ?? range;
}

/**
 * Like `kv.scan` on a `d` range, but leaves out the cached tombstone ranges, and caches the ones that it finds. A page
 * below both limits is the last one.
 */
export function scanAroundTombstones(
  kv: KvReader,
  range: KeyRange,
  at: ReadTs,
  limit: number,
  reverse: boolean,
  maxBytes = Number.POSITIVE_INFINITY,
  found: KvPair[] = [],
): ValueOrPromise<readonly KvPair[]> {
  for (let rest = range; found.length < limit;) {
    const bytesLeft = maxBytes - bytesOfPairs(found);
    if (bytesLeft <= 0) break;
    const unknown = skipCachedTombstones(kv, rest, at, reverse);
    const edge = kv.tombstones?.nextCached(unknown, at.ts, reverse);
    if (edge === undefined) {
      const last = scanAndCache(kv, unknown, at, limit - found.length, reverse, bytesLeft);
      return found.length === 0 ? last : chain(last, (records) => found.concat(records));
    }
    const lower = { start: unknown.start, end: edge };
    const upper = { start: edge, end: unknown.end };
    rest = reverse ? lower : upper;
    const part = chain(
      scanAndCache(kv, reverse ? upper : lower, at, limit - found.length, reverse, bytesLeft),
      (records) => {
        for (const record of records) found.push(record);
      },
    );
    if (isPromise(part)) return part.then(() => scanAroundTombstones(kv, rest, at, limit, reverse, maxBytes, found));
  }
  return found;
}

function scanAndCache(
  kv: KvReader,
  range: KeyRange,
  at: ReadTs,
  limit: number,
  reverse: boolean,
  maxBytes: number,
): ValueOrPromise<readonly KvPair[]> {
  const { tombstones } = kv;
  const scanned = kv.scan(range, limit, reverse, maxBytes);
  if (tombstones === undefined || limit < MIN_TOMBSTONES_PER_RANGE) return scanned;
  if (!isPromise(scanned)) {
    const runs = tombstoneRuns(scanned, at, reverse);
    if (runs.length > 0) tombstones.beginScan(range, reverse).end(...runs);
    return scanned;
  }
  const survey = tombstones.beginScan(range, reverse);
  scanned.catch(recoverWith(() => survey.end()));
  return scanned.then((records) => {
    survey.end(...tombstoneRuns(records, at, reverse));
    return records;
  });
}

/** Returns the runs of tombstones that are worth caching. Of a page without tombstones, it examines only a sample. */
function tombstoneRuns(records: readonly KvPair[], at: ReadTs, reverse: boolean): SkippedTombstones[] {
  // Such a page may be the gap that writes have left between two cached ranges.
  if (records.length > 0 && records.length < MIN_TOMBSTONES_PER_RANGE)
    return records.every((record) => isDeleted(record, at)) ? [tombstoneRun(records, 0, records.length, reverse)] : [];
  const runs: SkippedTombstones[] = [];
  for (let to = MIN_TOMBSTONES_PER_RANGE - 1; to < records.length; to += MIN_TOMBSTONES_PER_RANGE) {
    if (!isDeleted(records[to]!, at)) continue;
    let from = to;
    while (from > 0 && isDeleted(records[from - 1]!, at)) from--;
    while (to < records.length && isDeleted(records[to]!, at)) to++;
    if (to - from >= MIN_TOMBSTONES_PER_RANGE) runs.push(tombstoneRun(records, from, to, reverse));
  }
  return runs;
}

function tombstoneRun(records: readonly KvPair[], from: number, to: number, reverse: boolean): SkippedTombstones {
  const boundAfter = ({ key }: KvPair): Key => (reverse ? key : nextKey(key));
  return {
    from: from === 0 ? undefined : boundAfter(records[from - 1]!),
    edge: boundAfter(records[to - 1]!),
    since: records.slice(from, to).reduce((ts, { value }) => maxOfTs(ts, commitTsOf(value)), NO_TS),
    pairs: to - from,
  };
}

/** Like `skipCachedTombstones`, but scans over the tombstones. Returns undefined if nothing is left. */
export function skipDeleted(
  kv: KvReader,
  range: KeyRange,
  at: ReadTs,
  reverse: boolean,
  steps = 0,
): ValueOrPromise<KeyRange | undefined> {
  const { start } = range;
  const end = defined(range.end, 'a family has an end');
  if (start >= end) return undefined;
  if (steps === MAX_SCAN_PAGES) return range;
  const pageSize = steps === 0 ? FIRST_SCAN_PAGE_SIZE : SCAN_PAGE_SIZE;
  const scanned = kv.scan(range, pageSize, reverse, PAGE_BYTES);
  const survey = kv.tombstones?.beginScan(range, reverse);
  if (isPromise(scanned)) scanned.catch(recoverWith(() => survey?.end()));
  return chain(scanned, (records) => {
    const limit = effectiveLimit(records, pageSize);
    let since = NO_TS;
    let pairs = 0;
    for (const record of records) {
      if (pairs === limit || !isDeleted(record, at)) break;
      const commitTs = commitTsOf(record.value);
      if (commitTs > since) since = commitTs;
      pairs++;
    }
    // If the whole page is deleted, the next step starts at its last record.
    const next = records[Math.min(pairs, limit - 1)]?.key;
    const edge = next === undefined ? (reverse ? start : end) : reverse ? nextKey(next) : next;
    survey?.end({ edge, since, pairs });
    if (next === undefined) return undefined;
    const rest = reverse ? { start, end: edge } : { start: edge, end };
    return pairs < limit ? rest : skipDeleted(kv, skipCachedTombstones(kv, rest, at, reverse), at, reverse, steps + 1);
  });
}

/** Returns the tombstones at the start of a packed page, if there are any. */
export function leadingTombstones({ pairs: page, next }: PackedPage, at: ReadTs): SkippedTombstones | undefined {
  const { bytes, places, count } = page;
  let newest: number | undefined;
  let pairs = 0;
  for (let high = 0, low = 0; pairs < count; pairs++) {
    const record = places[ENTRY_OFFSETS * pairs + 2]!;
    if (isPutFlags(bytes[record]!) || isTsAbove(bytes, record + COMMIT_TS_OFFSET, at.high, at.low)) break;
    if (newest !== undefined && !isTsAbove(bytes, record + COMMIT_TS_OFFSET, high, low)) continue;
    newest = record + COMMIT_TS_OFFSET;
    high = readUint32(bytes, newest);
    low = readUint32(bytes, newest + 4);
  }
  if (newest === undefined) return undefined;
  const keyAt = (place: number): Key => page.text(places[ENTRY_OFFSETS * place]!, places[ENTRY_OFFSETS * place + 1]!);
  const edge = pairs < count ? keyAt(pairs) : (next ?? nextKey(keyAt(pairs - 1)));
  return { edge, since: readTs(bytes, newest), pairs };
}
