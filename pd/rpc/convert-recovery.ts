/** Converts the orders and store reports of unsafe recovery to and from pdpb messages. */

import type { PeerId, RegionId, StoreId } from '../../base/index.ts';
import { type pdpb, raft_serverpb } from '../../base/rpc/index.ts';
import type { RecoveryOrders, ReplicaReport, StoreReplicaInventory } from '../protocol/recovery-orders.ts';
import { regionFromProto, regionToProto } from './metapb.ts';

export function replicaInventoryToProto({ round, replicas }: StoreReplicaInventory): pdpb.StoreReport {
  return { step: BigInt(round), peerReports: replicas.map(replicaToProto) };
}

function replicaToProto(replica: ReplicaReport): pdpb.PeerReport {
  const { region, peerId, lastTerm, lastIndex, appliedIndex, leadsAlone } = replica;
  const term = BigInt(lastTerm);
  return {
    raftState: { hardState: { term, vote: 0n, commit: BigInt(appliedIndex) }, lastIndex: BigInt(lastIndex) },
    regionState: { state: raft_serverpb.PeerState.Normal, region: regionToProto(region) },
    isForceLeader: leadsAlone,
    appliedIndex: BigInt(appliedIndex),
    lastTerm: term,
    peerId: BigInt(peerId),
  };
}

export function replicaInventoryFromProto({ step, peerReports }: pdpb.StoreReport): StoreReplicaInventory {
  return {
    round: Number(step),
    replicas: peerReports.flatMap(({ regionState, raftState, ...report }): ReplicaReport[] => {
      if (regionState?.region === undefined) return [];
      return [
        {
          region: regionFromProto(regionState.region),
          peerId: Number(report.peerId) as PeerId,
          lastTerm: Number(report.lastTerm),
          lastIndex: Number(raftState?.lastIndex ?? 0n),
          appliedIndex: Number(report.appliedIndex),
          leadsAlone: report.isForceLeader,
        },
      ];
    }),
  };
}

export function ordersToProto({ round, lost, lead, shrink, remove, create }: RecoveryOrders): pdpb.RecoveryPlan {
  return {
    step: BigInt(round),
    forceLeader: { failedStores: lost.map(BigInt), enterForceLeaders: lead.map(BigInt) },
    demotes: shrink.map((regionId) => ({ regionId: BigInt(regionId), failedVoters: [] })),
    tombstones: remove.map(BigInt),
    creates: create.map(regionToProto),
  };
}

export function recoveryOrdersFromProto(plan: pdpb.RecoveryPlan): RecoveryOrders {
  const { failedStores = [], enterForceLeaders = [] } = plan.forceLeader ?? {};
  return {
    round: Number(plan.step),
    lost: failedStores.map((id) => Number(id) as StoreId),
    lead: enterForceLeaders.map((id) => Number(id) as RegionId),
    shrink: plan.demotes.map(({ regionId }) => Number(regionId) as RegionId),
    remove: plan.tombstones.map((id) => Number(id) as RegionId),
    create: plan.creates.map(regionFromProto),
  };
}
