/**
 * Builds the physical Apply operator, which runs a correlated subquery for each outer row. It is used for subqueries
 * that were not converted to joins.
 */

import { assert } from '../../base/index.ts';
import type { Expression } from '../../engine/index.ts';
import { conjuncts } from '../plan/expressions.ts';
import type { Apply, ApplyMode, LogicalPlan } from '../plan/logical-plan.ts';
import type { PhysicalApply, PhysicalApplyMode, PhysicalPlan } from '../plan/physical-plan.ts';
import { join, select } from '../plan/plan-builders.ts';
import { estimateRows } from './cardinality.ts';
import { equiKeys } from './equi-keys.ts';
import type { BuildStep } from './physical-index-join.ts';
import { type BuildContext, buildInner } from './physical-inner.ts';
import { decidingRows, extremeRows } from './quantified-subquery.ts';
import { Resolver } from './resolve.ts';
import { pushDownPredicates } from './rules/predicate-pushdown.ts';

export function buildApply(plan: Apply, context: BuildContext, build: BuildStep): PhysicalApply {
  const left = build(plan.left, context);
  const { mode } = plan;
  if (mode.kind === 'in-place') return buildInPlace(plan, left, context, build);
  const right = mode.kind === 'quantified' ? narrowed(plan, mode.comparison) : plan.right;
  const inner = buildInner(right, left, context, build);
  const keys = mode.kind === 'quantified' && !inner.isRepeated ? keysOf(plan, mode.comparison) : undefined;
  return {
    kind: 'apply',
    columns: [...left.columns, ...plan.columns.slice(plan.left.columns.length)],
    estimatedRows: Math.round(estimateRows(plan)),
    mode: applyMode(mode, new Resolver([...left.columns, ...inner.right.columns], context.outer)),
    left,
    ...inner,
    keys: keys && {
      left: new Resolver(left.columns, context.outer).all(keys.left),
      right: new Resolver(inner.right.columns, context.outer).all(keys.right),
    },
  };
}

/** Builds an Apply of the mode 'in-place' over its input `left`. It preserves the order of that input. */
export function buildInPlace(plan: Apply, left: PhysicalPlan, context: BuildContext, build: BuildStep): PhysicalApply {
  const { mode } = plan;
  assert(mode.kind === 'in-place', 'the subquery is evaluated in place');
  const { isSequential, isRepeated } = mode;
  const inner = buildInner(plan.right, left, context, build);
  const guard = mode.guard && new Resolver(left.columns, context.outer).expression(mode.guard);
  return {
    kind: 'apply',
    columns: [...left.columns, ...plan.columns.slice(plan.left.columns.length)],
    estimatedRows: Math.round(estimateRows(plan)),
    mode: applyMode(mode, new Resolver([...left.columns, ...inner.right.columns], context.outer)),
    left,
    ...inner,
    ...(isRepeated ? { isRepeated, isSteady: false } : {}),
    placement: { guard, isSequential, isRepeated },
  };
}

function narrowed({ left, right }: Apply, comparison: Expression): LogicalPlan {
  const deciding = decidingRows(left, right, comparison);
  if (deciding !== undefined) return pushDownPredicates(select(right, [deciding]));
  return extremeRows(left, right, comparison, true) ?? right;
}

function keysOf({ left, right }: Apply, comparison: Expression): PhysicalApply['keys'] {
  const keys = equiKeys(join('semi', left, right, conjuncts(comparison)));
  return keys.others.length === 0 && !keys.nullSafe.includes(true) ? keys : undefined;
}

function applyMode(mode: ApplyMode, pairs: Resolver): PhysicalApplyMode {
  switch (mode.kind) {
    case 'in-place':
      return applyMode(mode.result, pairs);
    case 'quantified':
      return { ...mode, comparison: pairs.expression(mode.comparison) };
    case 'join':
      return { ...mode, conditions: pairs.all(mode.conditions) };
    default:
      return mode;
  }
}
