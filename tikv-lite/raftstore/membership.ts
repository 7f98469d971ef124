/**
 * Membership changes (conf changes) as pure functions: their effect on a region, their conversion to Raft conf changes,
 * and their validation.
 *
 * A single change uses Raft's simple protocol. Several changes at once use joint consensus: added and removed voters
 * pass through the roles 'incoming-voter' and 'demoting-voter', and an empty change leaves the joint state. A joint
 * change does not remove a voter directly. It demotes the voter to a learner, which is removed later. Every joint state
 * has a peer in one of those two roles, so the roles show whether a region is in a joint state.
 */

import { assert, defined } from '../../base/index.ts';
import { isJoint, type PeerChange, type PeerDescriptor, type PeerRole, type Region } from '../../pd/index.ts';
import type { ConfChangeSingle, ConfChangeType, ConfChangeV2, ConfState } from '../../raft/index.ts';

/** The members as raft's configuration. */
export function confStateOf(region: Region): ConfState {
  const idsOf = (...roles: readonly PeerRole[]): number[] =>
    region.peers.filter(({ role }) => roles.includes(role)).map(({ peerId }) => peerId);
  return {
    voters: idsOf('voter', 'incoming-voter'),
    votersOutgoing: isJoint(region) ? idsOf('voter', 'demoting-voter') : [],
    learners: idsOf('learner'),
    learnersNext: idsOf('demoting-voter'),
    autoLeave: false,
  };
}

const CONF_CHANGE_TYPES: Readonly<Record<PeerChange['kind'], ConfChangeType>> = {
  'add-voter': 'AddNode',
  'add-learner': 'AddLearnerNode',
  remove: 'RemoveNode',
};

/** The conf change that carries `changes`; `context` goes with it through the log. */
export function confChangeOf(changes: readonly PeerChange[], context: Uint8Array): ConfChangeV2 {
  const singles = changes.map(
    ({ kind, peer }): ConfChangeSingle => ({ type: CONF_CHANGE_TYPES[kind], nodeId: peer.peerId }),
  );
  return {
    kind: 'ConfChangeV2',
    transition: changes.length > 1 ? 'JointExplicit' : 'Auto',
    changes: singles,
    context,
  };
}

/** Returns the reason why `changes` are invalid for `region` under `leader`, or undefined if they are valid. */
export function validateConfChange(
  region: Region,
  leader: PeerDescriptor,
  changes: readonly PeerChange[],
): string | undefined {
  if (changes.length === 0) return isJoint(region) ? undefined : 'the region is not in a joint state';
  if (isJoint(region)) return 'the region is in a joint state, which has to be left first';
  const touched = new Set<number>();
  for (const change of changes) {
    if (touched.has(change.peer.storeId)) return `store ${change.peer.storeId} is changed twice`;
    touched.add(change.peer.storeId);
    const problem = validatePeerChange(region, leader, change, changes.length > 1);
    if (problem !== undefined) return problem;
  }
  const after = regionAfterConfChange(region, changes);
  if (changes.length > 1 && !isJoint(after)) return 'changes that involve only learners must be made one at a time';
  return after.peers.some(({ role }) => role === 'voter' || role === 'incoming-voter')
    ? undefined
    : 'a region needs a voter';
}

function validatePeerChange(
  region: Region,
  leader: PeerDescriptor,
  { kind, peer }: PeerChange,
  joint: boolean,
): string | undefined {
  const onStore = region.peers.find(({ storeId }) => storeId === peer.storeId);
  const isVoter = onStore?.role === 'voter';
  if (onStore !== undefined && onStore.peerId !== peer.peerId) {
    return `store ${peer.storeId} holds peer ${onStore.peerId} of the region already`;
  }
  if (kind === 'remove') {
    if (onStore === undefined) return `peer ${peer.peerId} is not a member of the region`;
    if (joint && isVoter) return `peer ${peer.peerId} votes: it has to be demoted before it is removed`;
    if (peer.peerId === leader.peerId) return 'the leader cannot be removed; transfer the leadership first';
    return undefined;
  }
  if (onStore === undefined) {
    return region.peers.some(({ peerId }) => peerId === peer.peerId)
      ? `peer ${peer.peerId} is on another store`
      : undefined;
  }
  if ((kind === 'add-voter') === isVoter) return `peer ${peer.peerId} is a ${onStore.role} already`;
  if (kind === 'add-learner' && !joint && peer.peerId === leader.peerId)
    return 'the leader cannot be demoted; transfer the leadership first';
  return undefined;
}

/** The region once `changes`, which were not refused, are in force. */
export function regionAfterConfChange(region: Region, changes: readonly PeerChange[]): Region {
  const { confVer, version } = region.epoch;
  if (changes.length === 0) {
    const transient = region.peers.filter(({ role }) => role === 'incoming-voter' || role === 'demoting-voter').length;
    assert(transient > 0, 'only a joint state is left');
    const peers = region.peers.map((peer) => ({ ...peer, role: roleAfterJointConsensus(peer.role) }));
    return { ...region, peers, epoch: { confVer: confVer + transient, version } };
  }
  let peers = region.peers;
  for (const change of changes) peers = peersAfterConfChange(peers, change, changes.length > 1);
  return { ...region, peers, epoch: { confVer: confVer + changes.length, version } };
}

function roleAfterJointConsensus(role: PeerRole): PeerRole {
  if (role === 'incoming-voter') return 'voter';
  return role === 'demoting-voter' ? 'learner' : role;
}

function peersAfterConfChange(
  peers: readonly PeerDescriptor[],
  { kind, peer }: PeerChange,
  joint: boolean,
): readonly PeerDescriptor[] {
  const { peerId, storeId } = peer;
  if (kind === 'remove') return peers.filter((one) => one.peerId !== peerId);
  const known = peers.findIndex((one) => one.peerId === peerId);
  const joining: PeerRole = joint ? 'incoming-voter' : 'voter';
  if (known < 0) return [...peers, { peerId, storeId, role: kind === 'add-learner' ? 'learner' : joining }];
  const leaving: PeerRole = joint ? 'demoting-voter' : 'learner';
  return peers.with(known, { ...defined(peers[known], 'a member'), role: kind === 'add-voter' ? joining : leaving });
}

/**
 * Returns whether a majority of the region's new voters has the log up to `truncatedIndex`, and so needs no snapshot.
 * This is TiKV's check before a conf change.
 */
export function hasQuorum(region: Region, matchOf: (peerId: number) => number, truncatedIndex: number): boolean {
  const voters = region.peers.filter(({ role }) => role === 'voter' || role === 'incoming-voter');
  const current = voters.filter(({ peerId }) => matchOf(peerId) >= truncatedIndex);
  return current.length * 2 > voters.length;
}
