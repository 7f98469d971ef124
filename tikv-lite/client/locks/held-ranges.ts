/**
 * The ranges that a transaction has locked, each with the timestamp since which it is known to be unchanged. Their
 * number is bounded by lock escalation: beyond the limit, a further lock takes the whole index or table that it lies in.
 */

import { type KeyRange, NO_TS, type Ts } from '../../../base/index.ts';
import { enclosingIndexRange } from '../../../engine/index.ts';
import { clipRange, endOf } from '../../kv/key-tree.ts';
import { RangeMap, rangeOfSegment } from '../../kv/range-map.ts';
import {
  includesMode,
  joinReads,
  RANGE_LOCK_MODES,
  type RangeLock,
  type RangeLockMode,
  type RangeRead,
} from '../../mvcc/range-lock.ts';
import { TransactionError } from '../storage.ts';

/** Locks are escalated after this many, or after this many bytes of keys. Twice as much is an error. */
const MAX_LOCKS = 32_768;
const MAX_KEY_BYTES = 4 << 20;
/** Up to this many ranges, walking all of them is cheaper than keeping their union. */
const MAX_WALKED_RANGES = 16;

interface HeldLock {
  readonly mode: RangeLockMode;
  readonly sinceTs: Ts;
}

export class HeldRanges {
  readonly #ranges = new RangeMap<HeldLock>((a, b) => a.mode === b.mode && a.sinceTs === b.sinceTs);
  /** All locks that were added count, also those that were merged, because the stores keep a list of them. */
  #addedLockCount = 0;
  #keyBytes = 0;
  #newestTs = NO_TS;
  /** For each mode, the union of the ranges that are held in it or in a stronger one. It is built on first use. */
  #unions: Map<RangeLockMode, RangeMap<true>> | undefined;

  get size(): number {
    return this.#ranges.size;
  }

  /** The three locks of one more page might have to be escalated. */
  get isNearLimit(): boolean {
    return this.#addedLockCount + 3 > MAX_LOCKS || this.#keyBytes > MAX_KEY_BYTES;
  }

  /** Returns the timestamp since which the range is unchanged, or undefined if it is not held in that mode. */
  unchangedSinceTs({ range, mode }: RangeLock): Ts | undefined {
    if (this.#ranges.size === 0) return undefined;
    let covered = range.start;
    let sinceTs: Ts | undefined;
    this.#ranges.find(range, ({ start, end, value }) => {
      if (start > covered || !includesMode(value.mode, mode)) return true;
      covered = end;
      if (sinceTs === undefined || value.sinceTs > sinceTs) sinceTs = value.sinceTs;
      return false;
    });
    return covered >= endOf(range) ? sinceTs : undefined;
  }

  /**
   * Cuts off both ends of a lock as far as they are held, and unchanged since `readTs`. A transaction that takes the
   * first row of a queue again and again thus locks only what is new. The result may be empty.
   */
  withoutHeldEnds(lock: RangeLock, readTs: Ts): RangeLock {
    if (this.#ranges.size <= MAX_WALKED_RANGES || this.#newestTs > readTs) return lock;
    if (this.#unions === undefined) {
      if (!this.overlaps(lock.range)) return lock;
      this.#unions = new Map(RANGE_LOCK_MODES.map((mode) => [mode, new RangeMap<true>(() => true)]));
      for (const held of this.locks()) this.#addToUnions(held);
    }
    return { range: this.#unions.get(lock.mode)!.withoutCoveredEnds(lock.range), mode: lock.mode };
  }

  #addToUnions({ range, mode }: RangeLock): void {
    for (const [weaker, union] of this.#unions ?? []) if (includesMode(mode, weaker)) union.update(range, () => true);
  }

  overlaps(range: KeyRange): boolean {
    return this.#ranges.find(range, () => true) !== undefined;
  }

  /** Returns whether a part of the range is held since another timestamp than `ts`. */
  overlapsOtherTs(range: KeyRange, ts: Ts): boolean {
    let overlaps = false;
    this.#ranges.find(range, ({ value }) => (overlaps = value.sinceTs !== ts));
    return overlaps;
  }

  /** Returns the held parts of the ranges, in their modes. */
  within(locks: readonly RangeLock[]): RangeLock[] {
    const parts: RangeLock[] = [];
    if (this.#ranges.size === 0) return parts;
    for (const { range } of locks) {
      this.#ranges.find(range, (segment) => {
        parts.push({ range: clipRange(rangeOfSegment(segment), range), mode: segment.value.mode });
        return false;
      });
    }
    return parts;
  }

  /** Returns the locks to request for `locks`, which are in key order. Throws TransactionError 'too-large'. */
  escalated(locks: readonly RangeLock[]): readonly RangeLock[] {
    const load = Math.max((this.#addedLockCount + locks.length) / MAX_LOCKS, this.#keyBytes / MAX_KEY_BYTES);
    if (load <= 1) return locks;
    const wide: RangeLock[] = [];
    for (const { range, mode } of locks) {
      const whole = enclosingIndexRange(range);
      if (whole === undefined && load > 2)
        throw new TransactionError('too-large', `a transaction may lock at most ${2 * MAX_LOCKS} ranges`);
      const last = wide.at(-1);
      if (whole === undefined || last?.range.start !== whole.start) wide.push({ range: whole ?? range, mode });
      else if (!includesMode(last.mode, mode)) wide[wide.length - 1] = { range: whole, mode };
    }
    return wide;
  }

  /** Parts that are already held keep their timestamp. */
  add({ range, mode }: RangeLock, sinceTs: Ts): void {
    this.#addedLockCount++;
    if (sinceTs > this.#newestTs) this.#newestTs = sinceTs;
    if (this.#unions !== undefined) this.#addToUnions({ range, mode });
    this.#keyBytes += range.start.length + (range.end?.length ?? 0);
    this.#ranges.update(range, (held) => {
      if (held === undefined) return { mode, sinceTs };
      return includesMode(held.mode, mode) ? held : { mode, sinceTs: held.sinceTs };
    });
  }

  /** Removes the ranges that were first read at `ts` or later. */
  forgetSince(ts: Ts): void {
    this.#unions = undefined;
    for (const segment of this.#ranges.segments())
      if (segment.value.sinceTs >= ts) this.#ranges.update(rangeOfSegment(segment), () => undefined);
  }

  locks(): RangeLock[] {
    return this.#ranges.segments().map((segment) => ({ range: rangeOfSegment(segment), mode: segment.value.mode }));
  }

  /** Returns the ranges in key order, with their modes. */
  reads(): RangeRead[] {
    return this.#ranges
      .segments()
      .map((segment) => ({ range: rangeOfSegment(segment), sinceTs: segment.value.sinceTs, mode: segment.value.mode }));
  }

  /** Returns the ranges in key order. Neighbours that differ only in their mode are joined. */
  mergedReadRanges(): RangeRead[] {
    return joinReads(this.reads());
  }
}
