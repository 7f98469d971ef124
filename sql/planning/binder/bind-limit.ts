/** Binds LIMIT and OFFSET, which must be constants or parameters. */

import type { Expression } from '../../../engine/index.ts';
import { sqlErrors } from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import type { LogicalPlan } from '../plan/logical-plan.ts';
import { limit } from '../plan/plan-builders.ts';
import type { BindContext } from './bind-context.ts';
import { bindLiteral } from './bind-literal.ts';
import { countOfRows } from './parameter-types.ts';

/** Returns the plan under its LIMIT clause, if it has one. */
export function bindLimit(context: BindContext, plan: LogicalPlan, clause: ast.Limit | undefined): LogicalPlan {
  if (clause === undefined) return plan;
  return limit(plan, rowCount(context, clause.count), clause.offset && rowCount(context, clause.offset));
}

function rowCount(context: BindContext, node: ast.Expression): Expression {
  if (node.kind === 'integer' || node.kind === 'parameter') {
    return countOfRows(context, bindLiteral(node, context, false));
  }
  throw sqlErrors.wrongArguments('LIMIT');
}
