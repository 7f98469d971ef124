/**
 * What work costs, in rows read in key order and decoded: estimates. Every choice between plans adds these up.
 */

import { childrenOf, type LogicalPlan } from '../plan/logical-plan.ts';
import { accessPaths } from './access-path.ts';
import { estimateRows } from './cardinality.ts';

/** A row kept in a hash table. */
export const HASHED_ROW = 1.5;
/** A row that looks for its key in another table, beside what it finds there. */
export const ASKING_ROW = 3;

/** Beyond so many rows a sort keeps only those that are wanted. */
const SORTED_ROW = 0.2;

export function sortCost(rows: number, wanted: number | undefined): number {
  return rows * SORTED_ROW * Math.log2(2 + Math.min(rows, wanted ?? rows));
}

const known = new WeakMap<LogicalPlan, number>();

/** To read all rows of a plan. */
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
