/**
 * Plans joins under ORDER BY … LIMIT: one table is read in index order, and the others are looked up row by row until
 * the limit is reached. A batched join would be faster per row, but loses the order when it spills.
 */

import { coveredBy, uidsOf } from '../plan/expressions.ts';
import type { LogicalPlan, SortItem } from '../plan/logical-plan.ts';
import { estimateRows } from './cardinality.ts';
import { sortCost } from './cost-units.ts';
import { APPLIED_ROW } from './nested-loop-join.ts';
import { chooseOrderedPath } from './path-choice.ts';
import { findLookup } from './physical-index-join.ts';
import { joinCost, turned } from './physical-join.ts';

interface InOrder {
  /** The table that provides the order is leftmost. */
  readonly plan: LogicalPlan;
  /** The cost of producing all rows. */
  readonly cost: number;
  readonly hasJoin: boolean;
}

/**
 * Returns `plan` with its joins rearranged in that way. Returns undefined if it has no join, or if a full sort is
 * cheaper than finding `wanted` rows.
 */
export function joinedInOrder(plan: LogicalPlan, order: readonly SortItem[], wanted: number): LogicalPlan | undefined {
  const found = inOrder(plan, order);
  if (found?.hasJoin !== true) return undefined;
  const rows = estimateRows(plan);
  return found.cost * Math.min(1, wanted / rows) < joinCost(plan) + sortCost(rows, wanted) ? found.plan : undefined;
}

function inOrder(plan: LogicalPlan, order: readonly SortItem[]): InOrder | undefined {
  if (plan.kind === 'data-source') {
    const path = plan.lock === undefined ? chooseOrderedPath(plan, order, true) : undefined;
    return path && { plan, cost: path.cost, hasJoin: false };
  }
  if (plan.kind === 'selection' || plan.kind === 'projection') {
    const found = inOrder(plan.child, order);
    return found && { ...found, plan: { ...plan, child: found.plan } };
  }
  if (plan.kind !== 'join') return undefined;
  const isLeft = order.every(({ expression }) => coveredBy(expression, uidsOf(plan.left.columns)));
  if (!isLeft && (plan.type !== 'inner' || plan.straight)) return undefined;
  const join = isLeft ? plan : turned(plan);
  const left = inOrder(join.left, order);
  const lookup = left && findLookup(join);
  if (left === undefined || lookup === undefined || lookup.source.lock !== undefined) return undefined;
  const cost = left.cost + lookup.cost + estimateRows(join.left) * APPLIED_ROW;
  return { plan: { ...join, left: left.plan }, cost, hasJoin: true };
}
