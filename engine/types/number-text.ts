/** Formats DOUBLE and FLOAT values as MySQL prints them. */

/** The widths above which CAST and CONCAT switch to exponential notation. */
const DOUBLE_CAST_WIDTH = 23;
const FLOAT_CAST_WIDTH = 12;
/** The result of a function switches one character earlier than a column. */
export const COMPUTED_DOUBLE_WIDTH = 22;

/** Returns the shortest text that converts back to `value`, as result sets show it. */
export function doubleText(value: number): string {
  if (value === 0) return Object.is(value, -0) ? '-0' : '0';
  return gcvt(value.toExponential(), Number.POSITIVE_INFINITY);
}

/** Formats a FLOAT for a result set, with six significant digits. */
export function floatText(value: number): string {
  return floatTextInWidth(value, Number.POSITIVE_INFINITY);
}

/** Formats a double that is converted to a string, as by CAST, CONCAT or a CHAR column. */
export function doubleCastText(value: number, width = DOUBLE_CAST_WIDTH): string {
  if (value === 0) return Object.is(value, -0) ? '-0' : '0';
  return gcvt(value.toExponential(), width);
}

/** Formats a float that is converted to a string. */
export function floatCastText(value: number): string {
  return floatTextInWidth(value, FLOAT_CAST_WIDTH);
}

/**
 * Formats a double for a column of `width` characters, in the notation that keeps more digits. The text is longer than
 * that if nothing fits. `overflows` is also set if the exponent leaves no room for a digit with a point.
 */
export function doubleTextInWidth(value: number, width: number): { text: string; overflows: boolean } {
  const full = doubleText(value);
  if (full.length <= width || value === 0) return { text: full, overflows: full.length > width };
  const room = width - (value < 0 ? 1 : 0);
  const [mantissa = '', power = ''] = rounded(value, room).split('e');
  const exponent = Number(power);
  const count = mantissa.replace(/[-.]/g, '').length;
  const roomBesideExponent = room - power.replace('+', '').length - 1;
  const plainDigits = exponent < 0 ? room - 1 + exponent : Math.max(room - 1, exponent + 1);
  const mayBePlain = exponent >= -3 && exponent < room && (exponent < 15 || count > exponent + 1);
  if (mayBePlain && (plainDigits > 0 || roomBesideExponent < 1)) {
    const text = String(Number(plainDigits > 0 ? rounded(value, plainDigits) : value.toFixed(Math.max(0, room - 2))));
    return { text, overflows: text.length > width || (exponent < 0 && room < 2) };
  }
  const digits = roomBesideExponent - (count > 1 ? 1 : 0);
  return { text: gcvt(rounded(value, digits), 0), overflows: digits < 1 };
}

function floatTextInWidth(value: number, width: number): string {
  if (value === 0) return Object.is(value, -0) ? '-0' : '0';
  return gcvt(rounded(value, 6), width);
}

/** Returns the form d.ddde±x with at least one and at most `digits` digits, rounded half to even. */
function rounded(value: number, digits: number): string {
  const places = Math.max(0, digits - 1);
  const shortest = value.toExponential();
  const sign = value < 0 ? 1 : 0;
  if (shortest.indexOf('e') - sign - 2 <= places) return shortest;
  const exact = value.toExponential(places + 20);
  const at = sign + 2 + places;
  const isHalf = /^50*e/.test(exact.slice(at));
  const lastKept = exact.charCodeAt(places === 0 ? sign : at - 1) - 48;
  if (isHalf && lastKept % 2 === 0) return trimZeros(exact.slice(0, at) + exact.slice(exact.indexOf('e')));
  return trimZeros(value.toExponential(places));
}

function trimZeros(exponential: string): string {
  return exponential.replace(/\.?0*e/, 'e');
}

/**
 * Chooses between plain and exponential notation as MySQL does. Plain notation is used if the point is inside the
 * digits or at most 15 places away, and the text fits `width`. `exponential` is the output of `toExponential`.
 */
function gcvt(exponential: string, width: number): string {
  const at = exponential.indexOf('e');
  const mantissa = exponential.slice(0, at);
  const exponent = Number(exponential.slice(at + 1));
  const digits = mantissa.replace(/[-.]/g, '');
  const sign = mantissa.startsWith('-') ? '-' : '';
  const plain = positionalNotation(digits, exponent);
  if (plain !== undefined && plain.length + sign.length <= width) return sign + plain;
  const fraction = digits.length > 1 ? `.${digits.slice(1)}` : '';
  return `${sign}${digits[0]}${fraction}e${exponent}`;
}

function positionalNotation(digits: string, exponent: number): string | undefined {
  if (exponent < -15 || (exponent >= 15 && digits.length <= exponent + 1)) return undefined;
  if (exponent < 0) return `0.${'0'.repeat(-exponent - 1)}${digits}`;
  if (digits.length <= exponent + 1) return digits.padEnd(exponent + 1, '0');
  return `${digits.slice(0, exponent + 1)}.${digits.slice(exponent + 1)}`;
}

/** Formats DOUBLE(M,D) and FLOAT(M,D) with exactly `scale` fraction digits. */
export function fixedPointText(value: number, scale: number): string {
  return Math.abs(value) < 1e21 ? value.toFixed(scale) : `${BigInt(value)}${scale > 0 ? `.${'0'.repeat(scale)}` : ''}`;
}
