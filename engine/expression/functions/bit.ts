/** The bit operators | & ^ << >> ~ and BIT_COUNT. They work on BIGINT UNSIGNED, or bytewise on binary strings. */

import { sqlErrors } from '../../errors/sql-errors.ts';
import { canonicalInt, type Int } from '../../types/datum.ts';
import { castTo } from '../cast/implicit-cast.ts';
import { type FunctionDefinition, immutableBinary, immutableUnary } from '../definition.ts';
import { callOf, type Expression, isAnyNullable, isHexLiteral } from '../expression.ts';
import { bigintType, binaryCollation, bytesType, withNullable } from '../result-types.ts';

function unsigned64(value: Int): bigint {
  return BigInt.asUintN(64, BigInt(value));
}

/** Returns true for a binary string other than a hex literal. */
function isByteOperand(expression: Expression): boolean {
  return expression.type.class === 'bytes' && !isHexLiteral(expression);
}

/** A hex literal is treated as a binary string if the other operand is one, and otherwise as a number. */
export function areByteOperands(args: readonly Expression[]): boolean {
  return args.some(isByteOperand) && args.every((arg) => arg.type.class === 'bytes');
}

interface BitOperator {
  readonly name: string;
  readonly small: (x: number, y: number) => number;
  readonly large: (x: bigint, y: bigint) => bigint;
}

function integerEvaluator({ small, large }: BitOperator) {
  return (_context: unknown, x: Int, y: Int): Int => {
    if (typeof x === 'number' && typeof y === 'number' && x >= 0 && y >= 0 && x <= 0x7fff_ffff && y <= 0x7fff_ffff) {
      const result = small(x, y);
      if (result >= 0) return result;
    }
    return canonicalInt(BigInt.asUintN(64, large(unsigned64(x), unsigned64(y))));
  };
}

function toInts(args: readonly Expression[]): Expression[] {
  return args.map((arg) => castTo(arg, 'int', binaryCollation));
}

function defineBitFunction(
  operator: BitOperator,
  onBytes: (args: readonly Expression[]) => readonly Expression[] | undefined,
  bytes: (context: unknown, left: Uint8Array, right: never) => Uint8Array,
): FunctionDefinition {
  const { name } = operator;
  const ints = integerEvaluator(operator);
  return immutableBinary(name, {
    resolve: (args) => {
      const nullable = isAnyNullable(args);
      const operands = onBytes(args);
      if (operands === undefined) {
        return callOf(name, toInts(args), withNullable(bigintType(true, 21), nullable));
      }
      const type = bytesType(Math.max(...args.map((arg) => (arg.type.class === 'bytes' ? arg.type.length : 0))));
      return callOf(name, operands, withNullable(type, nullable));
    },
    bind: (call) => (call.type.class === 'bytes' ? bytes : ints),
  });
}

/** Defines one of the operators |, & and ^. */
function defineBinaryOperator(operator: BitOperator): FunctionDefinition {
  return defineBitFunction(
    operator,
    (args) => (areByteOperands(args) ? args : undefined),
    (_context, left, right: Uint8Array) => combineBytes(left, right, operator.small),
  );
}

/** Combines two binary strings bytewise. They must have the same length. */
export function combineBytes(
  left: Uint8Array,
  right: Uint8Array,
  operate: (x: number, y: number) => number,
): Uint8Array {
  if (left.length !== right.length) throw sqlErrors.invalidBitwiseOperandsSize();
  return left.map((byte, i) => operate(byte, right[i]!));
}

/** Defines << or >>, which preserve the length of a binary string. */
function shift(operator: BitOperator, sign: 1 | -1): FunctionDefinition {
  return defineBitFunction(
    operator,
    ([value, count]) => (isByteOperand(value!) ? [value!, castTo(count!, 'int', binaryCollation)] : undefined),
    (_context, bytes, count: Int) => shiftBytes(bytes, unsigned64(count), sign),
  );
}

function shiftBytes(bytes: Uint8Array, count: bigint, sign: 1 | -1): Uint8Array {
  const shifted = new Uint8Array(bytes.length);
  if (count >= BigInt(bytes.length * 8)) return shifted;
  const whole = Number(count >> 3n);
  const bits = Number(count & 7n);
  for (let i = 0; i < bytes.length; i++) {
    const near = bytes[i + sign * whole] ?? 0;
    const far = bytes[i + sign * (whole + 1)] ?? 0;
    shifted[i] = sign > 0 ? (near << bits) | (far >> (8 - bits)) : (near >> bits) | (far << (8 - bits));
  }
  return shifted;
}

const invert = immutableUnary('~', {
  quiet: true,
  resolve: (arg) => {
    if (isByteOperand(arg)) return callOf('~', [arg], arg.type);
    return callOf('~', toInts([arg]), withNullable(bigintType(true, 21), arg.type.nullable));
  },
  bind: (call) =>
    call.type.class === 'bytes'
      ? (_context, bytes: Uint8Array) => bytes.map((byte) => ~byte & 255)
      : (_context, x: Int) => canonicalInt(BigInt.asUintN(64, ~BigInt(x))),
});

const bitCount = immutableUnary('bit_count', {
  quiet: true,
  resolve: (arg) => {
    const type = withNullable(bigintType(false, 21), arg.type.nullable);
    return callOf('bit_count', isByteOperand(arg) ? [arg] : toInts([arg]), type);
  },
  bind: (call) =>
    call.args[0]!.type.class === 'bytes'
      ? (_context, bytes: Uint8Array) => bytes.reduce((count, byte) => count + countSetBits(BigInt(byte)), 0)
      : (_context, value: Int) => countSetBits(unsigned64(value)),
});

function countSetBits(value: bigint): number {
  let bits = value;
  let count = 0;
  while (bits !== 0n) {
    bits &= bits - 1n;
    count++;
  }
  return count;
}

function shiftCount(count: bigint): bigint {
  return count > 63n ? 64n : count;
}

export const bitFunctions: readonly FunctionDefinition[] = [
  defineBinaryOperator({ name: '|', small: (x, y) => x | y, large: (x, y) => x | y }),
  defineBinaryOperator({ name: '&', small: (x, y) => x & y, large: (x, y) => x & y }),
  defineBinaryOperator({ name: '^', small: (x, y) => x ^ y, large: (x, y) => x ^ y }),
  shift({ name: '<<', small: () => -1, large: (x, y) => x << shiftCount(y) }, 1),
  shift({ name: '>>', small: (x, y) => (y > 30 ? 0 : x >> y), large: (x, y) => x >> shiftCount(y) }, -1),
  invert,
  bitCount,
];
