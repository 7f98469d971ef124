/** Reduces the input of ungrouped MIN and MAX to the rows that hold the results, each the first row of an order. */

import type { AggregateDescriptor } from '../../../engine/index.ts';
import { columnOf, isNotNull } from '../plan/expressions.ts';
import type { Aggregation, Join, LogicalPlan, PlanColumn } from '../plan/logical-plan.ts';
import { firstRow, join, select, sort, unionAll } from '../plan/plan-builders.ts';
import { hasSideEffects } from '../plan/plan-walk.ts';
import { usesAnyColumnar } from './access-path.ts';
import { estimateRows } from './cardinality.ts';
import { readCost } from './cost.ts';
import { chooseOrderedPlan } from './ordered-plan.ts';
import { pushDownPredicates } from './rules/predicate-pushdown.ts';

interface MinMaxCall {
  readonly column: PlanColumn;
  readonly descending: boolean;
}

/** Returns a smaller input with the same result, or undefined if reading all rows is as cheap. */
export function minMaxRowsPlan({ child, groupBy, aggregates }: Aggregation): LogicalPlan | undefined {
  if (groupBy.length > 0 || aggregates.length === 0) return undefined;
  const extremes = aggregates.flatMap(({ descriptor }) => minMaxCallOf(descriptor, child) ?? []);
  if (extremes.length < aggregates.length || hasSideEffects(child) || usesAnyColumnar(child)) return undefined;
  if (isCrossJoin(child)) return reduceCrossJoin(child, extremes);
  let cost = 0;
  for (const { column, descending } of extremes) {
    const rows = filterNotNull(child, column);
    const ordered = chooseOrderedPlan(rows, [{ expression: columnOf(column), descending }], 1);
    if (ordered === undefined || ordered.path.isPoint) return undefined;
    const isFirstEntry = rows.kind === 'data-source' && ordered.path.residual.length === 0;
    if (!isFirstEntry) cost += ordered.cost / Math.max(1, estimateRows(rows));
  }
  return cost <= readCost(child) ? extremeRows(child, extremes, []) : undefined;
}

function minMaxCallOf({ name, args: [value] }: AggregateDescriptor, input: LogicalPlan): MinMaxCall | undefined {
  if ((name !== 'min' && name !== 'max') || value?.kind !== 'column') return undefined;
  const column = input.columns.find(({ uid }) => uid === value.index);
  // MIN and MAX compare these types in another order than they sort in.
  if (column === undefined || ['enum', 'set', 'json'].includes(column.type.class)) return undefined;
  return { column, descending: name === 'max' };
}

function filterNotNull(plan: LogicalPlan, column: PlanColumn): LogicalPlan {
  return column.type.nullable ? pushDownPredicates(select(plan, [isNotNull(columnOf(column))])) : plan;
}

/** Returns the row with each extreme value, followed by the rows of `others`. */
function extremeRows(plan: LogicalPlan, extremes: readonly MinMaxCall[], others: readonly LogicalPlan[]): LogicalPlan {
  const rows = extremes.map(({ column, descending }) =>
    firstRow(sort(filterNotNull(plan, column), [{ expression: columnOf(column), descending }])),
  );
  return unionAll([...rows, ...others], [...new Set(extremes.map(({ column }) => column))]);
}

function isCrossJoin(plan: LogicalPlan): plan is Join {
  return plan.kind === 'join' && plan.type === 'inner' && plan.conditions.length === 0;
}

/** Reduces each side on its own. A side must keep a row if it has one, even if all its values are NULL. */
function reduceCrossJoin(plan: LogicalPlan, extremes: readonly MinMaxCall[]): LogicalPlan {
  if (isCrossJoin(plan))
    return join('inner', reduceCrossJoin(plan.left, extremes), reduceCrossJoin(plan.right, extremes), []);
  const own = extremes.filter(({ column }) => plan.columns.some(({ uid }) => uid === column.uid));
  return extremeRows(plan, own, own.every(({ column }) => column.type.nullable) ? [firstRow(plan)] : []);
}
