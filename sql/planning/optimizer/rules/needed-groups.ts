/**
 * Marks the tables below DISTINCT, and below aggregations that do not depend on the number of rows in a group. A loose
 * index scan may then read them.
 */

import { pushAll } from '../../../../base/index.ts';
import type { Expression } from '../../../../engine/index.ts';
import { positionOf } from '../../plan/column-positions.ts';
import { columnOf, isVolatile } from '../../plan/expressions.ts';
import type { AggregateCall, LogicalPlan, LooseScanGroups } from '../../plan/logical-plan.ts';
import { mapChildren } from '../../plan/plan-walk.ts';
import { offsetOf } from '../access-path.ts';

export function markLooseScanGroups(plan: LogicalPlan): LogicalPlan {
  const rebuilt = mapChildren(plan, markLooseScanGroups);
  if (rebuilt.kind !== 'aggregation' && rebuilt.kind !== 'distinct') return rebuilt;
  const groups =
    rebuilt.kind === 'distinct'
      ? looseScanGroupsOf(rebuilt.child, rebuilt.columns.map(columnOf), [])
      : looseScanGroupsOf(rebuilt.child, rebuilt.groupBy, rebuilt.aggregates);
  const mark = (node: LogicalPlan): LogicalPlan =>
    node.kind === 'data-source' ? { ...node, groups } : mapChildren(node, mark);
  return groups === undefined ? rebuilt : mapChildren(rebuilt, mark);
}

function looseScanGroupsOf(
  input: LogicalPlan,
  groupBy: readonly Expression[],
  aggregates: readonly AggregateCall[],
): LooseScanGroups | undefined {
  if (!isProjectedTable(input)) return undefined;
  const grouped = [...groupBy];
  const extremes: { readonly name: string; readonly offset: number | undefined }[] = [];
  for (const { descriptor } of aggregates) {
    const { name, args, distinct, orderBy } = descriptor;
    if (name === 'min' || name === 'max') extremes.push({ name, offset: tableColumnOffset(input, args[0]) });
    else if (distinct && orderBy.length === 0) pushAll(grouped, args);
    else return undefined;
  }
  const offsets = grouped.flatMap((expression) => tableColumnOffset(input, expression) ?? []);
  if (offsets.length < grouped.length) return undefined;
  const others = extremes.filter(({ offset }) => offset === undefined || !offsets.includes(offset));
  if (others.length === 0) return { offsets, extremes: undefined };
  const offset = others[0]?.offset;
  if (offset === undefined || others.some((other) => other.offset !== offset)) return undefined;
  const needs = (wanted: string): boolean => others.some(({ name }) => name === wanted);
  return { offsets, extremes: { offset, min: needs('min'), max: needs('max') } };
}

function isProjectedTable(plan: LogicalPlan): boolean {
  if (plan.kind !== 'projection') return plan.kind === 'data-source';
  return isProjectedTable(plan.child) && !plan.expressions.some(isVolatile);
}

/** Returns the offset of the table column that the expression is, if only projections lie in between. */
function tableColumnOffset(plan: LogicalPlan, expression: Expression | undefined): number | undefined {
  if (expression?.kind !== 'column') return undefined;
  if (plan.kind === 'data-source') return offsetOf(plan, expression.index);
  if (plan.kind !== 'projection') return undefined;
  return tableColumnOffset(plan.child, plan.expressions[positionOf(plan.columns, expression.index)]);
}
