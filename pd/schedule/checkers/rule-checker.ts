/**
 * The rule checker: makes each region satisfy its placement rules. It replaces replicas on down and offline stores,
 * adds missing ones, removes extra ones, corrects their stores and roles, moves a misplaced leader, and improves
 * isolation between replicas.
 */

import type { StoreId } from '../../../base/index.ts';
import {
  isHealthy,
  isPeerHealthy,
  isVoterInNewConfig,
  peerOnStore,
  type RegionInfo,
} from '../../cluster/region-info.ts';
import type { PeerDescriptor } from '../../protocol/meta.ts';
import { type ClusterView, mayLead } from '../cluster-view.ts';
import { type MembershipGoal, planMembership } from '../membership-plan.ts';
import type { OperatorPlan } from '../operator.ts';
import { bestTargetStore } from '../placement.ts';
import { whyReplaced } from '../replaced-peers.ts';
import { fitPeers, fitRegion, type RegionFit, type RuleFit, roleMismatchesWithLeader } from '../rules/fit.ts';
import { isolationScore, locationLabelsOf, locationText, storesToIsolateFrom } from '../rules/isolation.ts';
import { labelOf, type PlacementRule } from '../rules/placement-rule.ts';
import { regionScore } from '../scores.ts';
import { asVoter } from '../step.ts';
import { checkDivergedReplicas } from './diverged-replica-checker.ts';
import { checkRuleBoundaries } from './rule-boundary-checker.ts';

/** Runs the checkers that count against `replica-schedule-limit`, the most urgent first. */
export function checkReplicas(view: ClusterView, info: RegionInfo): OperatorPlan | undefined {
  return checkDivergedReplicas(view, info) ?? checkRuleBoundaries(view, info) ?? checkRules(view, info);
}

/** Returns the next operator for the region, or undefined if it satisfies its rules or nothing can be done now. */
function checkRules(view: ClusterView, info: RegionInfo): OperatorPlan | undefined {
  const fit = fitBestPeersFirst(view, info);
  const change = new DesiredPeersBuilder(view, info).planMembershipChange(fit);
  // A learner that will become a voter is still catching up.
  if (change === undefined) return undefined;
  const { goal, description } = change;
  const leaderStore = bestLeader(view, info, goal);
  if (description !== undefined) return planForMembershipGoal(info, description, { ...goal, leaderStore });
  if (leaderStore !== undefined && leaderStore !== info.leader?.storeId) {
    return planForMembershipGoal(info, 'fix-leader-role', { ...goal, leaderStore });
  }
  return isHealthy(info) ? improveIsolation(view, info, fit) : undefined;
}

function planForMembershipGoal(info: RegionInfo, description: string, goal: MembershipGoal): OperatorPlan | undefined {
  const steps = planMembership(info, goal);
  if (steps === undefined || steps.length === 0) return undefined;
  return { regionId: info.region.regionId, kind: 'replica', description, steps };
}

/**
 * Fits the peers to the rules. If there are too many, it prefers to keep the leader, healthy peers, and peers on the
 * emptiest stores.
 */
function fitBestPeersFirst(view: ClusterView, info: RegionInfo): RegionFit {
  const { peers, range } = info.region;
  if (peers.length <= view.rules.replicaCount(range)) return fitRegion(view, info);
  const badness = (peer: PeerDescriptor): readonly [number, number] => {
    const store = view.stores.get(peer.storeId);
    const isLeader = peer.peerId === info.leader?.peerId;
    return [
      isPeerHealthy(info, peer) ? (isLeader ? 0 : 1) : 2,
      store === undefined ? Number.POSITIVE_INFINITY : regionScore(view, store),
    ];
  };
  const ordered = peers
    .map((peer) => ({ peer, badness: badness(peer) }))
    .sort((a, b) => a.badness[0] - b.badness[0] || a.badness[1] - b.badness[1])
    .map(({ peer }) => peer);
  return fitPeers(view, info, ordered);
}

/* ------------------------------------------------------------------ members */

interface MembershipChange {
  readonly goal: MembershipGoal;
  /** Undefined if no membership change is needed. */
  readonly description: string | undefined;
}

/** Computes the peers that the region should have. */
class DesiredPeersBuilder {
  readonly #view: ClusterView;
  readonly #info: RegionInfo;
  readonly #voters: PeerDescriptor[] = [];
  readonly #learners: PeerDescriptor[] = [];
  /** The peers that stay, including those whose rule has not been processed yet. */
  #retainedPeers: readonly PeerDescriptor[] = [];
  /** The number of voters that the rules require but no store can take now. */
  #missingVoters = 0;
  #newPeerCount = 0;
  #replacementReason: 'down' | 'offline' | undefined;

  constructor(view: ClusterView, info: RegionInfo) {
    this.#view = view;
    this.#info = info;
  }

