/** Estimates the cost of reading all rows of a logical plan, in the units of `cost-units.ts`. */

import { childrenOf, type LogicalPlan } from '../plan/logical-plan.ts';
import { accessPaths } from './access-path.ts';
import { estimateRows } from './cardinality.ts';

const known = new WeakMap<LogicalPlan, number>();

/** Returns the cost of reading all rows of a plan. */
export function readCost(plan: LogicalPlan): number {
  let cost = known.get(plan);
  if (cost === undefined) {
    cost = costOf(plan);
    known.set(plan, cost);
  }
  return cost;
}

function costOf(plan: LogicalPlan): number {
  if (plan.kind === 'data-source') return Math.min(...accessPaths(plan).map((path) => path.cost));
  return childrenOf(plan).reduce((sum, child) => sum + readCost(child), estimateRows(plan));
}
