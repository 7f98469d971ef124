/**
 * Plans a nearest-neighbor query whose query vector comes from a joined input of at most one row ("more like this").
 * That input is read first, and the top-N runs as a lateral subquery, for which its columns are constants.
 */

import { uidsOf } from '../plan/expressions.ts';
import { hasAtMostOneRow } from '../plan/functional-dependency.ts';
import type { Limit, LogicalPlan } from '../plan/logical-plan.ts';
import { join, keepColumns, lateralJoin, select } from '../plan/plan-builders.ts';
import { hasVolatileCalls, mapChildren, sourcesOf, withLeft } from '../plan/plan-walk.ts';
import { rowGoalOf } from './cardinality.ts';
import { mayUseVectorIndex, planNearestNeighborSearch } from './nearest-search.ts';
import type { BuildContext } from './physical-inner.ts';
import { pushDownPredicates } from './rules/predicate-pushdown.ts';

/** Returns the rewritten plan, or undefined if it would not use a vector index either. */
export function withQueryRowFirst(plan: Limit, context: BuildContext): LogicalPlan | undefined {
  const sorted = plan.child;
  if (sorted.kind !== 'sort' || !mayUseVectorIndex(plan) || hasVolatileCalls(plan)) return undefined;
  const inputs: LogicalPlan[] = [];
  const rest = withoutSingleRows(sorted.child, inputs);
  if (inputs.length === 0) return undefined;
  const rows = pushDownPredicates(rest);
  const queryRow = inputs.reduce((left, right) => join('inner', left, right, []));
  const outer = new Map(context.outer);
  for (const { uid } of queryRow.columns) outer.set(uid, context.optimizer.nextSlot());
  if (planNearestNeighborSearch(rows, sorted.items, () => rowGoalOf(plan), { ...context, outer }) === undefined)
    return undefined;
  const topN = mapChildren(plan, () => mapChildren(sorted, () => rows));
  // A scan does not output the columns that only its conditions read.
  const unread = new Set(sourcesOf(plan).flatMap(({ onlyTested = [] }) => [...onlyTested]));
  const output = plan.columns.filter(({ uid }) => !unread.has(uid));
  const own = output.filter(({ uid }) => !queryRow.columns.some((column) => column.uid === uid));
  return keepColumns(lateralJoin(queryRow, keepColumns(topN, own), false), output);
}

/** Moves the single-row inputs of inner joins to `inputs`. It descends only where no input means no output. */
function withoutSingleRows(plan: LogicalPlan, inputs: LogicalPlan[]): LogicalPlan {
  const descend = (child: LogicalPlan): LogicalPlan => withoutSingleRows(child, inputs);
  switch (plan.kind) {
    case 'projection': {
      const child = descend(plan.child);
      // The columns of the moved inputs are outer columns now, so they no longer pass through.
      const moved = uidsOf(inputs.flatMap(({ columns }) => columns));
      const isKept = (_: unknown, at: number): boolean => !moved.has(plan.columns[at]!.uid);
      return { ...plan, child, columns: plan.columns.filter(isKept), expressions: plan.expressions.filter(isKept) };
    }
    case 'selection':
    case 'window':
    case 'distinct':
      return mapChildren(plan, descend);
    case 'apply':
      return withLeft(plan, descend(plan.left));
    case 'join': {
      if (plan.type !== 'inner') return withLeft(plan, descend(plan.left));
      const single = [plan.left, plan.right].find(hasAtMostOneRow);
      if (single === undefined) return mapChildren(plan, descend);
      inputs.push(single);
      return select(descend(single === plan.left ? plan.right : plan.left), plan.conditions);
    }
    default:
      return plan;
  }
}
