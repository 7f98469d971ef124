/**
 * The in-memory lock table of a region. It holds three kinds of locks:
 * - Prewrite locks mirror the lock column family (`l`), from which they are rebuilt. They are kept in key order for
 *   scans. Those of large transactions are not held individually, but tracked by key range in `stored`.
 * - Guards are the memory-only locks of one-phase commits that are in progress. They are treated like prewrite locks.
 * - Pessimistic locks usually exist only in this table, and readers ignore them. A crash loses them, which the
 *   transaction's prewrite detects.
 */

import { assert, type Key, type KeyRange, nextKey, type Ts } from '../../base/index.ts';
import { type BoundedRange, endOf, isSingleKey, type KeyTree, newKeyTree, rangeContains } from '../kv/key-tree.ts';
import type { LockBatch, LockChange } from '../mvcc/changes.ts';
import { type Lock, type LockedKey, type LockInfo, lockInfo } from '../mvcc/lock.ts';
import { type BypassedLocks, blocksRead } from '../mvcc/read.ts';
import type { LockView } from '../mvcc/reader.ts';
import type { LockGroup } from '../mvcc/sorted-batches.ts';
import { type InFlightCommitLocks, OnePhaseLocks } from './one-phase-locks.ts';
import { PessimisticLocks } from './pessimistic-locks.ts';
import { StoredLocks } from './stored-locks.ts';

/** Longer values stay in the `l` record. */
const MAX_INLINE_VALUE_BYTES = 255;
/** A one-phase commit of at least this many keys stores one shared guard. */
const SHARED_ENTRY_MIN_KEYS = 32;
/** More locks than this are reported to followers as one range. */
const MAX_LISTED_LOCKS = 256;

export class LockTable implements LockView {
  readonly #writtenLocksByKey: KeyTree<Lock> = newKeyTree<Lock>();
  readonly #onePhase = new OnePhaseLocks();
  readonly #pessimistic = new PessimisticLocks();
  /** The prewrites of large transactions that are not applied yet, and so are not in `stored`. */
  readonly #largePrewrites = new Set<InFlightCommitLocks>();
  readonly stored = new StoredLocks();

  /** A large transaction counts once. */
  get size(): number {
    return this.#writtenLocksByKey.size + this.#onePhase.size + this.#pessimistic.size + this.stored.size;
  }

  /** Ignores the locks in `stored`. */
  get(key: Key): Lock | undefined {
    return this.prewriteOrOnePhaseLock(key) ?? this.#pessimistic.get(key);
  }

