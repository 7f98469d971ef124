/**
 * Tracks the locks of large transactions, which are stored only in the lock column family (`l`) and not in the
 * in-memory lock table. Memory holds just one key range per transaction. Memory use therefore does not grow with the
 * number of locks, even when a restart finds the locks of a dead transaction.
 *
 * It is enough to track these locks from the time when they are applied. Their transaction gets its commit_ts only
 * afterwards, so the commit_ts is above every read that did not see them.
 *
 * Locks are mostly removed in key order, so the start of a range moves forward as they are removed. A scan of the lock
 * column family finds the new start, or finds that no lock is left.
 */

import {
  isPromise,
  type Key,
  type KeyRange,
  type KvPair,
  nextKey,
  reportIfBug,
  type Ts,
  type ValueOrPromise,
} from '../../base/index.ts';
import { clipRange, endOf, rangeContains } from '../kv/key-tree.ts';
import type { KvReader } from '../kv/kv-engine.ts';
import type { TransactionOutcome } from '../mvcc/commands/resolve-lock.ts';
import { familyRange, LOCK_FAMILY, lockKey, plainUserKey } from '../mvcc/keys.ts';
import { decodeLock, isOfLargeTransaction, LARGE_TRANSACTION_LOCKS, type Lock, type LockedKey } from '../mvcc/lock.ts';
import { type BypassedLocks, blocksRead, remainingRange } from '../mvcc/read.ts';

/** The page size for scans of the `l` column family. */
const SCAN_PAGE_SIZE = 64;

interface LockSpan {
  readonly startTs: Ts;
  readonly primary: Key;
  first: Key;
  last: Key;
  /** Incremented when locks are added, which invalidates a scan in progress. */
  additions: number;
  /** The approximate number of locks. When it runs out, the `l` family is scanned. */
  count: number;
  /** The transaction's outcome, once a client has reported it. NO_TS means that it is rolled back. */
  commitTs: Ts | undefined;
}

/** The remaining locks of a decided transaction, all of which lie in `range`. */
export interface DecidedLocks extends TransactionOutcome {
  readonly range: KeyRange;
}

/** One pass in key order that removes the locks of a transaction. */
export interface LockRemoval {
  readonly range: KeyRange;
  /** Reports progress, with undefined at the end of the range. Later scans skip the tombstones of the removed locks. */
  removedBelow(key: Key | undefined): void;
}

export class StoredLocks {
  /** Increases when locks of a decided transaction may have changed, other than by a `LockRemoval`. */
  changeCount = 0;
  readonly #spans = new Map<Ts, LockSpan>();
  readonly #largeTransactionThreshold: number;
  #isShrinkingSpans = false;
  #needsAnotherShrink = false;

  constructor(manyLocks = LARGE_TRANSACTION_LOCKS) {
    this.#largeTransactionThreshold = manyLocks;
  }

  /** How many transactions have such locks. */
  get size(): number {
    return this.#spans.size;
  }

