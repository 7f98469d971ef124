/**
 * Turns an administrator's request for a region into operator plans. Throws PdError 'invalid-value' if the request is
 * impossible.
 */

import type { RegionId, StoreId } from '../../base/index.ts';
import type { AdminOperator } from '../client/admin-requests.ts';
import { isVoterInNewConfig, peerOnStore, type RegionInfo } from '../cluster/region-info.ts';
import { PdError, rejectPdRequest } from '../protocol/messages.ts';
import type { PeerDescriptor } from '../protocol/meta.ts';
import { planMerge } from '../schedule/checkers/merge-checker.ts';
import { type ClusterView, isServing } from '../schedule/cluster-view.ts';
import { planMembership } from '../schedule/membership-plan.ts';
import type { OperatorPlan } from '../schedule/operator.ts';
import { scatter } from '../schedule/schedulers/scatter.ts';
import type { OperatorStep } from '../schedule/step.ts';

/** Returns one plan, or two for a merge: one for the source and one for the target. */
export function plansFor(view: ClusterView, wanted: AdminOperator): readonly OperatorPlan[] {
  const info = regionOf(view, wanted.regionId);
  const { regionId } = info.region;
  const plan = (steps: readonly OperatorStep[]): readonly OperatorPlan[] => [
    { regionId, kind: 'admin', description: `admin-${wanted.kind}`, steps },
  ];
  switch (wanted.kind) {
    case 'transfer-leader': {
      const peer = peerOnStore(info.region, storeOf(view, wanted.storeId));
      if (peer?.role !== 'voter') rejectPdRequest(`store ${wanted.storeId} has no voter of region ${regionId}`);
      return plan([{ kind: 'transfer-leader', to: peer.storeId }]);
    }
    case 'add-peer':
      return plan(membershipSteps(view, info, { to: wanted.storeId }));
    case 'remove-peer':
      return plan(membershipSteps(view, info, { from: wanted.storeId }));
    case 'transfer-peer':
      return plan(membershipSteps(view, info, { from: wanted.fromStoreId, to: wanted.storeId }));
    case 'split-region':
      return plan([{ kind: 'split', keys: [], version: info.region.epoch.version }]);
    case 'scatter-region': {
      // A single region does not wait for the others of its series of splits.
      const { plans, unfit } = scatter({ ...view, splitRunMs: 0 }, [regionId]);
      if (unfit.length > 0)
        rejectPdRequest(`region ${regionId} cannot be moved now; 'shoal ctl why region ${regionId}' shows the reason`);
      return plans;
    }
    case 'merge-region':
      return mergePlans(view, info, regionOf(view, wanted.targetRegionId));
  }
}

export function regionOf({ regions }: ClusterView, regionId: number): RegionInfo {
  const info = regions.get(regionId as RegionId);
  if (info === undefined) throw new PdError('region-not-found', `region ${regionId} is not known`);
  return info;
}

function storeOf(view: ClusterView, storeId: number): StoreId {
  const store = view.stores.get(storeId as StoreId);
  if (store === undefined) throw new PdError('store-not-found', `store ${storeId} is not known`);
  if (!isServing(view, store)) rejectPdRequest(`store ${storeId} is not up`);
  return store.store.storeId;
}

function newPeer(view: ClusterView, { region }: RegionInfo, to: number): PeerDescriptor {
  const storeId = storeOf(view, to);
  if (peerOnStore(region, storeId) !== undefined)
    rejectPdRequest(`store ${storeId} has a replica of region ${region.regionId}`);
  const peerId = view.takePeerId();
  if (peerId === undefined) throw new PdError('unavailable', 'no peer id is available yet; try again');
  return { peerId, storeId, role: 'voter' };
}

/** Plans the steps that add a voter on store `to` and remove the replica on store `from`, whatever its role. */
function membershipSteps(
  view: ClusterView,
  info: RegionInfo,
  { from, to }: { readonly from?: number; readonly to?: number },
): readonly OperatorStep[] {
  const staying = info.region.peers.filter(({ storeId }) => storeId !== from);
  const voters = staying.filter(isVoterInNewConfig);
  if (from !== undefined && voters.length === info.region.peers.length)
    rejectPdRequest(`store ${from} has no replica of region ${info.region.regionId}`);
  if (to !== undefined) voters.push(newPeer(view, info, to));
  // Other learners are kept.
  const learners = staying.filter(({ role }) => role === 'learner');
  const steps = planMembership(info, { voters, learners });
  if (steps !== undefined) return steps;
  return rejectPdRequest(`the replicas of region ${info.region.regionId} cannot be changed in this way now`);
}

function mergePlans(view: ClusterView, info: RegionInfo, target: RegionInfo): readonly OperatorPlan[] {
  if (!view.regions.neighbours(info).includes(target))
    rejectPdRequest(`regions ${info.region.regionId} and ${target.region.regionId} are not adjacent`);
  const plan = planMerge(view, info, target);
  if (plan === undefined)
    return rejectPdRequest(`the replicas of region ${info.region.regionId} cannot be changed in this way now`);
  return [plan.source, plan.target].map((half) => ({ ...half, kind: 'admin', description: 'admin-merge-region' }));
}
