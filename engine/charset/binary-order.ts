/**
 * Ordering for the `_bin` collations and for `binary`, which compare code points or encoded bytes instead of weights.
 */

import { binaryAbbreviator } from './abbreviated-keys.ts';
import { trimEndSpaces, type WeightedOrder } from './weighted-order.ts';

const SURROGATES = /[\ud800-\udfff]/;

function compareCodeUnits(left: string, right: string): number {
  return left < right ? -1 : left > right ? 1 : 0;
}

/**
 * Compares by code point. UTF-16 order is the same, except between a surrogate and a character above the surrogate
 * range.
 */
export function compareCodePoints(left: string, right: string): number {
  if (!SURROGATES.test(left) && !SURROGATES.test(right)) return compareCodeUnits(left, right);
  let at = 0;
  while (at < left.length && at < right.length) {
    const a = left.codePointAt(at) ?? 0;
    const b = right.codePointAt(at) ?? 0;
    if (a !== b) return a - b;
    at += a > 0xffff ? 2 : 1;
  }
  return left.length - right.length;
}

/** Compares with PAD SPACE semantics: the shorter string is padded with spaces. */
function comparePadded(left: string, right: string, compare: (a: string, b: string) => number): number {
  if (left.length === right.length) return compare(left, right);
  const length = Math.max(left.length, right.length);
  return compare(left.padEnd(length, ' '), right.padEnd(length, ' '));
}

const ASCII_ONLY = /^[\x00-\x7f]*$/;

function utf8Key(text: string): string {
  return ASCII_ONLY.test(text) ? text : Buffer.from(text, 'utf8').toString('latin1');
}

/** The binary order of Unicode character sets. Sort keys are UTF-8, which preserves code point order. */
export function codePointOrder(padSpace: boolean): WeightedOrder {
  const head = binaryAbbreviator(128, padSpace);
  const primaryWeights = (codePoint: number): readonly number[] => [codePoint];
  if (!padSpace) return { compare: compareCodePoints, sortKey: utf8Key, head, primaryWeights };
  return {
    primaryWeights,
    head,
    compare: (left, right) => comparePadded(left, right, compareCodePoints),
    sortKey: (text) => utf8Key(trimEndSpaces(text)),
  };
}

/** The order of `binary`, whose values are already binary strings. */
export const byteOrder: WeightedOrder = {
  compare: compareCodeUnits,
  sortKey: (text) => text,
  head: binaryAbbreviator(256, false),
};

/** The order of the encoded bytes, for non-Unicode character sets. */
export function encodedOrder(encode: (text: string) => Uint8Array, padSpace: boolean, fold: boolean): WeightedOrder {
  const key = (text: string): string => {
    const folded = fold ? text.toUpperCase() : text;
    return Buffer.from(encode(padSpace ? trimEndSpaces(folded) : folded)).toString('latin1');
  };
  return {
    compare: (left, right) =>
      padSpace ? comparePadded(key(left), key(right), compareCodeUnits) : compareCodeUnits(key(left), key(right)),
    sortKey: key,
  };
}
