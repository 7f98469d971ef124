/**
 * Decides how a store handles a Raft message for an existing, removed or unknown replica. It is a pure function that
 * follows TiKV's rules: replicas of a region are distinguished by their increasing peer ids, and memberships are
 * ordered by conf_ver.
 */

import type { PeerId } from '../../base/index.ts';
import type { Region } from '../../pd/index.ts';
import type { EntryId } from '../../raft/index.ts';
import { newSignalMessage, type RegionMessage } from './transport.ts';

/** The record of a removed replica. */
export interface Tombstone {
  /** The region as this store knew it at the removal. */
  readonly region: Region;
  readonly peerId: PeerId;
  /**
   * The last entry that it applied or learned to be committed. It may be the only replica that knows that its own
   * removal is committed: a leader can be the one removed, and the others may need its vote until they learn that.
   */
  readonly applied: EntryId;
  /** See `TargetState`. */
  readonly installedVersion: number;
  /** The region that took this one over, right after that; absent when it was removed. */
  readonly mergedInto?: Region | undefined;
  /** It was replaced by a snapshot of another region, not removed by an entry. */
  readonly isReplaced?: boolean | undefined;
}

interface LocalPeer {
  readonly peerId: PeerId;
  readonly region: Region;
  readonly isInitialised: boolean;
  /** It is the leader and has applied all membership changes of earlier terms. */
  readonly isServing: boolean;
}

/** The store state that determines how a message is routed. */
export interface RoutingContext {
  readonly resident: LocalPeer | undefined;
  readonly tombstone: Tombstone | undefined;
  /** The replica that was here is gone, but its log and data are not yet. */
  readonly isLeaving: boolean;
  /** The Raft log has the region, whose replica will be created when its parent's log is applied up to the split. */
  readonly hasLog: boolean;
  /** Returns whether the sender's range overlaps another replica here. */
  readonly isCovered: () => boolean;
}

export type RoutingDecision =
  | 'deliver'
  | 'drop'
  /** Make an uninitialised replica and deliver. */
  | 'create'
  /** Keep it for the split that will make the replica. */
  | 'hold'
  /** The local replica is stale: it was removed without learning of it. */
  | 'remove-own'
  /** Notify the sender that it is no longer a member. */
  | 'answer-tombstone'
  /** Notify the sender of the region into which its region was merged. */
  | 'answer-merged'
  /** Send the members as of the local replica's removal, which included the sender. */
  | 'answer-members'
  /** Our replica's region was merged. */
  | 'note-merged'
  /** Record other members that the local replica can ask. */
  | 'note-members';

/**
 * Returns whether the sender was removed from `region`. An uninitialized sender has no conf_ver and may be newer than
 * `region`.
 */
function isFromFormerMember(message: RegionMessage, region: Region): boolean {
  return !hasEmptyEpoch(message) && message.epoch.confVer < region.epoch.confVer && !isMember(message.from, region);
}

function isMember({ peerId }: { readonly peerId: PeerId }, { peers }: Region): boolean {
  return peers.some((peer) => peer.peerId === peerId);
}

/** From a replica that waits for its first snapshot. */
function hasEmptyEpoch({ epoch }: RegionMessage): boolean {
  return epoch.confVer === 0;
}

/** A message with which an elected or would-be leader may begin to talk to a replica that has nothing yet. */
function isInitialMessage({ message }: RegionMessage): boolean {
  if (message === undefined) return false;
  return isVoteRequest(message.type) || (message.type === 'MsgHeartbeat' && message.commit === 0);
}

function isVoteRequest(type: string): boolean {
  return type === 'MsgVote' || type === 'MsgPreVote';
}

/** Returns whether the sender has no leader and is looking for the state of its region. */
function isSeekingLeader({ message, signal }: RegionMessage): boolean {
  return signal === 'check-stale-peer' || (message !== undefined && isVoteRequest(message.type));
}

/** Returns whether the message is a notification that must not be replied to. */
function isNotification({ signal }: RegionMessage): boolean {
  return signal === 'tombstone' || signal === 'merged' || signal === 'check-stale-peer-response';
}

export function routeMessage(message: RegionMessage, around: RoutingContext): RoutingDecision {
  const { resident } = around;
  if (resident === undefined) return routeToMissingPeer(message, around);
  const { peerId } = message.to;
  if (resident.isInitialised && isFromFormerMember(message, resident.region)) {
    return isNotification(message) ? 'drop' : 'answer-tombstone';
  }
  if (
    resident.isServing &&
    hasEmptyEpoch(message) &&
    isSeekingLeader(message) &&
    !isMember(message.from, resident.region)
  ) {
    return 'answer-tombstone';
  }
  if (peerId === resident.peerId) return routeToExistingPeer(message, resident);
  if (peerId < resident.peerId || !hasNewerEpoch(message, resident.region)) return 'drop';
  return 'remove-own';
}

function routeToExistingPeer(message: RegionMessage, { region, isInitialised }: LocalPeer): RoutingDecision {
  if (message.signal === 'merged') return isInitialised && message.mergeTarget !== undefined ? 'note-merged' : 'drop';
  if (message.signal === 'check-stale-peer-response') return 'note-members';
  if (message.signal !== 'tombstone') return 'deliver';
  return hasNewerEpoch(message, region) ? 'remove-own' : 'drop';
}

function hasNewerEpoch({ epoch }: RegionMessage, { epoch: own }: Region): boolean {
  return epoch.confVer > own.confVer;
}

function routeToMissingPeer(message: RegionMessage, around: RoutingContext): RoutingDecision {
  const { tombstone } = around;
  if (isNotification(message)) return 'drop';
  if (tombstone !== undefined) {
    if (isFromFormerMember(message, tombstone.region)) return 'answer-tombstone';
    if (tombstone.mergedInto !== undefined) {
      if (!isSeekingLeader(message)) return 'drop';
      return hasEmptyEpoch(message) ? 'answer-tombstone' : 'answer-merged';
    }
    if (message.to.peerId <= tombstone.peerId) return isSeekingLeader(message) ? 'answer-members' : 'drop';
  }
  if (around.isLeaving || !isInitialMessage(message)) return 'drop';
  const waitsForSplit = around.hasLog || around.isCovered();
  if (!waitsForSplit) return 'create';
  return message.message !== undefined && isVoteRequest(message.message.type) ? 'hold' : 'drop';
}

/**
 * Builds the reply to a message that is not delivered. `resident` is the local replica.
 */
export function replyTo(
  verdict: RoutingDecision,
  { from, to }: RegionMessage,
  resident: { readonly region: Region; readonly applier: { readonly last: EntryId } } | undefined,
  tombstone: Tombstone | undefined,
): RegionMessage | undefined {
  const known = resident?.region ?? tombstone?.region;
  if (known === undefined) return undefined;
  const committed = resident?.applier.last ?? tombstone?.applied;
  if (verdict === 'answer-tombstone') {
    return { ...newSignalMessage(known, to, from, 'tombstone'), committed };
  }
  if (verdict === 'answer-merged')
    return { ...newSignalMessage(known, to, from, 'merged'), mergeTarget: tombstone?.mergedInto };
  if (verdict !== 'answer-members') return undefined;
  return { ...newSignalMessage(known, to, from, 'check-stale-peer-response'), members: known.peers, committed };
}
