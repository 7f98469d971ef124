/**
 * Decompresses LZ4 pages: sequences of literal bytes, each followed by a copy of earlier output.
 *
 * https://github.com/lz4/lz4/blob/dev/doc/lz4_Block_format.md
 */

import { viewOf } from '../../../../base/index.ts';

const MIN_MATCH = 4;
const HADOOP_HEADER_BYTES = 8;

/** Parquet's codec LZ4_RAW, a single block. Throws RangeError if it is corrupt. */
export function uncompressLz4(input: Uint8Array, length: number): Uint8Array {
  const output = new Uint8Array(length);
  const view = viewOf(input);
  let at = 0;
  let filled = 0;
  const extended = (count: number): number => {
    let total = count;
    for (let byte = count === 15 ? 255 : 0; byte === 255; total += byte) byte = view.getUint8(at++);
    return total;
  };
  while (at < input.length) {
    const token = view.getUint8(at++);
    const literals = extended(token >> 4);
    output.set(input.subarray(at, at + literals), filled);
    at += literals;
    filled += literals;
    if (at >= input.length) break;
    const distance = view.getUint16(at, true);
    at += 2;
    const end = filled + extended(token & 15) + MIN_MATCH;
    if (distance === 0 || distance > filled || end > length) throw new RangeError('corrupt LZ4 block: invalid copy');
    for (; filled < end; filled++) output[filled] = output[filled - distance]!;
  }
  if (at !== input.length || filled !== length) throw new RangeError('corrupt LZ4 block: wrong length');
  return output;
}

/** Parquet's deprecated codec LZ4. Hadoop puts both sizes before each block; other writers have stored a single bare block. */
export function uncompressHadoopLz4(input: Uint8Array, length: number): Uint8Array {
  const view = viewOf(input);
  const blocks: { readonly bytes: Uint8Array; readonly length: number }[] = [];
  let at = 0;
  let total = 0;
  while (at + HADOOP_HEADER_BYTES <= input.length) {
    const start = at + HADOOP_HEADER_BYTES;
    const block = { bytes: input.subarray(start, start + view.getUint32(at + 4)), length: view.getUint32(at) };
    at = start + view.getUint32(at + 4);
    total += block.length;
    blocks.push(block);
  }
  if (at !== input.length || total !== length) return uncompressLz4(input, length);
  return Buffer.concat(blocks.map((block) => uncompressLz4(block.bytes, block.length)));
}
