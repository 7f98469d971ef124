/**
 * The parser's representation of SQL text: a "binary string" with one character per UTF-8 byte. Positions are therefore
 * byte offsets, and bytes that are not valid UTF-8 are preserved. Names and values are decoded when their nodes are
 * created.
 */

import { binaryStringOf, textToBinary } from '../engine/index.ts';

/**
 * Converts UTF-8 text to a binary string. A session with another character_set_client converts its text to UTF-8 first.
 */
export function sourceOf(text: Uint8Array | string): string {
  return typeof text === 'string' ? textToBinary(text) : binaryStringOf(text);
}

export function isAscii(source: string): boolean {
  return Buffer.byteLength(source) === source.length;
}

/** Returns whether `source`, which decodes to `decoded`, is well-formed UTF-8. */
export function isWellFormed(source: string, decoded: string): boolean {
  return !decoded.includes('\ufffd') || Buffer.from(decoded, 'utf8').toString('latin1') === source;
}

/** Returns the character code, or 0 past the end. An out-of-range `charCodeAt` would make V8 stop inlining it. */
export function codeAt(source: string, at: number): number {
  return at < source.length ? source.charCodeAt(at) : 0;
}
