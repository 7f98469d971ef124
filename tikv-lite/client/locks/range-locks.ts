/**
 * The protection of the ranges that a transaction has read with locking reads. Shoal's stores lock them
 * (`store-range-locks.ts`). On TiKV they are recorded, and compared at the commit (`../tikv-locks/emulated-range-locks.ts`).
 *
 * In a cluster, both validate the ranges at the commit, because a crash of a leader loses locks. The check runs after the
 * commit_ts is chosen and before the commit is decided. It raises the stores' max_ts, so a change that it does not see
 * commits later.
 */

import type { Key, KeyRange, Ts, ValueOrPromise } from '../../../base/index.ts';
import type { Mutation } from '../../mvcc/commands/prewrite.ts';
import type { AttachedIntents, RangeRead } from '../../mvcc/range-lock.ts';
import type { RegionService } from '../../txn/region-service.ts';
import type { TransactionRangeLocks } from '../storage.ts';
import type { HeldRanges } from './held-ranges.ts';
import type { WaitLimit } from './lock-waiter.ts';

export interface RangeLocks
  extends Pick<TransactionRangeLocks, 'lock'>,
    Partial<Pick<TransactionRangeLocks, 'prefetch' | 'lockingScan' | 'forgetSince'>>,
    Partial<LocksInStores> {
  /** It must not grow once the transaction has begun to finish, because the plan of the commit depends on it. */
  readonly held: HeldRanges;
  /** The commit has to call `validate`, or to have its prewrites validate the ranges. */
  readonly needsValidation: boolean;
  /**
   * Throws TransactionError if a range lock was lost, or if another transaction has changed a range by `commitTs`. See
   * `CheckRangesRequest` for `prepares`.
   */
  validate(commitTs: Ts, prepares?: boolean): Promise<void>;
  /** Throws TransactionError if the transaction has lost its pessimistic lock on one of these keys of a region. */
  validateKeyLocks(region: RegionService, keys: readonly Key[]): Promise<void>;
  /** Makes locking reads of other transactions wait for keys that were written without a lock. It may reorder `keys`. */
  announceWrites(keys: Key[], waitLimit: WaitLimit): ValueOrPromise<void>;
}

/** What exists only where the stores hold the locks. */
interface LocksInStores {
  /** Scans can lock, prewrites can check ranges, and commits can be reserved. That saves round trips in a cluster. */
  readonly combinesRequests: boolean;
  /** Registers write intents for keys in ascending order. */
  registerWriteIntents(keys: readonly Key[], waitLimit: WaitLimit): ValueOrPromise<void>;
  /** Returns the indexes of the mutations that have a write intent, which their prewrite has to find. */
  heldIntents(mutations: readonly Mutation[]): readonly number[] | undefined;
  /** Returns the leading intents that a request to `target` can carry, and records their regions for the release. */
  attachIntents(target: RegionService, intents: AttachedIntents): AttachedIntents | undefined;
  /** Records the intents that the reply to a row lock has confirmed. */
  setEarlyIntents(keys: readonly Key[]): void;
  /** Writes were undone or may never be made, so the commit may not reach every region that has an intent. */
  onWritesRolledBack(): void;
  /** Ranges in key order that cover all locks, if the stores can keep those for a prepared transaction. */
  readonly rangesToPrepare: readonly KeyRange[] | undefined;
  /** Renews the locks in every region. */
  keepAlive(): Promise<void>;
  /** Returns the ranges for the prewrites in `regions` to check, or undefined unless each of them can check them all. */
  readsForPrewrite(regions: readonly RegionService[]): readonly RangeRead[] | undefined;
  /** Leaves the release of the locks in `regions` to commit requests, which report to `onRegionCommitted`. */
  deferReleaseToCommits(regions: readonly KeyRange[], finished: Promise<void>): void;
  /** A commit has released the locks in its region. */
  onRegionCommitted(region: KeyRange): void;
  /** Releases what the commit has not. `commitTs` is NO_TS if nothing was written. A failure leaves locks that expire. */
  release(commitTs: Ts): ValueOrPromise<unknown>;
}
