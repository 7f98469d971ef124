/**
 * Scatters a group of regions evenly over the stores. Each region's replicas go to the stores that hold the fewest
 * replicas of the group so far, and its leader is chosen in the same way.
 */

import type { RegionId, StoreId } from '../../../base/index.ts';
import { isHealthy, isJoint, isVoterInNewConfig, peerOnStore, type RegionInfo } from '../../cluster/region-info.ts';
import type { PeerDescriptor } from '../../protocol/meta.ts';
import { type ClusterView, earliestScatterMs, isServing } from '../cluster-view.ts';
import { planMembership } from '../membership-plan.ts';
import type { OperatorPlan } from '../operator.ts';
import { rulesAllowLeader } from '../rules/fit.ts';
import { isValidMove } from './balance-region.ts';

export interface ScatterResult {
  readonly plans: readonly OperatorPlan[];
  /** The regions that are unknown or cannot be moved now. */
  readonly unfit: readonly RegionId[];
}

export function scatter(view: ClusterView, regionIds: readonly RegionId[]): ScatterResult {
  const peerCounts = new Map<StoreId, number>();
  const leaderCounts = new Map<StoreId, number>();
  const plans: OperatorPlan[] = [];
  const unfit: RegionId[] = [];
  for (const regionId of regionIds) {
    const info = view.regions.get(regionId);
    const isMovable = info?.leader !== undefined && !isJoint(info.region) && isHealthy(info);
    const peers = isMovable ? choosePeers(view, info, peerCounts) : undefined;
    if (!isMovable || peers === undefined) {
      unfit.push(regionId);
      continue;
    }
    const voters = peers.filter(isVoterInNewConfig);
    const moved = { ...info, region: { ...info.region, peers } };
    const leaderStore = leastLoaded(
      leaderCounts,
      voters.filter((peer) => rulesAllowLeader(view, moved, peer)).map(({ storeId }) => storeId),

      info.leader.storeId,
    );
    for (const { storeId } of peers) peerCounts.set(storeId, (peerCounts.get(storeId) ?? 0) + 1);
    if (leaderStore !== undefined) leaderCounts.set(leaderStore, (leaderCounts.get(leaderStore) ?? 0) + 1);
    const learners = peers.filter((peer) => !isVoterInNewConfig(peer));
    const steps = planMembership(info, { voters, learners, leaderStore });
    if (steps !== undefined && steps.length > 0) {
      const notBeforeMs = earliestScatterMs(view, regionId);
      plans.push({ regionId, kind: 'admin', description: 'scatter-region', steps, isPatient: true, notBeforeMs });
    }
  }
  return { plans, unfit };
}

/**
 * Chooses for each peer the store that the group has used least, among those that are up and that the placement rules
 * allow. On a tie, the peer stays where it is.
 */
function choosePeers(
  view: ClusterView,
  info: RegionInfo,
  counts: ReadonlyMap<StoreId, number>,
): PeerDescriptor[] | undefined {
  const serving = [...view.stores.values()].filter((store) => isServing(view, store)).map(({ store }) => store.storeId);
  let peers = [...info.region.peers];
  for (const peer of info.region.peers) {
    const now = { ...info, region: { ...info.region, peers } };
    const fitting = serving.filter((to) => to === peer.storeId || isValidMove(view, now, peer.storeId, to));
    const storeId = leastLoaded(counts, fitting, peer.storeId);
    if (storeId === undefined) return undefined;
    if (storeId === peer.storeId) continue;
    const peerId = peerOnStore(info.region, storeId)?.peerId ?? view.takePeerId();
    if (peerId === undefined) return undefined;
    peers = peers.map((one) => (one === peer ? { ...peer, peerId, storeId } : one));
  }
  return peers;
}

/** Returns the store with the lowest count. `preferred` wins a tie. */
export function leastLoaded(
  counts: ReadonlyMap<StoreId, number>,
  stores: readonly StoreId[],
  preferred?: StoreId,
): StoreId | undefined {
  const countOf = (storeId: StoreId): number => counts.get(storeId) ?? 0;
  return stores.reduce<StoreId | undefined>((best, storeId) => {
    if (best === undefined || countOf(storeId) < countOf(best)) return storeId;
    return countOf(storeId) === countOf(best) && storeId === preferred ? storeId : best;
  }, undefined);
}
