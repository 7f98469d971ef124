/**
 * The commit planner, which alone decides how a transaction commits. Read `planCommit` from the top: the first rule that
 * applies wins. The plan is made again before each retry of a one-phase commit, because regions may have moved.
 *
 * A transaction without writes gets no plan. It only checks that it still has its locks, and releases them.
 */

import { LARGE_TRANSACTION_LOCKS } from '../../mvcc/lock.ts';
import { MAX_RESERVED_KEYS } from '../../txn/region-service.ts';
import { MAX_REMOTE_VALUE_BYTES } from '../storage.ts';

/** A transaction with more keys (4,096) is large, and so is one whose write buffer is packed (from 16 MB on). */
export const MAX_SMALL_TRANSACTION_KEYS: number = LARGE_TRANSACTION_LOCKS;
/** The limit on the data of one request. Above it, the region would write locks anyway. */
export const MAX_ONE_PHASE_BYTES = 4 << 20;
/** TiDB's bounds for async commit, which lists every secondary key in the primary's lock. */
const MAX_ASYNC_KEYS = 256;
const MAX_ASYNC_KEY_BYTES = 4096;

export interface CommitFacts {
  /** This is XA PREPARE. */
  readonly isPrepared: boolean;
  /** The keys belong to a table that nobody can read yet, as in LOAD DATA into an empty table. */
  readonly writesNewKeys: boolean;
  /** See `MAX_SMALL_TRANSACTION_KEYS` and `maxSmallKeys`. The following facts matter only for a small transaction. */
  readonly isLarge: boolean;
  /** The number and the total length of the keys that are written or locked. */
  readonly keyCount: number;
  readonly keyBytes: number;
  readonly sizeBytes: number;
  readonly longestValueBytes: number;
  /** No key is deleted or only locked. */
  readonly hasOnlyPuts: boolean;
  readonly isInOneRegion: boolean;
  /** Others write some of its keys without locks, as the backfill of a new index does. */
  readonly sharesKeys: boolean;
  /** Foreign keys have to be checked at the commit, which happens only on TiKV. */
  readonly checksForeignKeys: boolean;
  /**
   * Where the ranges of its locking reads can be validated. It is 'none' without such ranges, and always in a single
   * process, which cannot lose a lock. It is 'in-prewrite' if one Shoal store leads all of the transaction's regions and
   * there are at most 256 ranges. Otherwise, and always on TiKV, it takes 'separate' requests.
   */
  readonly rangeValidation: 'none' | 'in-prewrite' | 'separate';
  /** The stores are a Shoal cluster, which can check ranges as a part of other requests. */
  readonly combinesRangeRequests: boolean;
}

/** The part of `StoreTraits` that the plan depends on. */
export interface CommitCapabilities {
  /** The stores write pairs directly as committed versions. Shoal's do, and TiKV does not. */
  readonly ingests: boolean;
  /** A one-phase commit gets a commit_ts above every version of its keys. Only a single process relies on that. */
  readonly ordersOnePhaseCommits: boolean;
  /** The number of keys up to which a transaction of unlocked inserts is small: 49,152 in a single process. */
  readonly maxSmallInsertKeys: number;
}

export type CommitPlan =
  /** Prewrites all keys, and leaves the commit to `../prepared-transactions.ts`. */
  | { readonly protocol: 'prepare' }
  /** Cuts the writes into small transactions, each with a plan of its own. It is not atomic. */
  | { readonly protocol: 'new-key-batches' }
  /** Writes committed versions without locks. It is not atomic. The keys that a store rejects get an ordinary plan. */
  | { readonly protocol: 'ingestion'; readonly fallback: 'ordinary-plan' }
  /** One prewrite commits. It falls back if the store leaves locks instead, or if the Raft entry is too large. */
  | { readonly protocol: 'one-phase'; readonly fallback: 'async' | 'two-phase' }
  /** Reserves a commit_ts and validates the ranges up to it before that prewrite. It also falls back if the keys are busy. */
  | { readonly protocol: 'reserved-one-phase'; readonly fallback: 'two-phase' }
  /** The last prewrite commits. If a store declines to choose a commit_ts, the second phase follows. */
  | { readonly protocol: 'async'; readonly fallback: 'two-phase' }
  /** Prewrites, gets a commit_ts, validates, and commits the primary key. */
  | { readonly protocol: 'two-phase' }
  /** Also prewrites in batches, and then tells each region only the outcome instead of its keys. */
  | { readonly protocol: 'large-two-phase' };

