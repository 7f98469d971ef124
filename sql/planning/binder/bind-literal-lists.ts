/**
 * Binds the literals of long IN lists ahead of their statement. The binder is recursive and cannot yield, but a literal
 * depends on no scope, so these can be bound in steps.
 */

import { mapInSteps, type Steps } from '../../../base/index.ts';
import type { Expression } from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import { nodesOfKind } from '../../../parser/index.ts';
import type { BindContext } from './bind-context.ts';
import { toBinaryUnderNamesBinary } from './bind-expression.ts';
import { bindLiteral } from './bind-literal.ts';

/** A shorter statement is not searched for lists. */
const MIN_STATEMENT_BYTES = 1 << 16;

/** Such a literal binds to a constant without an error or a warning. */
function isPlainLiteral(node: ast.Expression): node is ast.Literal {
  if (node.kind === 'string')
    return node.slot < 0 && node.charset === undefined && node.bytes === undefined && !node.national;
  return (node.kind === 'null' || node.kind === 'integer') && node.slot < 0;
}

export function* bindLiteralLists(statement: ast.Statement, context: BindContext): Steps<void> {
  if (statement.end - statement.start < MIN_STATEMENT_BYTES) return;
  const bind = (node: ast.Literal): Expression =>
    toBinaryUnderNamesBinary(context.expansion.expression(bindLiteral(node, context, 'parameter')));
  context.literalLists = new Map();
  for (const node of nodesOfKind(statement, 'in-list', ({ kind }) => kind !== 'in-list')) {
    const rows = yield* mapInSteps(node.list, (item) => {
      const values = item.kind === 'row' ? item.items : [item];
      return values.every(isPlainLiteral) ? values.map(bind) : undefined;
    });
    context.literalLists.set(node, rows);
  }
}
