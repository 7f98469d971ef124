/** Recognizes conditions that do not depend on the row, which are tested once before their input is read. */

import type { Expression } from '../../../../engine/index.ts';
import { isExecutionConstant, readsFallibleParameter } from '../../plan/expressions.ts';
import type { LogicalPlan } from '../../plan/logical-plan.ts';
import { firstSource } from '../../plan/plan-walk.ts';

/**
 * Returns whether the condition is constant and may reject all rows of `plan`. One that is true for the current
 * parameters, such as the `1 = 1` of generated SQL, is an ordinary filter, because it would only obstruct other rules.
 */
export function mayRejectAll(condition: Expression, plan: LogicalPlan): boolean {
  if (!isExecutionConstant(condition) || readsFallibleParameter(condition)) return false;
  const source = firstSource(plan);
  return source !== undefined && (readsSubquery(condition) || source.figures.isFalse(condition));
}

function readsSubquery(expression: Expression): boolean {
  if (expression.kind === 'call') return expression.args.some(readsSubquery);
  return expression.kind === 'parameter' && (expression.origin === 'subquery' || expression.isPredicate === true);
}
