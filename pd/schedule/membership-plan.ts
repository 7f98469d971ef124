/**
 * Plans the steps of a membership change. New peers first copy the data as learners, then roles are swapped atomically
 * with joint consensus, and only then are old peers removed. A majority of the voters therefore has a full copy at all
 * times.
 */

import type { StoreId } from '../../base/index.ts';
import { isJoint, isPeerHealthy, peerOnStore, type RegionInfo } from '../cluster/region-info.ts';
import type { PeerDescriptor } from '../protocol/meta.ts';
import type { OperatorStep } from './step.ts';

export interface MembershipGoal {
  /** The final voters: existing peers, and new peers with fresh ids. */
  readonly voters: readonly PeerDescriptor[];
  /** The final learners. Peers that are in neither list are removed. */
  readonly learners?: readonly PeerDescriptor[] | undefined;
  /** The store of the final leader. By default, the current leader stays if it remains a voter. */
  readonly leaderStore?: StoreId | undefined;
}

/** Returns the steps, or undefined if the region has no leader, is in a joint state, or would have no voters. */
export function planMembership(info: RegionInfo, goal: MembershipGoal): OperatorStep[] | undefined {
  const { region, leader } = info;
  if (leader === undefined || isJoint(region) || goal.voters.length === 0) return undefined;
  const { voters, learners = [] } = goal;
  const voterStores = new Set(voters.map(({ storeId }) => storeId));
  const learnerStores = new Set(learners.map(({ storeId }) => storeId));
  const isNew = ({ storeId }: PeerDescriptor): boolean => peerOnStore(region, storeId) === undefined;
  const rising = region.peers.filter(({ role, storeId }) => role === 'learner' && voterStores.has(storeId));
  const promoted = [...voters.filter(isNew), ...rising];
  const staying = region.peers.filter(({ role, storeId }) => role === 'voter' && voterStores.has(storeId));
  const demoted = region.peers.filter(({ role, storeId }) => role === 'voter' && !voterStores.has(storeId));
  const leaving = region.peers.filter(({ storeId }) => !voterStores.has(storeId) && !learnerStores.has(storeId));

  const steps: OperatorStep[] = [...voters, ...learners].filter(isNew).map((peer) => ({ kind: 'add-learner', peer }));
  let leaderStore = leader.storeId;
  const leadAt = (storeId: StoreId): void => {
    if (storeId === leaderStore) return;
    steps.push({ kind: 'transfer-leader', to: storeId });
    leaderStore = storeId;
  };
  const isLeaderLeaving = demoted.some(({ storeId }) => storeId === leaderStore);
  const successor =
    staying.find(({ storeId }) => storeId === goal.leaderStore) ?? staying.find((peer) => isPeerHealthy(info, peer));
  if (isLeaderLeaving && successor !== undefined) leadAt(successor.storeId);
  const becomingLearners = demoted.filter(({ storeId }) => learnerStores.has(storeId));
  if (isLeaderLeaving && successor === undefined) {
    // No old voter can take over. Promote the new ones first, and keep the old ones until a new one is the leader.
    steps.push(...exchangeRoles(promoted, []));
    const first = promoted[0];
    if (first !== undefined) leadAt(first.storeId);
    steps.push(...exchangeRoles([], becomingLearners));
  } else {
    // If no peer is promoted, the leaving voters are removed without being demoted first.
    steps.push(...exchangeRoles(promoted, promoted.length > 0 ? demoted : becomingLearners));
  }
  steps.push(...leaving.map((peer): OperatorStep => ({ kind: 'remove-peer', peer })));
  if (goal.leaderStore !== undefined && voterStores.has(goal.leaderStore)) leadAt(goal.leaderStore);
  return steps;
}

function exchangeRoles(promoted: readonly PeerDescriptor[], demoted: readonly PeerDescriptor[]): OperatorStep[] {
  const transient = promoted.length + demoted.length;
  if (transient === 0) return [];
  const [only] = promoted;
  if (transient === 1 && only !== undefined) return [{ kind: 'promote', peer: only }];
  const enter: OperatorStep = { kind: 'enter-joint', promoted, demoted };
  return transient === 1 ? [enter] : [enter, { kind: 'leave-joint', transient }];
}
