/** The traits of Shoal's own stores, in this process or in a cluster. */

import { SHOAL_ABILITIES } from '../../coprocessor/pushable.ts';
import { MAX_TOTAL_BACK_OFF_MS } from '../back-off.ts';
import { MAX_SMALL_TRANSACTION_KEYS } from '../commit/commit-plan.ts';
import { StoreRangeLocks } from '../locks/store-range-locks.ts';
import { MAX_ONE_PHASE_INSERTS } from '../membuffer.ts';
import { MAX_VALUE_BYTES } from '../storage.ts';
import type { TransactionTraits } from './transaction-traits.ts';

export type ShoalDeployment =
  /** `hasShortcuts` is false if the store has its fast paths turned off. */
  | { readonly kind: 'in-process'; readonly hasShortcuts: boolean; readonly cleansUpAfterReply?: boolean | undefined }
  | { readonly kind: 'cluster' };

export function shoalTraits(deployment: ShoalDeployment): TransactionTraits {
  const isCluster = deployment.kind === 'cluster';
  const hasShortcuts = !isCluster && deployment.hasShortcuts;
  return {
    isInProcess: !isCluster,
    mayRepeatRequests: isCluster,
    backOffLimitMs: MAX_TOTAL_BACK_OFF_MS,

    scansRanges: isCluster,
    coprocessor: SHOAL_ABILITIES,

    mayLoseLocks: isCluster,
    hasRangeLocks: true,
    cachesLockedValues: isCluster || hasShortcuts,
    remembersWaiters: true,
    checksUnlockedInserts: true,
    openRangeLocks: (owner) => new StoreRangeLocks(owner),

    ingests: isCluster || hasShortcuts,
    ordersOnePhaseCommits: !isCluster,
    maxSmallInsertKeys: isCluster ? MAX_SMALL_TRANSACTION_KEYS : MAX_ONE_PHASE_INSERTS,
    maxValueBytes: MAX_VALUE_BYTES,
    valueLimitSuffix: '',
    prewriteBatches: { keys: 512, bytes: 128 * 1024, atOnce: 16, chunkRequests: 1, chunks: 8 },
    // The stores queue the work themselves, and their change feeds need the outcome in every region.
    parallelResolves: 256,
    cleansUpAfterReply: isCluster || deployment.cleansUpAfterReply === true,
    marksSecondaryCommits: isCluster,
    movesNotes: isCluster,

    feedFollowsPushes: true,
    keepsPreparedLocksBelowSafePoint: true,
    destroysLockedRanges: true,
  };
}
