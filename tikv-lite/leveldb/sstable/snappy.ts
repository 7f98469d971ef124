/**
 * A Snappy decompressor. The format is a length followed by literals and back-references. LevelDB's Snappy compresses
 * each 64 KB fragment independently.
 *
 * https://github.com/google/snappy/blob/main/format_description.txt
 */

import { bufferOver, partOf, readUvarint } from '../../../base/index.ts';

/** An upper bound on Snappy's compression ratio. */
const MAX_INFLATION = 64;
const FRAGMENT_BYTES = 64 << 10;
/** An upper bound on the compressed size of a fragment. */
const MAX_COMPRESSED_BYTES = 80 << 10;
/** A copy may read and write this many bytes past its end. */
const SLACK = 16;
/** Longer runs are worth a native call. */
const LONG_RUN = 64;
const LITERAL = 0;
const NEAR_COPY = 1;
const COPY = 2;
/** The longest literal whose length fits into its tag. */
const LONGEST_IN_TAG = 60;

/**
 * One buffer holds a compressed fragment, followed by its output. The views are constants so that V8 compiles their
 * address and length into the loop, which is two to three times as fast as with arguments.
 */
const OUTPUT_AT = MAX_COMPRESSED_BYTES + SLACK;
const memory = new ArrayBuffer(OUTPUT_AT + FRAGMENT_BYTES + SLACK);
const bytes = new Uint8Array(memory);
const view = new DataView(memory);

/** Returns the uncompressed length. Throws RangeError if it is implausible. */
export function uncompressedLength(source: Uint8Array): number {
  const length = readUvarint(source, 0);
  if (length > MAX_INFLATION * source.length) throw new RangeError('corrupt Snappy block: invalid length');
  return length;
}

/** Decompresses into the start of `target` and returns it. Throws RangeError if the source is corrupt. */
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
    bytes.set(partOf(source, from, end));
    from += uncompressFragment(end - from, OUTPUT_AT + fragment);
    target.set(bufferOver(memory, OUTPUT_AT, fragment), at);
  }
  if (from !== source.length) throw new RangeError('corrupt Snappy block: length mismatch');
  return target;
}

/** Fills the output up to `last` from the input up to `end`, and returns the number of input bytes consumed. */
function uncompressFragment(end: number, last: number): number {
  let from = 0;
  for (let filled = OUTPUT_AT; filled < last; ) {
    const word = view.getInt32(from, true);
    const kind = word & 3;
    let length = 1 + ((word >>> 2) & 63);
    let run: number;
    if (kind === LITERAL) {
      const lengthBytes = Math.max(0, length - LONGEST_IN_TAG);
      const long = 1 + ((word >>> 8) & ((1 << (8 * lengthBytes)) - 1));
      if (lengthBytes > 0) length = long;
      run = from + 1 + lengthBytes;
      from = run + length;
    } else {
      if (kind === NEAR_COPY) length = 4 + ((word >>> 2) & 7);
      run = filled - (kind === NEAR_COPY ? ((word & 0xe0) << 3) | ((word >>> 8) & 255) : (word >>> 8) & 0xffff);
      from += 1 + kind;
      if (run < OUTPUT_AT || run === filled || kind > COPY)
        throw new RangeError('corrupt Snappy block: invalid copy offset');
    }
    if (from > end || filled + length > last) throw new RangeError('corrupt Snappy block: data exceeds the block');
    copyRun(run, filled, length);
    filled += length;
  }
  return from;
}

/** An overlapping copy repeats its pattern. Only short copies can overlap. */
function copyRun(from: number, to: number, length: number): void {
  if (length > LONG_RUN) bytes.copyWithin(to, from, from + length);
  else if (to - from < 4) for (let i = 0; i < length; i++) bytes[to + i] = bytes[from + i]!;
  else {
    for (let i = 0; i < length; i += 8) {
      view.setInt32(to + i, view.getInt32(from + i, true), true);
      view.setInt32(to + i + 4, view.getInt32(from + i + 4, true), true);
    }
  }
}
