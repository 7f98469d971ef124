/** Converts between keys (binary strings) and bytes, and computes successor keys. */

import type { Key, KeyRange } from '../ids.ts';
import { readBinary, writeBinary } from './bytes.ts';

export function keyFromBytes(bytes: Uint8Array): Key {
  return readBinary(bytes, 0, bytes.length) as Key;
}

export function keyToBytes(key: Key): Buffer {
  const bytes = Buffer.allocUnsafe(key.length);
  if (key.length > 0) writeBinary(bytes, 0, key);
  return bytes;
}

/** Converts text to a key. Only for ASCII constants and tests. */
export function keyOf(text: string): Key {
  return keyFromBytes(Buffer.from(text, 'utf8'));
}

/** Returns the smallest key greater than `key`. */
export function nextKey(key: Key): Key {
  return `${key}\0` as Key;
}

/** Returns the smallest key greater than every key that starts with `prefix`, or undefined if there is none. */
export function prefixNextKey(prefix: Key): Key | undefined {
  for (let i = prefix.length - 1; i >= 0; i--) {
    const code = prefix.charCodeAt(i);
    if (code !== 0xff) return (prefix.slice(0, i) + String.fromCharCode(code + 1)) as Key;
  }
  return undefined;
}

export function prefixRange(prefix: Key): KeyRange {
  return { start: prefix, end: prefixNextKey(prefix) };
}

export function rangesOverlap(a: KeyRange, b: KeyRange): boolean {
  return (a.end === undefined || b.start < a.end) && (b.end === undefined || a.start < b.end);
}

/** Returns the number of characters, or of bytes for keys, with which two strings begin alike. */
export function commonPrefixLength(left: string, right: string): number {
  let at = 0;
  while (at < left.length && at < right.length && left.charCodeAt(at) === right.charCodeAt(at)) at++;
  return at;
}
