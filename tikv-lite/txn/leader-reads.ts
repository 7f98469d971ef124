/**
 * Snapshot reads on a region's leader, with lock checks.
 *
 * A read first raises max_ts, then checks the lock table, and then reads the data. For any concurrent transaction, the
 * read therefore either sees its lock or has a timestamp below its commit_ts. The result of an asynchronous read is
 * used only if this store is still the leader and the region is unchanged when the read ends.
 */

import {
  bytesOfPairs,
  chain,
  isPromise,
  type Key,
  type KeyRange,
  MAX_TS,
  suppressUnhandled,
  type Timers,
  type Ts,
  type ValueOrPromise,
  yieldNow,
} from '../../base/index.ts';
import type { CoprocessorRegion } from '../coprocessor/endpoint.ts';
import type { BorrowedPage, BorrowedPairs, BorrowedRanges } from '../kv/borrowed-pairs.ts';
import { type KeySet, someKey } from '../kv/key-set.ts';
import type { BoundedRange } from '../kv/key-tree.ts';
import type { KvReader } from '../kv/kv-engine.ts';
import type { PackedPairs } from '../kv/packed-pairs.ts';
import { borrowKeys, borrowPage, borrowRanges } from '../mvcc/borrowed-reads.ts';
import { readPageThroughLocks, readsThrough } from '../mvcc/committed-locks.ts';
import { lockKey } from '../mvcc/keys.ts';
import { decodeLock, type Lock, lockInfo } from '../mvcc/lock.ts';
import type { MaxTs } from '../mvcc/max-ts.ts';
import { type PackedScanPage, packCachedRecords, readPackedPage } from '../mvcc/packed-page.ts';
import {
  type BatchRead,
  type BypassedLocks,
  blocksRead,
  LockedRead,
  type PointRead,
  type ReadTs,
  readNewest,
  readPage,
  readValue,
  type ScanPage,
} from '../mvcc/read.ts';
import type { RegionKv } from '../raftstore/region-kv.ts';
import { ASSUMED_PENDING_VALUE_BYTES, MAX_BATCH_BYTES, toBatchReadResult } from './batch-read.ts';
import type { Latches } from './latches.ts';
import type { LeaderContext } from './leader-context.ts';
import type { LockTable } from './lock-table.ts';
import { checkKey, checkKeys, checkRange, epochNotMatch } from './region-checks.ts';
import { readBeforeLock } from './scan-before-lock.ts';

type LeaderReadsDependencies = Pick<LeaderContext, 'kv' | 'maxTs' | 'locks' | 'latches' | 'timers' | 'read'>;

export class LeaderReads implements CoprocessorRegion {
  readonly #kv: RegionKv;
  readonly #maxTs: MaxTs;
  readonly #locks: LockTable;
  readonly #latches: Latches;
  readonly #timers: Timers;
  readonly #getReader: () => KvReader;

  constructor(parts: LeaderReadsDependencies) {
    this.#kv = parts.kv;
    this.#maxTs = parts.maxTs;
    this.#locks = parts.locks;
    this.#latches = parts.latches;
    this.#timers = parts.timers;
    this.#getReader = parts.read;
  }

