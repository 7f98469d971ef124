/**
 * Memoization of nested string functions. `SUBSTRING(phone, 1, 2) IN ('13', …)` depends on only two characters of
 * `phone`. The inner function is evaluated for each string, and the outer result is cached for each distinct inner
 * value.
 */

import {
  compileExpression,
  countWarnings,
  type Datum,
  type EvaluationContext,
  type Expression,
} from '../../../../engine/index.ts';
import { rewrite } from '../../../planning/plan/expressions.ts';
import { isFixed } from '../fixed.ts';

/** With more distinct values than this, caching does not pay. */
const MAX_VALUES = 4096;

interface Nested {
  readonly inner: Expression;
  /** The whole expression, with `inner` replaced by column 0. */
  readonly outer: Expression;
}

/**
 * Splits the expression at the innermost function of a column. Returns undefined if that function is the whole
 * expression or does not return a string.
 */
function nestedIn(expression: Expression): Nested | undefined {
  let inner = expression;
  for (;;) {
    if (inner.kind !== 'call') return undefined;
    const [only, ...others] = inner.args.filter((arg) => !isFixed(arg));
    if (only === undefined || others.length > 0) return undefined;
    if (only.kind === 'column') break;
    inner = only;
  }
  const { type } = inner;
  if (inner === expression || type.class !== 'string') return undefined;
  const column: Expression = { kind: 'column', index: 0, type, name: '' };
  return { inner, outer: rewrite(expression, (node) => (node === inner ? column : undefined)) };
}

/**
 * Returns a memoized evaluator for a pure function of one string, with results encoded by `convert`. Returns undefined
 * if the expression has no suitable inner function.
 */
export function throughInnerFunction(
  expression: Expression,
  convert: (value: Datum) => number,
  base: EvaluationContext,
): ((row: readonly Datum[]) => number) | undefined {
  const nested = nestedIn(expression);
  if (nested === undefined) return undefined;
  const [inner, outer] = [compileExpression(nested.inner), compileExpression(nested.outer)];
  const { evaluation, count } = countWarnings(base);
  const known = new Map<Datum, number>();
  return (row) => {
    const value = inner.evaluateRow(row, base);
    const found = known.get(value);
    if (found !== undefined) return found;
    const before = count();
    const answer = convert(outer.evaluateRow([value], evaluation));
    // A result that raised a warning is not cached, so that it warns every time.
    if (count() === before && known.size < MAX_VALUES) known.set(value, answer);
    return answer;
  };
}
