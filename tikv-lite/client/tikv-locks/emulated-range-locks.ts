/**
 * Range locks on TiKV, which has none. A transaction waits for those that are writing in a range, and then only records
 * the range. The comparison at the commit (`range-validation.ts`) is its only protection.
 */

import { defined, groupBy, type Key, type KeyRange, NO_TS, type Ts, type ValueOrPromise } from '../../../base/index.ts';
import { endOf } from '../../kv/key-tree.ts';
import type { RangeLock, RangeRead } from '../../mvcc/range-lock.ts';
import type { RegionService } from '../../txn/region-service.ts';
import { ageMsOf, MANAGED_LOCK_TTL_MS } from '../heart-beats.ts';
import { HeldRanges } from '../locks/held-ranges.ts';
import type { LockOwner } from '../locks/key-locks.ts';
import type { RangeLocks } from '../locks/range-locks.ts';
import { type RangeLockOptions, TransactionError } from '../storage.ts';
import { FilteredReads } from './filtered-reads.ts';
import { validateReads } from './range-validation.ts';
import { RangeWaits } from './range-waits.ts';

/** With this many repeated reads, all ranges are validated before the commit, so that the list can be emptied. */
const MAX_REPEATED_READS = 4096;

export class EmulatedRangeLocks implements RangeLocks {
  readonly held = new HeldRanges();
  readonly #owner: LockOwner;
  readonly #filtered = new FilteredReads();
  readonly #waits: RangeWaits;
  /**
   * Reads of held ranges at other timestamps. Validation compares values, so without these it would miss a change that
   * the transaction has seen and that was reverted before the commit.
   */
  #readsToRevalidate: RangeRead[] = [];

  constructor(owner: LockOwner) {
    this.#owner = owner;
    this.#waits = new RangeWaits(owner.context, owner.transaction.startTs, owner.waiter);
  }

  prefetch(range: KeyRange, readTs: Ts): void {
    if (range.start >= endOf(range)) return;
    if (this.held.unchangedSinceTs({ range, mode: 'gap' }) === undefined && !this.#filtered.covers(range))
      this.#waits.prefetch(range, readTs);
  }

  async lock(
    wanted: readonly RangeLock[],
    { readTs, statementTs = readTs, waitTimeoutMs, isInstant = false, filter }: RangeLockOptions,
  ): Promise<Ts | undefined> {
    const { waiter } = this.#owner;
    const locks = wanted.filter(({ range }) => range.start < endOf(range));
    const missing = locks.filter(({ range }) => this.held.unchangedSinceTs({ range, mode: 'gap' }) === undefined);
    // A range is waited for only once, because a busy one always has a writer.
    const awaited = missing.filter(({ range }) => !this.#filtered.covers(range));
    const hasWaited = await this.#waits.waitForWriters(awaited, readTs, waiter.waitLimit(waitTimeoutMs));
    const ts = hasWaited ? await waiter.freshTs() : readTs;
    // The statement continues at the new timestamp only if what it has read so far is still the same.
    if (hasWaited) await this.#validateSince(statementTs, ts);
    this.#owner.transaction.checkActive();
    if (!isInstant && (filter === undefined || !this.#filtered.add(locks, ts, filter))) {
      for (const { range } of locks)
        if (this.held.overlapsOtherTs(range, ts)) this.#readsToRevalidate.push({ range, sinceTs: ts });
      for (const lock of this.held.escalated(missing)) this.held.add(lock, ts);
      if (this.#readsToRevalidate.length >= MAX_REPEATED_READS) await this.#validateRepeatedReads();
    }
    return hasWaited ? ts : undefined;
  }

  async #validateRepeatedReads(): Promise<void> {
    try {
      await this.validate(await this.#owner.waiter.freshTs());
      this.#readsToRevalidate = [];
    } catch (error) {
      // A retry of the statement would not help, because earlier statements have read these ranges too.
      const isConflict = error instanceof TransactionError && error.kind === 'write-conflict';
      throw isConflict ? new TransactionError('aborted', error.message, error.key) : error;
    }
  }

  forgetSince(ts: Ts): void {
    this.held.forgetSince(ts);
    this.#filtered.forgetSince(ts);
    this.#readsToRevalidate = this.#readsToRevalidate.filter(({ sinceTs }) => sinceTs < ts);
  }

  /** TiKV has no write intents, so the keys are locked. An index backfill writes shared keys, and must not have to wait. */
  announceWrites(keys: Key[]): ValueOrPromise<void> {
    return this.#owner.sharesKeys ? undefined : this.#owner.openKeyLocks().lockWrites(keys);
  }

  get needsValidation(): boolean {
    return this.held.size > 0 || !this.#filtered.isEmpty;
  }

  validate(commitTs: Ts): Promise<void> {
    return this.#validateSince(NO_TS, commitTs);
  }

  #validateSince(fromTs: Ts, ts: Ts): Promise<void> {
    const reads = [...this.held.mergedReadRanges(), ...this.#readsToRevalidate, ...this.#filtered.reads()];
    const since = reads.filter(({ sinceTs }) => sinceTs >= fromTs);
    return validateReads(this.#owner, since, ts);
  }

  /** Locking the keys again fails if another transaction has changed or locked one of them. */
  async validateKeyLocks(region: RegionService, lockedKeys: readonly Key[]): Promise<void> {
    const { context, transaction } = this.#owner;
    const { startTs } = transaction;
    const { locked, primary: given } = this.#owner.openKeyLocks();
    const primary = defined(given, 'a transaction with locks has a primary key');
    const lockTtlMs = MANAGED_LOCK_TTL_MS + ageMsOf(context, transaction);
    for (const [forUpdateTs, keys] of groupBy(lockedKeys, (key) => locked?.get(key) ?? startTs)) {
      const minCommitTs = (forUpdateTs + 1n) as Ts;
      const done = await region.pessimisticLockAll({ keys, primary, startTs, forUpdateTs, lockTtlMs, minCommitTs });
      if (done.kind === 'failed') throw new TransactionError('aborted', 'the transaction lost its locks', keys[0]);
    }
  }
}
