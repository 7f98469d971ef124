/** Helpers for append-only typed arrays. Growing allocates a new array, so readers can keep the old one. */

import { BLOCK_ROWS } from './limits.ts';

/** Returns the array, or a larger copy that has at least `length` elements. */
export function ensureCapacity<T extends Int32Array | Float64Array | Uint32Array | Uint8Array>(
  array: T,
  length: number,
): T {
  if (length <= array.length) return array;
  let size = Math.max(1, array.length);
  while (size < length) size *= 2;
  // A full block of strings has one more offset than rows.
  const grown = new (array.constructor as new (size: number) => T)(Math.min(size, BLOCK_ROWS + 1));
  grown.set(array);
  return grown;
}

/** Returns a larger copy with the used bytes at the same offsets. */
export function growBuffer(bytes: Buffer, used: number, wanted: number): Buffer {
  const larger = Buffer.allocUnsafeSlow(Math.max(bytes.length * 2, used + wanted));
  bytes.copy(larger, 0, 0, used);
  return larger;
}