  /** Returns undefined while a learner that should be promoted has not caught up. */
  planMembershipChange({ fits, orphans }: RegionFit): MembershipChange | undefined {
    this.#retainedPeers = fits
      .flatMap(({ peers }) => peers)
      .filter((peer) => whyReplaced(this.#view, this.#info, peer) === undefined);
    for (const fit of fits) this.#choosePeersForRule(fit);
    const stays = this.#orphanVotersToKeep(orphans);
    this.#voters.push(...stays);
    const rising = this.#voters.filter(({ role }) => role === 'learner');
    if (rising.some((peer) => !isPeerHealthy(this.#info, peer))) return undefined;
    const goal = { voters: this.#voters.map(asVoter), learners: this.#learners };
    const leaving = orphans.filter((peer) => !stays.includes(peer));
    return { goal, description: this.#describeChange(leaving, rising) };
  }

  #choosePeersForRule({ rule, peers }: RuleFit): void {
    const { role, count } = rule;
    const members = role === 'learner' ? this.#learners : this.#voters;
    const reasons = new Map(peers.map((peer) => [peer, whyReplaced(this.#view, this.#info, peer)]));
    const staying = peers.filter((peer) => reasons.get(peer) === undefined);
    const leaving = peers.filter((peer) => reasons.get(peer) !== undefined);
    members.push(...staying);
    const siblings = staying.map(({ storeId }) => storeId);
    for (let open = count - staying.length; open > 0; open--) {
      const newcomer = this.#newPeer(rule, siblings);
      if (newcomer !== undefined) {
        members.push(newcomer);
        siblings.push(newcomer.storeId);
        const replaced = leaving.pop();
        if (replaced !== undefined) this.#replacementReason = reasons.get(replaced);
        continue;
      }
      // Without a replacement, keep the peer even though its store is down or offline.
      const kept = leaving.pop();
      if (kept !== undefined) members.push(kept);
      else if (role !== 'learner') this.#missingVoters++;
    }
  }

  #newPeer(rule: PlacementRule, siblings: readonly StoreId[]): PeerDescriptor | undefined {
    const settled = new Set([...this.#voters, ...this.#learners, ...this.#retainedPeers]);
    const taken = [...settled].map(({ storeId }) => storeId);
    const others = storesToIsolateFrom(rule.role !== 'learner', [...settled]);
    const storeId = bestTargetStore(this.#view, this.#info, { rule, taken, others, siblings });
    const peerId = storeId === undefined ? undefined : this.#view.takePeerId();
    if (storeId === undefined || peerId === undefined) return undefined;
    this.#newPeerCount++;
    return { peerId, storeId, role: rule.role === 'learner' ? 'learner' : 'voter' };
  }

  /** Returns the orphan voters that are kept to make up for missing voters. */
  #orphanVotersToKeep(orphans: readonly PeerDescriptor[]): readonly PeerDescriptor[] {
    const worth = (peer: PeerDescriptor): number =>
      Number(whyReplaced(this.#view, this.#info, peer) !== undefined) * 2 + Number(!isPeerHealthy(this.#info, peer));
    return orphans
      .filter(isVoterInNewConfig)
      .sort((a, b) => worth(a) - worth(b))
      .slice(0, this.#missingVoters);
  }

  #describeChange(leaving: readonly PeerDescriptor[], rising: readonly PeerDescriptor[]): string | undefined {
    if (this.#newPeerCount > 0) {
      if (this.#replacementReason !== undefined) return `replace-${this.#replacementReason}-replica`;
      return leaving.some(isVoterInNewConfig) ? 'move-misplaced-replica' : 'make-up-replica';
    }
    if (rising.length > 0) return 'promote-learner';
    const [first] = leaving;
    if (first !== undefined) {
      const reason = whyReplaced(this.#view, this.#info, first);
      if (!isVoterInNewConfig(first)) return 'remove-orphan-peer';
      return reason === undefined ? 'remove-extra-replica' : `remove-extra-${reason}-replica`;
    }
    return this.#learners.some(isVoterInNewConfig) ? 'demote-voter' : undefined;
  }
}

/* ------------------------------------------------------------------ leaders */

/** Returns the store that should lead the region with these peers, or undefined if the rules have no preference. */
function bestLeader(view: ClusterView, info: RegionInfo, goal: MembershipGoal): StoreId | undefined {
  const { region, leader } = info;
  const rules = view.rules.rulesOf(region.range);
  if (rules.every(({ role }) => role === 'voter' || role === 'learner')) return undefined;
  const learners = (goal.learners ?? []).map((peer) => ({ ...peer, role: 'learner' as const }));
  const after = { ...info, region: { ...region, peers: [...goal.voters, ...learners] } };
  let best: { readonly storeId: StoreId; readonly misfits: number } | undefined;
  // Try the current leader first, so that it stays unless another peer fits the rules better.
  const isLeader = ({ peerId }: PeerDescriptor): boolean => peerId === leader?.peerId;
  for (const peer of [...goal.voters].sort((a, b) => Number(isLeader(b)) - Number(isLeader(a)))) {
    const store = view.stores.get(peer.storeId);
    const isAble = store !== undefined && mayLead(view, store) && isPeerHealthy(info, peer);
    if (!isAble && !isLeader(peer)) continue;
    const misfits = roleMismatchesWithLeader(view, after, peer);
    if (best === undefined || misfits < best.misfits) best = { storeId: peer.storeId, misfits };
    if (misfits === 0) break;
  }
  return best?.storeId;
}

/* ------------------------------------------------------------------ isolation */

/** Caches the combinations of replica locations that cannot be improved. The cache is valid for one set of stores. */
const optimalPlacementCache = new WeakMap<ClusterView['stores'], Set<string>>();

interface PeerPlacement {
  readonly peer: PeerDescriptor;
  readonly fit: RuleFit;
}

/** Plans moving one replica to a store that is better isolated from the other replicas. */
function improveIsolation(view: ClusterView, info: RegionInfo, { fits }: RegionFit): OperatorPlan | undefined {
  // Without location labels, all stores are equally isolated.
  if (fits.every(({ rule }) => locationLabelsOf(view, rule).length === 0)) return undefined;
  const placed = fits.flatMap((fit) => fit.peers.map((peer) => ({ peer, fit })));
  if (placed.length < 2 || areWellIsolated(view, placed)) return undefined;
  const known = optimalPlacementCache.get(view.stores) ?? new Set<string>();
  optimalPlacementCache.set(view.stores, known);
  const places = placed.map(({ peer, fit: { rule } }) => {
    const store = view.stores.get(peer.storeId);
    return `${rule.groupId}\n${rule.id}\n${store === undefined ? '' : locationText(store, locationLabelsOf(view, rule))}`;
  });
  const text = places.sort().join('\n\n');
  if (known.has(text)) return undefined;
  const plan = moveLeastIsolatedPeer(view, info, placed);
  if (plan === undefined) known.add(text);
  return plan;
}

/** Returns whether all replicas differ in the top-level location label, which is the best possible isolation. */
function areWellIsolated(view: ClusterView, placed: readonly PeerPlacement[]): boolean {
  const values = new Set(
    placed.map(({ peer, fit }) => {
      const [widest = ''] = locationLabelsOf(view, fit.rule);
      return labelOf(view.stores.get(peer.storeId)?.store.labels ?? [], widest);
    }),
  );
  return values.size === placed.length && !values.has('');
}

function moveLeastIsolatedPeer(
  view: ClusterView,
  info: RegionInfo,
  placed: readonly PeerPlacement[],
): OperatorPlan | undefined {
  const peers = placed.map(({ peer }) => peer);
  const isolation = ({ fit }: PeerPlacement, storeId: StoreId, others: readonly StoreId[]): number =>
    isolationScore(view.stores, locationLabelsOf(view, fit.rule), storeId, others);
  // Start with the least isolated replica. Among equals, prefer one that is not the leader.
  const nearest = placed
    .map((one) => ({
      one,
      isolation: isolation(one, one.peer.storeId, storesToIsolateFrom(isVoterInNewConfig(one.peer), peers)),
      leads: Number(one.peer.peerId === info.leader?.peerId),
    }))
    .sort((a, b) => a.isolation - b.isolation || a.leads - b.leads);
  for (const { one } of nearest) {
    const { peer, fit } = one;
    if (!view.operators.limits.hasTokens('remove-peer', peer.storeId, view)) continue;
    const others = storesToIsolateFrom(isVoterInNewConfig(peer), peers).filter((storeId) => storeId !== peer.storeId);
    const siblings = fit.peers.map(({ storeId }) => storeId).filter((storeId) => storeId !== peer.storeId);
    const to = bestTargetStore(view, info, { rule: fit.rule, others, siblings });
    if (to === undefined || isolation(one, to, others) <= isolation(one, peer.storeId, others)) continue;
    const goal = membershipAfterMove(view, info, peer.storeId, to);
    return goal && planForMembershipGoal(info, 'move-to-better-location', goal);
  }
  return undefined;
}

/** Returns the membership after moving a replica, with the leader that the rules prefer. It needs a free peer id. */
export function membershipAfterMove(
  view: ClusterView,
  info: RegionInfo,
  from: StoreId,
  to: StoreId,
): MembershipGoal | undefined {
  const peerId = view.takePeerId();
  if (peerId === undefined || peerOnStore(info.region, from) === undefined) return undefined;
  const peers = info.region.peers.map((peer) => (peer.storeId === from ? { ...peer, peerId, storeId: to } : peer));
  const goal = { voters: peers.filter(isVoterInNewConfig), learners: peers.filter(({ role }) => role === 'learner') };
  return { ...goal, leaderStore: bestLeader(view, info, goal) };
}
