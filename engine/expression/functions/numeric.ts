/**
 * The mathematical functions. ABS, ROUND, CEIL and similar ones keep the type class of their argument, and the
 * transcendental functions work on doubles.
 */

import { sqlErrors } from '../../errors/sql-errors.ts';
import { canonicalInt, type Datum, INT64_MIN, type Int } from '../../types/datum.ts';
import { Decimal } from '../../types/decimal.ts';
import type { FieldType } from '../../types/field-type.ts';
import { correctlyRoundedPower } from '../../types/power.ts';
import { castNode, castTo } from '../cast/implicit-cast.ts';
import { roundHalfEven } from '../cast/number-text.ts';
import {
  type CompiledNode,
  nodeFromRowFunction,
  vectorizeBinary,
  vectorizeUnary,
  vectorizeVariadic,
} from '../compiled-node.ts';
import { type FunctionDefinition, immutableUnary } from '../definition.ts';
import { reportDataError, reportTruncated } from '../diagnostics.ts';
import type { EvaluationContext } from '../evaluation-context.ts';
import { type CallExpression, callOf, type Expression, isAnyNullable, isHexLiteral } from '../expression.ts';
import { GENERATES_VALUES, IMMUTABLE } from '../function-traits.ts';
import {
  bigintType,
  binaryCollation,
  decimalType,
  doubleType,
  stringType,
  textLength,
  widestIntegerType,
  withNullable,
} from '../result-types.ts';
import { nullableIfArgumentsNullable, scalar } from '../scalar.ts';
import { castNumeric, checkedInt, checkedReal, unaryTypeOf } from './arithmetic.ts';
import { numericClassOf, precisionOf, unaryClassOf } from './arithmetic-types.ts';
import { constantNumber } from './constant-number.ts';
import { isTemporal } from './type-groups.ts';

const abs = immutableUnary('abs', {
  resolve: (arg) => {
    const meeting = unaryClassOf(arg);
    const converted = castNumeric(arg, meeting);
    const type = meeting === 'int' ? bigintType(arg.type.unsigned, textLength(arg.type)) : unaryTypeOf(arg, converted);
    return callOf('abs', [converted], withNullable(type, arg.type.nullable));
  },
  bind: (call) => {
    if (call.type.class === 'decimal') return (_context, x: Decimal) => x.abs();
    return (context, x: Int) => (typeof x === 'number' ? Math.abs(x) : x < 0n ? checkedInt(context, call, -x) : x);
  },
});

/** CEIL and FLOOR of a decimal return BIGINT if the integer part is certain to fit. */
function defineCeilOrFloor(
  name: string,
  real: (x: number) => number,
  decimal: (x: Decimal) => Decimal,
): FunctionDefinition {
  return {
    name,
    traits: IMMUTABLE,
    minArgs: 1,
    maxArgs: 1,
    resolve: ([arg]) => {
      const meeting = isTemporal(arg!.type.class) ? 'real' : unaryClassOf(arg!);
      const converted = castNumeric(arg!, meeting);
      const { integer } = precisionOf(arg!.type);
      const fits = meeting === 'int' || (meeting === 'decimal' && integer < 18);
      const type =
        meeting === 'real' ? doubleType() : fits ? widestIntegerType(arg!.type.unsigned) : decimalType(integer + 1, 0);
      return callOf(name, [converted], withNullable(type, arg!.type.nullable));
    },
    compile: (call, [arg]) => {
      const traits = { type: call.type, pure: true };
      switch (call.args[0]!.type.class) {
        case 'int':
          return arg!;
        case 'real':
          return vectorizeUnary(traits, arg!, (_context, x: number) => real(x));
        default:
          return call.type.class === 'int'
            ? vectorizeUnary(traits, arg!, (_context, x: Decimal) => canonicalInt(decimal(x).toBigInt()))
            : vectorizeUnary(traits, arg!, (_context, x: Decimal) => decimal(x));
      }
    },
  };
}

/** The finite powers of ten. The operator `**` misses the nearest double for many of them. */
const POWERS_OF_TEN = Float64Array.from({ length: 309 }, (_, exponent) => Number(`1e${exponent}`));

/** Rounds a double to `digits` decimal places. Like rint(), it rounds the scaled value half to even. */
export function roundDouble(value: number, digits: number, truncate: boolean): number {
  const power = POWERS_OF_TEN[Math.abs(digits)] ?? Number.POSITIVE_INFINITY;
  if (digits >= 0) {
    const scaled = value * power;
    if (!Number.isFinite(power) || !Number.isFinite(scaled)) return value;
    return (truncate ? Math.trunc(scaled) : roundHalfEven(scaled)) / power;
  }
  if (!Number.isFinite(power)) return 0;
  return (truncate ? Math.trunc(value / power) : roundHalfEven(value / power)) * power;
}

