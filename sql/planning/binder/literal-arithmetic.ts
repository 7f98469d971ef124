/** Evaluates computations over literals while a statement is bound, because some result types depend on them. */

import { type Datum, type Expression, functionTraits, tryEvaluate } from '../../../engine/index.ts';
import { PLAIN_EVALUATION } from '../../statement/sessionless-evaluation.ts';

/** Computing a string or a document could take long. */
const SMALL_CLASSES: ReadonlySet<string> = new Set(['int', 'decimal', 'real', 'null', 'datetime', 'time']);

function isOverLiterals(expression: Expression): boolean {
  if (expression.kind !== 'call') return expression.kind === 'constant';
  const { volatility, duration } = functionTraits(expression.name);
  const isCheap = duration === 'short' && (SMALL_CLASSES.has(expression.type.class) || expression.name === 'cast');
  return isCheap && volatility === 'immutable' && expression.args.every(isOverLiterals);
}

/** Returns undefined if the expression has other operands, or if it fails. */
export function evaluateNumber(expression: Expression): Datum | undefined {
  return isOverLiterals(expression) ? tryEvaluate(expression, PLAIN_EVALUATION) : undefined;
}
