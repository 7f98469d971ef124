/**
 * The arithmetic operators: + − * / DIV % and unary minus. Integer arithmetic is exact in 64 bits, and overflow raises
 * error 1690. It computes with doubles and falls back to bigint only when a result is not a safe integer.
 */

import { sqlErrors } from '../../errors/sql-errors.ts';
import { canonicalInt, INT64_MAX, INT64_MIN, type Int, UINT64_MAX } from '../../types/datum.ts';
import { type Decimal, MAX_DECIMAL_SCALE } from '../../types/decimal.ts';
import { divideDecimals } from '../../types/decimal-division.ts';
import { type FieldType, paddedScaleOf } from '../../types/field-type.ts';
import { castTo } from '../cast/implicit-cast.ts';
import { isPlaceholder, isRuntimeConstant } from '../cast/operand-cast.ts';
import type { BinaryScalar } from '../compiled-node.ts';
import { hasComputedScale } from '../computed-scale.ts';
import {
  type FunctionDefinition,
  identityFunction,
  immutableBinary,
  immutableUnary,
  type ResolveOptions,
} from '../definition.ts';
import { divisionByZero, reportTruncated } from '../diagnostics.ts';
import type { EvaluationContext } from '../evaluation-context.ts';
import { type CallExpression, callOf, type Expression, isHexLiteral } from '../expression.ts';
import { printInMessage } from '../print.ts';
import {
  asDouble,
  bigintType,
  binaryCollation,
  decimalType,
  doubleType,
  textLength,
  withNullable,
} from '../result-types.ts';
import {
  type ArithmeticOperator,
  arithmeticType,
  commonNumericClass,
  type NumericClass,
  numericClassOf,
  precisionOf,
  unaryClassOf,
} from './arithmetic-types.ts';

export function castNumeric(expression: Expression, to: NumericClass): Expression {
  return castTo(expression, to, binaryCollation);
}

/** Returns the type of a sign change. `converted` is the operand as a number. */
export function unaryTypeOf(operand: Expression, converted: Expression): FieldType {
  return isHexLiteral(operand) ? doubleType(0) : asDouble(converted.type);
}

function intOutOfRange(context: EvaluationContext, call: CallExpression): never {
  throw sqlErrors.dataOutOfRange(call.type.unsigned ? 'BIGINT UNSIGNED' : 'BIGINT', printInMessage(context, call));
}

/** Returns an exact result if it fits the call's integer type, and otherwise throws error 1690. */
export function checkedInt(context: EvaluationContext, call: CallExpression, value: bigint): Int {
  return isInIntRange(call, value) ? canonicalInt(value) : intOutOfRange(context, call);
}

function isInIntRange({ type: { unsigned } }: CallExpression, value: bigint): boolean {
  return value <= (unsigned ? UINT64_MAX : INT64_MAX) && value >= (unsigned ? 0n : INT64_MIN);
}

export function checkedReal(context: EvaluationContext, call: CallExpression, value: number): number {
  if (!Number.isFinite(value)) throw sqlErrors.dataOutOfRange('DOUBLE', printInMessage(context, call));
  return value;
}

/** The maximum number of integer digits in an intermediate result in MySQL. Columns hold fewer. */
const MAX_INTERMEDIATE_DECIMAL_DIGITS = 81;

function checkedDecimal(context: EvaluationContext, call: CallExpression, value: Decimal): Decimal {
  if (typeof value.coefficient === 'bigint' && value.integerDigits > MAX_INTERMEDIATE_DECIMAL_DIGITS)
    throw sqlErrors.dataOutOfRange('DECIMAL', printInMessage(context, call));
  return value;
}

function defineArithmetic(name: ArithmeticOperator, bind: (call: CallExpression) => BinaryScalar): FunctionDefinition {
  return immutableBinary(name, { resolve: (args, options) => resolveArithmetic(name, args, options), bind });
}

function resolveArithmetic(name: ArithmeticOperator, args: readonly Expression[], options: ResolveOptions): Expression {
  const [left, right] = args as [Expression, Expression];
  const leftClass = numericClassOf(left);
  const rightClass = numericClassOf(right);
  let meeting = commonNumericClass(leftClass, rightClass);
  if (name === '/' && meeting === 'int') meeting = 'decimal';
  let type = arithmeticType(name, operandType(left), operandType(right), meeting, options.divPrecisionIncrement);
  if (name === '-' && options.sqlMode.noUnsignedSubtraction && type.class === 'int') type = bigintType();
  const nullable = left.type.nullable || right.type.nullable || name === '/' || name === '%';
  return callOf(name, [castNumeric(left, meeting), castNumeric(right, meeting)], withNullable(type, nullable));
}

