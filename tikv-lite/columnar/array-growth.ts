/** Arrays that grow at their end. Readers keep the one they took. */

import { BLOCK_ROWS } from './limits.ts';

/** The array, or a larger one with its contents; `rest` fills what is new. */
export function roomFor<T extends Int32Array | Float64Array | Uint32Array | Uint8Array>(
  array: T,
  length: number,
  rest = 0,
): T {
  if (length <= array.length) return array;
  let size = Math.max(1, array.length);
  while (size < length) size *= 2;
  // A block has one end more than it has texts.
  const grown = new (array.constructor as new (size: number) => T)(Math.min(size, BLOCK_ROWS + 1));
  grown.set(array);
  if (rest !== 0) grown.fill(rest, array.length);
  return grown;
}

/** What was written stays where readers know it. */
export function largerBytes(bytes: Buffer, used: number, wanted: number): Buffer {
  const larger = Buffer.allocUnsafeSlow(Math.max(bytes.length * 2, used + wanted));
  bytes.copy(larger, 0, 0, used);
  return larger;
}
