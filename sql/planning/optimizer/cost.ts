/** Estimates the cost of reading all rows of a logical plan, in the units of `cost-units.ts`. */

import { memoized, type Steps } from '../../../base/index.ts';
import { childrenOf, type Join, type LogicalPlan } from '../plan/logical-plan.ts';
import { bothJoinOrders, select } from '../plan/plan-builders.ts';
import { ctesOf, hasSideEffects, nodesOf, sourcesOf } from '../plan/plan-walk.ts';
import { PlanningCache } from '../plan/planning-cache.ts';
import { usesAnyColumnar } from './access-path.ts';
import { estimateRows } from './cardinality.ts';
import { APPLY_ROW_COST, hashJoinCost, JOIN_OUTPUT_COST, SUBPLAN_START_COST } from './cost-units.ts';
import { choosePath } from './path-choice.ts';
import { findLookup } from './physical-index-join.ts';
import { pushDownPredicates } from './rules/predicate-pushdown.ts';

const costCache = new PlanningCache<LogicalPlan, number>();

/** Returns the cost of reading all rows of a plan with the cheapest access paths and join methods. */
export function readCost(plan: LogicalPlan): number {
  return memoized(costCache, plan, costOf);
}

/** A smaller plan is built in one step. */
const MIN_NODES_TO_ESTIMATE_AHEAD = 64;

/** Building a plan is recursive and cannot yield, but most of its work is in estimates. This caches them, from the leaves up. */
export function* estimateAhead(plan: LogicalPlan): Steps<void> {
  // The plans of common table expressions are not optimized yet, so they count as visited.
  const nodes = nodesOf(plan, new Set(ctesOf(plan)));
  if (nodes.length < MIN_NODES_TO_ESTIMATE_AHEAD) return;
  for (const node of nodes.toReversed()) {
    readCost(node);
    yield;
  }
}

function costOf(plan: LogicalPlan): number {
  switch (plan.kind) {
    case 'data-source':
      return choosePath(plan).cost;
    case 'selection':
    case 'projection':
      return readCost(plan.child);
    case 'join':
      return Math.min(...bothJoinOrders(plan).map(joinCost)) + estimateRows(plan) * JOIN_OUTPUT_COST;
    default:
      return childrenOf(plan).reduce((sum, child) => sum + readCost(child), estimateRows(plan));
  }
}

/** A right side that is looked up is not scanned. */
function joinCost(plan: Join): number {
  const asking = estimateRows(plan.left);
  const hashed = readCost(plan.right) + hashJoinCost(estimateRows(plan.right), asking);
  return readCost(plan.left) + Math.min(hashed, asking * lookupCost(plan, asking));
}

/** Returns the cost of finding the matches of one of `asking` left rows by index, or infinity if no index helps. */
export function lookupCost(plan: Join, asking: number): number {
  return findLookup(plan)?.costPerRow ?? probeCost(plan, asking) ?? Number.POSITIVE_INFINITY;
}

/** A right side that costs no more than this may be read again for each left row. */
const MAX_RESCAN_COST = 100;

/** Returns the cost of running the right side for one left row, or undefined if that would read too much of it. */
export function rowByRowCost(plan: Join, asking: number): number | undefined {
  const cost = lookupCost(plan, asking);
  if (Number.isFinite(cost)) return APPLY_ROW_COST + cost;
  const isSmall = readCost(plan.right) <= MAX_RESCAN_COST && !hasSideEffects(plan.right);
  return isSmall ? SUBPLAN_START_COST + readCost(plan.right) : undefined;
}

/** Planning a probe tries both sides of each join, so its work doubles with each table. This is the work for none. */
const BASE_PROBE_PLANNING_COST = 100;
const MAX_PROBE_PLAN_TABLES = 8;
/** A probe must cost at most this fraction of the whole, so that more left rows than expected do limited harm. */
const MAX_PROBE_COST_FRACTION = 0.1;

/**
 * Returns the cost of a probe, which runs the right side with the join conditions pushed into it for one left row. The
 * right side may be any plan, such as a view with joins. Returns undefined unless indexes narrow it down.
 */
export function probeCost({ type, right, conditions }: Join, asking: number): number | undefined {
  if (type === 'null-aware-anti' || conditions.length === 0 || right.kind === 'data-source') return undefined;
  const whole = readCost(right);
  if (whole < Math.max(BASE_PROBE_PLANNING_COST, asking * SUBPLAN_START_COST)) return undefined;
  const tables = sourcesOf(right).length;
  if (tables > MAX_PROBE_PLAN_TABLES || whole < BASE_PROBE_PLANNING_COST * 2 ** tables) return undefined;
  if (hasSideEffects(right) || usesAnyColumnar(right)) return undefined;
  // Each probe starts a scan for each table, and a join between each two.
  const cost =
    SUBPLAN_START_COST * Math.max(1, 2 * tables - 1) + readCost(pushDownPredicates(select(right, conditions)));
  return cost <= whole * MAX_PROBE_COST_FRACTION ? cost : undefined;
}
