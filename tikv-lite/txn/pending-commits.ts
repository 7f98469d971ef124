/**
 * The transactions that may still commit in a region, as its leader knows them. They bound the resolved ts for change
 * feeds and stale reads, and a follower read waits for those that are in flight.
 */

import { type Key, NO_TS, type Ts } from '../../base/index.ts';
import type { Lock } from '../mvcc/lock.ts';
import type { LeaderContext } from './leader-context.ts';
import type { DecidedLocks } from './stored-locks.ts';

type PendingCommit = { readonly lock: Pick<Lock, 'startTs' | 'primary'>; readonly earliestTs: Ts };

export class PendingCommits {
  readonly #context: LeaderContext;

  constructor(context: LeaderContext) {
    this.#context = context;
  }

  /**
   * Prepares a follower read at `readTs`. No later commit_ts will be at or below it, and the promise resolves once the
   * writes in flight that may commit there are applied.
   */
  beforeReplicaRead(readTs: Ts): Promise<void> | undefined {
    this.#context.concurrency.maxTs.advance(readTs);
    const { lifecycle } = this.#context;
    const error = lifecycle.finalError();
    if (error !== undefined) return Promise.reject(error);
    if (!lifecycle.hasValidLocks) return lifecycle.untilServing().then(() => this.beforeReplicaRead(readTs));
    const key = this.#findKeyCommittingBy(readTs);
    return key === undefined
      ? undefined
      : this.#context.latches.whenReleased(key).then(() => this.beforeReplicaRead(readTs));
  }

  #findKeyCommittingBy(ts: Ts): Key | undefined {
    for (const [key, lock] of this.#context.locks.writtenEntries()) {
      if (lock.startTs <= ts && lock.minCommitTs <= ts && !this.#context.latches.isFree(key)) return key;
    }
    return undefined;
  }

  /**
   * Returns a timestamp, at most `freshTs`, at or below which nothing more will be committed, apart from the large
   * transactions in `except`. Returns 0 if it is unknown.
   */
  resolvedTs(freshTs: Ts, except?: ReadonlySet<Ts>): Ts {
    if (!this.#context.lifecycle.hasValidLocks) return NO_TS;
    this.#context.concurrency.maxTs.advance(freshTs);
    const oldest = this.#earliestPendingCommit(except);
    return oldest !== undefined && oldest.earliestTs <= freshTs ? ((oldest.earliestTs - 1n) as Ts) : freshTs;
  }

  /** The transaction that keeps `resolvedTs` down, if one does. */
  oldestTransaction(except?: ReadonlySet<Ts>): { readonly startTs: Ts; readonly primary: Key } | undefined {
    return this.#earliestPendingCommit(except)?.lock;
  }

  /** The large transactions whose outcome is known, and whose locks are being cleaned up. */
  get decidedLocks(): readonly DecidedLocks[] {
    return this.#context.locks.stored.decidedIn(this.#context.range);
  }

  hasStoredLocks(startTs: Ts): boolean {
    return this.#context.locks.stored.has(startTs);
  }

  /** Returns the lock that could commit first, and its earliest commit timestamp. */
  #earliestPendingCommit(except?: ReadonlySet<Ts>): PendingCommit | undefined {
    const { pushed } = this.#context.concurrency;
    let oldest: PendingCommit | undefined;
    const consider = (lock: Pick<Lock, 'startTs' | 'primary'>, minCommitTs: Ts): void => {
      const atLeast = pushed.minCommitTsOf(lock.startTs);
      const earliestTs = minCommitTs > atLeast ? minCommitTs : atLeast;
      if (oldest === undefined || earliestTs < oldest.earliestTs) oldest = { lock, earliestTs };
    };
    for (const transaction of this.#context.locks.stored.transactions()) {
      const { startTs, commitTs } = transaction;
      if (commitTs !== NO_TS && except?.has(startTs) !== true) consider(transaction, commitTs ?? NO_TS);
    }
    for (const [, lock] of this.#context.locks.writtenEntries()) consider(lock, lock.minCommitTs);
    return oldest;
  }
}
