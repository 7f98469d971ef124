/** Expands row comparisons into item comparisons, following MySQL's rules. */

import { type Expression, sqlErrors } from '../../../engine/index.ts';
import { nestingTooDeep } from '../../../parser/index.ts';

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
    conjunction(
      binder,
      left.map((_, i) => pair(i, op)),
    );
  if (operator === '=' || operator === '<=>') return every(operator);
  if (operator === '<>') return binder.call('not', [every('=')]);
  // Each item adds two levels to the expression.
  if (left.length > MAX_ORDERED_ROW_ITEMS) throw nestingTooDeep();
  const strict = operator.startsWith('<') ? '<' : '>';
  let result = pair(left.length - 1, operator);
  for (let i = left.length - 2; i >= 0; i--) {
    result = binder.call('or', [pair(i, strict), binder.call('and', [pair(i, '='), result])]);
  }
  return result;
}

const MAX_ORDERED_ROW_ITEMS = 500;
/** A longer conjunction is a balanced tree, so that it stays shallow. */
const MAX_CHAINED_PARTS = 64;

function conjunction(binder: CallBinder, parts: readonly Expression[]): Expression {
  if (parts.length <= MAX_CHAINED_PARTS) return parts.reduce((all, part) => binder.call('and', [all, part]));
  const middle = parts.length >> 1;
  return binder.call('and', [conjunction(binder, parts.slice(0, middle)), conjunction(binder, parts.slice(middle))]);
}
