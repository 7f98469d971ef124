/** Decides which operators of a plan the generated loops compute. */

import { compileExpression, type Expression } from '../../../../engine/index.ts';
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

const fused = new WeakMap<PhysicalPlan, boolean>();

/** Returns whether generated loops can compute the plan's top operator. */
export function isFused(plan: PhysicalPlan): plan is FusedPlan {
  if (!fused.has(plan)) fused.set(plan, isSupported(plan));
  return fused.get(plan) === true;
}

function isSupported(plan: PhysicalPlan): boolean {
  if (expressionsOf(plan)?.every(isPlain) !== true) return false;
  switch (plan.kind) {
    case 'aggregate':
      return plan.isOrdered !== true && plan.aggregates.every(({ descriptor }) => isKnownAggregate(descriptor));
    case 'loop-join':
      return plan.type !== 'null-aware-anti';
    case 'window':
      return isFusedWindow(plan);
    case 'top-n':
    case 'limit':
      return plan.found !== 'all';
    case 'set-operation':
      return plan.operator === 'union' || !plan.all;
    case 'cte-scan':
      return plan.plan !== undefined;
    default:
      return true;
  }
}

function isFusedWindow({ partitionBy, orderBy, frame, calls }: PlanOf<'window'>): boolean {
  const keys = [...partitionBy, ...orderBy.map(({ expression }) => expression)];
  return (
    frame?.start.kind !== 'range' &&
    frame?.end.kind !== 'range' &&
    keys.every((key) => key.type.class !== 'json') &&
    calls.every(({ descriptor }) => isKnownWindowFunction(descriptor))
  );
}

/** Returns whether the expression does not require row-by-row evaluation. */
function isPlain(expression: Expression): boolean {
  return !compileExpression(expression).sequential;
}

/** Returns whether the plan does some work in loops on the rows of a columnar scan. */
export function isWorthFusing(plan: PhysicalPlan): boolean {
  if (plan.kind === 'scan' && plan.conditions.length === 0) return false;
  return readsColumns(plan);
}

function readsColumns(plan: PhysicalPlan): boolean {
  return isFused(plan) && (plan.kind === 'scan' || physicalChildren(plan).some(readsColumns));
}
