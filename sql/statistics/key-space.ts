/**
 * Distances between keys, with the bytes read as the digits of a fraction. Sampling uses them to estimate the density
 * of a key range and to choose the next probe. The relative precision is the same for adjacent and for distant keys.
 */

import type { Key } from '../../base/index.ts';

/** The number of bytes that a number holds exactly. */
const DIGITS = 6;

function digits(key: string, from: number): number {
  let value = 0;
  for (let i = from; i < from + DIGITS; i++) value = value * 256 + (i < key.length ? key.charCodeAt(i) : 0);
  return value;
}

/** Caps the exponent so that distances do not underflow. Keys with a longer common prefix are practically adjacent. */
const MAX_DEPTH = 120;

export function commonLength(left: string, right: string): number {
  let at = 0;
  while (at < left.length && at < right.length && left.charCodeAt(at) === right.charCodeAt(at)) at++;
  return at;
}

/** Returns the distance from `low` to `high`. `origin` is the length of the prefix that all keys of the table share. */
export function distance(low: Key, high: Key, origin: number): number {
  const at = commonLength(low, high);
  return Math.max(0, digits(high, at) - digits(low, at)) * 256 ** -Math.min(MAX_DEPTH, at + DIGITS - origin);
}

/** Interpolates a key between `low` and `high`. */
export function keyAlong(low: Key, high: Key, fraction: number): Key {
  const at = commonLength(low, high);
  const from = digits(low, at);
  let value = Math.floor(from + (digits(high, at) - from) * fraction);
  const bytes: number[] = [];
  for (let i = 0; i < DIGITS; i++) {
    bytes.unshift(value % 256);
    value = Math.floor(value / 256);
  }
  return (low.slice(0, at) + String.fromCharCode(...bytes)) as Key;
}