/** Only YEAR columns and choices among them are unsigned. A difference between computed years may be negative. */
function isComputedYear(expression: Expression): boolean {
  if (expression.kind !== 'call' || expression.type.name !== 'year') return false;
  const isChoice = /^(if|ifnull|nullif|coalesce|case|greatest|least)$/.test(expression.name);
  return !isChoice || expression.args.some(isComputedYear);
}

function operandType(expression: Expression) {
  if (isComputedYear(expression)) return { ...expression.type, unsigned: false };
  if (expression.kind !== 'constant' || expression.isHexLiteral !== true) return expression.type;
  return bigintType(expression.isBitLiteral !== true);
}

/** An operator on each representation of numbers. */
interface Operation {
  readonly double: (x: number, y: number) => number;
  readonly bigint: (x: bigint, y: bigint) => bigint;
  readonly decimal: (x: Decimal, y: Decimal) => Decimal;
}

/** Uses doubles while the result is a safe integer in the range of the type, and bigints otherwise. */
function intOperation(call: CallExpression, { double, bigint }: Operation): BinaryScalar {
  const lowest = call.type.unsigned ? 0 : Number.MIN_SAFE_INTEGER;
  return (context, x: Int, y: Int) => {
    if (typeof x === 'number' && typeof y === 'number') {
      // Adding 0 turns −0 into 0.
      const z = double(x, y) + 0;
      if (z <= Number.MAX_SAFE_INTEGER && z >= lowest) return z;
    }
    return checkedInt(context, call, bigint(BigInt(x), BigInt(y)));
  };
}

function defineOperation(name: ArithmeticOperator, operation: Operation): FunctionDefinition {
  const { double, decimal } = operation;
  return defineArithmetic(name, (call) => {
    if (call.type.class === 'int') return intOperation(call, operation);
    if (call.type.class === 'real') return (context, x: number, y: number) => checkedReal(context, call, double(x, y));
    const scale = paddedScaleOf(call.type);
    const isRounded = !hasComputedScale(call) && call.args.some(hasComputedScale);
    return (context, x: Decimal, y: Decimal) => {
      const z = checkedDecimal(context, call, decimal(x, y));
      return z.scale < scale || isRounded ? z.round(scale) : z;
    };
  });
}

const plus = defineOperation('+', { double: (x, y) => x + y, bigint: (x, y) => x + y, decimal: (x, y) => x.add(y) });
const minus = defineOperation('-', { double: (x, y) => x - y, bigint: (x, y) => x - y, decimal: (x, y) => x.sub(y) });
const times = defineOperation('*', { double: (x, y) => x * y, bigint: (x, y) => x * y, decimal: (x, y) => x.mul(y) });

const divide = defineArithmetic('/', (call) => {
  if (call.type.class === 'real') {
    return (context, x: number, y: number) => (y === 0 ? divisionByZero(context) : checkedReal(context, call, x / y));
  }
  const declared = call.type.scale - precisionOf(call.args[0]!.type).scale;
  // A parameter or a user variable is declared with the maximum scale, but its value may have no fraction at all.
  const increment = call.type.scale === MAX_DECIMAL_SCALE ? Math.max(declared, 1) : declared;
  return (context, x: Decimal, y: Decimal) => {
    if (y.coefficient === 0) return divisionByZero(context);
    return checkedDecimal(context, call, divideDecimals(x, y, call.type, Math.max(increment, 0)));
  };
});

const modulo = defineArithmetic('%', (call) => {
  switch (call.type.class) {
    case 'int':
      return (context, x: Int, y: Int) => {
        if (y === 0) return divisionByZero(context);
        if (typeof x === 'number' && typeof y === 'number') return (x % y) + 0;
        return canonicalInt(BigInt(x) % BigInt(y));
      };
    case 'real':
      return (context, x: number, y: number) => (y === 0 ? divisionByZero(context) : x % y);
    default:
      return (context, x: Decimal, y: Decimal) => {
        const rest = x.mod(y);
        if (rest === undefined) return divisionByZero(context);
        return rest.scale < paddedScaleOf(call.type) ? rest.round(call.type.scale) : rest;
      };
  }
});

