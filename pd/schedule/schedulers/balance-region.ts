/**
 * The balance-region scheduler: moves replicas from fuller stores to emptier ones. It skips a move that would
 * overshoot, because the replica would then be moved back.
 */

import type { StoreId } from '../../../base/index.ts';
import { isHealthy, isJoint, peerOnStore, type RegionInfo, regionWeightBytes } from '../../cluster/region-info.ts';
import { membershipAfterMove } from '../checkers/rule-checker.ts';
import type { ClusterView, StoreView } from '../cluster-view.ts';
import { worsensHotLoad } from '../hot-region-guard.ts';
import { planMembership } from '../membership-plan.ts';
import type { OperatorPlan } from '../operator.ts';
import type { OperatorController } from '../operator-controller.ts';
import { fitRegion, rulesAllowMove, satisfiesRules } from '../rules/fit.ts';
import { canTakePeer, StoreBalanceScores, whyCannotTakePeer } from '../scores.ts';

const MAX_CANDIDATE_REGIONS = 64;
/** The accepted difference in region score, as a fraction of the higher score. */
const IMBALANCE_TOLERANCE = 0.05;

/** Yields replica moves. Each one takes into account the earlier ones that the caller started. */
export function* balanceRegion(view: ClusterView, operators: OperatorController): Generator<OperatorPlan> {
  const scores = new StoreBalanceScores(view, operators);
  const mayLose = ({ store }: StoreView): boolean => operators.admitsStore('remove', store.storeId, view);
  for (let hasFound = true; hasFound; ) {
    hasFound = false;
    const targets = new TargetStores(view, operators, scores);
    for (const source of byScore([...view.stores.values()].filter(mayLose), scores)) {
      const [emptiest] = targets.stores;
      if (emptiest === undefined || isBalanced(scores.region(source), scores.region(emptiest))) break;
      const move = moveFrom(view, source, { targets: targets.stores, scores, operators });
      if (move === undefined) continue;
      hasFound = true;
      yield move.plan;
      targets.changed(move.target);
    }
  }
}

/** Returns the stores in descending order of region score. */
function byScore(stores: readonly StoreView[], scores: StoreBalanceScores): StoreView[] {
  return stores
    .map((store) => ({ store, score: scores.region(store) }))
    .sort((a, b) => b.score - a.score || a.store.store.storeId - b.store.store.storeId)
    .map(({ store }) => store);
}

/** Returns whether two scores are within the tolerance. */
function isBalanced(fuller: number, emptier: number): boolean {
  return fuller - emptier <= fuller * IMBALANCE_TOLERANCE;
}

/** The stores that can take a peer, the emptiest first. */
class TargetStores {
  readonly stores: StoreView[];
  readonly #view: ClusterView;
  readonly #operators: OperatorController;
  readonly #scores: StoreBalanceScores;

  constructor(view: ClusterView, operators: OperatorController, scores: StoreBalanceScores) {
    this.#view = view;
    this.#operators = operators;
    this.#scores = scores;
    this.stores = byScore(
      [...view.stores.values()].filter((store) => canTakePeer(view, store, operators)),
      scores,
    );
    this.stores.reverse();
  }

  /** Repositions a store that is about to receive a peer, or removes it if it can take no more. */
  changed(store: StoreView): void {
    this.stores.splice(this.stores.indexOf(store), 1);
    if (!canTakePeer(this.#view, store, this.#operators)) return;
    const score = this.#scores.region(store);
    const at = this.stores.findIndex((other) => this.#scores.region(other) >= score);
    this.stores.splice(at === -1 ? this.stores.length : at, 0, store);
  }
}

interface MoveContext {
  /** The candidate stores, the emptiest first. */
  readonly targets: readonly StoreView[];
  readonly scores: StoreBalanceScores;
  readonly operators: OperatorController;
}

interface Move {
  readonly plan: OperatorPlan;
  readonly target: StoreView;
}

function moveFrom(view: ClusterView, source: StoreView, among: MoveContext): Move | undefined {
  const { storeId } = source.store;
  const hasSpace = whyCannotTakePeer(view, source, among.operators) !== 'low-space';
  for (const info of view.regions.peersInTurn(storeId, MAX_CANDIDATE_REGIONS)) {
    if (hasSpace && info.leader?.storeId === storeId && view.homes?.holdOn(view, info) !== undefined) continue;
    if (!isMovable(view, info, among.operators)) continue;
    const target = chooseTargetStore(view, info, source, among);
    if (target === undefined) continue;
    const to = target.store.storeId;
    if (worsensHotLoad(view, among.operators, { regionId: info.region.regionId, from: storeId, to })) continue;
    const leads = info.leader?.storeId === storeId && view.hot?.get(info.region.regionId) !== undefined;
    const plan = planMove(view, info, { from: storeId, to, leads });
    if (plan !== undefined) return { plan, target };
  }
  return undefined;
}

export function isMovable(view: ClusterView, info: RegionInfo, operators: OperatorController): boolean {
  const { region, leader, isHeard } = info;
  if (!isHeard || leader === undefined || operators.has(region.regionId)) return false;
  return isHealthy(info) && !isJoint(region) && satisfiesRules(fitRegion(view, info));
}

/** Returns the emptiest store that the placement rules allow, or undefined if the move would overshoot. */
function chooseTargetStore(
  view: ClusterView,
  info: RegionInfo,
  source: StoreView,
  { targets, scores }: MoveContext,
): StoreView | undefined {
  const bytes = regionWeightBytes(info);
  const least = Math.max(0, scores.region(source) * IMBALANCE_TOLERANCE - 2 * (bytes >> 20));
  const left = scores.region(source, -bytes);
  for (const target of targets) {
    if (left - scores.region(target, bytes) <= least) return undefined;
    if (isValidMove(view, info, source.store.storeId, target.store.storeId)) return target;
  }
  return undefined;
}

export function isValidMove(view: ClusterView, info: RegionInfo, from: StoreId, to: StoreId): boolean {
  return peerOnStore(info.region, to) === undefined && rulesAllowMove(view, info, from, to);
}

interface MoveSourceAndTarget {
  readonly from: StoreId;
  readonly to: StoreId;
  /** If true, the new replica becomes the leader, unless the rules choose one. */
  readonly leads: boolean;
}

export function planMove(
  view: ClusterView,
  info: RegionInfo,
  { from, to, leads }: MoveSourceAndTarget,
): OperatorPlan | undefined {
  const peer = peerOnStore(info.region, from);
  const peerId = view.takePeerId();
  if (peer === undefined || peerId === undefined) return undefined;
  const goal = membershipAfterMove(view, info, peer, { ...peer, peerId, storeId: to });
  const steps = planMembership(info, leads && goal.leaderStore === undefined ? { ...goal, leaderStore: to } : goal);
  if (steps === undefined) return undefined;
  return { regionId: info.region.regionId, kind: 'region', description: 'balance-region', steps };
}
