/** Builds the simulated cluster for a run plan, with all the settings that vary by seed. */

import { SeededRandom } from '../../../base/index.ts';
import type { SplitLimits } from '../../../tikv-lite/raftstore/split-checker.ts';
import type { RunPlan } from '../support/plan.ts';
import { shapeOf } from './churn.ts';
import type { Schedule } from './pd-processes.ts';
import type { StoreComponents } from './store-process.ts';
import { type ClusterOptions, ClusterWorld } from './world.ts';

/** So small that the data of the workloads has several such regions. */
const SMALL_REGIONS: Partial<SplitLimits> = {
  splitBytes: 1 << 14,
  splitKeys: 24,
};

/** PD splits and moves regions at the low load of the workloads. */
const EAGER_SPREADING: Schedule = { hotRegionSplitLoad: 10, hotRegionCacheHits: 1 };

/** PD merges regions that are much smaller than that. */
const EAGER_MERGING: Schedule = { splitMergeIntervalMs: 3000, maxMergeRegionBytes: 1 << 12, maxMergeRegionKeys: 6 };

type ClusterKind = Pick<ClusterOptions, 'isTikvOnly' | 'hasNodes' | 'electionTimeoutMs'>;

export function clusterOf(
  { seed }: RunPlan,
  components: Partial<StoreComponents> | undefined,
  { isTikvOnly = false, hasNodes = false, electionTimeoutMs }: ClusterKind = {},
): ClusterWorld {
  const { stores, schedule, churn } = shapeOf(seed);
  const dice = new SeededRandom(seed ^ 0x3c6ef372);
  const cacheBytes = dice.below(2) << 20;
  const splitsEarly = dice.below(2) === 0;
  const spreading = splitsEarly ? { ...schedule, ...EAGER_SPREADING } : schedule;
  return new ClusterWorld({
    seed,
    // A fourth node has no PD member, and lets replicas move.
    stores: hasNodes ? (stores === 5 ? 4 : 3) : stores,
    drivers: hasNodes ? 3 : 1,
    hasNodes,
    electionTimeoutMs,
    cacheBytes,
    splitLimits: splitsEarly ? SMALL_REGIONS : {},
    regionHeartbeatSeconds: dice.below(2) === 0 ? 3 : 60,
    components,
    isTikvOnly,
    schedule: churn.merges && dice.below(2) === 0 ? { ...spreading, ...EAGER_MERGING } : spreading,
    keepsLogs: dice.below(3) > 0,
  });
}