  isLargeTransactionLock(lock: Lock): boolean {
    return isOfLargeTransaction(lock, this.#largeTransactionThreshold);
  }

  /** Records an applied lock. `replaced` is the previous lock on the key. */
  note(key: Key, lock: Lock, replaced: Lock | undefined): void {
    // Heartbeats rewrite the primary lock, so it is not counted. That costs only an extra scan.
    const isNew = key !== lock.primary && (replaced === undefined || replaced.kind === 'pessimistic');
    this.noteAll(lock, key, key, isNew ? 1 : 0);
  }

  /** Records applied locks of one transaction, `count` of which are on previously unlocked keys. */
  noteAll({ startTs, primary }: Lock, first: Key, last: Key, count: number): void {
    const stretch = this.#spans.get(startTs);
    if (stretch === undefined) {
      this.#spans.set(startTs, {
        startTs,
        primary,
        first,
        last,
        additions: 0,
        count: Math.max(1, count),
        commitTs: undefined,
      });
      return;
    }
    if (stretch.commitTs !== undefined) this.changeCount++;
    stretch.additions++;
    stretch.count += count;
    if (first < stretch.first) stretch.first = first;
    if (last > stretch.last) stretch.last = last;
  }

  /** Records the removal of a lock, and returns whether `shrinkSpans` is due. */
  removed(key: Key): boolean {
    let isDue = false;
    for (const stretch of this.#spans.values()) {
      if (key < stretch.first || key > stretch.last) continue;
      this.changeCount++;
      stretch.count--;
      isDue ||= stretch.count <= 1;
    }
    return isDue;
  }

  has(startTs: Ts): boolean {
    return this.#spans.has(startTs);
  }

  isDecided(startTs: Ts): boolean {
    return this.#spans.get(startTs)?.commitTs !== undefined;
  }

  decide(startTs: Ts, commitTs: Ts): void {
    const span = this.#spans.get(startTs);
    if (span !== undefined) span.commitTs ??= commitTs;
  }

  decidedIn(region: KeyRange): readonly DecidedLocks[] {
    const decided: DecidedLocks[] = [];
    for (const span of this.#spans.values()) {
      const { startTs, commitTs } = span;
      if (commitTs !== undefined) decided.push({ startTs, commitTs, range: rangeOf(span, region) });
    }
    return decided;
  }

  /** Returns undefined if the transaction has no locks left. */
  beginRemoval(startTs: Ts, region: KeyRange): LockRemoval | undefined {
    const span = this.#spans.get(startTs);
    if (span === undefined) return undefined;
    const { additions } = span;
    const removedBelow = (key: Key | undefined): void => {
      if (this.#spans.get(startTs) !== span || span.additions !== additions) return;
      if (key === undefined || key > span.last) this.#spans.delete(startTs);
      else if (key > span.first) span.first = key;
    };
    return { range: rangeOf(span, region), removedBelow };
  }

  mayContain(key: Key): boolean {
    return this.#spans.size > 0 && this.overlaps(key, key);
  }

  /** Returns false only if no key from `first` to `last` has such a lock. */
  overlaps(first: Key, last: Key): boolean {
    for (const span of this.#spans.values()) if (first <= span.last && last >= span.first) return true;
    return false;
  }

  /** Returns whether a large transaction other than `ownTs` may have a lock in the range. */
  mayHoldIn(range: KeyRange, ownTs: Ts): boolean {
    return this.#spans.size > 0 && this.#possiblyLockedRange(range, (startTs) => startTs !== ownTs) !== undefined;
  }

  /** Returns the first lock in the range that a large transaction other than `ownTs` holds. */
  firstLockOfOtherTxn(read: () => KvReader, range: KeyRange, ownTs: Ts): ValueOrPromise<LockedKey | undefined> {
    const span = this.#possiblyLockedRange(range, (startTs) => startTs !== ownTs);
    return (
      span &&
      findLockRecord(read, span, false, (_, lock) => this.isLargeTransactionLock(lock) && lock.startTs !== ownTs)
    );
  }

  /** Returns the lock on the key if it belongs to a large transaction. */
  get(kv: KvReader, key: Key): Lock | undefined {
    if (!this.mayContain(key)) return undefined;
    const record = kv.get(lockKey(key));
    const lock = record && decodeLock(record);
    return lock !== undefined && this.isLargeTransactionLock(lock) ? lock : undefined;
  }

  /** Returns the first such lock in the range, in scan order, that blocks a read at `ts`. */
  firstBlocking(
    read: () => KvReader,
    range: KeyRange,
    ts: Ts,
    bypass: BypassedLocks,
    reverse: boolean,
  ): ValueOrPromise<LockedKey | undefined> {
    const span = this.#possiblyLockedRange(range, (startTs) => startTs <= ts && bypass?.ignored.has(startTs) !== true);
    const blocks = (key: Key, lock: Lock): boolean =>
      this.isLargeTransactionLock(lock) && blocksRead(lock, key, ts, bypass);
    return span && findLockRecord(read, span, reverse, blocks);
  }

  /** Returns the locks of the wanted transactions in the range, in key order. */
  async scan(
    read: () => KvReader,
    range: KeyRange,
    limit: number,
    wants: (startTs: Ts) => boolean,
  ): Promise<readonly LockedKey[]> {
    const found: LockedKey[] = [];
    const span = this.#possiblyLockedRange(range, wants);
    if (span === undefined) return found;
    await findLockRecord(read, span, false, (key, lock) => {
      if (this.isLargeTransactionLock(lock) && wants(lock.startTs)) found.push({ key, lock });
      return found.length >= limit;
    });
    return found;
  }

  /** The part of the range in which wanted transactions may have locks. */
  #possiblyLockedRange(range: KeyRange, wants: (startTs: Ts) => boolean): KeyRange | undefined {
    let start: Key | undefined;
    let end = range.start;
    for (const { startTs, first, last } of this.#spans.values()) {
      if (!wants(startTs) || last < range.start || first >= endOf(range)) continue;
      if (start === undefined || first < start) start = first;
      if (last >= end) end = `${last}\0` as Key;
    }
    if (start === undefined) return undefined;
    return { start: start > range.start ? start : range.start, end: end < endOf(range) ? end : range.end };
  }

  /** One entry for each transaction. */
  transactions(): Iterable<Readonly<Pick<LockSpan, 'startTs' | 'primary' | 'commitTs' | 'first' | 'last'>>> {
    return this.#spans.values();
  }

  /** Shrinks the ranges after locks were removed. If the region cannot be read, they stay as they are. */
  async shrinkSpans(read: () => KvReader, range: () => KeyRange): Promise<void> {
    this.#needsAnotherShrink = true;
    if (this.#isShrinkingSpans) return;
    this.#isShrinkingSpans = true;
    try {
      while (this.#needsAnotherShrink) {
        this.#needsAnotherShrink = false;
        for (const stretch of [...this.#spans.values()]) await this.#shrinkLockSpan(stretch, read, range());
      }
    } catch (error) {
      // This store no longer leads the region.
      reportIfBug(error);
    } finally {
      this.#isShrinkingSpans = false;
    }
  }

  async #shrinkLockSpan(stretch: LockSpan, read: () => KvReader, within: KeyRange): Promise<void> {
    const { startTs, additions } = stretch;
    const next = await findLockRecord(read, rangeOf(stretch, within), false, (_, lock) => lock.startTs === startTs);
    if (this.#spans.get(startTs) !== stretch) return;
    if (stretch.additions !== additions) this.#needsAnotherShrink = true;
    else if (next === undefined) this.#spans.delete(startTs);
    else stretch.first = next.key;
  }

  /** Drops the parts outside `range`. The remainder may have no locks, so `shrinkSpans` is due. */
  retain(range: KeyRange): void {
    for (const stretch of this.#spans.values()) {
      stretch.count = 0;
      if (stretch.last < range.start || stretch.first >= endOf(range)) this.#spans.delete(stretch.startTs);
      else if (!rangeContains(range, stretch.first)) stretch.first = range.start;
    }
  }

  clear(): void {
    this.changeCount++;
    this.#spans.clear();
  }
}

function rangeOf({ first, last }: LockSpan, region: KeyRange): KeyRange {
  return clipRange({ start: first, end: nextKey(last) }, region);
}

/** Returns the first lock record in scan order for which `matches` is true. */
export function findLockRecord(
  read: () => KvReader,
  range: KeyRange,
  reverse: boolean,
  matches: (key: Key, lock: Lock) => boolean,
  pageSize = SCAN_PAGE_SIZE,
): ValueOrPromise<LockedKey | undefined> {
  for (let rest: KeyRange | undefined = range; rest !== undefined;) {
    const from: KeyRange = rest;
    const page = read().scan(familyRange(LOCK_FAMILY, from), pageSize, reverse);
    if (isPromise(page)) {
      return page.then((late) => {
        const next = remainingRange(late, from, pageSize, reverse);
        return findLockInPage(late, matches) ?? (next && findLockRecord(read, next, reverse, matches, pageSize));
      });
    }
    const found = findLockInPage(page, matches);
    if (found !== undefined) return found;
    rest = remainingRange(page, from, pageSize, reverse);
  }
  return undefined;
}

function findLockInPage(page: readonly KvPair[], matches: (key: Key, lock: Lock) => boolean): LockedKey | undefined {
  for (const { key, value } of page) {
    const userKey = plainUserKey(key);
    const lock = decodeLock(value);
    if (matches(userKey, lock)) return { key: userKey, lock };
  }
  return undefined;
}