  /** Returns false only if no key from `first` to `last` is locked. Ignores the locks in `stored`. */
  overlaps(first: Key, last: Key): boolean {
    const written = this.#writtenLocksByKey.getPairOrNextHigher(first)?.[0];
    if ((written !== undefined && written <= last) || this.#pessimistic.overlaps(first, last)) return true;
    return this.#onePhase.entries({ start: first, end: nextKey(last) }, 1).next().done !== true;
  }

  /** The prewrite lock or guard on the key. */
  prewriteOrOnePhaseLock(key: Key): Lock | undefined {
    const lock = this.#writtenLocksByKey.size === 0 ? undefined : this.#writtenLocksByKey.get(key);
    return lock === undefined && !this.#onePhase.isEmpty ? this.#onePhase.get(key) : lock;
  }

  /** Puts the guard of a one-phase commit on its keys. */
  addOnePhaseLock(keys: readonly Key[], guard: Lock): void {
    if (keys.length >= SHARED_ENTRY_MIN_KEYS) this.#onePhase.add(keys, guard);
    else for (const key of keys) this.publish(key, guard);
  }

  removeOnePhaseLock(keys: readonly Key[], startTs: Ts): void {
    if (keys.length >= SHARED_ENTRY_MIN_KEYS) this.#onePhase.remove(startTs);
    else for (const key of keys) this.unpublish(key);
  }

  /** Makes a lock visible to readers ahead of the log. */
  publish(key: Key, lock: Lock): void {
    if (this.stored.isLargeTransactionLock(lock)) return;
    const { value } = lock;
    const isLong = value !== undefined && value.length > MAX_INLINE_VALUE_BYTES;
    this.#writtenLocksByKey.set(key, isLong ? { ...lock, value: undefined, valueBytes: value.length } : lock);
  }

  /** Undoes `publish` and restores `replaced`. */
  unpublish(key: Key, replaced?: Lock): void {
    if (replaced === undefined || replaced.kind === 'pessimistic') this.#writtenLocksByKey.delete(key);
    else this.publish(key, replaced);
  }

  apply(change: LockChange): void {
    const { key, lock } = change;
    if (lock?.kind === 'pessimistic') {
      this.#pessimistic.set(key, lock);
      return;
    }
    if (this.#pessimistic.size > 0) this.#pessimistic.delete(key);
    if (lock !== undefined && this.stored.isLargeTransactionLock(lock)) this.stored.note(key, lock, change.replaced);
    if (lock === undefined) {
      if (this.#writtenLocksByKey.size > 0) this.#writtenLocksByKey.delete(key);
    } else this.publish(key, lock);
  }

  applyBatch({ keys, lock }: LockBatch): void {
    this.#pessimistic.addAll(keys, lock);
  }

  applyStored({ model, mutations }: LockGroup): void {
    assert(this.stored.isLargeTransactionLock(model), 'the locks are of a large transaction');
    if (this.#pessimistic.size > 0) this.#pessimistic.deleteOwn(mutations, model.startTs);
    this.stored.noteAll(model, mutations[0]!.key, mutations.at(-1)!.key, mutations.length);
  }

  get hasWritten(): boolean {
    return this.#writtenLocksByKey.size > 0 || !this.#onePhase.isEmpty || this.stored.size > 0;
  }

  /** Returns whether a lock could block a read of the range at `ts`. */
  mayBlock(range: KeyRange, ts: Ts): boolean {
    return this.stored.size > 0 || this.firstBlocking(range, ts, undefined, false) !== undefined;
  }

  /** Returns ranges that cover all locks that could block a read at `ts`. */
  blockedRanges(ts: Ts): readonly BoundedRange[] {
    const ranges = this.#onePhase.blockedRanges(ts);
    for (const { startTs, first, last } of this.stored.transactions())
      if (startTs <= ts) ranges.push({ start: first, end: nextKey(last) });
    const written = this.#writtenLocksByKey;
    if (written.size > MAX_LISTED_LOCKS) ranges.push({ start: written.minKey()!, end: nextKey(written.maxKey()!) });
    else {
      for (const [key, lock] of written.entries())
        if (blocksRead(lock, key, ts, undefined)) ranges.push({ start: key, end: nextKey(key) });
    }
    return ranges;
  }

  /** Returns ranges that cover all prewrite locks. Guards may be left out. */
  prewrittenRanges(): readonly BoundedRange[] {
    const ranges = [...this.stored.transactions()].map(({ first, last }) => ({ start: first, end: nextKey(last) }));
    const keys = [...this.#writtenLocksByKey.entries()].flatMap(([key, { isGuard }]) => (isGuard === true ? [] : key));
    if (keys.length > MAX_LISTED_LOCKS) return [...ranges, { start: keys[0]!, end: nextKey(keys.at(-1)!) }];
    return [...ranges, ...keys.map((key) => ({ start: key, end: nextKey(key) }))];
  }

  /** Like `mayBlock`, for one key. */
  mayBlockKey(key: Key, ts: Ts): boolean {
    const lock = this.prewriteOrOnePhaseLock(key);
    return this.stored.size > 0 || (lock !== undefined && blocksRead(lock, key, ts, undefined));
  }

  /** Returns the first lock in the range, in scan order, that blocks a read at `ts`. */
  firstBlocking(range: KeyRange, ts: Ts, bypass: BypassedLocks, reverse: boolean): LockedKey | undefined {
    const lock = this.#firstWritten(range, ts, bypass, reverse);
    if (this.#onePhase.isEmpty) return lock;
    const guard = this.#onePhase.firstBlocking(range, ts, bypass, reverse);
    return guard === undefined || (lock !== undefined && lock.key < guard.key !== reverse) ? lock : guard;
  }

  #firstWritten(range: KeyRange, ts: Ts, bypass: BypassedLocks, reverse: boolean): LockedKey | undefined {
    const entries = reverse
      ? this.#writtenLocksByKey.entriesReversed(endOf(range), undefined, true)
      : this.#writtenLocksByKey.entries(range.start);
    const end = endOf(range);
    for (const [key, lock] of entries) {
      if (reverse ? key < range.start : key >= end) return undefined;
      if (blocksRead(lock, key, ts, bypass)) return { key, lock };
    }
    return undefined;
  }

  /** Makes the keys of a large transaction's prewrite visible to range locks until the returned function is called. */
  trackLargePrewrite(prewrite: InFlightCommitLocks): () => void {
    this.#largePrewrites.add(prewrite);
    return () => this.#largePrewrites.delete(prewrite);
  }

  /** Returns the first lock of any kind in the range that is not of `ownTs`. Ignores the locks in `stored`. */
  firstLockOfOtherTxn(range: KeyRange, ownTs: Ts): LockedKey | undefined {
    const written = this.firstWrittenByOthers(range, ownTs);
    const { start } = range;
    const key = isSingleKey(range)
      ? start
      : this.#pessimistic.firstLockOfOtherTxn(start, written?.key ?? endOf(range), ownTs);
    const lock = key === undefined ? undefined : this.#pessimistic.get(key);
    return key === undefined || lock === undefined || lock.startTs === ownTs ? written : { key, lock };
  }

  /** Like `firstLockOfOtherTxn`, without pessimistic locks. */
  firstWrittenByOthers(range: KeyRange, ownTs: Ts): LockedKey | undefined {
    let first: LockedKey | undefined;
    if (this.#writtenLocksByKey.size > 0) {
      this.#writtenLocksByKey.forRange(range.start, endOf(range), false, (key, lock) => {
        if (lock.startTs === ownTs) return undefined;
        first = { key, lock };
        return { break: true };
      });
    }
    const consider = (key: Key, lock: Lock): void => {
      if (lock.startTs !== ownTs && (first === undefined || key < first.key)) first = { key, lock };
    };
    if (!this.#onePhase.isEmpty) for (const [key, lock] of this.#onePhase.entries(range, 1)) consider(key, lock);
    for (const { keys, lock } of this.#largePrewrites)
      for (const key of keys) if (rangeContains(range, key)) consider(key, lock);
    return first;
  }

  /** Returns the locks of the transactions that `wants` accepts, in key order. `areWritten` omits pessimistic locks. */
  scan(range: KeyRange, limit: number, wants: (startTs: Ts) => boolean, areWritten = false): LockInfo[] {
    const found: LockInfo[] = [];
    this.#writtenLocksByKey.forRange(range.start, endOf(range), false, (key, lock) => {
      if (wants(lock.startTs)) found.push(lockInfo(key, lock));
      return found.length >= limit ? { break: true } : undefined;
    });
    for (const [key, lock] of this.#onePhase.entries(range, limit))
      if (wants(lock.startTs)) found.push(lockInfo(key, lock));
    for (const key of areWritten ? [] : this.#pessimistic.pages(range.start, endOf(range), limit, wants))
      found.push(lockInfo(key, this.#pessimistic.get(key)!));
    found.sort((a, b) => (a.key < b.key ? -1 : 1));
    return found.slice(0, limit);
  }

  /** Yields the prewrite locks and guards. A shared guard is yielded once. */
  *writtenEntries(): IterableIterator<readonly [Key, Lock]> {
    if (this.#writtenLocksByKey.size > 0) yield* this.#writtenLocksByKey.entries();
    yield* this.#onePhase.commits();
  }

  pessimisticEntries(): IterableIterator<readonly [Key, Lock]> {
    return this.#pessimistic.entries();
  }

  /** Drops all locks outside `range` and returns the pessimistic ones among them. */
  retainRange(range: KeyRange): readonly (readonly [Key, Lock])[] {
    const isOutside = (key: Key): boolean => key < range.start || key >= endOf(range);
    const outside: (readonly [Key, Lock])[] = [];
    for (const entry of this.#pessimistic.entries()) if (isOutside(entry[0])) outside.push(entry);
    for (const [key] of outside) this.#pessimistic.delete(key);
    for (const key of [...this.#writtenLocksByKey.keys()].filter(isOutside)) this.#writtenLocksByKey.delete(key);
    this.#onePhase.retain(range);
    this.stored.retain(range);
    return outside;
  }

  clearPessimistic(): void {
    this.#pessimistic.clear();
  }

  /** Drops everything except the pessimistic locks that exist only in memory. */
  clearPersisted(): void {
    this.#writtenLocksByKey.clear();
    this.#onePhase.clear();
    this.stored.clear();
    for (const [key, lock] of this.#pessimistic.entries()) if (lock.isPersisted === true) this.#pessimistic.delete(key);
  }

  clear(): void {
    this.clearPessimistic();
    this.clearPersisted();
  }
}
