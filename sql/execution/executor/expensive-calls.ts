/**
 * Finds the plan nodes that call functions which may be slow even for a single row. Such nodes get their input in
 * smaller batches, so that the statement can yield to the event loop more often. So do nodes that compute long
 * strings, so that they can spill before the heap is full.
 */

import { type Expression, inBatchesOf, maxBatchRowsFor, mayTakeLong, timeSliced } from '../../../engine/index.ts';
import type { PhysicalPlan } from '../../planning/plan/physical-plan.ts';
import { aggregationExpressions } from '../../planning/plan/plan-walk.ts';
import type { OperatorFactory } from './execution-context.ts';

/** `input` is one of the inputs of `plan`. */
export function yieldingIfExpensive(plan: PhysicalPlan, input: OperatorFactory): OperatorFactory {
  if (hasExpensiveCall(plan)) return withYielding(input);
  const maxRows = maxBatchRowsFor(inputExpressions(plan));
  return maxRows === undefined ? input : (context) => inBatchesOf(input(context), maxRows);
}

export function withYielding(input: OperatorFactory): OperatorFactory {
  return (context) => timeSliced(input(context), context.evaluation);
}

export function hasExpensiveCall(plan: PhysicalPlan): boolean {
  return inputExpressions(plan).some(mayTakeLong);
}

/**
 * Returns the expressions that a node evaluates on each input batch. Windows and the conditions of scans and joins pace
 * themselves.
 */
function inputExpressions(plan: PhysicalPlan): readonly Expression[] {
  switch (plan.kind) {
    case 'filter':
      return plan.conditions;
    case 'project':
      return plan.expressions;
    case 'hash-join':
    case 'index-join':
      return [...plan.leftKeys, ...plan.rightKeys];
    case 'apply':
      return plan.keys === undefined ? [] : [...plan.keys.left, ...plan.keys.right];
    case 'aggregate':
      return aggregationExpressions(plan);
    case 'expand':
      return plan.groups;
    case 'sort':
    case 'top-n':
      return plan.items.map(({ expression }) => expression);
    default:
      return [];
  }
}
