/**
 * String operations that count code points, as MySQL does, instead of JavaScript's UTF-16 units. Strings without
 * surrogates take a fast path.
 */

import { characterCount } from '../../types/field-types.ts';

const SURROGATE = /[\ud800-\udfff]/;

export function hasSurrogates(text: string): boolean {
  return SURROGATE.test(text);
}

export function codePointLength(text: string): number {
  return SURROGATE.test(text) ? characterCount(text) : text.length;
}

/** Returns the UTF-16 index at which code point `count` starts, or the string's length if it has fewer. */
export function codeUnitOffset(text: string, count: number): number {
  if (!SURROGATE.test(text)) return Math.min(count, text.length);
  let index = 0;
  for (let i = 0; i < count && index < text.length; i++) index += text.codePointAt(index)! > 0xffff ? 2 : 1;
  return index;
}

/** Returns the first `count` characters. */
export function takeCodePoints(text: string, count: number): string {
  return text.slice(0, codeUnitOffset(text, count));
}

/** Returns `count` characters from the 0-based character index `start`. */
export function sliceCodePoints(text: string, start: number, count: number): string {
  if (!SURROGATE.test(text)) return text.slice(start, start + count);
  const from = codeUnitOffset(text, start);
  return text.slice(from, from + codeUnitOffset(text.slice(from), count));
}

/** Shorter strings are spread into an array. Longer ones are reversed as bytes, which needs only one copy. */
const MAX_ARRAY_REVERSAL_LENGTH = 1024;

export function reverseCodePoints(text: string): string {
  if (text.length <= MAX_ARRAY_REVERSAL_LENGTH) return [...text].reverse().join('');
  const bytes = Buffer.from(text, 'utf16le').swap16().reverse();
  if (!hasSurrogates(text)) return bytes.toString('utf16le');
  for (let at = 0; at + 3 < bytes.length; at += 2) {
    // Reversal has swapped the halves of each surrogate pair, so swap them back.
    if ((bytes[at + 1]! & 0xfc) !== 0xdc || (bytes[at + 3]! & 0xfc) !== 0xd8) continue;
    bytes
      .subarray(at, at + 4)
      .swap32()
      .swap16();
    at += 2;
  }
  return bytes.toString('utf16le');
}
