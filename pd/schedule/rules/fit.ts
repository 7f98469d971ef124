/**
 * Assigns the replicas of a region to its placement rules, like the "region fit" of TiKV's PD. The best assignment is
 * chosen by these criteria, in order: the fewest missing replicas, the fewest replicas that must be replaced, the
 * fewest replicas with the wrong role, and the best isolation across failure domains.
 */

import type { StoreId } from '../../../base/index.ts';
import { isVoterInNewConfig, type RegionInfo } from '../../cluster/region-info.ts';
import type { PeerDescriptor } from '../../protocol/meta.ts';
import type { ClusterView } from '../cluster-view.ts';
import { whyReplaced } from '../replaced-peers.ts';
import { isolationScore, locationLabelsOf, sharesMachine, storesToIsolateFrom } from './isolation.ts';
import { admitsStore, type PlacementRule } from './placement-rule.ts';

export interface RuleFit {
  readonly rule: PlacementRule;
  readonly peers: readonly PeerDescriptor[];
}

export interface RegionFit {
  /** One entry for each rule, in rule order. */
  readonly fits: readonly RuleFit[];
  /** The replicas that no rule requires. */
  readonly orphans: readonly PeerDescriptor[];
  /** The number of replicas whose role differs from that of their rule. */
  readonly misfits: number;
}

/** Costs are compared from left to right. Lower is better. */
type Cost = readonly [missing: number, leaving: number, misfits: number, nearness: number];

interface PeerAssignment {
  readonly fits: readonly RuleFit[];
  readonly cost: Cost;
}

/** The maximum number of assignments tried, which covers all of them for regions with up to seven replicas. */
const MAX_ASSIGNMENTS_TRIED = 3000;

/** Caches fits, because checkers and schedulers request the same ones repeatedly. */
const fitCache = new WeakMap<ClusterView['stores'], WeakMap<RegionInfo, RegionFit>>();

export function fitRegion(view: ClusterView, info: RegionInfo): RegionFit {
  let fits = fitCache.get(view.stores);
  if (fits === undefined) fitCache.set(view.stores, (fits = new WeakMap()));
  let fit = fits.get(info);
  if (fit === undefined) fits.set(info, (fit = fitPeers(view, info, info.region.peers)));
  return fit;
}

/** Fits the region's `peers` to its rules. Where the rules have no preference, earlier peers are kept. */
export function fitPeers(view: ClusterView, info: RegionInfo, peers: readonly PeerDescriptor[]): RegionFit {
  const rules = view.rules.rulesOf(info.region.range);
  const [only] = rules;
  if (
    only !== undefined &&
    isSingleUnconstrainedRule(rules) &&
    peers.length <= only.count &&
    peers.every(isVoterInNewConfig)
  ) {
    return { fits: [{ rule: only, peers }], orphans: [], misfits: 0 };
  }
  // Assign learner rules last, so that a voter is not demoted while another rule needs it.
  const ordered = [...rules].sort((a, b) => Number(a.role === 'learner') - Number(b.role === 'learner'));
  const { fits, cost } = new PeerAssignmentSearch(view, info, ordered).findBestAssignment(peers);
  const taken = new Set(fits.flatMap((fit) => fit.peers));
  return {
    fits: rules.flatMap((rule) => fits.filter((fit) => fit.rule === rule)),
    orphans: peers.filter((peer) => !taken.has(peer)),
    misfits: cost[2],
  };
}

/** Returns whether there is just one rule, for voters on any store, which is the case for most regions. */
export function isSingleUnconstrainedRule(rules: readonly PlacementRule[]): boolean {
  const [only, ...others] = rules;
  return only !== undefined && others.length === 0 && only.role === 'voter' && only.constraints.length === 0;
}

class PeerAssignmentSearch {
  readonly #view: ClusterView;
  readonly #info: RegionInfo;
  readonly #rules: readonly PlacementRule[];
  #bestAssignment: PeerAssignment | undefined;
  /** True once an assignment satisfies all rules with all replicas, which ends the search. */
  #isDone = false;
  #assignmentsTried = 0;

  constructor(view: ClusterView, info: RegionInfo, rules: readonly PlacementRule[]) {
    this.#view = view;
    this.#info = info;
    this.#rules = rules;
  }

  findBestAssignment(peers: readonly PeerDescriptor[]): PeerAssignment {
    this.#extendAssignment(peers, { fits: [], cost: [0, 0, 0, 0] });
    return this.#bestAssignment ?? { fits: this.#rules.map((rule) => ({ rule, peers: [] })), cost: [0, 0, 0, 0] };
  }

