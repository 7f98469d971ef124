/**
 * Snappy's format: a length, then runs of literal bytes and copies of what stands so far back. LevelDB's Snappy compresses
 * fragments of 64 KB, each by itself.
 *
 * https://github.com/google/snappy/blob/main/format_description.txt
 */

import { bufferOver, partOf, readUvarint } from '../../../base/index.ts';

/** More than Snappy makes of a byte. */
const MAX_INFLATION = 64;
const FRAGMENT_BYTES = 64 << 10;
/** More than a fragment ever takes. */
const MAX_COMPRESSED_BYTES = 80 << 10;
/** How far behind its end a run may be read and written. */
const SLACK = 16;
/** Longer runs are worth a native call. */
const LONG_RUN = 64;
const LITERAL = 0;
const NEAR_COPY = 1;
const COPY = 2;
/** Of a literal whose tag has its length. */
const LONGEST_IN_TAG = 60;

/**
 * A fragment, and behind it what it stands for. They are constants so that V8 compiles their address and length into the loop,
 * which is two to three times as fast as over arguments.
 */
const OUTPUT_AT = MAX_COMPRESSED_BYTES + SLACK;
const memory = new ArrayBuffer(OUTPUT_AT + FRAGMENT_BYTES + SLACK);
const bytes = new Uint8Array(memory);
const view = new DataView(memory);

/** What `source` takes when it is uncompressed. Throws RangeError when that cannot be. */
export function uncompressedLength(source: Uint8Array): number {
  const length = readUvarint(source, 0);
  if (length > MAX_INFLATION * source.length) throw new RangeError('corrupt Snappy block: invalid length');
  return length;
}

/** Into the beginning of `target`, which is answered. Throws RangeError when the source is damaged. */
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
  if (from !== source.length) throw new RangeError('another length than it says');
  return target;
}

/** Fills the output up to `last` from the bytes up to `end`; answers how many of them that took. */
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
      if (run < OUTPUT_AT || run === filled || kind > COPY) throw new RangeError('a copy of nothing');
    }
    if (from > end || filled + length > last) throw new RangeError('a run beyond the end');
    copyRun(run, filled, length);
    filled += length;
  }
  return from;
}

/** A run that reaches into its own copy repeats itself; only short ones do. */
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