const PREPARE: CommitPlan = { protocol: 'prepare' };
const NEW_KEY_BATCHES: CommitPlan = { protocol: 'new-key-batches' };
const INGESTION: CommitPlan = { protocol: 'ingestion', fallback: 'ordinary-plan' };
const ONE_PHASE_OR_ASYNC: CommitPlan = { protocol: 'one-phase', fallback: 'async' };
const ONE_OR_TWO_PHASES: CommitPlan = { protocol: 'one-phase', fallback: 'two-phase' };
const RESERVED_ONE_PHASE: CommitPlan = { protocol: 'reserved-one-phase', fallback: 'two-phase' };
const ASYNC: CommitPlan = { protocol: 'async', fallback: 'two-phase' };
const TWO_PHASE: CommitPlan = { protocol: 'two-phase' };
const LARGE_TWO_PHASE: CommitPlan = { protocol: 'large-two-phase' };

export function planCommit(facts: CommitFacts, stores: CommitCapabilities): CommitPlan {
  // The transaction manager decides the outcome later, so no store may decide it now.
  if (facts.isPrepared) return PREPARE;
  // Nobody can see a part of new keys, so they need no atomicity.
  if (facts.writesNewKeys && facts.isLarge) return NEW_KEY_BATCHES;
  if (facts.writesNewKeys && stores.ingests && facts.hasOnlyPuts && !hasLongValue(facts)) return INGESTION;
  if (facts.isLarge) return LARGE_TWO_PHASE;
  // The check of foreign keys is safe only after all prewrites, and must still be able to fail the commit.
  if (facts.checksForeignKeys) return TWO_PHASE;
  // A commit_ts that a store computes could be below that of another writer of the same key.
  if (facts.sharesKeys && !stores.ordersOnePhaseCommits) return TWO_PHASE;
  if (facts.isInOneRegion && facts.sizeBytes <= MAX_ONE_PHASE_BYTES && !hasLongValue(facts)) {
    if (facts.rangeValidation !== 'separate') return fitsAsyncCommit(facts) ? ONE_PHASE_OR_ASYNC : ONE_OR_TWO_PHASES;
    // A separate validation needs the commit_ts before the prewrite, so the store has to reserve one.
    if (facts.combinesRangeRequests && facts.keyCount <= MAX_RESERVED_KEYS) return RESERVED_ONE_PHASE;
  }
  return fitsAsyncCommit(facts) ? ASYNC : TWO_PHASE;
}

/** The stores choose the commit_ts of an async commit, so nothing may be left to check after its prewrites. */
function fitsAsyncCommit(facts: CommitFacts): boolean {
  if (facts.sharesKeys || facts.keyCount > MAX_ASYNC_KEYS || facts.keyBytes > MAX_ASYNC_KEY_BYTES) return false;
  return facts.rangeValidation === 'none' || (facts.rangeValidation === 'in-prewrite' && facts.combinesRangeRequests);
}

/** A value above 6 MiB needs a prewrite of its own. */
function hasLongValue({ longestValueBytes }: CommitFacts): boolean {
  return longestValueBytes > MAX_REMOTE_VALUE_BYTES;
}

export interface SizeFacts {
  readonly hasUnlockedInserts: boolean;
  readonly isPrepared: boolean;
  /** Other clients' statements have begun and ended since the transaction began. */
  readonly wasOvertaken: boolean;
}

/**
 * Returns the number of keys up to which a transaction is small. Unlocked inserts need few lookups, so more may fit. Such
 * a commit saves CPU time, but cannot yield, so it is not used beside the short statements of other clients.
 */
export function maxSmallKeys(facts: SizeFacts, stores: CommitCapabilities): number {
  const mayBlock = facts.hasUnlockedInserts && !facts.isPrepared && !facts.wasOvertaken;
  return mayBlock ? stores.maxSmallInsertKeys : MAX_SMALL_TRANSACTION_KEYS;
}
