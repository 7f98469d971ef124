/**
 * The merge checker: merges a small region into the smaller of its two neighbours, after moving its peers to that
 * neighbour's stores.
 */

import type { Key } from '../../../base/index.ts';
import { isHealthy, isJoint, peerOnStore, type RegionInfo } from '../../cluster/region-info.ts';
import type { PeerDescriptor } from '../../protocol/meta.ts';
import { type ClusterView, isServing } from '../cluster-view.ts';
import { spreadsLoad } from '../hot-region-guard.ts';
import { planMembership } from '../membership-plan.ts';
import type { OperatorPlan } from '../operator.ts';
import { fitRegion, satisfiesRules } from '../rules/fit.ts';

export interface MergePlan {
  readonly source: OperatorPlan;
  readonly target: OperatorPlan;
}

/**
 * Plans a merge across a boundary that lies in dropped data. The split that made it no longer serves a purpose, so it does
 * not matter how recent it is.
 */
export function checkDroppedRangeMerge(
  view: ClusterView,
  info: RegionInfo,
  isDropped: (boundary: Key) => boolean,
): MergePlan | undefined {
  const { start, end } = info.region.range;
  const [toLeft, toRight] = [isDropped(start), end !== undefined && isDropped(end)];
  if (!toLeft && !toRight) return undefined;
  const isAllowed = ({ region }: RegionInfo): boolean => (region.range.start < start ? toLeft : toRight);
  return checkMerge({ ...view, splits: new Map() }, info, isAllowed);
}

export function checkMerge(
  view: ClusterView,
  info: RegionInfo,
  isAllowed: (neighbour: RegionInfo) => boolean = () => true,
): MergePlan | undefined {
  if (!isSmall(view, info) || obstacleToMerge(view, info) !== undefined) return undefined;
  const [target] = view.regions
    .neighbours(info)
    .filter((other) => isAllowed(other) && !hasRuleBoundaryBetween(view, info, other))
    .filter((other) => obstacleToMerge(view, other) === undefined)
    .sort((a, b) => a.approximateBytes - b.approximateBytes);
  if (target === undefined || target.approximateBytes > 4 * view.config.maxMergeRegionBytes) return undefined;
  return planMerge(view, info, target);
}

/** Plans the steps that move a region's replicas to the stores of `target` and then merge the two. */
export function planMerge(
  view: ClusterView,
  info: RegionInfo,
  target: RegionInfo,
  description = 'merge-region',
): MergePlan | undefined {
  const voters: PeerDescriptor[] = [];
  const learners: PeerDescriptor[] = [];
  for (const { storeId, role } of target.region.peers) {
    const known = peerOnStore(info.region, storeId);
    const peerId = known?.peerId ?? view.takePeerId();
    if (peerId === undefined) return undefined;
    (role === 'learner' ? learners : voters).push(known ?? { peerId, storeId, role });
  }
  const aligning = planMembership(info, { voters, learners });
  if (aligning === undefined) return undefined;
  const source = info.region.regionId;
  const into = target.region.regionId;
  const common = { kind: 'merge' as const, description };
  const step = { kind: 'merge' as const, into: target.region };
  return {
    source: { ...common, regionId: source, steps: [...aligning, step], partner: into },
    target: { ...common, regionId: into, steps: [step], isPassive: true, partner: source },
  };
}

export function isSmall({ config }: ClusterView, { approximateBytes, approximateKeys }: RegionInfo): boolean {
  return approximateBytes <= config.maxMergeRegionBytes && approximateKeys <= config.maxMergeRegionKeys;
}

/** The reason why a region cannot be merged now. */
export type MergeObstacle = 'unmeasured' | 'split-lately' | 'hot' | 'unheard' | 'operator' | 'replicas' | 'stores';

export function obstacleToMerge(view: ClusterView, info: RegionInfo): MergeObstacle | undefined {
  const { region, leader, isHeard, approximateBytes } = info;
  // A size of 0 means that the region has not been measured yet.
  if (approximateBytes === 0) return 'unmeasured';
  const splitAtMs = view.splits.get(region.regionId);
  const isRecent = splitAtMs !== undefined && view.nowMs - splitAtMs < view.config.splitMergeIntervalMs;
  if (isRecent) return 'split-lately';
  if (spreadsLoad(view, region.regionId)) return 'hot';
  if (!isHeard || leader === undefined) return 'unheard';
  if (view.operators.has(region.regionId)) return 'operator';
  if (!isHealthy(info) || isJoint(region) || !satisfiesRules(fitRegion(view, info))) return 'replicas';
  const isAtHome = region.peers.every(({ storeId }) => {
    const store = view.stores.get(storeId);
    return store !== undefined && isServing(view, store);
  });
  return isAtHome ? undefined : 'stores';
}

/** Returns whether a placement rule boundary separates two adjacent regions, which prevents their merge. */
export function hasRuleBoundaryBetween(
  { rules }: ClusterView,
  { region: a }: RegionInfo,
  { region: b }: RegionInfo,
): boolean {
  return rules.isBoundary(a.range.start < b.range.start ? b.range.start : a.range.start);
}
