/**
 * The parser's representation of SQL text: a "binary string" with one character per UTF-8 byte. Positions are therefore
 * byte offsets, and bytes that are not valid UTF-8 are preserved. Names and values are decoded when their nodes are
 * created.
 */

const NON_ASCII = /[\x80-\xff]/;

/**
 * Converts UTF-8 text to a binary string. A session with another character_set_client converts its text to UTF-8 first.
 */
export function sourceOf(text: Uint8Array | string): string {
  if (typeof text !== 'string') return latin1(text);
  for (let i = 0; i < text.length; i++) {
    if (text.charCodeAt(i) >= 0x80) return Buffer.from(text, 'utf8').toString('latin1');
  }
  return text;
}

function latin1(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('latin1');
}

/** Decodes part of a binary string. Invalid sequences become U+FFFD. */
export function decodeSource(source: string): string {
  return NON_ASCII.test(source) ? Buffer.from(source, 'latin1').toString('utf8') : source;
}

export function isAscii(source: string): boolean {
  return Buffer.byteLength(source) === source.length;
}

export function sourceBytes(source: string): Uint8Array {
  return Buffer.from(source, 'latin1');
}

/** Returns whether `source`, which decodes to `decoded`, is well-formed UTF-8. */
export function isWellFormed(source: string, decoded: string): boolean {
  return !decoded.includes('\ufffd') || Buffer.from(decoded, 'utf8').toString('latin1') === source;
}

/** Returns the character code, or 0 past the end. An out-of-range `charCodeAt` would make V8 stop inlining it. */
export function codeAt(source: string, at: number): number {
  return at < source.length ? source.charCodeAt(at) : 0;
}
