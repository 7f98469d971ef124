/**
 * The CheckLeader call (kvrpcpb), with which a store confirms its leadership of many regions in one message to each
 * other store. For each region, the message has the leader's term and the timestamp up to which replicas may serve
 * stale reads. It does not wake hibernated regions.
 *
 * The response lists the regions for which the receiver recognizes the same leader. If a quorum agrees, no other leader
 * can have been elected before the message was sent.
 */

import type { PeerId, RegionId, StoreId, Ts } from '../../base/index.ts';
import type { PeerDescriptor, Region, RegionEpoch } from '../../pd/index.ts';
import type { RegionReplica } from '../raftstore/region-kv.ts';
import type { SafeTimestamps } from './safe-timestamps.ts';

/**
 * A replica that has applied the log up to `appliedIndex` has everything that will ever be committed at or below
 * `safeTs`.
 */
export interface ReadState {
  readonly appliedIndex: number;
  readonly safeTs: Ts;
}

export interface LeaderClaim {
  readonly regionId: RegionId;
  readonly epoch: RegionEpoch;
  readonly leader: PeerId;
  readonly term: number;
  /** The newest confirmed read state for this version of the region. */
  readonly readState: ReadState | undefined;
}

export interface LeaderCheckReply {
  /** The regions for which the store agrees about the leader. */
  readonly agreed: readonly RegionId[];
  /** The store gets stale reads, and so wants safe timestamps often. */
  readonly hasStaleReads: boolean;
}

/** How leaders reach other stores. */
export interface LeaderCheckClient {
  /** Rejects if the store does not respond in time. */
  checkLeaders(storeId: StoreId, claims: readonly LeaderClaim[]): Promise<LeaderCheckReply>;
}

/** The store that receives the request. */
export interface LeaderCheckStore {
  region(regionId: RegionId): RegionReplica | undefined;
}

/** The receiver's side: records the read states and returns the regions for which it agrees about the leader. */
export function confirmLeaderClaims(
  store: LeaderCheckStore,
  safe: SafeTimestamps,
  claims: readonly LeaderClaim[],
): LeaderCheckReply {
  const agreed: RegionId[] = [];
  for (const { regionId, epoch, leader, term, readState } of claims) {
    const replica = store.region(regionId);
    if (replica === undefined || replica.epoch.version !== epoch.version) continue;
    if (readState !== undefined) safe.note(replica, readState);
    const isSame = replica.term === term && replica.leader?.peerId === leader;
    if (isSame && replica.epoch.confVer === epoch.confVer) agreed.push(regionId);
  }
  return { agreed, hasStaleReads: safe.hasStaleReads };
}

/**
 * Returns whether the agreeing peers are a quorum. In a joint configuration, both the old and the new voters need one.
 */
export function isQuorum({ peers }: Region, agrees: (peer: PeerDescriptor) => boolean): boolean {
  const hasMajority = (voters: readonly PeerDescriptor[]): boolean => voters.filter(agrees).length * 2 > voters.length;
  const incoming = peers.filter(({ role }) => role === 'voter' || role === 'incoming-voter');
  const outgoing = peers.filter(({ role }) => role === 'voter' || role === 'demoting-voter');
  return hasMajority(incoming) && hasMajority(outgoing);
}
