/** Decides which operators of a plan the generated loops compute. */

import { compileExpression, type Expression } from '../../../../engine/index.ts';
import { type PhysicalPlan, physicalChildren } from '../../../plan/physical-plan.ts';
import { isKnownAggregate } from '../aggregate-states.ts';

export type PlanOf<Kind extends PhysicalPlan['kind']> = Extract<PhysicalPlan, { readonly kind: Kind }>;

export type FusedPlan = PlanOf<'scan' | 'filter' | 'project' | 'hash-join' | 'aggregate'>;

/** Returns whether generated loops can compute the plan's top operator. */
export function isFused(plan: PhysicalPlan): plan is FusedPlan {
  switch (plan.kind) {
    case 'scan':
      return plan.isColumnar === true && plan.conditions.every(isPlain);
    case 'filter':
      return plan.conditions.every(isPlain);
    case 'project':
      return plan.expressions.every(isPlain);
    case 'hash-join':
      return !plan.nullSafe.includes(true) && [...plan.leftKeys, ...plan.rightKeys, ...plan.conditions].every(isPlain);
    case 'aggregate':
      return (
        plan.isOrdered !== true &&
        plan.groupBy.every(isPlain) &&
        plan.aggregates.every(({ descriptor }) => isKnownAggregate(descriptor) && descriptor.args.every(isPlain))
      );
    default:
      return false;
  }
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