  get(key: Key, at: ReadTs, bypass: BypassedLocks): ValueOrPromise<PointRead> {
    this.#maxTs.advance(at.ts);
    checkKey(this.#kv, key);
    const reader = this.#getReader();
    const lock = this.#locks.prewriteOrOnePhaseLock(key) ?? this.#locks.stored.get(reader, key);
    if (lock !== undefined && blocksRead(lock, key, at.ts, bypass)) return this.#getLockedKey(key, lock, at, bypass);
    return this.#recordRead(key, this.#recheckRegion(readValue(reader, key, at)));
  }

  batchGet(keys: readonly Key[], at: ReadTs, bypass: BypassedLocks): ValueOrPromise<BatchRead> {
    checkKeys(this.#kv, keys);
    const values: ReturnType<LeaderReads['get']>[] = [];
    for (let i = 0, bytes = 0; i < keys.length && bytes < MAX_BATCH_BYTES; i++) {
      // If the lease expires and a later key throws, nobody awaits this one.
      const value = suppressUnhandled(this.get(keys[i]!, at, bypass));
      if (value instanceof Uint8Array) bytes += value.length;
      else if (isPromise(value) && this.#getReader().isSlow === true) bytes += ASSUMED_PENDING_VALUE_BYTES;
      values.push(value);
    }
    if (values.every(isResolved)) return toBatchReadResult(keys, values);
    return Promise.all(values.map((value) => Promise.resolve(value))).then((found) => toBatchReadResult(keys, found));
  }

  getLatest(key: Key): ValueOrPromise<PointRead> {
    checkKey(this.#kv, key);
    const reader = this.#getReader();
    const lock = this.#locks.prewriteOrOnePhaseLock(key) ?? this.#locks.stored.get(reader, key);
    if (lock !== undefined && blocksLatestRead(key, lock)) return this.#getLatestOfLockedKey(key, lock);
    return this.#recordRead(key, this.#recheckRegion(readNewest(reader, key)));
  }

  scan(
    range: KeyRange,
    at: ReadTs,
    limit: number,
    reverse: boolean,
    bypass: BypassedLocks,
  ): ValueOrPromise<ScanPage | LockedRead> {
    this.#maxTs.advance(at.ts);
    checkRange(this.#kv, range);
    const reader = this.#getReader();
    if (!this.#locks.hasWritten)
      return this.#recordPageRead(range, this.#recheckRegion(readPage(reader, range, at, limit, reverse)));
    return this.#recordPageRead(range, this.#scanAmongLocks(range, at, limit, reverse, bypass));
  }

  borrowRanges(ranges: readonly KeyRange[], at: ReadTs, limit: number): BorrowedRanges | undefined {
    const reader = this.#readUnlessLocked(ranges, at);
    const found = reader && borrowRanges(reader, ranges, at, limit);
    if (found !== undefined) this.#kv.noteRead?.(ranges[0]!.start, found.pairs.count, found.pairs.valueBytes);
    return found;
  }

  borrowPage(range: KeyRange, at: ReadTs, limit: number, reverse: boolean): BorrowedPage | undefined {
    const reader = this.#readUnlessLocked([range], at);
    const page = reader && borrowPage(reader, range, at, limit, reverse);
    if (page !== undefined) this.#kv.noteRead?.(range.start, page.pairs.count, page.pairs.valueBytes);
    return page;
  }

  packCached(ranges: readonly KeyRange[], at: ReadTs, limit: number): PackedPairs | undefined {
    const reader = this.#readUnlessLocked(ranges, at);
    const rows = reader && packCachedRecords(reader, ranges, at, limit);
    if (rows !== undefined) this.#kv.noteRead?.(ranges[0]!.start, rows.count, rows.size);
    return rows;
  }

  #readUnlessLocked(ranges: readonly KeyRange[], at: ReadTs): KvReader | undefined {
    this.#maxTs.advance(at.ts);
    for (const range of ranges) checkRange(this.#kv, range);
    const reader = this.#getReader();
    return this.#locks.hasWritten && ranges.some((range) => this.#locks.mayBlock(range, at.ts)) ? undefined : reader;
  }

  borrowKeys(keys: KeySet, at: ReadTs, into: BorrowedPairs): boolean {
    this.#maxTs.advance(at.ts);
    checkRange(this.#kv, keys.range);
    const reader = this.#getReader();
    if (this.#locks.hasWritten && someKey(keys, (key) => this.#locks.mayBlockKey(key, at.ts))) return false;
    if (!borrowKeys(reader, keys, at, into)) return false;
    let bytes = 0;
    for (const pair of keys.positions) bytes += into.valueLength(pair);
    this.#kv.noteRead?.((keys.prefix + keys.suffixes[keys.positions[0]!]!) as Key, keys.positions.length, bytes);
    return true;
  }

  /** Returns whether everything that will ever be committed in the range at or below `ts` is applied. */
  isRangeResolvedAt(range: KeyRange, ts: Ts): boolean {
    this.#maxTs.advance(ts);
    checkRange(this.#kv, range);
    this.#getReader();
    return !this.#locks.mayBlock(range, ts);
  }

  /** Returns ranges outside of which everything that will ever be committed at or below `ts` is applied. */
  lockedRangesAt(ts: Ts): readonly BoundedRange[] {
    this.#maxTs.advance(ts);
    this.#getReader();
    return this.#locks.hasWritten ? this.#locks.blockedRanges(ts) : [];
  }

  /** Reads up to the first blocking lock. Returns undefined if `scan` is as fast or has to report a lock. */
  scanPacked(
    range: KeyRange,
    at: ReadTs,
    limit: number,
    bypass: BypassedLocks,
  ): ValueOrPromise<PackedScanPage | undefined> {
    this.#maxTs.advance(at.ts);
    checkRange(this.#kv, range);
    const reader = this.#getReader();
    if (reader.scanPacked === undefined) return undefined;
    const page = this.#locks.hasWritten
      ? this.#scanPackedUntilLock(range, at, limit, bypass)
      : readPackedPage(reader, range, at, limit);
    return chain(this.#recheckRegion(page), (found) => {
      if (found !== undefined) this.#kv.noteRead?.(range.start, found.rows.count, found.rows.size);
      return found;
    });
  }

  #scanPackedUntilLock(
    range: KeyRange,
    at: ReadTs,
    limit: number,
    bypass: BypassedLocks,
  ): ValueOrPromise<PackedScanPage | undefined> {
    const far = this.#locks.stored.firstBlocking(() => this.#getReader(), range, at.ts, bypass, false);
    return chain(far, (stored) => {
      const other = this.#locks.firstBlocking(range, at.ts, bypass, false);
      const nearest = other === undefined || (stored && stored.key < other.key) ? stored : other;
      if (nearest === undefined) return readPackedPage(this.#getReader(), range, at, limit);
      const { key } = nearest;
      return chain(readPackedPage(this.#getReader(), { start: range.start, end: key }, at, limit), (page) => {
        if (page === undefined || (page.rest === undefined && page.rows.count === 0)) return undefined;
        return { rows: page.rows, rest: { start: page.rest?.start ?? key, end: range.end } };
      });
    });
  }

  /**
   * Only locks inside the part that one page covers matter. They are looked up before the page is read; should the page
   * turn out to reach less far, a lock beyond it is met by a later page.
   */
  #scanAmongLocks(
    range: KeyRange,
    at: ReadTs,
    limit: number,
    reverse: boolean,
    bypass: BypassedLocks,
  ): ValueOrPromise<ScanPage | LockedRead> {
    const stored = this.#locks.stored.firstBlocking(() => this.#getReader(), range, at.ts, bypass, reverse);
    return chain(this.#recheckRegion(stored), (far): ValueOrPromise<ScanPage | LockedRead> => {
      // `far` is the first blocking lock of a large transaction. A lock in the lock table may come before it.
      const other = this.#locks.firstBlocking(range, at.ts, bypass, reverse);
      const found = other === undefined || (far && far.key < other.key !== reverse) ? far : other;
      if (found === undefined) return this.#recheckRegion(readPage(this.#getReader(), range, at, limit, reverse));
      const { key, lock } = found;
      if (readsThrough(lock, bypass)) {
        const ignored = new Set([...bypass!.ignored, ...bypass!.committed!]);
        const blockedKey = this.#locks.firstBlocking(range, at.ts, { ignored }, reverse)?.key;
        const scan = { range, at, limit, reverse, bypass, blockedKey };
        return this.#recheckRegion(readPageThroughLocks(this.#getReader, scan));
      }
      const clearPage = this.#recheckRegion(readBeforeLock(key, this.#getReader(), range, at, limit, reverse));
      return chain(clearPage, (page): ValueOrPromise<ScanPage | LockedRead> => {
        if (page !== undefined) return page;
        if (this.#latches.isFree(key)) return new LockedRead(lockInfo(key, lock));
        return this.#latches.whenReleased(key).then(() => this.scan(range, at, limit, reverse, bypass));
      });
    });
  }

  /** If a command on the key is in flight, waits for it first, because it may remove the lock. */
  #getLockedKey(key: Key, lock: Lock, at: ReadTs, bypass: BypassedLocks): ValueOrPromise<PointRead> {
    // The lock table omits long values, and may be a step behind the engine.
    const record = readsThrough(lock, bypass) ? this.#getReader().get(lockKey(key)) : undefined;
    if (record !== undefined) return this.#recordRead(key, decodeLock(record).value);
    if (this.#latches.isFree(key)) return new LockedRead(lockInfo(key, lock));
    return this.#latches.whenReleased(key).then(() => this.get(key, at, bypass));
  }

  #getLatestOfLockedKey(key: Key, lock: Lock): ValueOrPromise<PointRead> {
    if (this.#latches.isFree(key)) return new LockedRead(lockInfo(key, lock));
    return this.#latches.whenReleased(key).then(() => this.getLatest(key));
  }

  /** Yields to the event loop. */
  pause(): Promise<void> {
    return yieldNow(this.#timers);
  }

  // Records the read in the region's flow statistics, for load balancing.

  #recordRead<R extends Uint8Array | undefined>(key: Key, result: ValueOrPromise<R>): ValueOrPromise<R> {
    if (isPromise(result)) return result.then((value) => this.#recordRead(key, value));
    this.#kv.noteRead?.(key, 1, result?.length ?? 0);
    return result;
  }

  #recordPageRead(
    range: KeyRange,
    result: ValueOrPromise<ScanPage | LockedRead>,
  ): ValueOrPromise<ScanPage | LockedRead> {
    return chain(result, (page) => {
      if (!(page instanceof LockedRead)) this.#kv.noteRead?.(range.start, page.pairs.length, bytesOfPairs(page.pairs));
      return page;
    });
  }

  /** An asynchronous result is valid only if this store still leads the region and its range is unchanged. */
  #recheckRegion<R>(result: ValueOrPromise<R>): ValueOrPromise<R> {
    if (!isPromise(result)) return result;
    const { version } = this.#kv.epoch;
    return result.then((value) => {
      this.#getReader();
      if (this.#kv.epoch.version !== version) throw epochNotMatch(this.#kv);
      return value;
    });
  }
}

function isResolved<T>(value: ValueOrPromise<T>): value is T {
  return !isPromise(value);
}

/** Until a one-phase commit becomes visible, it is not acknowledged, and the latest version is the one before it. */
function blocksLatestRead(key: Key, lock: Lock): boolean {
  return lock.isGuard !== true && blocksRead(lock, key, MAX_TS, undefined);
}
