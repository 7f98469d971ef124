/**
 * Snapshot reads of MVCC data, and the rules for when a lock blocks a read.
 *
 * The data column family (`d`) holds the newest version of each key with its value, so a point read is one lookup and a
 * scan is one ordered pass. The history column family (`h`) is read only for keys whose newest version is above the
 * read timestamp. Timestamps are compared in their encoded form.
 */

import { chain, type Key, type KeyRange, type KvPair, MAX_TS, type Ts, type ValueOrPromise } from '../../base/index.ts';
import type { KvReader } from '../kv/kv-engine.ts';
import { effectiveLimit, PAGE_BYTES } from '../kv/page-size.ts';
import { cachedRecord } from './cached-versions.ts';
import { isDeleted, scanAroundTombstones, skipCachedTombstones, skipDeleted } from './deleted-keys.ts';
import { DATA_FAMILY, dataKey, familyRange, historyRange, plainUserKey } from './keys.ts';
import { type Lock, type LockInfo, usesAsyncCommit } from './lock.ts';
import { readOlderVersions } from './older-versions.ts';
import { tsHigh, tsLow } from './timestamp.ts';
import { isCommittedAfter, isPut, valueBytesOf, valueOfRecord } from './version.ts';

/** The timestamp of a read with its halves split off. */
export interface ReadTs {
  readonly ts: Ts;
  readonly high: number;
  readonly low: number;
}

export function readTsOf(ts: Ts): ReadTs {
  return { ts, high: tsHigh(ts), low: tsLow(ts) };
}

/** The result of a read that met a lock, which the caller has to resolve first. It is a class so that one check identifies it. */
export class LockedRead {
  readonly lock: LockInfo;
  constructor(lock: LockInfo) {
    this.lock = lock;
  }
}

/** The result of a point read: the value, undefined if the key does not exist, or a blocking lock. */
export type PointRead = Uint8Array | undefined | LockedRead;

/** The transactions, by start_ts, whose locks do not stop a read: TiKV's `resolved_locks` and `committed_locks`. */
export type BypassedLocks =
  | {
      /** They are rolled back, or commit above the read timestamp. */
      readonly ignored: ReadonlySet<Ts>;
      /** They have committed at or below the read timestamp (`committed-locks.ts`). An older store still reports their locks. */
      readonly committed?: ReadonlySet<Ts> | undefined;
    }
  | undefined;

/** The result of a batch get: the keys that exist, and the locks that blocked other keys. */
export interface BatchRead {
  readonly pairs: readonly KvPair[];
  readonly locks: readonly LockInfo[];
  /** The keys that did not fit into this reply. The caller requests them again. */
  readonly unread?: readonly Key[] | undefined;
}

/**
 * Returns whether the lock blocks a snapshot read of `key` at `ts`. The lock of a committed transaction does,
 * because the versions alone do not have its change.
 */
export function blocksRead(lock: Lock, key: Key, ts: Ts, bypass: BypassedLocks): boolean {
  if (lock.kind === 'lock' || lock.kind === 'pessimistic') return false;
  if (lock.startTs > ts || lock.minCommitTs > ts) return false;
  if (bypass?.ignored.has(lock.startTs) === true) return false;
  return !(ts === MAX_TS && key === lock.primary && !usesAsyncCommit(lock));
}

/** The `d` records of keys, without blocking on a slow disk. */
export function fetchNewest(kv: KvReader, keys: readonly Key[]): ValueOrPromise<readonly (Uint8Array | undefined)[]> {
  const engineKeys = keys.map(dataKey);
  return kv.fetch?.(engineKeys) ?? engineKeys.map((key) => kv.get(key));
}

/** The value of `key` as of the read timestamp. Locks are the caller's business. */
export function readValue(kv: KvReader, key: Key, at: ReadTs): ValueOrPromise<Uint8Array | undefined> {
  if (kv.isSlow !== true) return valueVisibleAt(kv, key, newestRecord(kv, key), at);
  return chain(fetchNewest(kv, [key]), ([newest]) => valueVisibleAt(kv, key, newest, at));
}

function valueVisibleAt(
  kv: KvReader,
  key: Key,
  newest: Uint8Array | undefined,
  at: ReadTs,
): ValueOrPromise<Uint8Array | undefined> {
  const isNewer = newest !== undefined && isCommittedAfter(newest, at.high, at.low);
  return isNewer ? readHistory(kv, key, at) : valueOfRecord(newest);
}

/** The newest committed value. */
export function readNewest(kv: KvReader, key: Key): ValueOrPromise<Uint8Array | undefined> {
  if (kv.isSlow !== true) return valueOfRecord(newestRecord(kv, key));
  return chain(fetchNewest(kv, [key]), ([newest]) => valueOfRecord(newest));
}

function newestRecord(kv: KvReader, key: Key): Uint8Array | undefined {
  return kv.cache === undefined ? kv.get(dataKey(key)) : kv.cache.getPrefixed(DATA_FAMILY, key);
}

