/** Locates and formats invalid bytes for messages such as "Incorrect string value". */

import type { Charset } from './collation.ts';

/** Returns the number of bytes before the first sequence that is invalid in the character set. */
export function validPrefixBytes(charset: Charset, bytes: Uint8Array): number {
  let at = 0;
  let step = Math.max(bytes.length, charset.maxBytes);
  while (at < bytes.length) {
    const end = lastCharacterBoundary(charset, bytes, at, Math.min(at + step, bytes.length));
    if (end > at) at = end;
    else if (step === charset.maxBytes) break;
    else step = Math.max(step >>> 1, charset.maxBytes);
  }
  return at;
}

/** Returns the last character boundary close to `limit`, or `from` if the bytes in between are invalid. */
function lastCharacterBoundary(charset: Charset, bytes: Uint8Array, from: number, limit: number): number {
  const first = Math.max(from + 1, limit - charset.maxBytes + 1);
  for (let end = limit; end >= first; end--) {
    if (charset.decode(bytes.subarray(from, end)) !== undefined) return end;
  }
  return from;
}

/** How many bytes of a bad string MySQL shows: \xF0\x9F\x90\x9F… */
const MAX_BYTES_IN_ERROR = 6;

/** Shows the bytes that are not printable ASCII as \xC3. `binary` has one character for each byte. */
export function escapeUnprintableBytes(binary: string): string {
  return binary.replace(/[^ -~]/g, (byte) => escapeByte(byte.charCodeAt(0)));
}

function escapeByte(byte: number): string {
  return `\\x${byte.toString(16).toUpperCase().padStart(2, '0')}`;
}

/** Formats invalid bytes as MySQL's messages do. In a wide character set, such as utf16, no byte is a character. */
export function formatBytesForError(bytes: Uint8Array, isWide = false): string {
  let shown = '';
  for (const byte of bytes.subarray(0, MAX_BYTES_IN_ERROR)) {
    shown += !isWide && byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : escapeByte(byte);
  }
  return bytes.length > MAX_BYTES_IN_ERROR ? `${shown}...` : shown;
}
