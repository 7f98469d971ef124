/** Binds LIMIT and OFFSET, which must be constants or parameters. */

import { type Expression, sqlErrors } from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import type { LogicalPlan } from '../plan/logical-plan.ts';
import { limit } from '../plan/plan-builders.ts';
import type { BindContext } from './bind-context.ts';
import { bindLiteral } from './bind-literal.ts';
import { inferRowCountType } from './parameter-types.ts';

/** Returns the plan under its LIMIT clause, if it has one. */
export function bindLimit(context: BindContext, plan: LogicalPlan, clause: ast.Limit | undefined): LogicalPlan {
  if (clause === undefined) return plan;
  // The count of a subquery decides which joins can replace it, so a cached plan is tied to that literal.
  const { statement } = context;
  const isNested = statement !== undefined && !('limit' in statement && statement.limit === clause);
  const { count, offset } = clause;
  return limit(plan, rowCount(context, count, isNested), offset && rowCount(context, offset, false));
}

function rowCount(context: BindContext, node: ast.Expression, isFixed: boolean): Expression {
  if (node.kind === 'integer' || node.kind === 'parameter') {
    return inferRowCountType(context, bindLiteral(node, context, isFixed ? 'constant' : 'parameter'));
  }
  throw sqlErrors.wrongArguments('LIMIT');
}
