/**
 * A correctly rounded power function. JavaScript leaves the last digit of `**` to the engine, and V8 has changed it
 * between versions of Node. This one uses only the operations that IEEE 754 defines exactly, in double-double arithmetic
 * (Dekker, 1971), so every engine gives the same result. MySQL calls glibc's `pow`, which almost always rounds correctly.
 */

const EXPONENT_BIAS = 1023;
const MIN_EXPONENT = -1022;
const SIGNIFICAND_BITS = 53;
const EXPONENT_SHIFT = 20;
/** 2^27 + 1, which splits a double into halves whose products are exact. */
const SPLITTER = 134_217_729;
/** The part of ln 2 that `Math.LN2` lacks. */
const LN2_LOW = 2.3190468138462996e-17;
/** Beyond this logarithm, a power overflows or underflows. */
const MAX_LOGARITHM = 746;
/** Whole exponents up to this are multiplied out, which is exact if the result lies halfway between two doubles. */
const MAX_MULTIPLIED_EXPONENT = 64;

/** The sum of two doubles, which has 106 bits. `high` is the nearest double. The operations change it in place. */
class DoubleDouble {
  high = 0.5;
  low = 0.5;

  set(high: number, low = 0): this {
    this.high = high + low;
    this.low = low - (this.high - high);
    return this;
  }

  add(high: number, low = 0): this {
    const sum = this.high + high;
    const added = sum - this.high;
    return this.set(sum, this.high - (sum - added) + (high - added) + (this.low + low));
  }

  multiply(high: number, low = 0): this {
    const product = this.high * high;
    return this.set(product, productError(this.high, high, product) + (this.high * low + this.low * high));
  }

  divide(high: number, low = 0): this {
    const quotient = this.high / high;
    const product = quotient * high;
    const rest = this.high - product - productError(quotient, high, product) + (this.low - quotient * low);
    return this.set(quotient, rest / high);
  }
}

/** Returns `a × b − product` exactly, where `product` is the rounded product. */
function productError(a: number, b: number, product: number): number {
  const aHigh = SPLITTER * a - (SPLITTER * a - a);
  const bHigh = SPLITTER * b - (SPLITTER * b - b);
  const aLow = a - aHigh;
  const bLow = b - bHigh;
  return aHigh * bHigh - product + aHigh * bLow + aLow * bHigh + aLow * bLow;
}

/** A power series. Only its first `preciseTerms` are large enough to need more than a double. */
interface Series {
  readonly coefficients: readonly DoubleDouble[];
  readonly preciseTerms: number;
}

function seriesOfReciprocals(terms: number, preciseTerms: number, denominator: (term: number) => number): Series {
  const coefficients = Array.from({ length: terms }, (_, term) => new DoubleDouble().set(1).divide(denominator(term)));
  return { coefficients, preciseTerms };
}

function factorial(n: number): number {
  return n === 0 ? 1 : n * factorial(n - 1);
}

/** atanh(s) / s in powers of s², for |s| < 0.172. */
const ATANH_SERIES = seriesOfReciprocals(17, 6, (term) => 2 * term + 1);
/** exp(r) for |r| < 0.347. */
const EXP_SERIES = seriesOfReciprocals(19, 8, factorial);

const bits = new DataView(new ArrayBuffer(8));
const result = new DoubleDouble();
const operand = new DoubleDouble();

/** Sets `result` to the value of the series at `operand`. */
function sumSeries({ coefficients, preciseTerms }: Series): DoubleDouble {
  const { high, low } = operand;
  let tail = 0;
  for (let term = coefficients.length - 1; term >= preciseTerms; term--) tail = tail * high + coefficients[term]!.high;
  result.set(tail);
  for (let term = preciseTerms - 1; term >= 0; term--)
    result.multiply(high, low).add(coefficients[term]!.high, coefficients[term]!.low);
  return result;
}

/** `exponent` is that of a normal double. */
function powerOfTwo(exponent: number): number {
  bits.setUint32(0, (exponent + EXPONENT_BIAS) << EXPONENT_SHIFT);
  bits.setUint32(4, 0);
  return bits.getFloat64(0);
}

