/** Prepare-time validation. The names in a statement are resolved by PREPARE, so that errors are reported there. */

import { type Expression, queryOf, type SetStatement, type Statement } from '../../../parser/index.ts';

/**
 * Returns a statement whose planning resolves the tables, columns and functions of `statement`, or undefined if nothing
 * needs validation.
 */
export function statementToValidate(statement: Statement): Statement | undefined {
  switch (statement.kind) {
    // These statements keep the column and parameter metadata of the plan made at PREPARE.
    case 'query':
    case 'insert':
    case 'update':
    case 'delete':
      return statement;
    case 'batch':
      return statement.statement;
    case 'explain':
      return statement.target.kind === 'statement' ? statementToValidate(statement.target.statement) : undefined;
    case 'create-table':
      return statement.as?.query;
    case 'create-view':
      return statement.query;
    case 'do':
      return queryOf(statement.expressions, statement);
    case 'set': {
      const values = valuesOf(statement);
      return values.length === 0 ? undefined : queryOf(values, statement);
    }
    default:
      return undefined;
  }
}

/**
 * Returns the value expressions of SET. An identifier assigned to a system variable is a bare word, not a column, and
 * is skipped.
 */
function valuesOf({ assignments }: SetStatement): Expression[] {
  return assignments.flatMap((assignment) => {
    if (assignment.kind === 'user-variable') return [assignment.value];
    const isValue =
      assignment.kind === 'system-variable' && assignment.value !== 'default' && assignment.value.kind !== 'column';
    return isValue ? [assignment.value as Expression] : [];
  });
}
