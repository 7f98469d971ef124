/**
 * The state that all regions of a store share: max_ts (the largest read timestamp), the wait-for graph and the recently
 * committed transactions.
 */

import type { Clock, Ts, ValueOrPromise } from '../../base/index.ts';
import type { PrewriteRequest } from '../mvcc/commands/prewrite.ts';
import { MaxTs } from '../mvcc/max-ts.ts';
import { CommittedTransactions } from './committed-transactions.ts';
import { DeadlockDetector } from './deadlock.ts';
import type { DeadlockService } from './deadlock-service.ts';
import type { DeferredCommits } from './deferred-commits.ts';
import { PushedTransactions } from './pushed-transactions.ts';

/** Tells readers on other threads of the keys that may be locked. */
export interface PrewriteAnnouncer {
  /** Must be called before the prewrite reads max_ts. Returns the number for `end`. */
  announce(request: PrewriteRequest): number;
  end(announcement: number, mayLeaveLocks: boolean): void;
}

export class ConcurrencyManager {
  readonly maxTs = new MaxTs();
  readonly deadlocks = new DeadlockDetector();
  /** Detects deadlocks across stores. */
  deadlockService: DeadlockService | undefined;
  /** Absent where every commit is proposed at once. */
  deferredCommits: DeferredCommits | undefined;
  announcer: PrewriteAnnouncer | undefined;
  readonly committed = new CommittedTransactions();
  /** Transactions of remote clients that have released their range locks. A late request of theirs is refused. */
  readonly endedRangeHolders = new CommittedTransactions();
  /** Returns whether the client of a transaction is known to be gone. */
  isAbandoned: (startTs: Ts) => boolean = () => false;
  readonly pushed = new PushedTransactions();
  /** Measures how long requests have waited. Optional. */
  readonly clock: Clock | undefined;
  /** Settles when the last step of a lock cleanup has ended. */
  #lockCleanupQueue: Promise<unknown> = Promise.resolve();

  constructor(clock?: Clock) {
    this.clock = clock;
  }

  /** Runs the steps of all regions' lock cleanups in order of arrival, which bounds their memory and their Raft entries in flight. */
  oneLockCleanupAtATime<T>(step: () => ValueOrPromise<T>): Promise<T> {
    const result = this.#lockCleanupQueue.then(step);
    this.#lockCleanupQueue = Promise.allSettled([result]);
    return result;
  }
}
