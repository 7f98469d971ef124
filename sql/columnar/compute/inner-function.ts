/**
 * Functions of functions of a text: what SUBSTRING(phone, 1, 2) IN ('13', …) makes of a phone depends on two characters of it.
 * These are made for each text; what becomes of them is computed once and remembered.
 */

import {
  compileExpression,
  countWarnings,
  type Datum,
  type EvaluationContext,
  type Expression,
} from '../../../engine/index.ts';
import { rewrite } from '../../plan/expressions.ts';
import { isFixed } from './fixed.ts';

/** Where there are more different values, remembering them does not pay. */
const MAX_VALUES = 4096;

interface Nested {
  readonly inner: Expression;
  /** The same over column 0, which holds the value of `inner`. */
  readonly outer: Expression;
}

/** Undefined where the innermost function that has a column is all there is, or answers no text. */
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

/** What a pure function of one text comes to, as `convert` writes it. Undefined where there is nothing to remember. */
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
    // What warns does so each time.
    if (count() === before && known.size < MAX_VALUES) known.set(value, answer);
    return answer;
  };
}
