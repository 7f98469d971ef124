/**
 * Decodes literal tokens: resolves escapes and converts digits to numbers or bytes. It works on the parser's binary
 * strings (`source.ts`).
 */

import { codeAt } from './source.ts';
import type { ParserMode } from './sql-mode.ts';

const BACKSLASH = 0x5c;
const ZERO = 0x30;
const QUOTE = 0x27;
const DOUBLE_QUOTE = 0x22;
const BACK_QUOTE = 0x60;
/** `\%` and `\_` keep their backslash, which LIKE needs; unknown escapes lose it. */
const PERCENT = 0x25;
const UNDERSCORE = 0x5f;
const ESCAPES: Readonly<Record<string, number>> = { 0: 0, b: 0x08, n: 0x0a, r: 0x0d, t: 0x09, Z: 0x1a };
const ESCAPED_BYTES = Uint8Array.from({ length: 256 }, (_, byte) => ESCAPES[String.fromCharCode(byte)] ?? byte);

/** Returns the offset after the quote that closes the one at `open`, or undefined if there is none. */
export function endOfQuoted(source: string, open: number, escapes: boolean): number | undefined {
  const mark = source.charAt(open);
  let at = open + 1;
  for (let close = source.indexOf(mark, at); close >= 0; close = source.indexOf(mark, at)) {
    at = close + 1;
    let backslashes = 0;
    if (escapes) while (source.charCodeAt(close - 1 - backslashes) === BACKSLASH) backslashes++;
    if (backslashes % 2 === 1) continue;
    if (codeAt(source, at) !== source.charCodeAt(open)) return at;
    at++;
  }
  return undefined;
}

/** Returns the content of the '…' or "…" token from `start` to `end`, still with one character per byte. */
export function unquoteString(source: string, start: number, end: number, mode: ParserMode): string {
  const quote = source.charCodeAt(start);
  const content = source.slice(start + 1, end - 1);
  const escapes = !mode.noBackslashEscapes && content.includes('\\');
  return escapes ? withoutEscapes(content, quote) : collapseDoubledQuotes(content, quote);
}

/**
 * Resolves escapes in place in a buffer. A BLOB may have millions, and concatenating that many strings takes seconds.
 */
function withoutEscapes(content: string, quote: number): string {
  const bytes = Buffer.from(content, 'latin1');
  let length = 0;
  for (let i = 0, end = bytes.length; i < end; i++) {
    let byte = bytes[i]!;
    if (byte === BACKSLASH) {
      if (++i === end) break;
      byte = ESCAPED_BYTES[bytes[i]!]!;
      if (byte === PERCENT || byte === UNDERSCORE) bytes[length++] = BACKSLASH;
    } else if (byte === quote) i++;
    bytes[length++] = byte;
  }
  return bytes.toString('latin1', 0, length);
}

function collapseDoubledQuotes(content: string, quote: number): string {
  const char = String.fromCharCode(quote);
  return content.includes(char) ? content.replaceAll(char + char, char) : content;
}

/** Returns the name inside backticks or, under ANSI_QUOTES, double quotes. */
export function unquoteIdentifier(source: string, start: number, end: number): string {
  return collapseDoubledQuotes(source.slice(start + 1, end - 1), source.charCodeAt(start));
}

/** Returns the name in a user variable token: @name, @'name', @"name" or @`name`. */
export function variableName(source: string, start: number, end: number, mode: ParserMode): string {
  const first = source.charCodeAt(start + 1);
  if (first === BACK_QUOTE) return unquoteIdentifier(source, start + 1, end);
  if (first === QUOTE || first === DOUBLE_QUOTE) return unquoteString(source, start + 1, end, mode);
  return source.slice(start + 1, end);
}

/** Returns the bytes of 0x…, x'…', 0b… or b'…'. Incomplete bytes are padded on the left. */
export function digitBytes(text: string, notation: 'hex' | 'bit'): Uint8Array {
  const digits = text.charCodeAt(1) === QUOTE ? text.slice(2, -1) : text.slice(2);
  const hex = notation === 'hex' ? digits : bitsToHex(digits);
  return Uint8Array.from(Buffer.from(hex.length % 2 === 0 ? hex : `0${hex}`, 'hex'));
}

function bitsToHex(bits: string): string {
  if (bits === '') return '';
  const padded = bits.padStart(Math.ceil(bits.length / 8) * 8, '0');
  let hex = '';
  for (let i = 0; i < padded.length; i += 4) hex += Number.parseInt(padded.slice(i, i + 4), 2).toString(16);
  return hex;
}

const LARGEST_UNSIGNED = '18446744073709551615';

/** Returns the value of a string of digits, or undefined above 2^64 − 1, which makes the literal a DECIMAL. */
export function integerValue(digits: string): number | bigint | undefined {
  if (digits.length <= 15) {
    let small = 0;
    for (let i = 0; i < digits.length; i++) small = small * 10 + (digits.charCodeAt(i) - ZERO);
    return small;
  }
  const significant = digits.replace(/^0+(?=\d)/, '');
  const { length } = significant;
  if (length > 20 || (length === 20 && significant > LARGEST_UNSIGNED)) return undefined;
  const value = BigInt(significant);
  return value <= 9_007_199_254_740_991n ? Number(value) : value;
}
