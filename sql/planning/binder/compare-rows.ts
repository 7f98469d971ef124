/** Expands row comparisons into item comparisons, following MySQL's rules. */

import { type Expression, sqlErrors } from '../../../engine/index.ts';

export interface CallBinder {
  call(name: string, args: readonly Expression[]): Expression;
}

/** Compares two rows item by item under MySQL's rules for rows. */
export function compareItems(
  binder: CallBinder,
  operator: string,
  left: readonly Expression[],
  right: readonly Expression[],
): Expression {
  if (left.length !== right.length) throw sqlErrors.operandColumns(left.length);
  const pair = (i: number, op: string): Expression => binder.call(op, [left[i] as Expression, right[i] as Expression]);
  if (left.length === 1) return pair(0, operator);
  const every = (op: string): Expression =>
    left.map((_, i) => pair(i, op)).reduce((all, part) => binder.call('and', [all, part]));
  if (operator === '=' || operator === '<=>') return every(operator);
  if (operator === '<>') return binder.call('not', [every('=')]);
  const strict = operator.startsWith('<') ? '<' : '>';
  let result = pair(left.length - 1, operator);
  for (let i = left.length - 2; i >= 0; i--) {
    result = binder.call('or', [pair(i, strict), binder.call('and', [pair(i, '='), result])]);
  }
  return result;
}
