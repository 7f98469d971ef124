/**
 * A Snappy decompressor. The format is a length followed by literals and back-references. LevelDB's Snappy compresses
 * each 64 KB fragment independently.
 *
 * Every read that misses the caches comes through here. On blocks of rows it is nearly twice as fast as hysnappy and
 * hyparquet's decompressor.
 *
 * https://github.com/google/snappy/blob/main/format_description.txt
 */

import { bufferOver, partOf, readUvarint } from '../../../base/index.ts';
import { DamagedTableError } from './damage.ts';

/** An upper bound on Snappy's compression ratio. */
const MAX_EXPANSION_RATIO = 64;
const FRAGMENT_BYTES = 64 << 10;
/** An upper bound on the compressed size of a fragment. */
const MAX_COMPRESSED_BYTES = 80 << 10;
/** A copy may read and write this many bytes past its end. */
const COPY_OVERRUN_BYTES = 16;
/** Longer runs are worth a native call. */
const NATIVE_COPY_THRESHOLD_BYTES = 64;
const LITERAL = 0;
const COPY_1_BYTE_OFFSET = 1;
const COPY_2_BYTE_OFFSET = 2;
/** The longest literal whose length fits into its tag. */
const MAX_INLINE_LITERAL_LENGTH = 60;

/**
 * One buffer holds a compressed fragment, followed by its output. The views are constants so that V8 compiles their
 * address and length into the loop, which is two to three times as fast as with arguments.
 */
const OUTPUT_OFFSET = MAX_COMPRESSED_BYTES + COPY_OVERRUN_BYTES;
const scratchMemory = new ArrayBuffer(OUTPUT_OFFSET + FRAGMENT_BYTES + COPY_OVERRUN_BYTES);
const scratchBytes = new Uint8Array(scratchMemory);
const scratchView = new DataView(scratchMemory);

/** Returns the uncompressed length. Throws DamagedTableError if it is implausible. */
export function uncompressedLength(source: Uint8Array): number {
  const length = readUvarint(source, 0);
  if (length > MAX_EXPANSION_RATIO * source.length) throw new DamagedTableError('corrupt Snappy block: invalid length');
  return length;
}

/** Decompresses into the start of `target` and returns it. Throws DamagedTableError if the source is corrupt. */
export function uncompress(
  source: Uint8Array,
  target: Uint8Array = new Uint8Array(uncompressedLength(source)),
): Uint8Array {
  const length = uncompressedLength(source);
  let from = 0;
  while (source[from++]! > 127);
  for (let at = 0; at < length; at += FRAGMENT_BYTES) {
    const end = Math.min(source.length, from + MAX_COMPRESSED_BYTES);
    const fragment = Math.min(FRAGMENT_BYTES, length - at);
    scratchBytes.set(partOf(source, from, end));
    from += uncompressFragment(end - from, OUTPUT_OFFSET + fragment);
    target.set(bufferOver(scratchMemory, OUTPUT_OFFSET, fragment), at);
  }
  if (from !== source.length) throw new DamagedTableError('corrupt Snappy block: length mismatch');
  return target;
}

/** Fills the output up to `last` from the input up to `end`, and returns the number of input bytes consumed. */
function uncompressFragment(end: number, last: number): number {
  let from = 0;
  for (let filled = OUTPUT_OFFSET; filled < last;) {
    const word = scratchView.getInt32(from, true);
    const kind = word & 3;
    let length = 1 + ((word >>> 2) & 63);
    let run: number;
    if (kind === LITERAL) {
      const lengthBytes = Math.max(0, length - MAX_INLINE_LITERAL_LENGTH);
      const long = 1 + ((word >>> 8) & ((1 << (8 * lengthBytes)) - 1));
      if (lengthBytes > 0) length = long;
      run = from + 1 + lengthBytes;
      from = run + length;
    } else {
      if (kind === COPY_1_BYTE_OFFSET) length = 4 + ((word >>> 2) & 7);
      run =
        filled - (kind === COPY_1_BYTE_OFFSET ? ((word & 0xe0) << 3) | ((word >>> 8) & 255) : (word >>> 8) & 0xffff);
      from += 1 + kind;
      if (run < OUTPUT_OFFSET || run === filled || kind > COPY_2_BYTE_OFFSET)
        throw new DamagedTableError('corrupt Snappy block: invalid copy offset');
    }
    if (from > end || filled + length > last)
      throw new DamagedTableError('corrupt Snappy block: data exceeds the block');
    copyByteRange(run, filled, length);
    filled += length;
  }
  return from;
}

/** An overlapping copy repeats its pattern. Only short copies can overlap. */
function copyByteRange(from: number, to: number, length: number): void {
  if (length > NATIVE_COPY_THRESHOLD_BYTES) scratchBytes.copyWithin(to, from, from + length);
  else if (to - from < 4) for (let i = 0; i < length; i++) scratchBytes[to + i] = scratchBytes[from + i]!;
  else {
    for (let i = 0; i < length; i += 8) {
      scratchView.setInt32(to + i, scratchView.getInt32(from + i, true), true);
      scratchView.setInt32(to + i + 4, scratchView.getInt32(from + i + 4, true), true);
    }
  }
}