function roundInt(
  context: EvaluationContext,
  call: CallExpression,
  value: Int,
  digits: number,
  truncate: boolean,
): Int {
  if (digits >= 0) return value;
  if (digits < -20) return 0;
  const decimal = Decimal.fromInt(value);
  const whole = (truncate ? decimal.truncate(digits) : decimal.round(digits)).toBigInt();
  return checkedInt(context, call, whole);
}

/** ROUND and TRUNCATE. */
function defineRoundOrTruncate(name: 'round' | 'truncate', minArgs: number): FunctionDefinition {
  const truncate = name === 'truncate';
  return {
    name,
    traits: IMMUTABLE,
    minArgs,
    maxArgs: 2,
    resolve: ([arg, digits]) => {
      const meeting = isTemporal(arg!.type.class) ? 'real' : unaryClassOf(arg!);
      const args = [castNumeric(arg!, meeting)];
      if (digits !== undefined) args.push(castTo(digits, 'int', binaryCollation));
      const type = withNullable(roundedType(arg!, meeting, digits, truncate), isAnyNullable(args));
      return callOf(name, args, type);
    },
    compile: (call, args) => compileRounding(call, args, truncate),
  };
}

function roundedType(
  arg: Expression,
  meeting: 'int' | 'real' | 'decimal',
  digits: Expression | undefined,
  truncate: boolean,
): FieldType {
  if (meeting === 'int') return widestIntegerType(arg.type.unsigned);
  if (meeting === 'real') return doubleType();
  const { integer, scale } = precisionOf(arg.type);
  const known = digits === undefined ? 0 : (constantNumber(digits) ?? scale);
  const newScale = Math.min(Math.max(known, 0), scale);
  return decimalType(Math.min(integer + newScale + (truncate ? 0 : 1), 65), newScale, arg.type.unsigned);
}

function compileRounding(call: CallExpression, args: readonly CompiledNode[], truncate: boolean): CompiledNode {
  const traits = { type: call.type, pure: true };
  const operate = roundingOf(call, truncate);
  if (args.length === 1) return vectorizeUnary(traits, args[0]!, (context, x: Datum) => operate(context, x, 0));
  const most = call.type.class === 'real' ? POWERS_OF_TEN.length : 100;
  return vectorizeBinary(traits, args[0]!, args[1]!, (context, x: Datum, digits: Int) => {
    const limited = digits > most ? most : digits < -most ? -most : Number(digits);
    return operate(context, x, limited);
  });
}

function roundingOf(
  call: CallExpression,
  truncate: boolean,
): (context: EvaluationContext, value: Datum, digits: number) => Datum {
  switch (call.type.class) {
    case 'int':
      return (context, value, digits) => roundInt(context, call, value as Int, digits, truncate);
    case 'real':
      return (context, value, digits) => checkedReal(context, call, roundDouble(value as number, digits, truncate));
    default: {
      const { scale } = call.type;
      return (_context, value, digits) => {
        const decimal = value as Decimal;
        const wanted = Math.min(digits, scale);
        const result = truncate ? decimal.truncate(wanted) : decimal.round(wanted);
        return result.scale < scale && digits < scale ? result.round(scale) : result;
      };
    }
  }
}

const sign = immutableUnary('sign', {
  resolve: (arg) =>
    callOf('sign', [castNumeric(arg, numericClassOf(arg))], withNullable(widestIntegerType(), arg.type.nullable)),
  bind: () => (_context, x: Int | Decimal) => (x instanceof Decimal ? x.sign : Math.sign(Number(x)) + 0),
});

/**
 * Defines a function of one double. It returns NULL outside its domain, and raises error 1690 if the result is not
 * finite.
 */
function defineUnaryRealFunction(
  name: string,
  evaluate: (x: number) => number,
  isDomain: (x: number) => boolean = () => true,
) {
  return scalar({
    name,
    traits: IMMUTABLE,
    args: ['real'],
    result: doubleType(),
    bind: (call) => (context, x) => (isDomain(x) ? checkedReal(context, call, evaluate(x)) : null),
  });
}

/** Reports error 3020, usually as a warning, and returns NULL. */
export function invalidLogarithm(context: EvaluationContext): null {
  reportDataError(context, sqlErrors.invalidArgumentForLogarithm());
  return null;
}