/** Returns `x × 2^exponent`, in two steps because the factor may be beyond the range of doubles. */
function scale(x: number, exponent: number): number {
  const bounded = Math.max(2 * MIN_EXPONENT, Math.min(2 * EXPONENT_BIAS, exponent));
  const half = Math.trunc(bounded / 2);
  return x * powerOfTwo(half) * powerOfTwo(bounded - half);
}

/** Returns the exponent of the power of two that is nearest to a positive `x` on a logarithmic scale. */
function nearestExponent(x: number): number {
  bits.setFloat64(0, x);
  const biased = bits.getUint32(0) >>> EXPONENT_SHIFT;
  if (biased === 0) return nearestExponent(scale(x, SIGNIFICAND_BITS)) - SIGNIFICAND_BITS;
  const exponent = biased - EXPONENT_BIAS;
  return x / powerOfTwo(exponent) > Math.SQRT2 ? exponent + 1 : exponent;
}

/** Returns the double nearest to `result × 2^exponent`. */
function scaledResult(exponent: number): number {
  const { high, low } = result;
  const rounded = scale(high, exponent);
  if (exponent > MIN_EXPONENT + SIGNIFICAND_BITS || exponent < MIN_EXPONENT - 2 * SIGNIFICAND_BITS) return rounded;
  // A subnormal result is rounded a second time. If that met a tie, `low` decides it.
  const lost = high - scale(rounded, -exponent);
  const isTie = 2 * Math.abs(lost) === scale(Number.MIN_VALUE, -exponent);
  return isTie && lost * low > 0 ? rounded + Math.sign(lost) * Number.MIN_VALUE : rounded;
}

/** Returns `(significand × 2^exponent)^y` for a small whole `y`. */
function powerBySquaring(significand: number, exponent: number, y: number): number {
  result.set(1);
  operand.set(significand);
  for (let rest = Math.abs(y); rest > 0; rest >>= 1) {
    if (rest & 1) result.multiply(operand.high, operand.low);
    operand.multiply(operand.high, operand.low);
  }
  const { high, low } = result;
  if (y < 0) result.set(1).divide(high, low);
  return scaledResult(exponent * y);
}

/** Like `powerBySquaring`, for any `y`. It computes exp(y × ln x), with ln m = 2 atanh((m − 1) / (m + 1)). */
function powerByLogarithm(significand: number, exponent: number, y: number): number {
  operand.set(1).add(significand);
  const { high, low } = result.set(significand - 1).divide(operand.high, operand.low);
  operand.set(high, low).multiply(high, low);
  sumSeries(ATANH_SERIES).multiply(2 * high, 2 * low);
  operand.set(Math.LN2, LN2_LOW).multiply(exponent).add(result.high, result.low);
  const estimate = operand.high * y;
  if (Math.abs(estimate) > MAX_LOGARITHM) return estimate > 0 ? Number.POSITIVE_INFINITY : 0;
  const twos = Math.round(estimate / Math.LN2);
  result.set(Math.LN2, LN2_LOW).multiply(-twos);
  operand.multiply(y).add(result.high, result.low);
  sumSeries(EXP_SERIES);
  return scaledResult(twos);
}

/** Returns `x^y` for finite arguments. As in C, it is NaN for a negative `x` unless `y` is whole, and may be infinite. */
export function correctlyRoundedPower(x: number, y: number): number {
  if (y === 2) return x * x;
  if (y === 0 || x === 1) return 1;
  const isWhole = Number.isInteger(y);
  if (x < 0 || Object.is(x, -0)) {
    if (!isWhole && x < 0) return Number.NaN;
    const magnitude = correctlyRoundedPower(-x, y);
    return isWhole && y % 2 !== 0 ? -magnitude : magnitude;
  }
  if (x === 0) return y > 0 ? 0 : Number.POSITIVE_INFINITY;
  if (y === 0.5) return Math.sqrt(x);
  const exponent = nearestExponent(x);
  const significand = scale(x, -exponent);
  return isWhole && Math.abs(y) <= MAX_MULTIPLIED_EXPONENT
    ? powerBySquaring(significand, exponent, y)
    : powerByLogarithm(significand, exponent, y);
}
