/**
 * Bit packing with a frame of reference, in a vertical layout. The values are cut into 32 rows of equal length, and each
 * column of that matrix is packed into `width` words. All values of a row therefore have the same shift, and one short
 * SIMD loop decodes every width.
 */

const WORD_BITS = 32;

/** Returns the number of bits for the integers from 0 to `range`, which is below 2^32. */
export function bitWidthOf(range: number): number {
  return WORD_BITS - Math.clz32(range);
}

/** Returns the length of a row. The packed values take `width` times as many words. */
export function laneCountFor(count: number): number {
  return Math.ceil(count / WORD_BITS);
}

/** Packs each value minus `base` into `words`, which must be zero. `width` is from 1 to 32. */
export function packBits(values: Int32Array, base: number, width: number, words: Int32Array): void {
  const lanes = laneCountFor(values.length);
  for (let from = 0, bit = 0; from < values.length; from += lanes, bit += width) {
    const count = Math.min(lanes, values.length - from);
    const at = (bit >>> 5) * lanes;
    const shift = bit & 31;
    for (let i = 0; i < count; i++) words[at + i]! |= (values[from + i]! - base) << shift;
    if (shift + width <= WORD_BITS) continue;
    for (let i = 0; i < count; i++) words[at + lanes + i]! |= (values[from + i]! - base) >>> (WORD_BITS - shift);
  }
}
