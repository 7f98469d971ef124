/** WITH CHECK OPTION: a row that is written through a view has to be in the view afterwards. */

import { compileExpression, type Expression, sqlErrors } from '../../../engine/index.ts';
import { isTruthy, type RowCheck, type TableRules } from './table-rules.ts';

export interface ViewCondition {
  readonly database: string;
  readonly view: string;
  /** The condition refers to the table's columns by offset. */
  readonly condition: Expression;
}

export function withViewChecks(rules: TableRules, conditions: readonly ViewCondition[]): TableRules {
  if (conditions.length === 0) return rules;
  const checks = conditions.map(({ database, view, condition }): RowCheck => {
    const { evaluateRow } = compileExpression(condition);
    return {
      name: view,
      // Unlike a CHECK constraint, WHERE rejects NULL.
      holds: (row, context) => {
        const value = evaluateRow(row, context);
        return value !== null && isTruthy(value);
      },
      violation: sqlErrors.viewCheckFailed(database, view),
    };
  });
  return { ...rules, checks: [...rules.checks, ...checks] };
}