  /** Extends a partial assignment to the next rule, using the remaining peers. */
  #extendAssignment(free: readonly PeerDescriptor[], sofar: PeerAssignment): void {
    const rule = this.#rules[sofar.fits.length];
    if (rule === undefined) {
      this.#assignmentsTried++;
      const [missing, leaving, misfits] = sofar.cost;
      // Isolation depends only on which replicas are dropped, so it is not compared if none is.
      const nearness = free.length === 0 ? 0 : this.#colocationPenalty(sofar.fits);
      const found: PeerAssignment = { ...sofar, cost: [missing, leaving, misfits, nearness] };
      if (this.#bestAssignment === undefined || isLowerCost(found.cost, this.#bestAssignment.cost))
        this.#bestAssignment = found;
      this.#isDone = free.length === 0 && missing + leaving + misfits === 0;
      return;
    }
    const fitting = free.filter((peer) => this.#ruleAllowsPeer(rule, peer));
    // Try peers with the right role first, so that good assignments are found early.
    fitting.sort((a, b) => Number(this.#hasWrongRole(rule, a)) - Number(this.#hasWrongRole(rule, b)));
    for (const peers of combinations(fitting, Math.min(rule.count, fitting.length))) {
      if (this.#isDone || this.#assignmentsTried >= MAX_ASSIGNMENTS_TRIED) return;
      const cost = addCosts(sofar.cost, this.#cost(rule, peers));
      if (this.#bestAssignment !== undefined && cost[0] > this.#bestAssignment.cost[0]) continue;
      const rest = free.filter((peer) => !peers.includes(peer));
      this.#extendAssignment(rest, { fits: [...sofar.fits, { rule, peers }], cost });
    }
  }

  #ruleAllowsPeer(rule: PlacementRule, { storeId }: PeerDescriptor): boolean {
    const store = this.#view.stores.get(storeId);
    return store === undefined ? rule.constraints.length === 0 : admitsStore(rule, store.store.labels);
  }

  #hasWrongRole({ role }: PlacementRule, peer: PeerDescriptor): boolean {
    const votes = isVoterInNewConfig(peer);
    if (role === 'learner') return votes;
    const leads = peer.peerId === this.#info.leader?.peerId;
    return !votes || (role === 'leader' && !leads) || (role === 'follower' && leads);
  }

  #cost(rule: PlacementRule, peers: readonly PeerDescriptor[]): Cost {
    const leaving = peers.filter((peer) => whyReplaced(this.#view, this.#info, peer) !== undefined).length;
    const misfits = peers.filter((peer) => this.#hasWrongRole(rule, peer)).length;
    return [rule.count - peers.length, leaving, misfits, 0];
  }

  #colocationPenalty(fits: readonly RuleFit[]): number {
    const all = fits.flatMap(({ peers }) => peers);
    let apart = 0;
    for (const { rule, peers } of fits) {
      const places = locationLabelsOf(this.#view, rule);
      const others = storesToIsolateFrom(rule.role !== 'learner', all);
      for (const { storeId } of peers) apart += isolationScore(this.#view.stores, places, storeId, others);
    }
    return -apart;
  }
}

function addCosts(a: Cost, b: Cost): Cost {
  return [a[0] + b[0], a[1] + b[1], a[2] + b[2], a[3] + b[3]];
}

function isLowerCost(a: Cost, b: Cost): boolean {
  for (let at = 0; at < a.length; at++) if (a[at] !== b[at]) return (a[at] ?? 0) < (b[at] ?? 0);
  return false;
}

/** Yields the combinations of `size` items, in the order of the items. */
function* combinations<Item>(items: readonly Item[], size: number): Generator<readonly Item[]> {
  if (size === 0) {
    yield [];
    return;
  }
  for (let at = 0; at + size <= items.length; at++) {
    const first = items[at] as Item;
    for (const rest of combinations(items.slice(at + 1), size - 1)) yield [first, ...rest];
  }
}

/* ------------------------------------------------------------------ checks for schedulers */

/** Returns whether `peer` may become the leader without adding a rule violation. */
export function rulesAllowLeader(view: ClusterView, info: RegionInfo, peer: PeerDescriptor): boolean {
  const rules = view.rules.rulesOf(info.region.range);
  if (rules.every(({ role }) => role === 'voter' || role === 'learner')) return true;
  return roleMismatchesWithLeader(view, info, peer) <= fitRegion(view, info).misfits;
}

export function roleMismatchesWithLeader(view: ClusterView, info: RegionInfo, leader: PeerDescriptor): number {
  return fitPeers(view, { ...info, leader }, info.region.peers).misfits;
}

/**
 * Returns whether the replica on `from` may move to `to`: its rule allows that store, and its isolation does not get
 * worse.
 */
export function rulesAllowMove(view: ClusterView, info: RegionInfo, from: StoreId, to: StoreId): boolean {
  const store = view.stores.get(to);
  const fit = fitRegion(view, info).fits.find(({ peers }) => peers.some(({ storeId }) => storeId === from));
  if (store === undefined || fit === undefined || !admitsStore(fit.rule, store.store.labels)) return false;
  const places = locationLabelsOf(view, fit.rule);
  const others = storesToIsolateFrom(fit.rule.role !== 'learner', info.region.peers).filter(
    (storeId) => storeId !== from,
  );
  if (sharesMachine(view.stores, to, others)) return false;
  return isolationScore(view.stores, places, to, others) >= isolationScore(view.stores, places, from, others);
}

/**
 * Returns whether the region satisfies its rules: each has its replicas in the right roles, and there are no others.
 */
export function satisfiesRules({ fits, orphans, misfits }: RegionFit): boolean {
  return misfits === 0 && orphans.length === 0 && fits.every(({ rule, peers }) => peers.length === rule.count);
}
