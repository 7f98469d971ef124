/**
 * Bit packing with a frame of reference, in a vertical layout. The values are cut into 32 rows of equal length, and each
 * column of that matrix is packed into `width` words. All values of a row therefore have the same shift, and one short
 * loop without branches serves every width.
 */

const WORD_BITS = 32;

/** Returns the number of bits for the integers from 0 to `range`, which is below 2^32. */
export function widthOf(range: number): number {
  return WORD_BITS - Math.clz32(range);
}

export function packedWords(count: number, width: number): number {
  return Math.ceil(count / WORD_BITS) * width;
}

/** Packs each value minus `base` into `words`, which must be zero. `width` is from 1 to 31. */
export function packBits(values: Int32Array, base: number, width: number, words: Int32Array): void {
  const lanes = Math.ceil(values.length / WORD_BITS);
  for (let from = 0, bit = 0; from < values.length; from += lanes, bit += width) {
    const count = Math.min(lanes, values.length - from);
    const at = (bit >>> 5) * lanes;
    const shift = bit & 31;
    for (let i = 0; i < count; i++) words[at + i]! |= (values[from + i]! - base) << shift;
    if (shift + width <= WORD_BITS) continue;
    for (let i = 0; i < count; i++) words[at + lanes + i]! |= (values[from + i]! - base) >>> (WORD_BITS - shift);
  }
}

export function unpackBits(words: Int32Array, base: number, width: number, values: Int32Array): void {
  const lanes = Math.ceil(values.length / WORD_BITS);
  const mask = -1 >>> (WORD_BITS - width);
  for (let from = 0, bit = 0; from < values.length; from += lanes, bit += width) {
    const row = values.subarray(from, from + lanes);
    const at = (bit >>> 5) * lanes;
    const shift = bit & 31;
    const low = words.subarray(at, at + lanes);
    if (shift + width <= WORD_BITS) unpackRow(low, shift, mask, base, row);
    else unpackSplitRow(low, words.subarray(at + lanes, at + 2 * lanes), shift, mask, base, row);
  }
}

/** The loops are unrolled, because an iteration's overhead is as large as decoding one value. */
function unpackRow(words: Int32Array, shift: number, mask: number, base: number, row: Int32Array): void {
  const { length } = row;
  const by = shift | 0;
  const bits = mask | 0;
  const first = base | 0;
  let i = 0;
  for (; i + 4 <= length; i += 4) {
    row[i] = ((words[i]! >>> by) & bits) + first;
    row[i + 1] = ((words[i + 1]! >>> by) & bits) + first;
    row[i + 2] = ((words[i + 2]! >>> by) & bits) + first;
    row[i + 3] = ((words[i + 3]! >>> by) & bits) + first;
  }
  for (; i < length; i++) row[i] = ((words[i]! >>> by) & bits) + first;
}

/** Decodes a row whose values start in one word and end in the next. */
function unpackSplitRow(
  low: Int32Array,
  high: Int32Array,
  shift: number,
  mask: number,
  base: number,
  row: Int32Array,
): void {
  const { length } = row;
  const by = shift | 0;
  const back = (WORD_BITS - shift) | 0;
  const bits = mask | 0;
  const first = base | 0;
  let i = 0;
  for (; i + 4 <= length; i += 4) {
    row[i] = (((low[i]! >>> by) | (high[i]! << back)) & bits) + first;
    row[i + 1] = (((low[i + 1]! >>> by) | (high[i + 1]! << back)) & bits) + first;
    row[i + 2] = (((low[i + 2]! >>> by) | (high[i + 2]! << back)) & bits) + first;
    row[i + 3] = (((low[i + 3]! >>> by) | (high[i + 3]! << back)) & bits) + first;
  }
  for (; i < length; i++) row[i] = (((low[i]! >>> by) | (high[i]! << back)) & bits) + first;
}
