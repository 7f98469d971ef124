/**
 * The costs by which the ways to run a subquery are compared. To `readCost` they add what is equal in all join orders but
 * differs between those ways: early stops, sorts, repeated runs, and the speed of each engine.
 */

import { memoized, without } from '../../../base/index.ts';
import { type Apply, childrenOf, type Join, type Limit, type LogicalPlan } from '../plan/logical-plan.ts';
import { bothJoinOrders, firstRow } from '../plan/plan-builders.ts';
import { isCorrelated, mapChildren, sourcesOf } from '../plan/plan-walk.ts';
import { PlanningCache } from '../plan/planning-cache.ts';
import { usesColumnar } from './access-path.ts';
import { estimateRows, joinRows, rowGoalOf } from './cardinality.ts';
import { readCost } from './cost.ts';
import {
  COLUMNAR_COST_FACTOR,
  COLUMNAR_SCAN_START_COST,
  HASH_BUILD_COST,
  hashJoinCost,
  JOIN_OUTPUT_COST,
  ROW_BUFFER_COST,
  remoteReadCost,
  SUBPLAN_START_COST,
  sortCost,
} from './cost-units.ts';
import { equiKeys } from './equi-keys.ts';
import { minMaxRowsPlan } from './min-max.ts';
import { chooseOrderedPlan } from './ordered-plan.ts';
import { findLookup } from './physical-index-join.ts';
import { reorderJoins } from './rules/join-reorder.ts';

/** Returns the share of its input that a LIMIT reads, with the cost of that, if a plan can stop early. */
export function limitEarlyStopEstimate(plan: Limit): { readonly share: number; readonly cost: number } | undefined {
  const [rows, order] = plan.child.kind === 'sort' ? [plan.child.child, plan.child.items] : [plan.child, []];
  const wanted = rowGoalOf(plan);
  const ordered = chooseOrderedPlan(rows, order, wanted);
  if (wanted === undefined || ordered === undefined) return undefined;
  const share = Math.min(1, wanted / Math.max(1, estimateRows(rows)));
  return { share, cost: ordered.cost * share };
}

/** Returns the cost of running the subquery for one outer row. */
export function costPerExecution({ mode, right }: Apply): number {
  const { kind } = mode.kind === 'in-place' ? mode.result : mode;
  const starts = sourcesOf(right).map((source) =>
    usesColumnar(source) ? COLUMNAR_SCAN_START_COST : SUBPLAN_START_COST,
  );
  return starts.reduce((sum, cost) => sum + cost, planCost(kind === 'exists' ? firstRow(right) : right));
}

/** Returns the cost of one run on the row store, from the process that holds the replicas. */
export function remoteCostPerExecution(plan: Apply): number {
  const right = reorderJoins(withRowStoreScans(plan.right));
  return remoteReadCost(costPerExecution({ ...plan, right }), sourcesOf(right).length);
}

export function withRowStoreScans(plan: LogicalPlan): LogicalPlan {
  return plan.kind === 'data-source' ? { ...plan, isColumnar: false } : mapChildren(plan, withRowStoreScans);
}

/** Returns the cost of a join without that of its left input, of which `asking` rows are read. */
export function addedJoinCost(plan: Join, asking: number): number {
  const { left, right, conditions } = plan;
  const { others } = equiKeys(plan);
  const keys = without(conditions, others);
  const pairs = joinRows({ plan: left, rows: asking }, { plan: right, rows: estimateRows(right) }, keys);
  const hashing = (hashJoinCost(estimateRows(right), asking) + pairs * JOIN_OUTPUT_COST) * engineCostFactor(plan);
  const lookup = keys.length === 0 ? undefined : findLookup(plan);
  return Math.min(planCost(right) + hashing, asking * (lookup?.costPerRow ?? Number.POSITIVE_INFINITY));
}

function engineCostFactor(plan: LogicalPlan): number {
  return sourcesOf(plan).some(usesColumnar) ? COLUMNAR_COST_FACTOR : 1;
}

const planCostCache = new PlanningCache<LogicalPlan, number>();

function planCost(plan: LogicalPlan): number {
  return memoized(planCostCache, plan, computeCost);
}

function computeCost(plan: LogicalPlan): number {
  const withInputs = (own: number): number =>
    childrenOf(plan).reduce((sum, child) => sum + planCost(child), own * engineCostFactor(plan));
  switch (plan.kind) {
    case 'data-source':
      return readCost(plan);
    case 'selection':
    case 'projection':
      return planCost(plan.child);
    case 'join':
      return Math.min(
        ...bothJoinOrders(plan).map(
          (one) => planCost(one.left) + addedJoinCost(one, Math.max(1, estimateRows(one.left))),
        ),
      );
    case 'apply':
      return planCost(plan.left) + costPerExecution(plan) * (isCorrelated(plan) ? estimateRows(plan.left) : 1);
    case 'limit':
      return limitEarlyStopEstimate(plan)?.cost ?? planCost(plan.child);
    case 'aggregation': {
      const child = minMaxRowsPlan(plan) ?? plan.child;
      return planCost(child) + estimateRows(child) * HASH_BUILD_COST * engineCostFactor(plan);
    }
    case 'sort':
      return withInputs(sortCost(estimateRows(plan), undefined));
    case 'window':
      return withInputs(sortCost(estimateRows(plan), undefined) + estimateRows(plan) * ROW_BUFFER_COST);
    default:
      return withInputs(estimateRows(plan) * HASH_BUILD_COST);
  }
}
