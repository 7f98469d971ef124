/** Which expressions may take so long for one row that a whole batch is too much to compute without a pause. */

import type { FieldType } from '../types/field-type.ts';
import type { CallExpression, Expression } from './expression.ts';
import { functionTraits } from './registry.ts';

/** Of all calls in an expression that is slow by its width. */
const MANY_OPERANDS = 1000;
/** Characters of a value that is slow to go through. */
const LONG_VALUE = 16_383;

/** What is the same for all rows is computed once, and does not count. */
export function mayTakeLong(expression: Expression): boolean {
  let operands = 0;
  let isSlow = false;
  const readsRow = (part: Expression): boolean => {
    if (part.kind !== 'call') return part.kind === 'column';
    let reads = false;
    for (const arg of part.args) reads = readsRow(arg) || reads;
    if (!reads) return false;
    // The list of IN is a set.
    operands += part.name === 'in' ? 1 : part.args.length;
    isSlow ||=
      operands > MANY_OPERANDS ||
      functionTraits(part.name).duration === 'pattern' ||
      part.args.some(isLong) ||
      makesLong(part);
    return true;
  };
  readsRow(expression);
  return isSlow;
}

/** REPEAT and its like: a batch of short values would become one of long values. */
function makesLong(call: CallExpression): boolean {
  return call.type.class !== 'json' && isLong(call) && !call.args.some(({ type }) => isLongType(type));
}

/** Not so the values of a column, of which a batch holds only so many bytes. */
function isLong(expression: Expression): boolean {
  if (expression.kind === 'column') return false;
  if (expression.kind === 'call' && expression.name === 'cast') return expression.args.some(isLong);
  return isLongType(expression.type);
}

function isLongType(type: FieldType): boolean {
  if (type.class === 'json') return true;
  return (type.class === 'string' || type.class === 'bytes') && (type.length < 0 || type.length >= LONG_VALUE);
}
