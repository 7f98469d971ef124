/**
 * Exact decimal arithmetic on values of the form coefficient × 10^−scale. MySQL's DECIMAL holds 65 digits, up to 30 of
 * them after the point.
 *
 * The coefficient is a number while it is a safe integer, and otherwise a bigint, so typical amounts of money never
 * need bigint arithmetic. The scale affects how a value is printed (1.50 and 1.5 differ), but `compare` and `equals`
 * ignore it. Operations round only where they say so. `isOutOfRange` checks whether a result still fits.
 */

import { canonicalInt } from './datum.ts';

/** The maximum precision and scale of DECIMAL. */
export const MAX_DECIMAL_PRECISION = 65;
export const MAX_DECIMAL_SCALE = 30;

const DIGITS_PER_WORD = 9;
/** MySQL computes in nine words of nine digits. */
const MAX_DECIMAL_WORDS = 9;

/** One word is left for the digits before the point. */
const MAX_LITERAL_SCALE = (MAX_DECIMAL_WORDS - 1) * DIGITS_PER_WORD;

const SMALL_POWERS_OF_TEN = Array.from({ length: 16 }, (_, i) => 10 ** i);
const BIGINT_POWERS_OF_TEN = Array.from({ length: 160 }, (_, i) => 10n ** BigInt(i));

function powerOfTen(exponent: number): bigint {
  return BIGINT_POWERS_OF_TEN[exponent] ?? 10n ** BigInt(exponent);
}

export class Decimal {
  /** The digits as one integer, in canonical int form. */
  readonly coefficient: number | bigint;
  /** The number of digits after the point, which is never negative. */
  readonly scale: number;

  constructor(coefficient: number | bigint, scale: number) {
    this.coefficient = coefficient;
    this.scale = scale;
  }

  static readonly zero = new Decimal(0, 0);
  static readonly one = new Decimal(1, 0);

  static fromInt(value: number | bigint): Decimal {
    return new Decimal(value, 0);
  }

  /** Parses a string like `-12.50` or `1.5e3`. Returns undefined unless the whole string is a number. */
  static parse(text: string): Decimal | undefined {
    const prefix = parseDecimalPrefix(text);
    return prefix.length === text.length && prefix.value !== undefined ? prefix.value : undefined;
  }

  /** Parses the digits of a literal, which may have more places than a column. */
  static parseLiteral(text: string): Decimal {
    return parseDecimalPrefix(text, MAX_LITERAL_SCALE).value ?? Decimal.zero;
  }

  /**
   * Returns the shortest decimal that converts back to the finite double `value`, as MySQL does. It may have more
   * fraction digits than a column.
   */
  static fromDouble(value: number): Decimal {
    return parseDecimalPrefix(String(value), MAX_DECIMAL_WORDS * DIGITS_PER_WORD).value ?? Decimal.zero;
  }

  /** −1, 0 or 1. */
  get sign(): number {
    return this.coefficient > 0 ? 1 : this.coefficient < 0 ? -1 : 0;
  }

  /** The number of digits before the point, without leading zeros. */
  get integerDigits(): number {
    const digits = digitCount(this.coefficient) - this.scale;
    return digits > 0 ? digits : 0;
  }

  /** Whether the value exceeds 65 integer digits, or the 81 digits in total that MySQL computes with. */
  get isOutOfRange(): boolean {
    if (typeof this.coefficient === 'number') return false;
    return (
      this.integerDigits > MAX_DECIMAL_PRECISION ||
      this.integerDigits + this.scale > MAX_DECIMAL_WORDS * DIGITS_PER_WORD
    );
  }

  negate(): Decimal {
    return this.coefficient === 0 ? this : new Decimal(-this.coefficient, this.scale);
  }

  abs(): Decimal {
    return this.coefficient < 0 ? this.negate() : this;
  }

  add(other: Decimal): Decimal {
    if (this.scale === other.scale) return new Decimal(addInts(this.coefficient, other.coefficient), this.scale);
    const scale = Math.max(this.scale, other.scale);
    return new Decimal(addInts(coefficientAtScale(this, scale), coefficientAtScale(other, scale)), scale);
  }

  sub(other: Decimal): Decimal {
    const scale = Math.max(this.scale, other.scale);
    return new Decimal(subtractInts(coefficientAtScale(this, scale), coefficientAtScale(other, scale)), scale);
  }

  /** Returns the product, rounded to at most 30 fraction digits. */
  mul(other: Decimal): Decimal {
    const product = new Decimal(multiplyInts(this.coefficient, other.coefficient), this.scale + other.scale);
    return product.scale > MAX_DECIMAL_SCALE ? product.round(MAX_DECIMAL_SCALE) : product;
  }

  /** Returns the remainder with the sign of the dividend, or undefined if the divisor is zero. */
  mod(other: Decimal): Decimal | undefined {
    if (other.coefficient === 0) return undefined;
    const scale = Math.max(this.scale, other.scale);
    const dividend = coefficientAtScale(this, scale);
    const divisor = coefficientAtScale(other, scale);
    if (typeof dividend === 'number' && typeof divisor === 'number') {
      return new Decimal((dividend % divisor) + 0, scale);
    }
    return new Decimal(canonicalInt(BigInt(dividend) % BigInt(divisor)), scale);
  }

