/** Checks which statements are allowed in a stored program. As in MySQL, others are rejected at CREATE time. */

import { sqlErrors } from '../../../engine/index.ts';
import { type Limit, type Statement, treeNodes } from '../../../parser/index.ts';
import { checkAllowedInFunction, traitsOf } from '../../statement/traits.ts';
import type { ProgramType } from './body-compiler.ts';
import { type Names, variableOf } from './variable-names.ts';

/** Verifies that the variables in LIMIT clauses are declared and are integers. Throws 1327 or 1691. */
export function checkLimitClauseVariables(names: Names, tree: unknown): void {
  for (const node of treeNodes(tree)) {
    const { kind, limit } = node as { readonly kind?: string; readonly limit?: Limit | undefined };
    if (limit === undefined || (kind !== 'query' && kind !== 'update' && kind !== 'delete')) continue;
    for (const value of [limit.offset, limit.count]) {
      if (value?.kind !== 'column') continue;
      const variable = variableOf(names, value);
      if (variable === undefined) throw sqlErrors.spUndeclaredVar(value.name.name);
      if (variable.type.class !== 'int') throw sqlErrors.wrongSpVarInLimit();
    }
  }
}

/** Throws 1303, 1314, 1336, 1415 and 1422. */
export function checkStatementAllowed(type: ProgramType, statement: Statement): void {
  const { kind } = statement;
  const traits = traitsOf(statement);
  if (traits.refusedInPrograms !== undefined) throw sqlErrors.spBadStatement(traits.refusedInPrograms);
  if (kind === 'create-program') {
    if (statement.type === 'event') throw sqlErrors.eventRecursionForbidden();
    throw sqlErrors.spNoRecursiveCreate(statement.type.toUpperCase());
  }
  if (kind === 'alter-program' || kind === 'drop-program') {
    if (statement.type === 'procedure' || statement.type === 'function') {
      throw sqlErrors.spNoDropSp(statement.type.toUpperCase());
    }
  }
  if (type !== 'function' && type !== 'trigger') return;
  if (traits.returnsRows) throw sqlErrors.spNoRetset(type);
  checkAllowedInFunction(traits);
}
