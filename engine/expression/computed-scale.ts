/**
 * Handles the extra precision of intermediate DECIMAL results. As in MySQL, a quotient has more fraction digits than
 * its type declares (see `types/decimal-division.ts`).
 *
 * Arithmetic, comparisons, casts to numbers and assignments use all of those digits. The value is rounded to its
 * declared scale when it is converted to text, and wherever MySQL would write it to a temporary table or a sort key.
 * `FieldType.computedScale` marks the expressions that may have extra digits.
 */

import { MAX_DECIMAL_SCALE } from '../types/decimal.ts';
import { quotientScale } from '../types/decimal-division.ts';
import { computedScaleOf, type FieldType, withoutComputedScale } from '../types/field-type.ts';
import { type CallExpression, callOf, type Expression } from './expression.ts';
import { bigintType, withNullable } from './result-types.ts';

/** The functions whose result has the fraction digits of one of their arguments. */
const SCALE_PRESERVING_FUNCTIONS: ReadonlySet<string> = new Set([
  '+',
  '-',
  '%',
  'unary -',
  'abs',
  'if',
  'case',
  'ifnull',
  'coalesce',
  'nullif',
  'greatest',
  'least',
]);

/** Operators that round their result themselves if their type has no computed scale. Unlike ROUND, they run in the coprocessor. */
const SELF_ROUNDING_OPERATORS: ReadonlySet<string> = new Set(['+', '-', '*', '/']);

export function hasComputedScale({ type }: Pick<Expression, 'type'>): boolean {
  return type.computedScale !== undefined;
}

/** Returns `type` for values with up to `digits` fraction digits. */
export function withComputedScale(type: FieldType, digits: number): FieldType {
  const computedScale = Math.min(digits, MAX_DECIMAL_SCALE);
  return computedScale > type.scale ? { ...type, computedScale } : withoutComputedScale(type);
}

/** Returns the type of a quotient whose declared type is `type`. */
export function quotientType(type: FieldType, dividend: FieldType, divisorScale: number): FieldType {
  const increment = Math.max(type.scale - dividend.scale, 0);
  return withComputedScale(type, quotientScale(computedScaleOf(dividend), divisorScale, increment));
}

/** Derives the computed scale of a call that was just resolved from the types of its arguments. */
export function deriveComputedScale(expression: Expression): Expression {
  if (expression.kind !== 'call' || expression.type.class !== 'decimal') return expression;
  const type = derivedType(expression);
  return type === expression.type ? expression : { ...expression, type };
}

function derivedType({ name, args, type }: CallExpression): FieldType {
  if (name === '/') return quotientType(type, args[0]!.type, computedScaleOf(args[1]!.type));
  if (!args.some(hasComputedScale)) return type;
  const scales = args.map((arg) => (arg.type.class === 'decimal' ? computedScaleOf(arg.type) : 0));
  if (name === '*') return withComputedScale(type, scales[0]! + scales[1]!);
  if (!SCALE_PRESERVING_FUNCTIONS.has(name)) return type;
  return withComputedScale(
    type,
    scales.reduce((most, scale) => Math.max(most, scale)),
  );
}

/** Rounds the extra digits of an expression away. Other expressions are returned as they are. */
export function roundedToDeclaredScale(expression: Expression): Expression {
  if (!hasComputedScale(expression)) return expression;
  const type = withoutComputedScale(expression.type);
  if (expression.kind === 'call' && SELF_ROUNDING_OPERATORS.has(expression.name)) return { ...expression, type };
  const digits: Expression = { kind: 'constant', value: type.scale, type: withNullable(bigintType(), false) };
  return callOf('round', [expression, digits], type);
}
