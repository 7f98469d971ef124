/**
 * Distances between keys, with the bytes read as the digits of a fraction. Sampling uses them to estimate the density
 * of a key range and to choose the next probe. The relative precision is the same for adjacent and for distant keys.
 */

import { commonPrefixLength, type Key } from '../../../base/index.ts';

/** The precision of a distance, in bytes. */
const SIGNIFICANT_KEY_BYTES = 6;

function byteAt(key: string, at: number): number {
  return at < key.length ? key.charCodeAt(at) : 0;
}

/** Caps the exponent so that distances do not underflow. Keys with a longer common prefix are practically adjacent. */
const MAX_KEY_DEPTH_BYTES = 120;

/**
 * Subtracts the keys up to the byte `end`, which is far enough for DIGITS significant bytes. The common prefix does not
 * tell where those start: the keys of -1 and 0 are adjacent, but differ in every byte.
 */
function difference(low: Key, high: Key): { readonly value: number; readonly end: number } {
  if (low >= high) return { value: 0, end: low.length };
  const limit = Math.max(low.length, high.length) + SIGNIFICANT_KEY_BYTES;
  let [value, end] = [0, commonPrefixLength(low, high)];
  for (; value < 256 ** (SIGNIFICANT_KEY_BYTES - 1) && end < limit; end++)
    value = value * 256 + byteAt(high, end) - byteAt(low, end);
  return { value, end };
}

/** Returns the distance from `low` to `high`. `origin` is the length of the prefix that all keys of the table share. */
export function distance(low: Key, high: Key, origin: number): number {
  const { value, end } = difference(low, high);
  return value * 256 ** -Math.min(MAX_KEY_DEPTH_BYTES, end - origin);
}

/** Interpolates a key between `low` and `high`. */
export function interpolateKey(low: Key, high: Key, fraction: number): Key {
  const { value, end } = difference(low, high);
  let [carry, key] = [Math.floor(value * fraction), ''];
  for (let at = end - 1; at >= 0; at--) {
    const sum = byteAt(low, at) + carry;
    key = String.fromCharCode(sum % 256) + key;
    carry = Math.floor(sum / 256);
  }
  return key as Key;
}
