/**
 * The properties in which the stores under a client differ. `shoal-traits.ts` and `tikv-traits.ts` implement them, together
 * with `transaction-traits.ts`. A storage chooses one when it opens. Other code asks for a trait, and never which stores it has.
 */

import type { CoprocessorAbilities, TikvDialect } from '../../coprocessor/pushable.ts';
import type { CommitCapabilities } from '../commit/commit-plan.ts';

export interface PrewriteBatchLimits {
  /** The size of one request. */
  readonly keys: number;
  readonly bytes: number;
  /** The number of requests that are sent together. */
  readonly atOnce: number;
  /** A large transaction has `chunks` chunks of `chunkRequests` requests in flight. */
  readonly chunkRequests: number;
  readonly chunks: number;
}

export interface StoreTraits extends CommitCapabilities {
  // Requests.

  /** All regions are in this process, so a call costs little and usually returns synchronously. */
  readonly isInProcess: boolean;
  /** The network may deliver a request twice, also one that the store has rejected. */
  readonly mayRepeatRequests: boolean;
  /** The total wait after which an operation fails. */
  readonly backOffLimitMs: number;

  // Reads.

  /** The stores serve `scanRanges`. */
  readonly scansRanges: boolean;
  /** What the stores can evaluate. Undefined if nothing can be pushed down. */
  readonly coprocessor: CoprocessorAbilities | undefined;
  /** Absent if the stores take a DAG as it is. The client evaluates a DAG for which it returns undefined. */
  readonly translateDag?: TikvDialect['translate'];

  // Locks.

  /** A leader may lose locks, and those of a silent client expire. Locks then need heartbeats and a check at the commit. */
  readonly mayLoseLocks: boolean;
  /** Writers wait for range locks. Without them, a change of a range only fails the reader's commit. */
  readonly hasRangeLocks: boolean;
  /** A transaction may reuse the value of a key that it has locked, instead of requesting it again. */
  readonly cachesLockedValues: boolean;
  /** A waiter keeps its place in the store's queue between two requests. */
  readonly remembersWaiters: boolean;
  /** The commit checks the keys that a pessimistic transaction inserts without a lock. */
  readonly checksUnlockedInserts: boolean;

  // Commits.

  readonly maxValueBytes: number;
  /** The end of the error message for a longer value. */
  readonly valueLimitSuffix: string;
  readonly prewriteBatches: PrewriteBatchLimits;
  /** The number of regions that are told the outcome of a large transaction at a time. */
  readonly parallelResolves: number;
  /** Unless other clients are active, a large commit returns before its locks are gone, and after those of the previous one. */
  readonly cleansUpAfterReply: boolean;
  /** Commits of secondary keys are marked as such, so that the stores may defer them. */
  readonly marksSecondaryCommits: boolean;
  /** Binlog notes may be committed beside the rows, which saves a region (`../commit/table-notes.ts`). */
  readonly movesNotes: boolean;

  // Cleaning up.

  /** The change feed advances past a live transaction whose min_commit_ts was pushed. */
  readonly feedFollowsPushes: boolean;
  /** The locks of prepared transactions may remain below the safe point. */
  readonly keepsPreparedLocksBelowSafePoint: boolean;
  /** A range may be destroyed while it has locks. */
  readonly destroysLockedRanges: boolean;
}
