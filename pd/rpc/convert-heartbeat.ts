/** Converts timestamps, heartbeats and scheduling instructions to and from pdpb messages. */

import {
  assertNever,
  composeTs,
  keyFromBytes,
  keyToBytes,
  logicalOf,
  MICROS_PER_MS,
  type PeerId,
  physicalMsOf,
  type RegionId,
  SECOND_MS,
  type StoreId,
  type Ts,
} from '../../base/index.ts';
import { eraftpb, pdpb } from '../../base/rpc/index.ts';
import type { RegionInfo } from '../cluster/region-info.ts';
import type {
  PeerChange,
  PeerChangeKind,
  ReadWriteTraffic,
  RegionHeartbeat,
  RegionInstruction,
  StoreHeartbeat,
  StoreTraffic,
} from '../protocol/messages.ts';
import { STORE_FAULT_KINDS, type StoreFault } from '../protocol/store-trouble.ts';
import { activityFromProto, activityToProto } from './convert-activity.ts';
import { epochFromProto, epochToProto, peerFromProto, peerToProto, regionFromProto, regionToProto } from './metapb.ts';

const CONF_CHANGE_TYPES: Readonly<Record<PeerChangeKind, eraftpb.ConfChangeType>> = {
  'add-voter': eraftpb.ConfChangeType.AddNode,
  'add-learner': eraftpb.ConfChangeType.AddLearnerNode,
  remove: eraftpb.ConfChangeType.RemoveNode,
};

export function timestampToProto(ts: Ts): pdpb.Timestamp {
  return { physical: BigInt(physicalMsOf(ts)), logical: BigInt(logicalOf(ts)), suffixBits: 0 };
}

export function timestampFromProto({ physical, logical }: pdpb.Timestamp): Ts {
  return composeTs(Number(physical), Number(logical));
}

export function downPeersToProto(downPeers: RegionInfo['downPeers']): pdpb.PeerStats[] {
  return downPeers.map(({ peer, downMs }) => ({
    peer: peerToProto(peer),
    downSeconds: BigInt(Math.floor(downMs / SECOND_MS)),
  }));
}

export function downPeersFromProto(downPeers: readonly pdpb.PeerStats[]): RegionInfo['downPeers'] {
  return downPeers.flatMap(({ peer, downSeconds }) =>
    peer === undefined ? [] : [{ peer: peerFromProto(peer), downMs: Number(downSeconds) * SECOND_MS }],
  );
}

export function regionHeartbeatToProto(
  header: pdpb.RequestHeader,
  heartbeat: RegionHeartbeat,
): pdpb.RegionHeartbeatRequest {
  return pdpb.RegionHeartbeatRequest.create({
    header,
    region: regionToProto(heartbeat.region),
    leader: peerToProto(heartbeat.leader),
    term: BigInt(heartbeat.term),
    downPeers: downPeersToProto(heartbeat.downPeers),
    pendingPeers: heartbeat.pendingPeers.map(peerToProto),
    approximateSize: BigInt(heartbeat.approximateBytes),
    approximateKeys: BigInt(heartbeat.approximateKeys),
    bytesWritten: BigInt(heartbeat.bytesWritten),
    keysWritten: BigInt(heartbeat.keysWritten),
    bytesRead: BigInt(heartbeat.bytesRead),
    keysRead: BigInt(heartbeat.keysRead),
  });
}

/** Returns undefined for a heartbeat without a region or a leader. */
export function regionHeartbeatFromProto(request: pdpb.RegionHeartbeatRequest): RegionHeartbeat | undefined {
  const { region, leader } = request;
  if (region === undefined || leader === undefined || leader.id === 0n) return undefined;
  return {
    region: regionFromProto(region),
    leader: peerFromProto(leader),
    term: Number(request.term),
    downPeers: downPeersFromProto(request.downPeers),
    pendingPeers: request.pendingPeers.map(peerFromProto),
    approximateBytes: Number(request.approximateSize),
    approximateKeys: Number(request.approximateKeys),
    bytesWritten: Number(request.bytesWritten),
    keysWritten: Number(request.keysWritten),
    bytesRead: Number(request.bytesRead),
    keysRead: Number(request.keysRead),
  };
}

