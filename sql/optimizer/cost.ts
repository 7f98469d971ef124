/** Estimates the cost of reading all rows of a logical plan, in the units of `cost-units.ts`. */

import { childrenOf, type LogicalPlan } from '../plan/logical-plan.ts';
import { estimateRows } from './cardinality.ts';
import { choosePath } from './path-choice.ts';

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
  if (plan.kind === 'data-source') return choosePath(plan).cost;
  return childrenOf(plan).reduce((sum, child) => sum + readCost(child), estimateRows(plan));
}
