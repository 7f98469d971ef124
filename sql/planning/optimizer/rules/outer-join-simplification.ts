/** Converts the outer joins below a join to inner joins, if the conditions of that join reject their NULL rows. */

import type { Expression } from '../../../../engine/index.ts';
import { uidsOf } from '../../plan/expressions.ts';
import type { LogicalPlan } from '../../plan/logical-plan.ts';
import { rejectsNull } from '../../plan/null-rejection.ts';

/** `conditions` must be true for every row of `plan` that counts. */
export function simplifyOuterJoins(plan: LogicalPlan, conditions: readonly Expression[]): LogicalPlan {
  if (plan.kind !== 'join' || conditions.length === 0) return plan;
  const optional = plan.type === 'left' ? uidsOf(plan.right.columns) : undefined;
  const isRejected = optional !== undefined && conditions.some((condition) => rejectsNull(condition, optional));
  const type = isRejected ? 'inner' : plan.type;
  const left = simplifyOuterJoins(plan.left, conditions);
  const right = type === 'inner' ? simplifyOuterJoins(plan.right, conditions) : plan.right;
  return type === plan.type && left === plan.left && right === plan.right ? plan : { ...plan, type, left, right };
}