/** Returns the display length of the integer part. */
function quotientLength(type: FieldType): number {
  return type.class === 'decimal' ? type.length - type.scale + (type.unsigned ? 0 : 1) : textLength(type);
}

const integerDivide = immutableBinary('div', {
  resolve: ([left, right]) => {
    const bothInts = numericClassOf(left) === 'int' && numericClassOf(right) === 'int';
    const to: NumericClass = bothInts ? 'int' : 'decimal';
    const type = bigintType(
      operandType(left).unsigned || operandType(right).unsigned,
      quotientLength(operandType(left)),
    );
    return callOf('div', [castNumeric(left, to), castNumeric(right, to)], type);
  },
  bind: (call) => {
    if (call.args[0]!.type.class === 'int') {
      return (context, x: Int, y: Int) => {
        if (y === 0) return divisionByZero(context);
        if (typeof x === 'number' && typeof y === 'number') {
          const quotient = Math.trunc(x / y) + 0;
          const exact = Math.abs(x) < 2 ** 52 ? quotient : (x - (x % y)) / y + 0;
          return exact < 0 && call.type.unsigned ? intOutOfRange(context, call) : exact;
        }
        return checkedInt(context, call, BigInt(x) / BigInt(y));
      };
    }
    return (context, x: Decimal, y: Decimal) => {
      const quotient = x.intDiv(y);
      if (quotient === undefined) return divisionByZero(context);
      if (isInIntRange(call, quotient)) return canonicalInt(quotient);
      // As in MySQL, a strict write fails with this message instead of the overflow.
      reportTruncated(context, 'DECIMAL', String(quotient));
      return intOutOfRange(context, call);
    };
  },
});

/** Returns true for a constant whose negation may not fit a BIGINT. A parameter's value is not known yet. */
function exceedsBigint(expression: Expression, options: ResolveOptions): boolean {
  // A variable of a stored program overflows, like a column.
  if (expression.kind === 'parameter') return expression.type.unsigned && isPlaceholder(expression);
  if (expression.kind === 'constant') return expression.value === INT64_MIN;
  if (expression.kind !== 'call' || !isRuntimeConstant(expression)) return false;
  const value = options.evaluateNumber?.(expression);
  if (value === undefined) return likelySetsSignBit(expression, options);
  return typeof value === 'bigint' && (value > INT64_MAX || value === INT64_MIN);
}

/** For a constant that needs a session. An operand whose value is unknown counts as a small positive number. */
function likelySetsSignBit({ name, args }: CallExpression, options: ResolveOptions): boolean {
  const hasSignBit = (arg: Expression): boolean =>
    Number(options.evaluateNumber?.(arg)) < 0 || exceedsBigint(arg, options);
  return name === '~' || ((name === '|' || name === '^') && args.some(hasSignBit));
}

const negate = immutableUnary('unary -', {
  resolve: (arg, options) => {
    const meeting = unaryClassOf(arg);
    const { nullable } = arg.type;
    const call = (to: NumericClass, type: Expression['type']): Expression =>
      callOf('unary -', [castNumeric(arg, to)], withNullable(type, nullable));
    if (arg.kind === 'constant' && meeting === 'int' && typeof arg.value === 'bigint' && arg.value > -INT64_MIN) {
      return call('decimal', decimalType(20, 0));
    }
    if (meeting === 'int' && exceedsBigint(arg, options)) return call('decimal', decimalType(21, 0));
    if (meeting === 'int') {
      const { length } = arg.type;
      return call('int', bigintType(false, length > 0 ? length + (arg.type.unsigned ? 1 : 0) : 20));
    }
    if (meeting === 'real') return call('real', unaryTypeOf(arg, castNumeric(arg, 'real')));
    const { integer, scale } = precisionOf(arg.type);
    return call('decimal', decimalType(integer + scale, scale));
  },
  bind: (call) => {
    switch (call.type.class) {
      case 'int':
        return (context, x: Int) => (typeof x === 'number' ? 0 - x : checkedInt(context, call, -x));
      case 'real':
        return (_context, x: number) => -x;
      default:
        return (_context, x: Decimal) => x.negate();
    }
  },
});

export const arithmeticFunctions: readonly FunctionDefinition[] = [
  plus,
  minus,
  times,
  divide,
  integerDivide,
  modulo,
  negate,
  identityFunction('unary +'),
  { ...modulo, name: 'mod' },
];
