/**
 * Handles the extra precision of intermediate DECIMAL results. As in MySQL, a quotient has more fraction digits than
 * its type declares (see `types/decimal-division.ts`).
 *
 * Arithmetic, comparisons, casts to numbers and assignments use all of those digits. The value is rounded to its
 * declared scale when it is converted to text, and wherever MySQL would write it to a temporary table or a sort key.
 * `FieldType.computedScale` marks the expressions that may have extra digits.
 *
 * It also marks those that may have fewer. A parameter or user variable is declared with the maximum scale, and what is computed from it
 * is padded to that scale only where extra digits would be rounded away.
 */

import { MAX_DECIMAL_SCALE } from '../types/decimal.ts';
import { quotientScale } from '../types/decimal-division.ts';
import { computedScaleOf, type FieldType, withoutComputedScale } from '../types/field-type.ts';
import { isVariable } from './cast/operand-cast.ts';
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

/** The functions that show the digits of the argument that they return. */
const DIGIT_KEEPING_FUNCTIONS: ReadonlySet<string> = new Set(['if', 'case', 'nullif']);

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

/** Returns whether the expression has the maximum scale, although its values may have fewer digits. */
function isUnpadded(expression: Expression): boolean {
  if (expression.type.class !== 'decimal' || expression.type.scale < MAX_DECIMAL_SCALE) return false;
  if (hasComputedScale(expression)) return true;
  if (expression.kind !== 'call') return isVariable(expression) && expression.kind === 'constant';
  return (
    expression.name === 'to decimal' ||
    (DIGIT_KEEPING_FUNCTIONS.has(expression.name) && expression.args.some(isUnpadded))
  );
}

function derivedType({ name, args, type }: CallExpression): FieldType {
  const isComputed = SELF_ROUNDING_OPERATORS.has(name) || SCALE_PRESERVING_FUNCTIONS.has(name);
  if (isComputed && type.scale === MAX_DECIMAL_SCALE && args.some(isUnpadded)) {
    const showsOwnDigits = DIGIT_KEEPING_FUNCTIONS.has(name) && !args.some(hasComputedScale);
    return showsOwnDigits ? type : { ...type, computedScale: MAX_DECIMAL_SCALE };
  }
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
