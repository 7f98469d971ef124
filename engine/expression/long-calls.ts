/** Detects expressions that may be too slow, or whose results may be too large, to evaluate for a whole batch at once. */

import { type FieldType, isStringOrBytes } from '../types/field-type.ts';
import { TARGET_BATCH_BYTES } from '../vector/row-store.ts';
import type { CallExpression, Expression } from './expression.ts';
import { functionTraits } from './registry.ts';

/** An expression counts as slow if its calls have more operands than this in total. */
const SLOW_OPERAND_COUNT = 1000;
/** The length in characters from which a value is slow to process. */
const SLOW_VALUE_LENGTH = 16_383;
/** A batch is never split for results of up to this many characters per row. */
const SHORT_RESULT_LENGTH = 256;

/** Constant subexpressions are computed only once, so they do not count. */
export function mayTakeLong(expression: Expression): boolean {
  let operands = 0;
  let isSlow = false;
  const readsRow = (part: Expression): boolean => {
    if (part.kind !== 'call') return part.kind === 'column';
    let reads = false;
    for (const arg of part.args) reads = readsRow(arg) || reads;
    if (!reads) return false;
    // An IN list is a single hash lookup.
    operands += part.name === 'in' || part.name === 'row in' ? 1 : part.args.length;
    isSlow ||=
      operands > SLOW_OPERAND_COUNT ||
      functionTraits(part.name).duration === 'pattern' ||
      part.args.some(mayBeLongValue) ||
      expandsToLongValue(part);
    return true;
  };
  readsRow(expression);
  return isSlow;
}

/** Returns the number of rows for which the results fill a batch, or undefined if any batch is small enough. */
export function maxBatchRowsFor(expressions: readonly Expression[]): number | undefined {
  const length = expressions.reduce((sum, expression) => sum + resultLength(expression), 0);
  return length <= SHORT_RESULT_LENGTH ? undefined : Math.ceil(TARGET_BATCH_BYTES / length);
}

/** Estimates the length of a computed value. Column values do not count, because the input batch already holds them. */
function resultLength(expression: Expression): number {
  if (expression.kind !== 'call') return 0;
  const { type, args } = expression;
  if (!allowsLongValues(type)) return isStringOrBytes(type) ? type.length : 0;
  // The declared length of TEXT or JSON says little about the values.
  if (expandsToLongValue(expression)) return SLOW_VALUE_LENGTH;
  return args.reduce((sum, arg) => sum + resultLength(arg), 0);
}

/** Returns true for functions like REPEAT, which turn a batch of short values into one of long values. */
function expandsToLongValue(call: CallExpression): boolean {
  return call.type.class !== 'json' && mayBeLongValue(call) && !call.args.some(({ type }) => allowsLongValues(type));
}

/** Column values do not count, because the size of a batch is limited in bytes. */
function mayBeLongValue(expression: Expression): boolean {
  if (expression.kind === 'column') return false;
  if (expression.kind === 'call' && expression.name === 'cast') return expression.args.some(mayBeLongValue);
  return allowsLongValues(expression.type);
}

function allowsLongValues(type: FieldType): boolean {
  if (type.class === 'json') return true;
  return isStringOrBytes(type) && (type.length < 0 || type.length >= SLOW_VALUE_LENGTH);
}