  /** Returns the integer part of the quotient (DIV), or undefined if the divisor is zero. */
  intDiv(other: Decimal): bigint | undefined {
    if (other.coefficient === 0) return undefined;
    const scale = Math.max(this.scale, other.scale);
    return BigInt(coefficientAtScale(this, scale)) / BigInt(coefficientAtScale(other, scale));
  }

  /**
   * Rounds half away from zero to `scale` fraction digits, or pads with zeros. A negative scale rounds before the
   * point.
   */
  round(scale: number): Decimal {
    return rescale(this, scale, 'half-up');
  }

  /** Rounds towards zero. */
  truncate(scale: number): Decimal {
    return rescale(this, scale, 'truncate');
  }

  ceil(): Decimal {
    const whole = this.truncate(0);
    return this.sign > 0 && whole.compare(this) !== 0 ? whole.add(Decimal.one) : whole;
  }

  floor(): Decimal {
    const whole = this.truncate(0);
    return this.sign < 0 && whole.compare(this) !== 0 ? whole.sub(Decimal.one) : whole;
  }

  /** Returns a negative number, zero or a positive number, regardless of scale. */
  compare(other: Decimal): number {
    const left = this.coefficient;
    const right = other.coefficient;
    if (this.scale === other.scale) return left < right ? -1 : left > right ? 1 : 0;
    const scale = Math.max(this.scale, other.scale);
    const a = coefficientAtScale(this, scale);
    const b = coefficientAtScale(other, scale);
    return a < b ? -1 : a > b ? 1 : 0;
  }

  equals(other: Decimal): boolean {
    return this.compare(other) === 0;
  }

  /** Returns the nearest double. */
  toNumber(): number {
    if (typeof this.coefficient === 'number' && this.scale < 16) {
      return this.coefficient / (SMALL_POWERS_OF_TEN[this.scale] as number);
    }
    return Number(this.toString());
  }

  /** Rounds half away from zero to an integer. */
  toBigInt(): bigint {
    return BigInt(this.scale === 0 ? this.coefficient : this.round(0).coefficient);
  }

  /** Formats the value as MySQL does, with all digits of its scale and at least one digit before the point. */
  toString(): string {
    const { scale } = this;
    const digits = String(this.coefficient);
    if (scale === 0) return digits;
    const sign = digits.charCodeAt(0) === 45 ? '-' : '';
    const magnitude = (sign === '' ? digits : digits.slice(1)).padStart(scale + 1, '0');
    const point = magnitude.length - scale;
    return `${sign}${magnitude.slice(0, point)}.${magnitude.slice(point)}`;
  }

  /** Removes trailing fraction zeros, which gives each number a single form for hashing and grouping. */
  normalized(): Decimal {
    if (this.scale === 0) return this;
    let { scale } = this;
    let coefficient = this.coefficient;
    while (scale > 0) {
      if (typeof coefficient === 'number') {
        if (coefficient % 10 !== 0) break;
        coefficient /= 10;
      } else {
        if (coefficient % 10n !== 0n) break;
        coefficient = canonicalInt(coefficient / 10n);
      }
      scale--;
    }
    return scale === this.scale ? this : new Decimal(coefficient, scale);
  }

  /** Returns the value of DECIMAL(precision, scale) with the largest magnitude and the given sign. */
  static limit(precision: number, scale: number, negative: boolean): Decimal {
    const magnitude = powerOfTen(precision) - 1n;
    return new Decimal(canonicalInt(negative ? -magnitude : magnitude), scale);
  }
}

/** Returns the number of decimal digits in an integer, which is 0 for zero. */
export function digitCount(value: number | bigint): number {
  if (typeof value === 'number') {
    const size = Math.abs(value);
    let digits = 0;
    for (let bound = 1; bound <= size; bound *= 10) digits++;
    return digits;
  }
  const length = String(value).length;
  return value < 0 ? length - 1 : length;
}

/**
 * Parses the longest numeric prefix of `text`, and returns its value and its length, including leading spaces. The
 * value is undefined if there is no number. Exponents beyond the range of DECIMAL are clamped.
 */
export function parseDecimalPrefix(
  text: string,
  maxScale = MAX_DECIMAL_SCALE,
): { readonly value: Decimal | undefined; readonly length: number } {
  const plain = parsePlainDecimal(text);
  if (plain !== undefined) return { value: plain, length: text.length };
  const match = /^[ \t\n\v\f\r]*([+-]?)(?:(\d+)(?:\.(\d*))?|\.(\d+))(?:[eE]([+-]?\d+))?/.exec(text);
  if (match === null) return { value: undefined, length: 0 };
  const [whole, sign, written = '', afterInteger = '', bare = '', exponentText] = match;
  const integer = written.replace(/^0+/, '').slice(0, MAX_PARSED_DIGITS);
  const fraction = (afterInteger === '' ? bare : afterInteger).slice(0, MAX_PARSED_DIGITS);
  const exponent = exponentText === undefined ? 0 : Math.max(-1000, Math.min(1000, Number(exponentText)));
  const digits = integer + fraction;
  let coefficient = digits.length <= 15 ? Number(digits) : canonicalInt(BigInt(digits));
  if (sign === '-') coefficient = coefficient === 0 ? 0 : -coefficient;
  const value = applyExponent(coefficient, fraction.length - exponent, maxScale);
  return { value, length: whole.length };
}

