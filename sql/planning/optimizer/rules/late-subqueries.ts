/**
 * Moves select list subqueries above LIMIT, so that they run only for the returned rows, if the order does not depend
 * on them.
 */

import { isVolatile, readsOnlyColumns, uidsOf } from '../../plan/expressions.ts';
import type { Apply, Limit, LogicalPlan } from '../../plan/logical-plan.ts';
import { sort } from '../../plan/plan-builders.ts';
import { hasSideEffects, mapChildren } from '../../plan/plan-walk.ts';
import { orderBelowProjection } from '../ordered-plan.ts';

export function delaySubqueries(plan: LogicalPlan): LogicalPlan {
  const rebuilt = mapChildren(plan, delaySubqueries);
  return (rebuilt.kind === 'limit' ? limitBeforeSubqueries(rebuilt) : undefined) ?? rebuilt;
}

function isValueSubquery(plan: LogicalPlan): plan is Apply {
  if (plan.kind !== 'apply' || plan.mode.kind === 'join') return false;
  return plan.mode.kind === 'in-place' ? !plan.mode.isSequential : !hasSideEffects(plan.right);
}

function limitBeforeSubqueries(limit: Limit): LogicalPlan | undefined {
  const { child } = limit;
  const [projection, order] = child.kind === 'sort' ? [child.child, child.items] : [child, []];
  if (projection.kind !== 'projection' || !isValueSubquery(projection.child)) return undefined;
  if (projection.expressions.some(isVolatile)) return undefined;
  let rows: LogicalPlan = projection.child;
  while (isValueSubquery(rows)) rows = rows.left;
  const known = uidsOf(rows.columns);
  const items = orderBelowProjection(projection, order);
  if (items === undefined || !items.every(({ expression }) => readsOnlyColumns(expression, known))) return undefined;
  const few: Limit = { ...limit, child: sort(rows, items), columns: rows.columns };
  const over = (plan: LogicalPlan): LogicalPlan => (isValueSubquery(plan) ? { ...plan, left: over(plan.left) } : few);
  // The rows are sorted again, because a subquery that becomes a join may not preserve their order.
  return sort({ ...projection, child: over(projection.child) }, order);
}
