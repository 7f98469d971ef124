/** The bit operators | & ^ << >> ~ and BIT_COUNT. They work on BIGINT UNSIGNED, or bytewise on binary strings. */

import { sqlErrors } from '../../errors/sql-errors.ts';
import { canonicalInt } from '../../types/datum.ts';
import { castTo } from '../cast/implicit-cast.ts';
import { vectorizeBinary, vectorizeUnary } from '../compiled-node.ts';
import type { FunctionDefinition } from '../definition.ts';
import type { Expression } from '../expression.ts';
import { IMMUTABLE } from '../function-traits.ts';
import { bigintType, binaryCollation, bytesType, withNullable } from '../result-types.ts';

type Int = number | bigint;

function unsigned64(value: Int): bigint {
  return BigInt.asUintN(64, BigInt(value));
}

/** Returns true for a binary string other than a hex literal. */
function isByteOperand(expression: Expression): boolean {
  return expression.type.class === 'bytes' && !(expression.kind === 'constant' && expression.isHexLiteral === true);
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
  return {
    name,
    minArgs: 2,
    maxArgs: 2,
    traits: IMMUTABLE,
    resolve: (args) => {
      const nullable = args.some((arg) => arg.type.nullable);
      const operands = onBytes(args);
      if (operands === undefined) {
        return { kind: 'call', name, args: toInts(args), type: withNullable(bigintType(true, 21), nullable) };
      }
      const type = bytesType(Math.max(...args.map((arg) => (arg.type.class === 'bytes' ? arg.type.length : 0))));
      return { kind: 'call', name, args: operands, type: withNullable(type, nullable) };
    },
    compile: (call, args) =>
      vectorizeBinary({ type: call.type, pure: true }, args[0]!, args[1]!, call.type.class === 'bytes' ? bytes : ints),
  };
}

/** Defines one of the operators |, & and ^. */
function defineBinaryOperator(operator: BitOperator, operate: (x: number, y: number) => number): FunctionDefinition {
  return defineBitFunction(
    operator,
    (args) => (areByteOperands(args) ? args : undefined),
    (_context, left, right: Uint8Array) => combineBytes(left, right, operate),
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

const invert: FunctionDefinition = {
  name: '~',
  minArgs: 1,
  maxArgs: 1,
  traits: IMMUTABLE,
  resolve: (args) => {
    const arg = args[0]!;
    if (isByteOperand(arg)) return { kind: 'call', name: '~', args, type: arg.type };
    const type = withNullable(bigintType(true, 21), arg.type.nullable);
    return { kind: 'call', name: '~', args: toInts(args), type };
  },
  compile: (call, args) => {
    const traits = { type: call.type, pure: true, quiet: true };
    if (call.type.class === 'bytes') {
      return vectorizeUnary(traits, args[0]!, (_context, bytes: Uint8Array) => bytes.map((byte) => ~byte & 255));
    }
    return vectorizeUnary(traits, args[0]!, (_context, x: Int) => canonicalInt(BigInt.asUintN(64, ~BigInt(x))));
  },
};

const bitCount: FunctionDefinition = {
  name: 'bit_count',
  minArgs: 1,
  maxArgs: 1,
  traits: IMMUTABLE,
  resolve: (args) => ({
    kind: 'call',
    name: 'bit_count',
    args: isByteOperand(args[0]!) ? args : toInts(args),
    type: withNullable(bigintType(false, 21), args[0]!.type.nullable),
  }),
  compile: (call, args) => {
    const traits = { type: call.type, pure: true, quiet: true };
    if (call.args[0]!.type.class === 'bytes') {
      return vectorizeUnary(traits, args[0]!, (_context, bytes: Uint8Array) => {
        return bytes.reduce((count, byte) => count + countSetBits(BigInt(byte)), 0);
      });
    }
    return vectorizeUnary(traits, args[0]!, (_context, value: Int) => countSetBits(unsigned64(value)));
  },
};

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
  defineBinaryOperator({ name: '|', small: (x, y) => x | y, large: (x, y) => x | y }, (x, y) => x | y),
  defineBinaryOperator({ name: '&', small: (x, y) => x & y, large: (x, y) => x & y }, (x, y) => x & y),
  defineBinaryOperator({ name: '^', small: (x, y) => x ^ y, large: (x, y) => x ^ y }, (x, y) => x ^ y),
  shift({ name: '<<', small: () => -1, large: (x, y) => x << shiftCount(y) }, 1),
  shift({ name: '>>', small: (x, y) => (y > 30 ? 0 : x >> y), large: (x, y) => x >> shiftCount(y) }, -1),
  invert,
  bitCount,
];