/**
 * The number of digits read on each side of the point. For any exponent, further digits would be rounded away or
 * overflow.
 */
const MAX_PARSED_DIGITS = 1300;

/** A fast path for short numbers with at most a minus sign and a point. */
function parsePlainDecimal(text: string): Decimal | undefined {
  const { length } = text;
  if (length > 15) return undefined;
  const first = text[0] === '-' ? 1 : 0;
  let coefficient = 0;
  let point = -1;
  for (let at = first; at < length; at++) {
    const digit = text.charCodeAt(at) - 48;
    if (digit >= 0 && digit <= 9) coefficient = coefficient * 10 + digit;
    else if (text[at] === '.' && point < 0 && at > first) point = at;
    else return undefined;
  }
  if (length === first) return undefined;
  return new Decimal(first === 1 ? 0 - coefficient : coefficient, point < 0 ? 0 : length - point - 1);
}

/** It exceeds that of every DOUBLE. */
const MAX_EXPONENT = 309;

function applyExponent(coefficient: number | bigint, scale: number, maxScale: number): Decimal {
  if (scale >= 0) {
    const value = new Decimal(coefficient, scale);
    return scale > maxScale ? value.round(maxScale) : value;
  }
  return new Decimal(multiplyInts(coefficient, canonicalInt(powerOfTen(Math.min(-scale, MAX_EXPONENT)))), 0);
}

function addInts(left: number | bigint, right: number | bigint): number | bigint {
  if (typeof left === 'number' && typeof right === 'number') {
    const sum = left + right;
    if (Number.isSafeInteger(sum)) return sum;
  }
  return canonicalInt(BigInt(left) + BigInt(right));
}

function subtractInts(left: number | bigint, right: number | bigint): number | bigint {
  if (typeof left === 'number' && typeof right === 'number') {
    const difference = left - right;
    if (Number.isSafeInteger(difference)) return difference;
  }
  return canonicalInt(BigInt(left) - BigInt(right));
}

function multiplyInts(left: number | bigint, right: number | bigint): number | bigint {
  if (typeof left === 'number' && typeof right === 'number') {
    const product = left * right;
    if (Number.isSafeInteger(product)) return product + 0;
  }
  return canonicalInt(BigInt(left) * BigInt(right));
}

/** Returns the coefficient at `scale`, which must not be below the value's own. */
function coefficientAtScale(value: Decimal, scale: number): number | bigint {
  const shift = scale - value.scale;
  if (shift === 0) return value.coefficient;
  if (shift < 16 && typeof value.coefficient === 'number') {
    return multiplyInts(value.coefficient, SMALL_POWERS_OF_TEN[shift] as number);
  }
  return canonicalInt(BigInt(value.coefficient) * powerOfTen(shift));
}

function rescale(value: Decimal, scale: number, mode: 'half-up' | 'truncate'): Decimal {
  const target = scale > 0 ? scale : 0;
  if (scale >= value.scale) return scale === value.scale ? value : new Decimal(coefficientAtScale(value, scale), scale);
  const drop = value.scale - scale;
  const quotient = divideByPower(value.coefficient, drop, mode);
  return scale >= 0
    ? new Decimal(quotient, target)
    : new Decimal(multiplyInts(quotient, canonicalInt(powerOfTen(-scale))), 0);
}

function divideByPower(coefficient: number | bigint, exponent: number, mode: 'half-up' | 'truncate'): number | bigint {
  if (typeof coefficient === 'number') {
    if (exponent >= 17) return 0;
    if (exponent < 16) {
      const divisor = SMALL_POWERS_OF_TEN[exponent] as number;
      const rest = coefficient % divisor;
      const quotient = (coefficient - rest) / divisor + 0;
      if (mode === 'truncate' || Math.abs(rest) * 2 < divisor) return quotient;
      return coefficient < 0 ? quotient - 1 : quotient + 1;
    }
  }
  const divisor = powerOfTen(exponent);
  const dividend = BigInt(coefficient);
  return mode === 'truncate' ? canonicalInt(dividend / divisor) : roundedQuotient(dividend, divisor);
}

function roundedQuotient(dividend: bigint, divisor: bigint): number | bigint {
  const quotient = dividend / divisor;
  const rest = dividend % divisor;
  const doubled = (rest < 0n ? -rest : rest) * 2n;
  if (doubled < (divisor < 0n ? -divisor : divisor)) return canonicalInt(quotient);
  return canonicalInt(dividend < 0n === divisor < 0n ? quotient + 1n : quotient - 1n);
}