export function storeHeartbeatToProto(heartbeat: StoreHeartbeat): pdpb.StoreStats {
  return pdpb.StoreStats.create({
    storeId: BigInt(heartbeat.storeId),
    capacity: BigInt(heartbeat.capacityBytes),
    available: BigInt(heartbeat.availableBytes),
    usedSize: BigInt(heartbeat.usedBytes),
    regionCount: heartbeat.regionCount,
    sendingSnapCount: heartbeat.sendingSnapshots,
    receivingSnapCount: heartbeat.receivingSnapshots,
    isBusy: heartbeat.isBusy,
    slowScore: BigInt(Math.floor(heartbeat.slowScore ?? 1)),
    ...(heartbeat.flow === undefined ? {} : trafficStatsToProto(heartbeat.flow)),
    activity: heartbeat.activity && activityToProto(heartbeat.activity),
    troubles: heartbeat.troubles?.map(storeFaultToProto) ?? [],
    syncMicros: BigInt(Math.ceil((heartbeat.syncMs ?? 0) * MICROS_PER_MS)),
    storesWithoutPd: heartbeat.storesWithoutPd?.map(BigInt) ?? [],
  });
}

function storeFaultToProto({ kind, reason, replicas = [] }: StoreFault): pdpb.StoreTrouble {
  return {
    kind,
    reason,
    replicas: replicas.map(({ regionId, peerId }) => ({ regionId: BigInt(regionId), peerId: BigInt(peerId) })),
  };
}

function storeFaultsFromProto(troubles: readonly pdpb.StoreTrouble[]): readonly StoreFault[] {
  return troubles.flatMap((trouble) => {
    const kind = STORE_FAULT_KINDS.find((known) => known === trouble.kind);
    const replicas = trouble.replicas.map(({ regionId, peerId }) => ({
      regionId: Number(regionId) as RegionId,
      peerId: Number(peerId) as PeerId,
    }));
    return kind === undefined ? [] : [{ kind, reason: trouble.reason, ...(replicas.length > 0 && { replicas }) }];
  });
}

/** All reads are reported as Get, and all writes as Put. */
function requestCountsToProto({ readRequests, writeRequests }: ReadWriteTraffic): pdpb.QueryStats {
  return pdpb.QueryStats.create({ Get: BigInt(readRequests), Put: BigInt(writeRequests) });
}

/** The interval is in seconds, and only its length matters. */
function trafficStatsToProto({ intervalMs, total, regions }: StoreTraffic): Partial<pdpb.StoreStats> {
  return {
    interval: { startTimestamp: 0n, endTimestamp: BigInt(Math.max(1, Math.round(intervalMs / SECOND_MS))) },
    bytesRead: BigInt(total.bytesRead),
    keysRead: BigInt(total.keysRead),
    bytesWritten: BigInt(total.bytesWritten),
    keysWritten: BigInt(total.keysWritten),
    queryStats: requestCountsToProto(total),
    peerStats: regions.map((flow) => ({
      regionId: BigInt(flow.regionId),
      readBytes: BigInt(flow.bytesRead),
      readKeys: BigInt(flow.keysRead),
      writtenBytes: BigInt(flow.bytesWritten),
      writtenKeys: BigInt(flow.keysWritten),
      queryStats: requestCountsToProto(flow),
      loadKeys: flow.loadKeys?.map(keyToBytes) ?? [],
      boundaries: flow.boundaries?.map(keyToBytes) ?? [],
      spanningWritesPercent: Math.round(100 * (flow.spanningWrites ?? 0)),
    })),
  };
}

const NO_QUERIES = pdpb.QueryStats.create();

function requestCountsFromProto(queries = NO_QUERIES): Pick<ReadWriteTraffic, 'readRequests' | 'writeRequests'> {
  const { Get, Scan, Coprocessor, GC, Delete, DeleteRange, Put, Prewrite, AcquirePessimisticLock } = queries;
  return {
    readRequests: Number(Get + Scan + Coprocessor),
    writeRequests: Number(
      GC + Delete + DeleteRange + Put + Prewrite + AcquirePessimisticLock + queries.Commit + queries.Rollback,
    ),
  };
}

function trafficStatsFromProto(stats: pdpb.StoreStats): StoreTraffic | undefined {
  const { interval } = stats;
  if (interval === undefined || interval.endTimestamp <= interval.startTimestamp) return undefined;
  return {
    intervalMs: Number(interval.endTimestamp - interval.startTimestamp) * SECOND_MS,
    total: {
      bytesRead: Number(stats.bytesRead),
      keysRead: Number(stats.keysRead),
      bytesWritten: Number(stats.bytesWritten),
      keysWritten: Number(stats.keysWritten),
      ...requestCountsFromProto(stats.queryStats),
    },
    regions: stats.peerStats.map((peer) => ({
      regionId: Number(peer.regionId) as RegionId,
      bytesRead: Number(peer.readBytes),
      keysRead: Number(peer.readKeys),
      bytesWritten: Number(peer.writtenBytes),
      keysWritten: Number(peer.writtenKeys),
      ...requestCountsFromProto(peer.queryStats),
      ...(peer.loadKeys.length === 0 ? {} : { loadKeys: peer.loadKeys.map(keyFromBytes) }),
      ...(peer.boundaries.length > 0 && { boundaries: peer.boundaries.map(keyFromBytes) }),
      ...(peer.spanningWritesPercent > 0 && { spanningWrites: peer.spanningWritesPercent / 100 }),
    })),
  };
}