function readHistory(kv: KvReader, key: Key, at: ReadTs): ValueOrPromise<Uint8Array | undefined> {
  const earlier = cachedRecord(kv, key, at.high, at.low);
  if (earlier !== undefined) return valueOfRecord(earlier ?? undefined);
  return chain(kv.scan(historyRange(key, at.ts), 1, false), (page) => valueOfRecord(page[0]?.value));
}

/** Pairs of one page of a scan, and where the next page begins; `next` undefined at the end of the range. */
export interface ScanPage {
  readonly pairs: readonly KvPair[];
  /** The rest of the range. */
  readonly rest: KeyRange | undefined;
}

/** The reads of many keys in one region, which both clients and the coprocessor use. */
export interface RegionReads {
  batchGet(keys: readonly Key[], at: ReadTs, bypass: BypassedLocks): ValueOrPromise<BatchRead>;
  /** Looks at up to `limit` keys of `range`, which lies inside the region, and at fewer if their values are large. */
  scan(
    range: KeyRange,
    at: ReadTs,
    limit: number,
    reverse: boolean,
    bypass: BypassedLocks,
  ): ValueOrPromise<ScanPage | LockedRead>;
}

/**
 * Reads one page at the timestamp. It examines `maxKeys` keys or PAGE_BYTES, and may return fewer pairs, or none. If all
 * are deleted, the remaining range also skips the tombstones that follow.
 */
export function readPage(
  kv: KvReader,
  range: KeyRange,
  at: ReadTs,
  maxKeys: number,
  reverse: boolean,
): ValueOrPromise<ScanPage> {
  const whole = familyRange(DATA_FAMILY, range);
  return chain(
    scanAroundTombstones(kv, whole, at, maxKeys, reverse, PAGE_BYTES),
    (scanned): ValueOrPromise<ScanPage> => {
      const limit = effectiveLimit(scanned, maxKeys);
      const records = scanned.length > limit ? scanned.slice(0, limit) : scanned;
      if (records.length === 0 || records.length < limit || !records.every((record) => isDeleted(record, at)))
        return toScanPage(kv, records, range, at, limit, reverse);
      return chain(skipDeleted(kv, skipCachedTombstones(kv, whole, at, reverse), at, reverse), (left) => ({
        pairs: [],
        rest: left && remainingUserRange(left, range, reverse),
      }));
    },
  );
}

/** Converts the remaining range of engine keys to user keys. */
function remainingUserRange({ start, end }: KeyRange, range: KeyRange, reverse: boolean): KeyRange {
  if (!reverse) return { start: plainUserKey(start), end: range.end };
  return end?.startsWith(DATA_FAMILY) === true ? { start: range.start, end: plainUserKey(end) } : range;
}

function toScanPage(
  kv: KvReader,
  records: readonly KvPair[],
  range: KeyRange,
  at: ReadTs,
  limit: number,
  reverse: boolean,
): ValueOrPromise<ScanPage> {
  const pairs: KvPair[] = [];
  /** The indexes in `pairs` that need an older version. */
  let waiting: number[] | undefined;
  for (const record of records) {
    const pair = pairVisibleAt(kv, record, at);
    if (pair !== undefined) {
      if (pair !== null) pairs.push(pair);
      continue;
    }
    waiting ??= [];
    waiting.push(pairs.length);
    pairs.push({ key: record.key.slice(1) as Key, value: ABSENT_VALUE });
  }
  const rest = remainingRange(records, range, limit, reverse);
  if (waiting === undefined) return { pairs, rest };
  const places = reverse ? waiting.reverse() : waiting;
  const keys = places.map((place) => (pairs[place] as KvPair).key);
  const read = readOlderVersions(kv, keys, at, (i, value) => {
    if (value !== undefined) pairs[places[i] as number] = { key: keys[i] as Key, value };
  });
  return chain(read, (count) =>
    count < keys.length
      ? readPage(kv, range, at, count, reverse)
      : { pairs: pairs.filter((pair) => pair.value !== ABSENT_VALUE), rest },
  );
}

/** The pair as of `at`, given the newest record: null when there was none, undefined when only the engine knows. */
function pairVisibleAt(kv: KvReader, newest: KvPair, { high, low }: ReadTs): KvPair | null | undefined {
  const key = newest.key.slice(1) as Key;
  const record = isCommittedAfter(newest.value, high, low) ? cachedRecord(kv, key, high, low) : newest.value;
  return record && (isPut(record) ? { key, value: valueBytesOf(record) } : null);
}

/** A placeholder that is recognized by identity. */
const ABSENT_VALUE = new Uint8Array(0);

/** Returns the user keys of `range` that follow a page of `d` or `l` records, or undefined after the last page. */
export function remainingRange(
  records: readonly KvPair[],
  range: KeyRange,
  limit: number,
  reverse: boolean,
): KeyRange | undefined {
  const last = records[limit - 1];
  if (last === undefined) return undefined;
  const key = last.key.slice(1);
  return reverse ? { start: range.start, end: key as Key } : { start: `${key}\0` as Key, end: range.end };
}
