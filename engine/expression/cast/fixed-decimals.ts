/**
 * Comparisons of floating-point values with a fixed number of decimals, such as DOUBLE(8,2) and the results computed
 * from it. MySQL takes two such values for equal if they differ by less than half a unit of the last decimal. Shoal
 * rounds the operands instead where that has the same effect, so that joins can hash them and indexes stay usable.
 */

import { maxOf } from '../../../base/index.ts';
import { correctlyRoundedPower } from '../../types/power.ts';
import { callOf, type Expression, isAnyNullable } from '../expression.ts';
import { isNumeric } from '../functions/type-groups.ts';
import { binaryCollation, doubleType, NOT_FIXED_DECIMALS, withNullable } from '../result-types.ts';
import { type Converter, castDefinition } from './cast.ts';
import { castTo, conversionNode } from './implicit-cast.ts';
import { isPlaceholder } from './operand-cast.ts';

const FUNCTION_NAME = 'in fixed digits';

/**
 * Returns the operands to compare, or undefined if all digits count. Outside the comparison operators (`isOperator`),
 * only a FLOAT in BETWEEN or CASE is rounded.
 */
export function fixedDecimalOperands(
  args: readonly Expression[],
  operator: string,
  isOperator: boolean,
): Expression[] | undefined {
  const hasFloat = args.some(({ type }) => type.name === 'float' && type.scale < NOT_FIXED_DECIMALS);
  if (!isOperator && (!hasFloat || operator === ' IN ')) return undefined;
  const digits = commonDecimals(args, hasFloat);
  if (digits >= NOT_FIXED_DECIMALS) return undefined;
  const round = (value: Expression): Expression => conversionNode(FUNCTION_NAME, value, doubleType(digits));
  const reals = args.map((arg) => castTo(arg, 'real', binaryCollation));
  if (!isOperator || operator === '<=>' || !args.every(hasProductOrQuotient))
    return reals.map((real, i) => (isRounded(args[i]!, digits) ? real : round(real)));
  // Two values that are close to each other may lie on both sides of a rounding boundary.
  const difference = callOf('-', reals, withNullable(doubleType(), isAnyNullable(args)));
  return [round(difference), { kind: 'constant', value: 0, type: withNullable(doubleType(digits), false) }];
}

/** A placeholder takes the decimals of a FLOAT, which could otherwise equal hardly any of its values. */
function commonDecimals(args: readonly Expression[], hasFloat: boolean): number {
  const decimals = args.map((arg) => {
    if (hasFloat && isPlaceholder(arg)) return 0;
    return isNumeric(arg.type.class) ? arg.type.scale : NOT_FIXED_DECIMALS;
  });
  return maxOf(decimals);
}

function isRounded(value: Expression, digits: number): boolean {
  const { type } = value;
  if (type.class === 'decimal') return value.kind !== 'call' && type.scale <= digits;
  // The values in a DOUBLE column have no more decimals than its type.
  return type.class === 'int' || (value.kind === 'column' && value.isStored === true && type.name === 'double');
}

function hasProductOrQuotient(value: Expression): boolean {
  return value.kind === 'call' && (value.name === '*' || value.name === '/' || value.args.some(hasProductOrQuotient));
}

/** From here on, the error of scaling a double is no longer small against the unit that it is rounded to. */
const MAX_SCALED_VALUE = 2 ** 50;

export const fixedDecimalsFunction = castDefinition(FUNCTION_NAME, (call): Converter => {
  const power = correctlyRoundedPower(10, call.type.scale);
  return (_context, value) => {
    const scaled = Math.abs(value as number) * power;
    if (scaled >= MAX_SCALED_VALUE) return value;
    const rounded = Math.round(scaled) / power;
    return (value as number) < 0 ? 0 - rounded : rounded;
  };
});
