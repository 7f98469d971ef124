/** What a statement names is looked up when it is prepared, so that mistakes show there. */

import { type Expression, queryOf, type SetStatement, type Statement } from '../../parser/index.ts';

/** Only these keep what their plan says of columns and parameters. */
export function isPlannedEarly({ kind }: Statement): boolean {
  return kind === 'query' || kind === 'insert' || kind === 'update' || kind === 'delete';
}

/** A statement with a plan that has the tables, columns and functions of `statement`; undefined where nothing is looked up. */
export function lookedUpEarly(statement: Statement): Statement | undefined {
  if (isPlannedEarly(statement)) return statement;
  switch (statement.kind) {
    case 'explain':
      return statement.target.kind === 'statement' ? lookedUpEarly(statement.target.statement) : undefined;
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

/** Of SET; a name that is given to a system variable is a word. */
function valuesOf({ assignments }: SetStatement): Expression[] {
  return assignments.flatMap((assignment) => {
    if (assignment.kind === 'user-variable') return [assignment.value];
    const isValue =
      assignment.kind === 'system-variable' && assignment.value !== 'default' && assignment.value.kind !== 'column';
    return isValue ? [assignment.value as Expression] : [];
  });
}
