/** PD's in-memory record of a region: its newest descriptor and the statistics from its leader's last heartbeat. */

import type { StoreId } from '../../base/index.ts';
import type { RegionHeartbeat } from '../protocol/messages.ts';
import type { PeerDescriptor, Region } from '../protocol/meta.ts';

/** Traffic is that of the last heartbeat interval. The term is 0 if it is unknown. */
export interface RegionInfo extends Omit<RegionHeartbeat, 'leader'> {
  /** Undefined if the leader is not known. After a restart of PD, this is the last known leader. */
  readonly leader: PeerDescriptor | undefined;
  /** False until this PD instance receives a heartbeat for the region. Until then, the region is not scheduled. */
  readonly isHeard: boolean;
  /** The monotonic time of the last heartbeat, or 0 before the first. */
  readonly heardAtMs: number;
}

/**
 * Builds the record for a heartbeat. Unchanged parts are reused from `known`, because replacing a million descriptors
 * on every heartbeat would overload the garbage collector.
 */
export function infoOfHeartbeat(heartbeat: RegionHeartbeat, heardAtMs = 0, known?: RegionInfo): RegionInfo {
  const isSame = known !== undefined && isSameRegion(known.region, heartbeat.region);
  const region = isSame ? known.region : heartbeat.region;
  const { leader, downPeers, pendingPeers } = heartbeat;
  return {
    region,
    leader: region.peers.find(({ peerId, role }) => peerId === leader.peerId && role === leader.role) ?? leader,
    term: heartbeat.term,
    downPeers: downPeers.length === 0 ? NO_PEERS : downPeers,
    pendingPeers: pendingPeers.length === 0 ? NO_PEERS : pendingPeers,
    approximateBytes: heartbeat.approximateBytes,
    approximateKeys: heartbeat.approximateKeys,
    bytesWritten: heartbeat.bytesWritten,
    keysWritten: heartbeat.keysWritten,
    bytesRead: heartbeat.bytesRead,
    keysRead: heartbeat.keysRead,
    isHeard: true,
    heardAtMs,
  };
}

const NO_PEERS: readonly never[] = [];

function isSameRegion(a: Region, b: Region): boolean {
  if (a.epoch.version !== b.epoch.version || a.epoch.confVer !== b.epoch.confVer) return false;
  if (a.range.start !== b.range.start || a.range.end !== b.range.end || a.peers.length !== b.peers.length) return false;
  for (let at = 0; at < a.peers.length; at++) {
    const [one, other] = [a.peers[at], b.peers[at]];
    if (one?.peerId !== other?.peerId || one?.storeId !== other?.storeId || one?.role !== other?.role) return false;
  }
  return true;
}

/** Builds the record for a region without a heartbeat: one that was loaded from disk or reported by a split. */
export function infoWithoutHeartbeat(region: Region, leader: PeerDescriptor | undefined): RegionInfo {
  return {
    region,
    leader,
    term: 0,
    downPeers: NO_PEERS,
    pendingPeers: NO_PEERS,
    approximateBytes: 0,
    approximateKeys: 0,
    bytesWritten: 0,
    keysWritten: 0,
    bytesRead: 0,
    keysRead: 0,
    isHeard: false,
    heardAtMs: 0,
  };
}

export function peerOnStore(region: Region, storeId: StoreId): PeerDescriptor | undefined {
  return region.peers.find((peer) => peer.storeId === storeId);
}

/** Returns whether the region is in the joint state of a membership change. */
export function isJoint(region: Region): boolean {
  return region.peers.some(({ role }) => role === 'incoming-voter' || role === 'demoting-voter');
}

/** Returns whether the peer is a voter once the joint state has been left. */
export function isVoterInNewConfig({ role }: PeerDescriptor): boolean {
  return role === 'voter' || role === 'incoming-voter';
}

export function peerState(info: RegionInfo, { peerId }: PeerDescriptor): 'normal' | 'pending' | 'down' {
  if (info.downPeers.some(({ peer }) => peer.peerId === peerId)) return 'down';
  return info.pendingPeers.some((peer) => peer.peerId === peerId) ? 'pending' : 'normal';
}

/** Returns whether the peer is neither down nor pending. */
export function isPeerHealthy(info: RegionInfo, peer: PeerDescriptor): boolean {
  return peerState(info, peer) === 'normal';
}

/** Returns whether the region has no down or pending peers. */
export function isHealthy({ downPeers, pendingPeers }: RegionInfo): boolean {
  return downPeers.length === 0 && pendingPeers.length === 0;
}

/** The minimum size that a region counts for, so that empty regions are balanced too. */
export const MIN_REGION_BYTES = 1 << 20;

export function regionWeightBytes({ approximateBytes }: RegionInfo): number {
  return Math.max(approximateBytes, MIN_REGION_BYTES);
}