/** pdpb has no leader count. PD computes it from the region heartbeats. */
export function storeHeartbeatFromProto(stats: pdpb.StoreStats): StoreHeartbeat {
  return {
    storeId: Number(stats.storeId) as StoreId,
    capacityBytes: Number(stats.capacity),
    availableBytes: Number(stats.available),
    usedBytes: Number(stats.usedSize),
    regionCount: stats.regionCount,
    leaderCount: 0,
    sendingSnapshots: stats.sendingSnapCount,
    receivingSnapshots: stats.receivingSnapCount,
    isBusy: stats.isBusy,
    slowScore: Math.max(1, Number(stats.slowScore)),
    flow: trafficStatsFromProto(stats),
    ...(stats.activity && { activity: activityFromProto(stats.activity) }),
    ...(stats.troubles.length > 0 && { troubles: storeFaultsFromProto(stats.troubles) }),
    ...(stats.syncMicros > 0n && { syncMs: Number(stats.syncMicros) / MICROS_PER_MS }),
    ...(stats.storesWithoutPd.length > 0 && {
      storesWithoutPd: stats.storesWithoutPd.map((storeId) => Number(storeId) as StoreId),
    }),
  };
}

export function instructionToProto(
  header: pdpb.ResponseHeader,
  instruction: RegionInstruction,
): pdpb.RegionHeartbeatResponse {
  const { regionId, epoch, target } = instruction;
  return pdpb.RegionHeartbeatResponse.create({
    header,
    regionId: BigInt(regionId),
    regionEpoch: epochToProto(epoch),
    targetPeer: peerToProto(target),
    ...stepToProto(instruction),
  });
}

function stepToProto(instruction: RegionInstruction): Partial<pdpb.RegionHeartbeatResponse> {
  switch (instruction.kind) {
    case 'transfer-leader':
      return { transferLeader: { peer: peerToProto(instruction.to), peers: [] } };
    case 'change-peers':
      return { changePeerV2: { changes: instruction.changes.map(changeToProto) } };
    case 'merge':
      return { merge: { target: regionToProto(instruction.into) } };
    case 'split': {
      const keys = instruction.keys.map(keyToBytes);
      const policy = keys.length > 0 ? pdpb.CheckPolicy.USEKEY : pdpb.CheckPolicy.APPROXIMATE;
      return { splitRegion: { policy, keys } };
    }
    default:
      return assertNever(instruction);
  }
}

/** Returns undefined if the response contains no instruction that this version supports. */
export function instructionFromProto(response: pdpb.RegionHeartbeatResponse): RegionInstruction | undefined {
  const { regionId, regionEpoch, targetPeer } = response;
  if (regionEpoch === undefined || targetPeer === undefined) return undefined;
  const address = {
    regionId: Number(regionId) as RegionId,
    epoch: epochFromProto(regionEpoch),
    target: peerFromProto(targetPeer),
  };
  const { transferLeader, changePeer, changePeerV2, merge, splitRegion } = response;
  if (transferLeader?.peer !== undefined) {
    return { ...address, kind: 'transfer-leader', to: peerFromProto(transferLeader.peer) };
  }
  const changes = changePeer === undefined ? changePeerV2?.changes : [changePeer];
  if (changes !== undefined) return { ...address, kind: 'change-peers', changes: changesFromProto(changes) };
  if (merge?.target !== undefined) return { ...address, kind: 'merge', into: regionFromProto(merge.target) };
  if (splitRegion !== undefined) return { ...address, kind: 'split', keys: splitRegion.keys.map(keyFromBytes) };
  return undefined;
}

function changeToProto({ kind, peer }: PeerChange): pdpb.ChangePeer {
  return { peer: peerToProto(peer), changeType: CONF_CHANGE_TYPES[kind] };
}

function changesFromProto(changes: readonly pdpb.ChangePeer[]): PeerChange[] {
  return changes.flatMap(({ peer, changeType }) =>
    peer === undefined ? [] : [{ kind: changeKindOf(changeType), peer: peerFromProto(peer) }],
  );
}

function changeKindOf(type: eraftpb.ConfChangeType): PeerChangeKind {
  if (type === eraftpb.ConfChangeType.RemoveNode) return 'remove';
  return type === eraftpb.ConfChangeType.AddLearnerNode ? 'add-learner' : 'add-voter';
}
