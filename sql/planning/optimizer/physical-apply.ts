/**
 * Builds the physical Apply operator, which runs a correlated subquery for each outer row. It is used for subqueries
 * that were not converted to joins.
 */

import type { Expression } from '../../../engine/index.ts';
import { conjuncts, uidsOf } from '../plan/expressions.ts';
import type { Apply, LogicalPlan } from '../plan/logical-plan.ts';
import type { PhysicalApply, PhysicalApplyMode, PhysicalPlan } from '../plan/physical-plan.ts';
import { firstRow, join } from '../plan/plan-builders.ts';
import { hasSideEffects, mapApplyMode, refersTo } from '../plan/plan-walk.ts';
import { estimateRows } from './cardinality.ts';
import { readCost } from './cost.ts';
import { equiKeys } from './equi-keys.ts';
import { type BuildContext, buildInnerPlan } from './physical-inner.ts';
import { minMaxRows, planInSubqueryProbe } from './quantified-subquery.ts';
import { ColumnResolver } from './resolve.ts';

/** `asking` is the number of left rows that are expected to reach the operator. */
export function buildApply(
  plan: Apply,
  left: PhysicalPlan,
  context: BuildContext,
  asking = estimateRows(plan.left),
): PhysicalApply {
  const { mode } = plan;
  const inner = buildInnerPlan(reduceToDecidingRows(plan, asking), left, context);
  const pairs = new ColumnResolver([...left.columns, ...inner.right.columns], context.outer);
  const built: PhysicalApply = {
    kind: 'apply',
    columns: [...left.columns, ...plan.columns.slice(plan.left.columns.length)],
    estimatedRows: Math.round(estimateRows(plan)),
    mode: mapApplyMode(mode.kind === 'in-place' ? mode.result : mode, pairs.expression) as PhysicalApplyMode,
    left,
    ...inner,
  };
  if (mode.kind === 'in-place') {
    const { isSequential, isRepeated } = mode;
    const guard = mode.guard && new ColumnResolver(left.columns, context.outer).expression(mode.guard);
    const placement = { guard, isSequential, isRepeated };
    return { ...built, ...(isRepeated ? { isRepeated, isSteady: false } : {}), placement };
  }
  const keys = mode.kind === 'quantified' && !inner.isRepeated ? comparisonKeysOf(plan, mode.comparison) : undefined;
  const resolved = keys && {
    left: new ColumnResolver(left.columns, context.outer).all(keys.left),
    right: new ColumnResolver(inner.right.columns, context.outer).all(keys.right),
  };
  return { ...built, keys: resolved };
}

/**
 * Returns the operator's cost without that of its left input, or undefined if it does not preserve the order of that
 * input. One that hashes the subquery may spill.
 */
export function orderedApplyCost(plan: Apply, asking: number): number | undefined {
  const { left, right, mode } = plan;
  const asUnordered = readCost(plan) - readCost(left);
  if (mode.kind !== 'quantified') return asUnordered;
  const outer = uidsOf(left.columns);
  if (refersTo(right, outer)) return asUnordered;
  const deciding = planInSubqueryProbe(left, right, mode.comparison, asking);
  return deciding && refersTo(deciding.plan, outer) ? estimateRows(left) * deciding.cost : undefined;
}

/** Returns the rows of the subquery that can decide the result. */
function reduceToDecidingRows({ left, right, mode }: Apply, asking: number): LogicalPlan {
  if (mode.kind === 'exists') return hasSideEffects(right) ? right : firstRow(right);
  if (mode.kind !== 'quantified') return right;
  return (
    planInSubqueryProbe(left, right, mode.comparison, asking)?.plan ??
    minMaxRows(left, right, mode.comparison, true) ??
    right
  );
}

function comparisonKeysOf({ left, right }: Apply, comparison: Expression): PhysicalApply['keys'] {
  const keys = equiKeys(join('semi', left, right, conjuncts(comparison)));
  return keys.others.length === 0 && !keys.nullSafe.includes(true) ? keys : undefined;
}
