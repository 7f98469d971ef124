/** Result type inference for the arithmetic operators, following MySQL's Item_num_op and related classes. */

import type { FieldType } from '../../types/field-type.ts';
import { type Expression, isHexLiteral } from '../expression.ts';
import { bigintType, decimalType, doubleType, NOT_FIXED_DECIMALS } from '../result-types.ts';
import { isNumeric, isTemporal } from './type-groups.ts';

export type NumericClass = 'int' | 'real' | 'decimal';

const DATE_ADD_FUNCTIONS = new Set(['date_add', 'date_sub', 'adddate', 'subdate']);
const TIME_ADD_FUNCTIONS = new Set(['addtime', 'subtime']);

/**
 * Returns true for a sum like '2020-02-29' + INTERVAL 1 DAY. It has a string type, but acts as a date in a temporal
 * context.
 */
export function isDateAddOrSub(expression: Expression): boolean {
  return expression.kind === 'call' && DATE_ADD_FUNCTIONS.has(expression.name) && expression.type.class === 'string';
}

/** Returns true for ADDTIME and SUBTIME of a string. The result is a string that holds a time or a date. */
export function isTimeAddOrSub(expression: Expression): boolean {
  return expression.kind === 'call' && TIME_ADD_FUNCTIONS.has(expression.name) && expression.type.class === 'string';
}

/** Returns true for a string-typed sum that acts as a date or time in a numeric context. */
export function isTemporalAddOrSub(expression: Expression): boolean {
  return isTimeAddOrSub(expression) || isDateAddOrSub(expression);
}

/** Returns the class that a value has in arithmetic. Strings, JSON, ENUM and SET act as DOUBLE. */
export function numericClassOf(expression: Expression): NumericClass {
  const { type } = expression;
  switch (type.class) {
    case 'int':
    case 'real':
    case 'decimal':
      return type.class;
    case 'datetime':
    case 'time':
      return type.scale > 0 ? 'decimal' : 'int';
    case 'bytes':
      return isHexLiteral(expression) ? 'int' : 'real';
    default:
      return 'real';
  }
}

/** As in MySQL, a hexadecimal literal is an integer only beside another operand. */
export function unaryClassOf(expression: Expression): NumericClass {
  return isHexLiteral(expression) ? 'real' : numericClassOf(expression);
}

/** Returns the class to which both operands are converted. */
export function commonNumericClass(left: NumericClass, right: NumericClass): NumericClass {
  if (left === 'real' || right === 'real') return 'real';
  return left === 'decimal' || right === 'decimal' ? 'decimal' : 'int';
}

/** Returns the integer and fraction digits of a numeric or temporal type as a DECIMAL. */
export function precisionOf(type: FieldType): { readonly integer: number; readonly scale: number } {
  switch (type.class) {
    case 'decimal':
      return { integer: Math.max(type.length - type.scale, 0), scale: type.scale };
    case 'int':
      return { integer: integerDigits(type), scale: 0 };
    case 'datetime':
      return { integer: type.name === 'date' ? 8 : 14, scale: type.scale };
    case 'time':
      return { integer: 7, scale: type.scale };
    default:
      return { integer: 20, scale: 0 };
  }
}

const INTEGER_DIGITS: Readonly<Record<string, number>> = { tinyint: 3, smallint: 5, int: 10, year: 4 };

function integerDigits({ name, length, unsigned }: FieldType): number {
  if (name === 'mediumint') return unsigned ? 8 : 7;
  if (name === 'bit') return Math.ceil((length * 30103) / 100000) + 1;
  const most = unsigned ? 20 : 19;
  // The display length of a signed type includes the sign.
  return INTEGER_DIGITS[name] ?? (length > 0 ? Math.min(Math.max(length - (unsigned ? 0 : 1), 1), most) : most);
}

function cappedDecimalType(integer: number, scale: number, unsigned: boolean): FieldType {
  const digits = Math.min(scale, 30);
  return decimalType(Math.min(integer + digits, 65), digits, unsigned);
}

/**
 * Returns the scale of a DOUBLE result, which is NOT_FIXED_DECIMALS unless both operands have a fixed scale. NULL has scale 0.
 */
function realScale(operator: ArithmeticOperator, left: FieldType, right: FieldType, increment: number): number {
  const a = declaredDecimals(left);
  const b = declaredDecimals(right);
  if (a === NOT_FIXED_DECIMALS || b === NOT_FIXED_DECIMALS) return NOT_FIXED_DECIMALS;
  const digits = Math.max(a, b) + (operator === '/' ? increment : 0);
  return Math.min(digits, NOT_FIXED_DECIMALS);
}

function declaredDecimals(type: FieldType): number {
  if (type.class === 'null') return 0;
  return isNumeric(type.class) || isTemporal(type.class) ? type.scale : NOT_FIXED_DECIMALS;
}

export type ArithmeticOperator = '+' | '-' | '*' | '/' | '%';

/** Returns the type of `left operator right` when both operands are converted to the class `meeting`. */
export function arithmeticType(
  operator: ArithmeticOperator,
  left: FieldType,
  right: FieldType,
  meeting: NumericClass,
  divPrecisionIncrement: number,
): FieldType {
  if (meeting === 'real') return doubleType(realScale(operator, left, right, divPrecisionIncrement));
  const unsigned = operator === '%' ? left.unsigned : left.unsigned || right.unsigned;
  const a = precisionOf(left);
  const b = precisionOf(right);
  if (meeting === 'int' && operator !== '/') {
    const widest = Math.max(a.integer, b.integer);
    const digits = operator === '*' ? a.integer + b.integer : operator === '%' ? widest : widest + 1;
    return { ...bigintType(unsigned), length: digits + (unsigned ? 0 : 1) };
  }
  const bothUnsigned = left.unsigned && right.unsigned;
  switch (operator) {
    case '+':
    case '-':
      return cappedDecimalType(
        Math.max(a.integer, b.integer) + 1,
        Math.max(a.scale, b.scale),
        bothUnsigned && operator === '+',
      );
    case '*':
      return cappedDecimalType(a.integer + b.integer, a.scale + b.scale, bothUnsigned);
    case '/':
      return cappedDecimalType(a.integer + b.scale, a.scale + divPrecisionIncrement, bothUnsigned);
    case '%':
      return cappedDecimalType(Math.max(a.integer, b.integer), Math.max(a.scale, b.scale), left.unsigned);
  }
}
