/**
 * Reads LevelDB's SSTable format: blocks with a checksum each, found through an index at the end. Every block passes through
 * `verifyBlock` before it is used. LevelDB writes the checksums, but classic-level cannot make it verify them.
 *
 * https://github.com/google/leveldb/blob/main/doc/table_format.md
 */

import { assert, partOf } from '../../../base/index.ts';
import { crc32c, storedCrc32c } from '../../kv/crc32c.ts';
import { DamagedTableError } from './damage.ts';
import { uncompress, uncompressedLength } from './snappy.ts';

export const FOOTER_BYTES = 48;
/** After each block come its compression type and a checksum of both. */
export const TRAILER_BYTES = 5;
/** Each key ends with its sequence number and a byte that tells a put from a deletion. */
export const KEY_SUFFIX_BYTES = 8;
const MAGIC = Buffer.from('57fb808b247547db', 'hex');
const UNCOMPRESSED = 0;
const SNAPPY = 1;
const MAX_VARINT_SCALE = 2 ** 63;

/** File offsets; `end` excludes the trailer. */
export interface Block {
  readonly start: number;
  readonly end: number;
}

/** `tail` is the end of a table of `tableBytes` bytes. */
export function footerOf(tail: Uint8Array, tableBytes: number): { readonly metaIndex: Block; readonly index: Block } {
  const footer = new Cursor(tail, tail.length - FOOTER_BYTES, tail.length);
  if (footer.at < 0 || !MAGIC.equals(tail.subarray(-MAGIC.length)))
    throw new DamagedTableError('its footer is missing');
  const [metaIndex, index] = [footer.block(), footer.block()];
  if (Math.max(metaIndex.end, index.end) > tableBytes) throw new DamagedTableError('its footer points outside of it');
  return { metaIndex, index };
}

/** `bytes` are those of the file from `offset` on. Throws DamagedTableError. */
export function verifyBlock(bytes: Uint8Array, offset: number, { start, end }: Block): void {
  const checksumAt = end + 1 - offset;
  if (end < start || checksumAt + 4 > bytes.length)
    throw new DamagedTableError(`a block from ${start} to ${end} is not in it`);
  if (crc32c(bytes, start - offset, checksumAt) !== storedCrc32c(bytes, checksumAt))
    throw new DamagedTableError(`the checksum of the block at ${start} is wrong`);
}

/**
 * Verifies and uncompresses a block. `bytes` are those of the file from `offset` on. `allocate` provides the memory for the
 * result if the block is compressed.
 */
export function verifiedBlockContents(
  bytes: Uint8Array,
  block: Block,
  offset = block.start,
  allocate?: (length: number) => Uint8Array,
): Uint8Array {
  verifyBlock(bytes, offset, block);
  const stored = partOf(bytes, block.start - offset, block.end - offset);
  const compression = bytes[block.end - offset];
  if (compression === UNCOMPRESSED) return stored;
  assert(compression === SNAPPY, 'LevelDB compresses blocks only with Snappy');
  const length = uncompressedLength(stored);
  return partOf(uncompress(stored, allocate?.(length)), 0, length);
}

/** Returns where the entries of a block end and its restart points begin. */
export function entriesEnd(block: Uint8Array, end = block.length): number {
  const at = end - 4;
  const restarts = (block[at]! | (block[at + 1]! << 8) | (block[at + 2]! << 16) | (block[at + 3]! << 24)) >>> 0;
  if (at < 4 * restarts) throw new DamagedTableError('corrupt SSTable block: invalid number of restart points');
  return at - 4 * restarts;
}

/** Reads varints and byte strings sequentially. Throws DamagedTableError at the end of the input. */
export class Cursor {
  readonly #bytes: Uint8Array;
  readonly end: number;
  at: number;

  constructor(bytes: Uint8Array, start: number, end: number) {
    this.#bytes = bytes;
    this.at = start;
    this.end = end;
  }

  /** Returns the offset before the skipped bytes. */
  skip(length: number): number {
    this.at += length;
    if (this.at > this.end) throw new DamagedTableError('corrupt SSTable block: an entry exceeds it');
    return this.at - length;
  }

  take(length: number): Uint8Array {
    return this.#bytes.subarray(this.skip(length), this.at);
  }

  varint(): number {
    for (let value = 0, scale = 1; scale <= MAX_VARINT_SCALE; scale *= 0x80) {
      const byte = this.#bytes[this.skip(1)]!;
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value;
    }
    throw new DamagedTableError('corrupt SSTable block: a number is too long');
  }

  block(): Block {
    const start = this.varint();
    return { start, end: start + this.varint() };
  }
}
