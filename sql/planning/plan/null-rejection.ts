/**
 * Null rejection: tests whether a condition cannot be true when some columns are all NULL. An outer join below such a
 * condition can become an inner join.
 */

import { type Expression, RowSet } from '../../../engine/index.ts';
import { COMPARISON_OPERATORS } from './expressions.ts';

/** Functions that return NULL if any argument is NULL. */
const NULL_PROPAGATING_FUNCTIONS: ReadonlySet<string> = new Set([
  ...COMPARISON_OPERATORS.filter((operator) => operator !== '<=>'),
  '+',
  '-',
  '*',
  '/',
  'div',
  '%',
  'unary -',
  'like',
  'not',
  'cast',
  'to decimal',
  'concat',
  'lower',
  'upper',
  'round',
  'left',
  'right',
  'substring',
  'substring_index',
  'json_extract',
  'json_unquote',
]);

/** Returns whether the expression is NULL if all of the columns are. */
export function propagatesNullFrom(expression: Expression, uids: ReadonlySet<number>): boolean {
  if (expression.kind === 'column') return uids.has(expression.index);
  if (expression.kind !== 'call') return false;
  if (NULL_PROPAGATING_FUNCTIONS.has(expression.name))
    return expression.args.some((arg) => propagatesNullFrom(arg, uids));
  const [first] = expression.args;
  return expression.name === 'in' && first !== undefined && propagatesNullFrom(first, uids);
}

export function rejectsNull(condition: Expression, uids: ReadonlySet<number>): boolean {
  if (condition.kind === 'call') {
    if (condition.name === 'and') return condition.args.some((arg) => rejectsNull(arg, uids));
    if (condition.name === 'or') return condition.args.every((arg) => rejectsNull(arg, uids));
    const set = RowSet.of(condition);
    if (set !== undefined) return set.operands.some((operand) => propagatesNullFrom(operand, uids));
    const [inner] = condition.args;
    if (condition.name === 'not' && inner?.kind === 'call' && inner.name === 'is null') {
      return inner.args.some((arg) => propagatesNullFrom(arg, uids));
    }
    if (condition.name === 'is not null') return condition.args.some((arg) => propagatesNullFrom(arg, uids));
  }
  return propagatesNullFrom(condition, uids);
}
