/**
 * MySQL's binary DECIMAL format (decimal2bin). Digits are packed in groups of nine, counted outwards from the decimal
 * point, with four bytes per group. A shorter outer group takes only the bytes that it needs.
 *
 * The top bit is inverted, and negative values have all bits inverted, so that values of the same DECIMAL(p,s) type
 * sort in byte order.
 */

import { canonicalInt } from '../types/datum.ts';
import { Decimal } from '../types/decimal.ts';

const DIGITS_PER_GROUP = 9;
/** A number with this many digits is always a safe integer. */
const SAFE_DIGITS = 15;
/** The size in bytes of a group of 0 to 9 digits. */
export const DECIMAL_GROUP_BYTES = [0, 1, 1, 2, 2, 3, 3, 4, 4, 4] as const;
const POWERS_OF_TEN = Array.from({ length: 10 }, (_, i) => 10 ** i);

export function decimalBinarySize(precision: number, scale: number): number {
  const integer = precision - scale;
  return (
    Math.floor(integer / DIGITS_PER_GROUP) * 4 +
    (DECIMAL_GROUP_BYTES[integer % DIGITS_PER_GROUP] as number) +
    Math.floor(scale / DIGITS_PER_GROUP) * 4 +
    (DECIMAL_GROUP_BYTES[scale % DIGITS_PER_GROUP] as number)
  );
}

/** The value is rounded to `scale` first; its integer part must fit `precision − scale` digits. */
export function encodeDecimalBinary(value: Decimal, precision: number, scale: number): string {
  const { coefficient } = value.round(scale);
  const negative = coefficient < 0;
  const digits = (negative ? String(coefficient).slice(1) : String(coefficient)).padStart(precision, '0');
  const start = digits.length - precision;
  const mask = negative ? 0xff : 0;
  let encoded = '';
  let at = start;
  const put = (count: number): void => {
    const group = Number(digits.slice(at, at + count));
    at += count;
    for (let shift = ((DECIMAL_GROUP_BYTES[count] as number) - 1) * 8; shift >= 0; shift -= 8) {
      const flip = encoded.length === 0 ? mask ^ 0x80 : mask;
      encoded += String.fromCharCode(((group >>> shift) & 255) ^ flip);
    }
  };
  const integer = precision - scale;
  if (integer % DIGITS_PER_GROUP > 0) put(integer % DIGITS_PER_GROUP);
  for (let i = 0; i < Math.floor(integer / DIGITS_PER_GROUP); i++) put(DIGITS_PER_GROUP);
  for (let i = 0; i < Math.floor(scale / DIGITS_PER_GROUP); i++) put(DIGITS_PER_GROUP);
  if (scale % DIGITS_PER_GROUP > 0) put(scale % DIGITS_PER_GROUP);
  return encoded;
}

/** A faster `decodeDecimalBinary` for table scans, where most values fit into a safe integer. */
export function readDecimal(bytes: Uint8Array, at: number, precision: number, scale: number): Decimal {
  if (precision > SAFE_DIGITS) return decodeDecimalBinary((index) => bytes[index] as number, at, precision, scale);
  const mask = ((bytes[at] as number) & 0x80) === 0 ? 0xff : 0;
  const integer = precision - scale;
  let value = 0;
  let position = at;
  // There is at most one full group of nine digits on each side of the point.
  for (let group = 0; group < 4; group++) {
    const digits =
      group === 0
        ? integer % DIGITS_PER_GROUP
        : group === 3
          ? scale % DIGITS_PER_GROUP
          : nextFullGroupDigits(group === 1 ? integer : scale);
    if (digits === 0) continue;
    let part = 0;
    for (let left = DECIMAL_GROUP_BYTES[digits] as number; left > 0; left--) {
      const flip = position === at ? mask ^ 0x80 : mask;
      part = part * 256 + ((bytes[position++] as number) ^ flip);
    }
    value = value * (POWERS_OF_TEN[digits] as number) + part;
  }
  return new Decimal(mask === 0 ? value : 0 - value, scale);
}

function nextFullGroupDigits(digits: number): number {
  return digits >= DIGITS_PER_GROUP ? DIGITS_PER_GROUP : 0;
}

/** Returns the byte at an index, which lets the decoder read both a Uint8Array and a binary string. */
export type ByteAt = (index: number) => number;

/** Reads a value of DECIMAL(precision, scale) at `at`; it takes `decimalBinarySize(precision, scale)` bytes. */
export function decodeDecimalBinary(byteAt: ByteAt, at: number, precision: number, scale: number): Decimal {
  const negative = (byteAt(at) & 0x80) === 0;
  const small = precision <= SAFE_DIGITS;
  let low = 0;
  let wide = 0n;
  let position = at;
  const take = (count: number): void => {
    let group = 0;
    for (let i = DECIMAL_GROUP_BYTES[count] as number; i > 0; i--) {
      const flip = (negative ? 0xff : 0) ^ (position === at ? 0x80 : 0);
      group = group * 256 + (byteAt(position++) ^ flip);
    }
    if (small) low = low * (POWERS_OF_TEN[count] as number) + group;
    else wide = wide * BigInt(POWERS_OF_TEN[count] as number) + BigInt(group);
  };
  const integer = precision - scale;
  if (integer % DIGITS_PER_GROUP > 0) take(integer % DIGITS_PER_GROUP);
  for (let i = 0; i < Math.floor(integer / DIGITS_PER_GROUP); i++) take(DIGITS_PER_GROUP);
  for (let i = 0; i < Math.floor(scale / DIGITS_PER_GROUP); i++) take(DIGITS_PER_GROUP);
  if (scale % DIGITS_PER_GROUP > 0) take(scale % DIGITS_PER_GROUP);
  if (small) return new Decimal(negative ? 0 - low : low, scale);
  return new Decimal(canonicalInt(negative ? -wide : wide), scale);
}
