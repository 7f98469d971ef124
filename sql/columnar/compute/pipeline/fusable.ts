/** Decides which operators of a plan the generated loops compute. */

import { compileExpression, type Expression, involvesVectors } from '../../../../engine/index.ts';
import { type PhysicalPlan, physicalChildren } from '../../../planning/plan/physical-plan.ts';
import { expressionsOf } from '../../plan-properties.ts';
import { isKnownAggregate } from '../group-step.ts';
import { isKnownWindowFunction } from '../window/functions.ts';

export type PlanOf<Kind extends PhysicalPlan['kind']> = Extract<PhysicalPlan, { readonly kind: Kind }>;

export type FusedPlan = PlanOf<
  | 'scan'
  | 'filter'
  | 'project'
  | 'hash-join'
  | 'loop-join'
  | 'aggregate'
  | 'expand'
  | 'window'
  | 'sort'
  | 'top-n'
  | 'limit'
  | 'distinct'
  | 'set-operation'
  | 'cte-scan'
>;

const fusabilityCache = new WeakMap<PhysicalPlan, boolean>();

/** Returns whether generated loops can compute the plan's top operator. */
export function isFused(plan: PhysicalPlan): plan is FusedPlan {
  if (!fusabilityCache.has(plan)) fusabilityCache.set(plan, whyNotFused(plan) === undefined);
  return fusabilityCache.get(plan) === true;
}

/** Returns why the plan's top operator runs on rows, for EXPLAIN ANALYZE, or undefined if it need not. */
export function whyNotFused(plan: PhysicalPlan): string | undefined {
  const expressions = expressionsOf(plan);
  if (expressions?.every(isFusableExpression) === false) return 'an expression must be evaluated in row order';
  const missing = expressions === undefined ? 'this operator' : missingFeature(plan);
  return missing && `only the row engine has ${missing}`;
}

function missingFeature(plan: PhysicalPlan): string | undefined {
  switch (plan.kind) {
    case 'aggregate': {
      if (plan.isOrdered === true) return 'streaming aggregation';
      const unknown = plan.aggregates.find(({ descriptor }) => !isKnownAggregate(descriptor));
      return unknown && `this ${unknown.descriptor.name.toUpperCase()}`;
    }
    case 'loop-join':
      return plan.type === 'null-aware-anti' ? 'NOT IN without a hash key' : undefined;
    case 'window':
      return missingWindowFeature(plan);
    case 'top-n':
    case 'limit':
      return plan.found === 'all' ? 'SQL_CALC_FOUND_ROWS' : undefined;
    case 'set-operation':
      return plan.operator !== 'union' && plan.all ? `${plan.operator.toUpperCase()} ALL` : undefined;
    case 'cte-scan':
      return plan.plan === undefined ? 'recursive queries' : undefined;
    default:
      return undefined;
  }
}

function missingWindowFeature({ partitionBy, orderBy, calls }: PlanOf<'window'>): string | undefined {
  const keys = [...partitionBy, ...orderBy.map(({ expression }) => expression)];
  if (keys.some((key) => key.type.class === 'json')) return 'windows with JSON keys';
  const unknown = calls.find(({ descriptor }) => !isKnownWindowFunction(descriptor));
  return unknown && `this ${unknown.descriptor.name.toUpperCase()} as a window function`;
}

/** Returns whether the expression does not require row-by-row evaluation. */
function isFusableExpression(expression: Expression): boolean {
  // The loops would take a vector for a binary string, which has another order.
  return !involvesVectors(expression) && !compileExpression(expression).sequential;
}

/** Returns whether the plan does some work in loops on the rows of a columnar scan. */
export function isWorthFusing(plan: PhysicalPlan): boolean {
  if (plan.kind === 'scan' && plan.conditions.length === 0) return false;
  return readsColumnarReplica(plan);
}

function readsColumnarReplica(plan: PhysicalPlan): boolean {
  return isFused(plan) && (plan.kind === 'scan' || physicalChildren(plan).some(readsColumnarReplica));
}
