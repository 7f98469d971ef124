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
import { fitRegion, rulesAllowMove, satisfiesRules } from '../rules/fit.ts';
import { byScore, canTakePeer, regionScore, whyCannotTakePeer } from '../scores.ts';

const MAX_CANDIDATE_REGIONS = 64;
/** The accepted difference in region score, as a fraction of the higher score. */
const IMBALANCE_TOLERANCE = 0.05;

/** Yields replica moves. Each one takes into account the earlier ones that the caller started. */
export function* balanceRegion(view: ClusterView): Generator<OperatorPlan> {
  const scoreOf = (store: StoreView): number => regionScore(view, store);
  const mayLose = ({ store }: StoreView): boolean =>
    view.operators.limits.hasTokens('remove-peer', store.storeId, view);
  for (let hasFound = true; hasFound;) {
    hasFound = false;
    const stores = byScore(view.stores.values(), scoreOf);
    // The stores that can take a peer, the emptiest first.
    const targets = stores.filter((store) => canTakePeer(view, store)).reverse();
    for (const source of stores.filter(mayLose)) {
      const [emptiest] = targets;
      if (emptiest === undefined || isBalanced(scoreOf(source), scoreOf(emptiest))) break;
      const move = findMoveFromStore(view, source, targets);
      if (move === undefined) continue;
      hasFound = true;
      yield move.plan;
      repositionTarget(view, targets, move.target);
    }
  }
}

/** Returns whether two scores are within the tolerance. */
function isBalanced(fuller: number, emptier: number): boolean {
  return fuller - emptier <= fuller * IMBALANCE_TOLERANCE;
}

/** Repositions a store that is about to receive a peer, or removes it if it can take no more. */
function repositionTarget(view: ClusterView, targets: StoreView[], store: StoreView): void {
  targets.splice(targets.indexOf(store), 1);
  if (!canTakePeer(view, store)) return;
  const score = regionScore(view, store);
  const at = targets.findIndex((other) => regionScore(view, other) >= score);
  targets.splice(at === -1 ? targets.length : at, 0, store);
}

interface Move {
  readonly plan: OperatorPlan;
  readonly target: StoreView;
}

function findMoveFromStore(view: ClusterView, source: StoreView, targets: readonly StoreView[]): Move | undefined {
  const { storeId } = source.store;
  const hasSpace = whyCannotTakePeer(view, source) !== 'low-space';
  for (const info of view.regions.nextPeersOn(storeId, MAX_CANDIDATE_REGIONS)) {
    if (hasSpace && info.leader?.storeId === storeId && view.homes.pinReason(view, info) !== undefined) continue;
    if (!isMovable(view, info)) continue;
    const target = chooseTargetStore(view, info, source, targets);
    if (target === undefined) continue;
    const to = target.store.storeId;
    if (worsensHotLoad(view, { regionId: info.region.regionId, from: storeId, to })) continue;
    const leads = info.leader?.storeId === storeId && view.hot.get(info.region.regionId) !== undefined;
    const plan = planMove(view, info, { from: storeId, to, leads });
    if (plan !== undefined) return { plan, target };
  }
  return undefined;
}

export function isMovable(view: ClusterView, info: RegionInfo): boolean {
  const { region, leader, isHeard } = info;
  if (!isHeard || leader === undefined || view.operators.has(region.regionId)) return false;
  return isHealthy(info) && !isJoint(region) && satisfiesRules(fitRegion(view, info));
}

/** Returns the emptiest store that the placement rules allow, or undefined if the move would overshoot. */
function chooseTargetStore(
  view: ClusterView,
  info: RegionInfo,
  source: StoreView,
  targets: readonly StoreView[],
): StoreView | undefined {
  const bytes = regionWeightBytes(info);
  const least = Math.max(0, regionScore(view, source) * IMBALANCE_TOLERANCE - 2 * (bytes >> 20));
  const left = regionScore(view, source, -bytes);
  for (const target of targets) {
    if (left - regionScore(view, target, bytes) <= least) return undefined;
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
  const goal = membershipAfterMove(view, info, from, to);
  if (goal === undefined) return undefined;
  const steps = planMembership(info, leads && goal.leaderStore === undefined ? { ...goal, leaderStore: to } : goal);
  if (steps === undefined) return undefined;
  return { regionId: info.region.regionId, kind: 'region', description: 'balance-region', steps };
}
