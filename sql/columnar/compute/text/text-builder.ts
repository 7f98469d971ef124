/**
 * A buffer in which a generated loop computes one short string as UTF-8 bytes. A function appends its argument and then
 * changes the bytes from `start` on. A method returns false for what it leaves to the row engine, such as NULL.
 */

import { DateTime } from '../../../../engine/index.ts';
import { CACHE_MISS } from '../memo/result-cache.ts';
import { narrowToCharacters, type SubstringStep } from './substrings.ts';
import { StringChunk, type TextPool } from './text-pool.ts';

/** This is the least value of max_allowed_packet, so no result can exceed that. */
const MAX_BYTES = 1024;
/** Every integer with at most this many digits is safe. */
const MAX_DIGITS = 15;
const [SPACE, MINUS, POINT, ZERO, CAPITAL_A, SMALL_A] = [0x20, 0x2d, 0x2e, 0x30, 0x41, 0x61];
const ASCII_LETTER_COUNT = 26;
const POWERS_OF_TEN = Array.from({ length: MAX_DIGITS + 1 }, (_, exponent) => Number(`1e${exponent}`));

export class TextBuilder {
  readonly #bytes = Buffer.alloc(MAX_BYTES);
  readonly #resultChunk = new StringChunk(
    0,
    { count: 1, bytes: this.#bytes, ends: new Uint32Array(2), encoding: 'utf8' },
    false,
  );
  readonly #range = { start: 0, end: 0 };
  length = 0;

  /** The string as the only entry of a run. */
  get resultChunk(): StringChunk {
    this.#resultChunk.ends[1] = this.length;
    return this.#resultChunk;
  }

  appendBytes(from: Uint8Array, start: number, end: number): boolean {
    const bytes = this.#bytes;
    const shift = this.length - start;
    if (end + shift > MAX_BYTES) return false;
    for (let at = start; at < end; at++) bytes[at + shift] = from[at]!;
    this.length = end + shift;
    return true;
  }

  appendText(texts: TextPool, id: number): boolean {
    if (id < 0) return false;
    const { bytes, ends, first } = texts.chunkOf(id);
    return this.appendBytes(bytes, ends[id - first]!, ends[id - first + 1]!);
  }

  appendAscii(text: string): boolean {
    if (this.length + text.length > MAX_BYTES) return false;
    for (let at = 0; at < text.length; at++) this.#bytes[this.length++] = text.charCodeAt(at);
    return true;
  }

  /** Pads the digits with zeros to `width`. */
  appendInteger(integer: number, width = 1): boolean {
    let rest = Math.abs(integer);
    if (!(rest < POWERS_OF_TEN[MAX_DIGITS]!) || this.length + MAX_DIGITS >= MAX_BYTES) return false;
    if (integer < 0) this.#bytes[this.length++] = MINUS;
    let digits = width;
    while (rest >= POWERS_OF_TEN[digits]!) digits++;
    for (let at = this.length + digits - 1; at >= this.length; at--) {
      const tens = Math.floor(rest / 10);
      this.#bytes[at] = ZERO + rest - 10 * tens;
      rest = tens;
    }
    this.length += digits;
    return true;
  }

  appendDate(date: number): boolean {
    if (Number.isNaN(date)) return false;
    const { year, month, day } = new DateTime(date | 0, 0);
    return (
      this.appendInteger(year, 4) &&
      this.appendAscii('-') &&
      this.appendInteger(month, 2) &&
      this.appendAscii('-') &&
      this.appendInteger(day, 2)
    );
  }

  changeCase(start: number, isUpper: boolean): boolean {
    const bytes = this.#bytes;
    const first = isUpper ? SMALL_A : CAPITAL_A;
    for (let at = start; at < this.length; at++) {
      const byte = bytes[at]!;
      if (byte > 0x7f) return false;
      if (byte >= first && byte < first + ASCII_LETTER_COUNT) bytes[at] = byte ^ (SMALL_A - CAPITAL_A);
    }
    return true;
  }

  trim(start: number, isLeading: boolean, isTrailing: boolean): boolean {
    const range = this.#removeFrom(start);
    while (isLeading && range.start < range.end && this.#bytes[range.start] === SPACE) range.start++;
    while (isTrailing && range.start < range.end && this.#bytes[range.end - 1] === SPACE) range.end--;
    return this.appendBytes(this.#bytes, range.start, range.end);
  }

  applySubstringStep(start: number, step: SubstringStep): boolean {
    const range = this.#removeFrom(start);
    step(this.#bytes, range);
    return this.appendBytes(this.#bytes, range.start, range.end);
  }

  substring(start: number, position: number, count: number): boolean {
    const range = this.#removeFrom(start);
    narrowToCharacters(this.#bytes, range, position, count);
    return !Number.isNaN(position + count) && this.appendBytes(this.#bytes, range.start, range.end);
  }

  /** `from` must not be empty. The result is written after the string, and then moved to its place. */
  replace(start: number, from: Uint8Array, to: Uint8Array): boolean {
    const bytes = this.#bytes;
    const end = this.length;
    let copied = start;
    for (let at = start; at + from.length <= end; at++) {
      let same = 0;
      while (same < from.length && bytes[at + same] === from[same]) same++;
      if (same < from.length) continue;
      if (!this.appendBytes(bytes, copied, at) || !this.appendBytes(to, 0, to.length)) return false;
      copied = at + same;
      at = copied - 1;
    }
    return (
      copied === start ||
      (this.appendBytes(bytes, copied, end) && this.appendBytes(bytes, end, this.#removeFrom(start).end))
    );
  }

  /** Shortens the string, and returns the range of the removed bytes, which stay readable. */
  #removeFrom(start: number): { start: number; end: number } {
    this.#range.start = start;
    this.#range.end = this.length;
    this.length = start;
    return this.#range;
  }

  /**
   * Reads a plain number such as -12.5 as a double or, with a `scale`, as the coefficient of a decimal from `least` to
   * `greatest`. Returns MISSING if the string is anything else, or if it would have to be rounded.
   */
  toNumber(scale?: number, least = 0, greatest = 0): number {
    const bytes = this.#bytes;
    const first = bytes[0] === MINUS ? 1 : 0;
    if (this.length <= first || this.length > MAX_DIGITS) return CACHE_MISS;
    let [digits, fraction] = [0, 0];
    for (let at = first; at < this.length; at++) {
      const digit = bytes[at]! - ZERO;
      if (digit >= 0 && digit <= 9) digits = 10 * digits + digit;
      else if (bytes[at] === POINT && fraction === 0 && at > first && at < this.length - 1)
        fraction = this.length - 1 - at;
      else return CACHE_MISS;
    }
    if (first === 1 && digits === 0) return CACHE_MISS;
    const signed = first === 1 ? -digits : digits;
    if (scale === undefined) return signed / POWERS_OF_TEN[fraction]!;
    const coefficient = signed * (POWERS_OF_TEN[scale - fraction] ?? Number.NaN);
    return coefficient >= least && coefficient <= greatest ? coefficient : CACHE_MISS;
  }
}
