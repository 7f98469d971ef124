/**
 * Builds the physical Apply operator, which runs a correlated subquery for each outer row. It is used for subqueries
 * that were not converted to joins.
 */

import type { Expression } from '../../engine/index.ts';
import { conjuncts } from '../plan/expressions.ts';
import type { Apply, LogicalPlan } from '../plan/logical-plan.ts';
import type { PhysicalApply, PhysicalApplyMode } from '../plan/physical-plan.ts';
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
  const right = mode.kind === 'quantified' ? narrowed(plan, mode.comparison) : plan.right;
  const inner = buildInner(right, left, context, build);
  const keys = mode.kind === 'quantified' && !inner.isRepeated ? keysOf(plan, mode.comparison) : undefined;
  return {
    kind: 'apply',
    columns: [...left.columns, ...plan.columns.slice(plan.left.columns.length)],
    estimatedRows: Math.round(estimateRows(plan)),
    mode: applyMode(plan, new Resolver([...left.columns, ...inner.right.columns], context.outer)),
    left,
    ...inner,
    keys: keys && {
      left: new Resolver(left.columns, context.outer).all(keys.left),
      right: new Resolver(inner.right.columns, context.outer).all(keys.right),
    },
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

function applyMode(plan: Apply, pairs: Resolver): PhysicalApplyMode {
  const { mode } = plan;
  switch (mode.kind) {
    case 'quantified':
      return { ...mode, comparison: pairs.expression(mode.comparison) };
    case 'join':
      return { ...mode, conditions: pairs.all(mode.conditions) };
    default:
      return mode;
  }
}
