/**
 * Computes the membership that a conf change or a snapshot leads to (Ongaro's dissertation, chapter 4).
 *
 * A membership follows from two things: the role that each node is to have, and the outgoing voters, whose majority is
 * also needed during joint consensus. A change edits only the roles. An outgoing voter keeps voting whatever its role,
 * so its removal or demotion takes effect when the joint state ends.
 */

import { assert } from '../../base/index.ts';
import { type ConfState, NO_NODE_ID } from '../message.ts';
import { isVoter, type VoterSet } from '../quorum/quorum.ts';
import { Progress, type ProgressLimits } from '../tracker/progress.ts';
import type { ProgressMap, TrackerConfig } from '../tracker/tracker.ts';
import type { ChangeProtocol, ConfChangeSingle } from './conf-change.ts';

export interface Membership {
  readonly config: TrackerConfig;
  readonly progress: ProgressMap;
}

/** The initial progress of new members: the flow control limits, and the leader's last index as the first guess. */
export interface ChangeContext {
  readonly limits: ProgressLimits;
  readonly lastIndex: number;
}

export type InvalidChange =
  | 'no-voters-before'
  | 'no-voters-after'
  | 'needs-joint-consensus'
  | 'simple-while-joint'
  | 'joint-while-joint'
  | 'leave-while-not-joint';

type Roles = Map<number, 'voter' | 'learner'>;

const NO_VOTERS: VoterSet = new Set();

/** Returns the membership after the changes, or the reason why they are invalid. `from` is not modified. */
export function changeMembership(
  from: Membership,
  context: ChangeContext,
  protocol: ChangeProtocol,
  changes: readonly ConfChangeSingle[],
): Membership | InvalidChange {
  const { voters, learners, learnersNext } = from.config;
  const roles = rolesOf(voters.incoming, [...learners, ...learnersNext]);
  const wasJoint = voters.outgoing.size > 0;
  if (protocol === 'leaveJoint')
    return wasJoint ? withProgress(configOf(roles, NO_VOTERS, false), from.progress, context) : 'leave-while-not-joint';
  const isSimple = protocol === 'simple';
  if (wasJoint) return isSimple ? 'simple-while-joint' : 'joint-while-joint';
  if (!isSimple && voters.incoming.size === 0) return 'no-voters-before';

  const outgoing = isSimple ? NO_VOTERS : voters.incoming;
  const known = new Map(from.progress);
  for (const { type, nodeId } of changes) {
    // A host cancels a change by clearing its node id.
    if (nodeId === NO_NODE_ID || type === 'UpdateNode') continue;
    if (type === 'RemoveNode') roles.delete(nodeId);
    else roles.set(nodeId, type === 'AddNode' ? 'voter' : 'learner');
    // If a later change adds the node again, nothing is known about its log.
    if (!roles.has(nodeId) && !outgoing.has(nodeId)) known.delete(nodeId);
  }
  const config = configOf(roles, outgoing, protocol === 'jointAutoLeave');
  if (config.voters.incoming.size === 0) return 'no-voters-after';
  if (isSimple && !majoritiesOverlap(voters.incoming, config.voters.incoming)) return 'needs-joint-consensus';
  return withProgress(config, known, context);
}

/** Returns the membership that a snapshot's ConfState describes, with a fresh progress for every member. */
export function restoreMembership(state: ConfState, context: ChangeContext): Membership {
  const roles = rolesOf(state.voters, [...state.learners, ...state.learnersNext]);
  const config = configOf(roles, new Set(state.votersOutgoing), state.autoLeave);
  const membership = withProgress(config, new Map(), context);
  assert(config.voters.incoming.size > 0 || membership.progress.size === 0, 'a group with members must have a voter');
  return membership;
}

function rolesOf(voters: Iterable<number>, learners: Iterable<number>): Roles {
  const roles: Roles = new Map();
  for (const id of voters) roles.set(id, 'voter');
  for (const id of learners) roles.set(id, 'learner');
  return roles;
}

/** Each node goes into exactly one set, so the invariants of `TrackerConfig` hold by construction. */
function configOf(roles: Roles, outgoing: VoterSet, autoLeave: boolean): TrackerConfig {
  const incoming = new Set<number>();
  const learners = new Set<number>();
  const learnersNext = new Set<number>();
  for (const [id, role] of roles) {
    if (role === 'voter') incoming.add(id);
    else if (outgoing.has(id)) learnersNext.add(id);
    else learners.add(id);
  }
  return { voters: { incoming, outgoing }, learners, learnersNext, autoLeave: autoLeave && outgoing.size > 0 };
}

/** Any two majorities have a voter in common if the sets differ by at most one voter. */
function majoritiesOverlap(before: VoterSet, after: VoterSet): boolean {
  return [...before, ...after].filter((id) => before.has(id) !== after.has(id)).length <= 1;
}

/** Gives each member a copy of its `known` progress, or a new one. */
function withProgress(config: TrackerConfig, known: ProgressMap, context: ChangeContext): Membership {
  const { voters, learners } = config;
  const progress = new Map<number, Progress>();
  for (const id of new Set([...known.keys(), ...voters.outgoing, ...voters.incoming, ...learners])) {
    if (!isVoter(voters, id) && !learners.has(id)) continue;
    const member = known.get(id)?.clone() ?? Progress.create(Math.max(context.lastIndex, 1), false, context.limits);
    member.isLearner = learners.has(id);
    // A new member counts as active until it has missed a whole quorum check.
    member.recentActive ||= !known.has(id);
    progress.set(id, member);
  }
  return { config, progress };
}
