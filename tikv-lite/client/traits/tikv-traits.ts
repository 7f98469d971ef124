/** The traits of TiKV, which speaks the same protocol as Shoal's stores but lacks their extensions. */

import type { TikvDialect } from '../../coprocessor/pushable.ts';
import { MAX_SMALL_TRANSACTION_KEYS } from '../commit/commit-plan.ts';
import { PARALLEL_REGIONS } from '../region-groups.ts';
import { MAX_REMOTE_VALUE_BYTES } from '../storage.ts';
import { EmulatedRangeLocks } from '../tikv-locks/emulated-range-locks.ts';
import { ForeignKeyChecks } from '../tikv-locks/references.ts';
import { MarkedSharedLocks } from '../tikv-locks/shared-locks.ts';
import type { TransactionTraits } from './transaction-traits.ts';

/** Without a dialect, nothing is pushed down. */
export function tikvTraits(dialect: TikvDialect | undefined): TransactionTraits {
  return {
    isInProcess: false,
    mayRepeatRequests: true,
    // An election alone takes 10 to 20 seconds.
    backOffLimitMs: 40_000,

    scansRanges: false,
    coprocessor: dialect,
    translateDag: (dag, execution) => dialect?.translate(dag, execution),

    mayLoseLocks: true,
    hasRangeLocks: false,
    cachesLockedValues: false,
    remembersWaiters: false,
    // Not every server that speaks TiKV's protocol checks them.
    checksUnlockedInserts: false,
    openRangeLocks: (owner) => new EmulatedRangeLocks(owner),
    openSharedKeyLocks: (owner) => new MarkedSharedLocks(owner),
    openForeignKeyChecks: (dependencies) => new ForeignKeyChecks(dependencies),

    ingests: false,
    ordersOnePhaseCommits: false,
    maxSmallInsertKeys: MAX_SMALL_TRANSACTION_KEYS,
    maxValueBytes: MAX_REMOTE_VALUE_BYTES,
    valueLimitSuffix: ' on TiKV',
    // The requests have client-go's size.
    prewriteBatches: { keys: 1024, bytes: 16 * 1024, atOnce: 16, chunkRequests: 16, chunks: 1 },
    parallelResolves: PARALLEL_REGIONS,
    cleansUpAfterReply: false,
    marksSecondaryCommits: false,
    movesNotes: false,

    feedFollowsPushes: false,
    keepsPreparedLocksBelowSafePoint: false,
    destroysLockedRanges: false,
  };
}