function defineUnaryLogarithm(name: string, evaluate: (x: number) => number) {
  return scalar({
    name,
    traits: IMMUTABLE,
    args: ['real'],
    result: doubleType(),
    evaluate: (context, x) => (x > 0 ? evaluate(x) : invalidLogarithm(context)),
  });
}

const log = scalar({
  name: 'log',
  traits: IMMUTABLE,
  args: ['real', 'real'],
  optional: 1,
  result: doubleType(),
  evaluate: (context, base: number, x?: number) => {
    if (x === undefined) return base > 0 ? Math.log(base) : invalidLogarithm(context);
    return base > 0 && base !== 1 && x > 0 ? Math.log(x) / Math.log(base) : invalidLogarithm(context);
  },
});

function power(name: string) {
  return scalar({
    name,
    traits: IMMUTABLE,
    args: ['real', 'real'],
    result: doubleType(),
    bind: (call) => (context, x, y) => checkedReal(context, { ...call, name: 'pow' }, correctlyRoundedPower(x, y)),
  });
}

function arcTangent(name: string): FunctionDefinition {
  return scalar({
    name,
    traits: IMMUTABLE,
    args: ['real', 'real'],
    optional: 1,
    result: doubleType(),
    evaluate: (_context, y: number, x?: number) => (x === undefined ? Math.atan(y) : Math.atan2(y, x)),
  });
}

/** MySQL's generator: two coupled linear congruences modulo 2^30 − 1. */
class SeededRandom {
  static readonly #MODULUS = 0x3fffffff;
  #seed1: number;
  #seed2: number;

  constructor(seed: number) {
    this.#seed1 = ((Math.imul(seed, 0x10001) + 55_555_555) >>> 0) % SeededRandom.#MODULUS;
    this.#seed2 = (Math.imul(seed, 0x10000001) >>> 0) % SeededRandom.#MODULUS;
  }

  next(): number {
    this.#seed1 = (this.#seed1 * 3 + this.#seed2) % SeededRandom.#MODULUS;
    this.#seed2 = (this.#seed1 + this.#seed2 + 33) % SeededRandom.#MODULUS;
    return this.#seed1 / SeededRandom.#MODULUS;
  }
}

/** RAND(constant) is a sequence that starts over with each execution; RAND(column) is seeded by each row. */
const rand: FunctionDefinition = {
  name: 'rand',
  minArgs: 0,
  maxArgs: 1,
  traits: GENERATES_VALUES,
  resolve: (args) =>
    callOf(
      'rand',
      args.map((arg) => castTo(arg, 'int', binaryCollation)),
      withNullable(doubleType(), false),
    ),
  compile: (call, args) => {
    const traits = { type: call.type, pure: false };
    const seed = args[0];
    if (seed === undefined) return nodeFromRowFunction(traits, args, (_row, context) => context.random());
    if (!seed.constant)
      return vectorizeVariadic(traits, args, 'pass', (_context, [x]) => new SeededRandom(seedOf(x!)).next());
    const generators = new WeakMap<EvaluationContext, SeededRandom>();
    return nodeFromRowFunction(traits, args, (row, context) => {
      let generator = generators.get(context);
      if (generator === undefined) {
        generator = new SeededRandom(seedOf(seed.row(row, context)));
        generators.set(context, generator);
      }
      return generator.next();
    });
  },
};

function seedOf(value: Datum): number {
  return value === null ? 0 : Number(BigInt.asUintN(32, BigInt(value as Int)));
}

const RADIX_DIGITS = '0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ';

/**
 * Implements CONV: reads the longest valid prefix in base `from` and writes it in base `to`. A negative base means
 * signed.
 */
function convertRadix(context: EvaluationContext, text: string, from: number, to: number): string | null {
  if (text === '') return null;
  const [source, target] = [Math.abs(from), Math.abs(to)];
  if (source < 2 || source > 36 || target < 2 || target > 36) return null;
  const match = /^\s*([+-]?)([0-9a-z]*)/i.exec(text)!;
  let value = 0n;
  let isBeyond = false;
  for (const character of match[2]!.toUpperCase()) {
    const digit = RADIX_DIGITS.indexOf(character);
    if (digit < 0 || digit >= source || isBeyond) break;
    value = value * BigInt(source) + BigInt(digit);
    isBeyond = value > 0xffff_ffff_ffff_ffffn;
    if (isBeyond) value = 0xffff_ffff_ffff_ffffn;
  }
  // Values that do not fit into 64 bits are clamped.
  if (isBeyond) reportTruncated(context, 'DECIMAL', text);
  if (match[1] === '-') value = from > 0 && isBeyond ? 0n : -value;
  if (from < 0 && value > -INT64_MIN - 1n) value = -INT64_MIN - 1n;
  if (from < 0 && value < INT64_MIN) value = INT64_MIN;
  value = to < 0 ? BigInt.asIntN(64, value) : BigInt.asUintN(64, value);
  return value.toString(target).toUpperCase();
}

