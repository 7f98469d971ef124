/** Decides which operators of a plan the generated loops compute. */

import { compileExpression, type Expression } from '../../../../engine/index.ts';
import { type PhysicalPlan, physicalChildren } from '../../../planning/plan/physical-plan.ts';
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
  switch (plan.kind) {
    case 'scan':
      return plan.isColumnar === true && plan.conditions.every(isPlain);
    case 'filter':
      return plan.conditions.every(isPlain);
    case 'project':
      return plan.expressions.every(isPlain);
    case 'hash-join':
      return [...plan.leftKeys, ...plan.rightKeys, ...plan.conditions].every(isPlain);
    case 'aggregate':
      return (
        plan.isOrdered !== true &&
        plan.groupBy.every(isPlain) &&
        plan.aggregates.every(({ descriptor }) => isKnownAggregate(descriptor) && descriptor.args.every(isPlain))
      );
    case 'loop-join':
      return plan.type !== 'null-aware-anti' && plan.conditions.every(isPlain);
    case 'expand':
      return plan.groups.every(isPlain);
    case 'window':
      return isFusedWindow(plan);
    case 'sort':
      return plan.items.every(({ expression }) => isPlain(expression));
    case 'top-n':
      return plan.found !== 'all' && plan.items.every(({ expression }) => isPlain(expression));
    case 'limit':
      return plan.found !== 'all';
    case 'distinct':
      return true;
    case 'set-operation':
      return plan.operator === 'union' || !plan.all;
    case 'cte-scan':
      return plan.plan !== undefined;
    default:
      return false;
  }
}

function isFusedWindow({ partitionBy, orderBy, frame, calls }: PlanOf<'window'>): boolean {
  const keys = [...partitionBy, ...orderBy.map(({ expression }) => expression)];
  return (
    frame?.start.kind !== 'range' &&
    frame?.end.kind !== 'range' &&
    keys.every((key) => key.type.class !== 'json' && isPlain(key)) &&
    calls.every(({ descriptor }) => isKnownWindowFunction(descriptor) && descriptor.args.every(isPlain))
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
