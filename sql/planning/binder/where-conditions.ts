/** Splits a WHERE clause into its conjuncts. */

import { type ConstantExpression, DateTime, type Expression } from '../../../engine/index.ts';
import { conjuncts } from '../plan/expressions.ts';

export function whereConditions(where: Expression): Expression[] {
  return conjuncts(where).map(zeroDateIsNull);
}

/**
 * `c IS NULL` finds the zero dates of a DATE or DATETIME column that is NOT NULL (manual, "Comparison Functions and
 * Operators": for ODBC, which has no '0000-00-00').
 */
function zeroDateIsNull(condition: Expression): Expression {
  if (condition.kind !== 'call' || condition.name !== 'is null') return condition;
  const [column] = condition.args;
  if (column?.kind !== 'column' || column.type.nullable) return condition;
  if (column.type.name !== 'date' && column.type.name !== 'datetime') return condition;
  const zero: ConstantExpression = { kind: 'constant', value: DateTime.zero, type: column.type };
  return { ...condition, name: '=', args: [column, zero] };
}
