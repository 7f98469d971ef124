/** Splits WHERE and ON clauses into their conjuncts, some of which have a special meaning in MySQL. */

import { type ConstantExpression, DateTime, type Expression, isBooleanCall, isNumeric } from '../../../engine/index.ts';
import { argumentsOf, columnUids, conjuncts } from '../plan/expressions.ts';
import type { QueryBlock } from './block.ts';
import type { FromScope, Relation } from './scope.ts';
import { withImpliedConditions } from './stored-copies/implied-conditions.ts';

export function whereConditions(where: Expression, { scope, enclosing }: QueryBlock): Expression[] {
  // MySQL turns a subquery into a join only if it is part of a condition.
  const conditions = conjuncts(where)
    .map((condition) => withNumericJoinKey(condition, scope, enclosing?.isCondition === true))
    .map((condition) => zeroDateIsNull(condition, scope));
  return withImpliedConditions(conditions, scope);
}

export function joinConditions(on: Expression, scope: FromScope): Expression[] {
  return withImpliedConditions(
    conjuncts(on).map((condition) => withNumericJoinKey(condition, scope, false)),
    scope,
  );
}

/**
 * A JSON value that is joined to a number is read as a number, so that "15" matches 15. Other comparisons keep the
 * JSON types apart. With `joinsOutside`, the columns outside `scope` count as one further table.
 */
export function withNumericJoinKey(condition: Expression, scope: FromScope, joinsOutside: boolean): Expression {
  if (condition.kind !== 'call' || condition.name !== '=' || !condition.args.some(isNumberAsJson)) return condition;
  const tablesOf = (side: Expression): (Relation | undefined)[] =>
    [...columnUids(side)]
      .map((uid) => scope.withUid(uid)?.relation)
      .filter((table) => joinsOutside || table !== undefined);
  const [left = [], right = []] = condition.args.map(tablesOf);
  if (left.length === 0 || right.length === 0 || left.some((table) => right.includes(table))) return condition;
  const args = condition.args.map(
    (side): Expression =>
      isNumberAsJson(side) ? side : { kind: 'call', name: 'json join key', args: [side], type: side.type },
  );
  return { ...condition, args };
}

function isNumberAsJson(side: Expression): boolean {
  return argumentsOf(side, 'to json').some((value) => isNumeric(value.type.class) && !isBooleanCall(value));
}

/**
 * `c IS NULL` finds the zero dates of a DATE or DATETIME column that is NOT NULL (manual, "Comparison Functions and
 * Operators": for ODBC, which has no '0000-00-00').
 */
function zeroDateIsNull(condition: Expression, scope: FromScope): Expression {
  const [column] = argumentsOf(condition, 'is null', 'isnull');
  if (column?.kind !== 'column' || (column.type.name !== 'date' && column.type.name !== 'datetime')) return condition;
  const zero: ConstantExpression = { kind: 'constant', value: DateTime.zero, type: column.type };
  const type = { ...condition.type, nullable: column.type.nullable };
  const isZero: Expression = { kind: 'call', name: '=', args: [column, zero], type };
  if (!column.type.nullable) return isZero;
  const found = scope.withUid(column.index);
  const isNotNull = found?.isNullOnlyByJoin === true && found.relation.database !== '';
  return isNotNull ? { kind: 'call', name: 'or', args: [condition, isZero], type } : condition;
}
