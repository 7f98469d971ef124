/** Which steps of a plan call functions that may take long for one row, and get their rows in pieces for it (`Pace`). */

import { type Expression, mayTakeLong, Paced } from '../../engine/index.ts';
import type { PhysicalPlan } from '../plan/physical-plan.ts';
import type { OperatorFactory } from './execution-context.ts';

/** `input` is one of those of `plan`. */
export function pacedFor(plan: PhysicalPlan, input: OperatorFactory): OperatorFactory {
  return callsLong(plan) ? paced(input) : input;
}

export function paced(input: OperatorFactory): OperatorFactory {
  return (context) => new Paced(input(context), context.evaluation);
}

export function callsLong(plan: PhysicalPlan): boolean {
  return computedOfInput(plan).some(mayTakeLong);
}

/** What a step computes of each batch that it gets. Windows, and the conditions of scans and joins, keep a pace by themselves. */
function computedOfInput(plan: PhysicalPlan): readonly Expression[] {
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
      return [
        ...plan.groupBy,
        ...plan.aggregates.flatMap(({ descriptor: { args, orderBy } }) => [
          ...args,
          ...orderBy.map(({ expression }) => expression),
        ]),
      ];
    case 'expand':
      return plan.groups;
    case 'sort':
    case 'top-n':
      return plan.items.map(({ expression }) => expression);
    default:
      return [];
  }
}
