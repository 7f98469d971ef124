/** Finds the faults of one region's replicas, and surveys them for all regions. */

import type { RegionId, StoreId } from '../../base/index.ts';
import type { RegionInfo } from '../cluster/region-info.ts';
import type { ClusterView } from '../schedule/cluster-view.ts';
import { hasMajority, isStoreUnavailable } from '../schedule/quorum.ts';
import { fitRegion } from '../schedule/rules/fit.ts';

/** The problems that the replicas of a region can have. */
export const REGION_FAULTS = [
  'down-peer',
  'pending-peer',
  'miss-peer',
  'extra-peer',
  'wrong-place',
  'no-leader',
  'no-majority',
] as const;
export type RegionFault = (typeof REGION_FAULTS)[number];

export interface UnresponsiveReplicas {
  readonly regionIds: RegionId[];
  readonly leaderStoreIds: Set<StoreId>;
}

export interface RegionHealthSummary {
  /** The number of regions with each fault. */
  readonly counts: Readonly<Record<RegionFault, number>>;
  /** The replicas that their leaders report as down, by their store. */
  readonly silent: ReadonlyMap<StoreId, UnresponsiveReplicas>;
  /** The regions that lack replicas although the cluster has enough stores for them. */
  readonly incomplete: readonly RegionId[];
}

export function faultsOf(view: ClusterView, info: RegionInfo): readonly RegionFault[] {
  const { fits, orphans, misfits } = fitRegion(view, info);
  const isShort = fits.some(({ rule, peers }) => peers.length < rule.count);
  const faults: readonly (readonly [RegionFault, boolean])[] = [
    ['down-peer', info.downPeers.length > 0],
    ['pending-peer', info.pendingPeers.length > 0],
    ['miss-peer', isShort],
    ['extra-peer', !isShort && orphans.length > 0],
    ['wrong-place', misfits > 0 || (isShort && orphans.length > 0)],
    ['no-leader', info.leader === undefined || !info.isHeard],
    ['no-majority', !hasMajority(info.region, (storeId) => !isStoreUnavailable(view, storeId))],
  ];
  return faults.flatMap(([fault, isThere]) => (isThere ? [fault] : []));
}

/** Visits every region. */
export function summarizeRegionHealth(view: ClusterView): RegionHealthSummary {
  const counts = Object.fromEntries(REGION_FAULTS.map((fault) => [fault, 0])) as Record<RegionFault, number>;
  const silent = new Map<StoreId, UnresponsiveReplicas>();
  const incomplete: RegionId[] = [];
  for (const info of view.regions.values()) {
    const { region, leader, downPeers } = info;
    const faults = faultsOf(view, info);
    for (const fault of faults) counts[fault]++;
    // Without a current report from the leader, the rest would be outdated.
    if (!info.isHeard || leader === undefined || isStoreUnavailable(view, leader.storeId)) continue;
    if (faults.includes('miss-peer') && view.rules.replicaCount(region.range) <= view.stores.size)
      incomplete.push(region.regionId);
    for (const { peer } of downPeers) {
      const replicas = silent.get(peer.storeId) ?? { regionIds: [], leaderStoreIds: new Set() };
      replicas.regionIds.push(region.regionId);
      replicas.leaderStoreIds.add(leader.storeId);
      silent.set(peer.storeId, replicas);
    }
  }
  return { counts, silent, incomplete };
}
