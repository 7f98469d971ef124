/**
 * Finds the session values that are constant in a statement's conditions, because the statement does not assign them.
 * Such a value can be the bound of an index range.
 */

import type * as ast from '../../../parser/index.ts';
import { containsNode } from './ast-walk.ts';
import type { BindContext } from './bind-context.ts';
import type { ClauseName } from './scope.ts';

interface Binder {
  readonly context: BindContext;
  readonly clause: ClauseName;
}

export function isConstantVariable(binder: Binder, name: string): boolean {
  return isUnassigned(
    binder,
    (node) => node.kind === 'variable-assignment' && node.name.toLowerCase() === name.toLowerCase(),
  );
}

export function isConstantInsertId(binder: Binder): boolean {
  return isUnassigned(binder, (node) => node.kind === 'call' && node.name === 'last_insert_id' && node.args.length > 0);
}

function isUnassigned({ context, clause }: Binder, assigns: (node: ast.Expression) => boolean): boolean {
  const statement = context.statement ?? context.write;
  if (statement === undefined || (clause !== 'where clause' && clause !== 'on clause')) return false;
  return !containsNode(statement, (node) => assigns(node as ast.Expression));
}
