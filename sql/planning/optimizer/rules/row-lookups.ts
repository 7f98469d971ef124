/**
 * In a plan on columnar replicas, reads a table from the row store if an index finds its few rows sooner than a scan of
 * the replica does. Such reads are requests to the server, so they cost much more than in a row store plan.
 */

import type { DataSource, LogicalPlan } from '../../plan/logical-plan.ts';
import { bothJoinOrders, join } from '../../plan/plan-builders.ts';
import { firstSource, isCorrelated, mapChildren, withLeft } from '../../plan/plan-walk.ts';
import { usesAnyColumnar, usesColumnar } from '../access-path.ts';
import { estimateRows } from '../cardinality.ts';
import { readCost } from '../cost.ts';
import { COLUMNAR_SCAN_START_COST, remoteReadCost } from '../cost-units.ts';
import { equiKeys } from '../equi-keys.ts';
import type { OptimizerContext } from '../optimizer-context.ts';
import { findLookup } from '../physical-index-join.ts';
import { costPerExecution, remoteCostPerExecution, withRowStoreScans } from '../subquery-cost.ts';
import { reorderJoins } from './join-reorder.ts';

/** Lookups must be this many times cheaper, because their cost grows with an error of the estimate and a scan's does not. */
const MIN_COST_SAVING_FACTOR = 3;
/** A join with the row store runs on one thread of one node, so its other side may have at most this many rows. */
const MAX_JOINED_ROWS = 10_000;

/** Moves the subqueries that run for each outer row. It comes before join reordering, which depends on the engine. */
export function moveSubqueriesToRowStore(plan: LogicalPlan, context: OptimizerContext): LogicalPlan {
  if (!context.mixesEngines) return plan;
  let chosen = plan;
  if (plan.kind === 'apply' && isCorrelated(plan) && usesAnyColumnar(plan.right)) {
    const scanCost = costPerExecution({ ...plan, right: reorderJoins(plan.right) });
    if (remoteCostPerExecution(plan) < scanCost) chosen = { ...plan, right: withRowStoreScans(plan.right) };
  }
  return mapChildren(chosen, (child) => moveSubqueriesToRowStore(child, context));
}

/** Moves the tables that their own conditions or a join narrow to a few rows. It comes after join reordering. */
export function moveTablesToRowStore(plan: LogicalPlan, context: OptimizerContext): LogicalPlan {
  if (!context.mixesEngines) return plan;
  const visit = (child: LogicalPlan): LogicalPlan => moveTablesToRowStore(child, context);
  if (plan.kind === 'data-source') {
    const source = { ...plan, isColumnar: false };
    return isCheaperThanScan(plan, remoteReadCost(readCost(source), 1)) ? source : plan;
  }
  if (plan.kind !== 'join') return mapChildren(plan, visit);
  for (const { left, right } of bothJoinOrders({ ...plan, straight: plan.straight && plan.isReordered !== true })) {
    const asking = estimateRows(left);
    const joined = join(plan.type, left, withRowStoreScans(right), plan.conditions, plan.type === 'inner');
    const lookup = asking <= MAX_JOINED_ROWS && equiKeys(joined).left.length > 0 ? findLookup(joined) : undefined;
    if (lookup === undefined) continue;
    // Unique keys are fetched in batches, whereas each range is a request of its own.
    const cost = remoteReadCost(lookup.cost, lookup.path.isPoint ? 1 : asking);
    if (isCheaperThanScan(firstSource(right) as DataSource, cost)) return withLeft(joined, visit(left));
  }
  return mapChildren(plan, (side) =>
    estimateRows(side === plan.left ? plan.right : plan.left) <= MAX_JOINED_ROWS ? visit(side) : side,
  );
}

function isCheaperThanScan(source: DataSource, cost: number): boolean {
  return usesColumnar(source) && cost * MIN_COST_SAVING_FACTOR < COLUMNAR_SCAN_START_COST + readCost(source);
}
