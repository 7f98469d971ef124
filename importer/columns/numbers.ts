/** Parses numbers as people write them, and finds the column type that holds a set of them exactly. */

export type DecimalMark = 'point' | 'comma';

export interface NumberTextParts {
  readonly sign: string;
  readonly whole: string;
  readonly fraction: string;
  readonly exponent: number;
}

/** A plain space is no thousands separator, because it more often groups the digits of a phone or account number. */
const PATTERNS: Readonly<Record<DecimalMark, RegExp>> = {
  point: /^([+-]?)(\d*|[1-9]\d{0,2}([,'’\xa0\u202f])\d{3}(?:\3\d{3})*)(?:\.(\d+))?(?:[eE]([+-]?\d{1,3}))?$/,
  comma: /^([+-]?)(\d*|[1-9]\d{0,2}([.'’\xa0\u202f])\d{3}(?:\3\d{3})*)(?:,(\d+))?(?:[eE]([+-]?\d{1,3}))?$/,
};
const MAX_NUMBER_TEXT_LENGTH = 400;
/** The limit of `toExponential`. */
const MAX_PRINTED_DIGITS = 100;
const BIGINT_SAFE_DIGITS = 18;
const DOUBLE_SAFE_DIGITS = 15;
const DECIMAL_PRECISIONS = [18, 38, 65];
const MAX_DECIMAL_SCALE = 30;
/** Numbers with more decimals than this are taken to be computed, and become DOUBLE if that loses nothing. */
const MAX_PREFERRED_DECIMAL_SCALE = 9;

export function parseNumber(text: string, mark: DecimalMark): NumberTextParts | undefined {
  const match = text.length > MAX_NUMBER_TEXT_LENGTH ? null : PATTERNS[mark].exec(text);
  if (match === null) return undefined;
  const [, sign = '', grouped = '', separator, fraction = '', exponent = '0'] = match;
  if (grouped === '' && fraction === '') return undefined;
  return {
    sign,
    whole: separator === undefined ? grouped : grouped.replaceAll(separator, ''),
    fraction,
    exponent: Number(exponent),
  };
}

export function numberText({ sign, whole, fraction, exponent }: NumberTextParts): string {
  return `${sign}${whole || '0'}${fraction === '' ? '' : '.'}${fraction}${exponent === 0 ? '' : `e${exponent}`}`;
}

export function fitsBigint(number: NumberTextParts): boolean {
  const { sign, whole, fraction, exponent } = number;
  if (fraction.length > exponent) return false;
  if (whole.length + exponent <= BIGINT_SAFE_DIGITS) return true;
  const value = BigInt(sign + whole + fraction.padEnd(exponent, '0'));
  return BigInt.asIntN(64, value) === value;
}

/** Returns whether the nearest double prints as the same number. */
export function fitsDouble(number: NumberTextParts): boolean {
  const { whole, fraction, exponent } = number;
  if (exponent === 0 && whole.length + fraction.length <= DOUBLE_SAFE_DIGITS) return true;
  const significant = (digits: string): string => digits.replace(/^0+|0+$/g, '');
  const printed = Math.abs(Number(numberText(number))).toExponential();
  return significant(printed.replace(/\.|e.*/g, '')) === significant(whole + fraction);
}

export type FloatType = 'float' | 'double';

/** Returns whether the nearest floating-point number agrees with the number in all of its significant digits. */
export function fitsWithoutPrecisionLoss(number: NumberTextParts, type: FloatType): boolean {
  const digits = (number.whole + number.fraction).replace(/^0+|0+$/g, '');
  if (digits === '') return true;
  const value = Math.abs(Number(numberText(number)));
  const stored = type === 'float' ? Math.fround(value) : value;
  if (stored === value && fitsDouble(number)) return true;
  return (
    digits.length <= MAX_PRINTED_DIGITS && stored.toExponential(digits.length - 1).replace(/\.|e.*/g, '') === digits
  );
}

/** The extent of the numbers of a column. */
export class NumberRange {
  /** The most decimals of any number, without trailing zeros. */
  neededScale = 0;
  #wholeDigits = 0;
  #scale = 0;
  #fitsBigint = true;
  #fitsDouble = true;

  /** Returns whether a number of this size, without an exponent, would leave the range as it is. */
  covers(wholeDigits: number, scale: number): boolean {
    return wholeDigits <= this.#wholeDigits && scale <= this.neededScale && wholeDigits + scale <= DOUBLE_SAFE_DIGITS;
  }

  add(number: NumberTextParts): void {
    const { whole, fraction, exponent } = number;
    const scale = fraction.length - exponent;
    this.#wholeDigits = Math.max(this.#wholeDigits, whole.length + exponent);
    this.#scale = Math.max(this.#scale, scale);
    this.#fitsBigint &&= fitsBigint(number);
    this.#fitsDouble &&= fitsDouble(number);
    if (scale <= this.neededScale) return;
    const digits = whole + fraction;
    this.neededScale = Math.max(this.neededScale, scale - (digits.length - digits.replace(/0+$/, '').length));
  }

  /** Undefined if no numeric type holds all of the numbers. The types are coarse, so that later rows rarely change them. */
  get type(): string | undefined {
    if (this.#fitsBigint) return 'BIGINT';
    const scale = this.#scale;
    const precision =
      scale > MAX_DECIMAL_SCALE ? undefined : DECIMAL_PRECISIONS.find((each) => each >= this.#wholeDigits + scale);
    if (this.#fitsDouble && (scale > MAX_PREFERRED_DECIMAL_SCALE || precision === undefined)) return 'DOUBLE';
    return precision === undefined ? undefined : `DECIMAL(${precision},${scale})`;
  }
}
