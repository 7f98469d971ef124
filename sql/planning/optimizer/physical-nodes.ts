/** Builds the physical operators with one input, over an input that is already built. */

import { isExecutionConstant, readsFallibleParameter } from '../plan/expressions.ts';
import { determinedKeys } from '../plan/functional-dependency.ts';
import type { Aggregation, Projection, Selection } from '../plan/logical-plan.ts';
import type { PhysicalAggregate, PhysicalPlan } from '../plan/physical-plan.ts';
import { hasSideEffects, mapAggregation } from '../plan/plan-walk.ts';
import { usesAnyColumnar } from './access-path.ts';
import { estimateRows } from './cardinality.ts';
import type { BuildContext } from './physical-inner.ts';
import { ColumnResolver } from './resolve.ts';

export function buildFilter(plan: Selection, input: PhysicalPlan, context: BuildContext): PhysicalPlan {
  const conditions = new ColumnResolver(input.columns, context.outer).all(plan.conditions);
  const child = input.kind === 'virtual-scan' ? { ...input, conditions } : input;
  const estimatedRows = Math.round(estimateRows(plan));
  const isConstant =
    conditions.every(isExecutionConstant) && !conditions.some(readsFallibleParameter) && !hasSideEffects(plan.child);
  return { kind: 'filter', columns: input.columns, estimatedRows, child, conditions, isConstant };
}

export function buildProjection(plan: Projection, child: PhysicalPlan, context: BuildContext): PhysicalPlan {
  const expressions = new ColumnResolver(child.columns, context.outer).all(plan.expressions);
  const isIdentity =
    expressions.length === child.columns.length &&
    expressions.every((expression, i) => expression.kind === 'column' && expression.index === i);
  if (isIdentity) return { ...child, columns: plan.columns };
  return { kind: 'project', columns: plan.columns, estimatedRows: child.estimatedRows, child, expressions };
}

export function buildAggregate(
  plan: Aggregation,
  child: PhysicalPlan,
  isOrdered: boolean,
  context: BuildContext,
): PhysicalAggregate {
  const resolver = new ColumnResolver(child.columns, context.outer);
  const { columns, groupBy, aggregates } = mapAggregation(plan, resolver.expression);
  // On the inner side of an index join, there cannot be more groups than the lookup finds rows.
  const most = context.given === undefined ? Number.POSITIVE_INFINITY : Math.max(1, child.estimatedRows);
  const estimatedRows = Math.min(most, Math.round(estimateRows(plan)));
  const determined = groupBy.length > 1 && usesAnyColumnar(plan.child) ? determinedKeys(plan.child, plan.groupBy) : [];
  const built: PhysicalAggregate = { kind: 'aggregate', columns, estimatedRows, child, groupBy, aggregates, isOrdered };
  return determined.length === 0 ? built : { ...built, determined };
}