/**
 * BIT values and hex literals are used as numbers, regardless of the source base. All other arguments are parsed as
 * strings.
 */
function withDigitStringArgument(definition: FunctionDefinition): FunctionDefinition {
  return {
    ...definition,
    resolve: (args, options) => {
      const [value, , to] = args;
      const isBits = value!.type.name === 'bit' || isHexLiteral(value!);
      if (!isBits) return definition.resolve(args, options);
      const ten: Expression = { kind: 'constant', value: 10, type: bigintType() };
      const number = castNode(value!, bigintType(true));
      return definition.resolve(to === undefined ? [number] : [number, ten, to], options);
    },
  };
}

/** Like `convertRadix`, and reports a string that has no digits. */
function convertDigits(context: EvaluationContext, text: string, from: number, to: number): string | null {
  const answer = convertRadix(context, text, from, to);
  if (answer === '0' && !/^\s*[+-]?0/.test(text)) reportTruncated(context, 'DECIMAL', text);
  return answer;
}

function defineRadixFunction(name: string, base: number): FunctionDefinition {
  return scalar({
    name,
    traits: IMMUTABLE,
    args: ['text'],
    isCoercible: true,
    result: ({ options }) => stringType(65, options.collationConnection),
    evaluate: (context, text) => convertDigits(context, text, 10, base),
  });
}

const conv = scalar({
  name: 'conv',
  isCoercible: true,
  traits: IMMUTABLE,
  args: ['text', 'int', 'int'],
  result: ({ options }) => stringType(65, options.collationConnection),
  evaluate: (context, text, from, to) => convertDigits(context, text, Number(from), Number(to)),
});

const CRC_TABLE = Uint32Array.from({ length: 256 }, (_, index) => {
  let value = index;
  for (let bit = 0; bit < 8; bit++) value = value & 1 ? 0xedb88320 ^ (value >>> 1) : value >>> 1;
  return value;
});

const crc32 = scalar({
  name: 'crc32',
  traits: IMMUTABLE,
  args: ['bytes'],
  result: nullableIfArgumentsNullable(bigintType(true, 10)),
  evaluate: (_context, bytes) => {
    let value = 0xffffffff;
    for (const byte of bytes) value = CRC_TABLE[(value ^ byte) & 255]! ^ (value >>> 8);
    return (value ^ 0xffffffff) >>> 0;
  },
});

export const numericFunctions: readonly FunctionDefinition[] = [
  abs,
  defineCeilOrFloor('ceil', Math.ceil, (x) => x.ceil()),
  defineCeilOrFloor('ceiling', Math.ceil, (x) => x.ceil()),
  defineCeilOrFloor('floor', Math.floor, (x) => x.floor()),
  defineRoundOrTruncate('round', 1),
  defineRoundOrTruncate('truncate', 2),
  sign,
  defineUnaryRealFunction('sqrt', Math.sqrt, (x) => x >= 0),
  defineUnaryRealFunction('exp', Math.exp),
  defineUnaryLogarithm('ln', Math.log),
  defineUnaryLogarithm('log2', Math.log2),
  defineUnaryLogarithm('log10', Math.log10),
  log,
  power('pow'),
  power('power'),
  defineUnaryRealFunction('sin', Math.sin),
  defineUnaryRealFunction('cos', Math.cos),
  defineUnaryRealFunction('tan', Math.tan),
  defineUnaryRealFunction('cot', (x) => 1 / Math.tan(x)),
  defineUnaryRealFunction('asin', Math.asin, (x) => x >= -1 && x <= 1),
  defineUnaryRealFunction('acos', Math.acos, (x) => x >= -1 && x <= 1),
  arcTangent('atan'),
  arcTangent('atan2'),
  defineUnaryRealFunction('degrees', (x) => x * (180 / Math.PI) + 0),
  defineUnaryRealFunction('radians', (x) => x * (Math.PI / 180) + 0),
  scalar({ name: 'pi', traits: IMMUTABLE, args: [], result: { ...doubleType(6), length: 8 }, evaluate: () => Math.PI }),
  rand,
  withDigitStringArgument(conv),
  withDigitStringArgument(defineRadixFunction('bin', 2)),
  withDigitStringArgument(defineRadixFunction('oct', 8)),
  crc32,
];
