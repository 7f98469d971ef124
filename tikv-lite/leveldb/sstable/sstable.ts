/**
 * Reads LevelDB's SSTable format: blocks with a checksum each, found through an index at the end. Every block passes through
 * `verifyBlock` before it is used. LevelDB writes the checksums, but classic-level cannot make it verify them.
 *
 * https://github.com/google/leveldb/blob/main/doc/table_format.md
 */

import { partOf, readUvarint, uvarintLength } from '../../../base/index.ts';
import { crc32c, storedCrc32c } from '../../kv/crc32c.ts';
import { uncompress, uncompressedLength } from './snappy.ts';

export const FOOTER_BYTES = 48;
/** After each block come its compression type and a checksum of both. */
export const TRAILER_BYTES = 5;
/** Each key ends with its sequence number and a byte that tells a put from a deletion. */
export const KEY_SUFFIX_BYTES = 8;
const MAGIC = Buffer.from('57fb808b247547db', 'hex');
const SNAPPY = 1;
/** The number of bytes verified between two yields. */
const SLICE_BYTES = 1 << 20;

/** File offsets; `end` excludes the trailer. */
export interface Block {
  readonly start: number;
  readonly end: number;
}

export class DamagedTableError extends RangeError {
  /** The file name, or '' where the code that found the damage does not know it. */
  readonly table: string;

  constructor(problem: string, table = '') {
    super(problem);
    this.table = table;
  }
}

/** Describes the damage that made parsing a table fail. Rethrows any other error. */
export function problemOf(error: unknown): string {
  if (error instanceof DamagedTableError) return error.message;
  if (error instanceof RangeError) return 'its index cannot be read';
  throw error;
}

/** Verifies every block, yielding after each megabyte. Returns a description of the first corruption, or undefined. */
export function* damageOf(table: Uint8Array): Generator<void, string | undefined> {
  try {
    let lookedAt = 0;
    for (const block of blocksOf(table)) {
      verifyBlock(table, 0, block);
      lookedAt += block.end - block.start;
      if (lookedAt < SLICE_BYTES) continue;
      lookedAt = 0;
      yield;
    }
    return undefined;
  } catch (error) {
    return problemOf(error);
  }
}

/** Yields the data blocks and the index and meta blocks. */
function* blocksOf(table: Uint8Array): Generator<Block> {
  for (const block of Object.values(footerOf(table, table.length))) {
    yield block;
    for (const { value } of entriesOf(verifiedContents(table.subarray(block.start), block))) yield blockOf(value);
  }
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

/** Decodes a block handle, the value of an index entry. */
export function blockOf(handle: Uint8Array): Block {
  return new Cursor(handle, 0, handle.length).block();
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
 * Verifies and uncompresses a block. `bytes` are those of the file from `offset` on. With `allocate`, the result is always at the
 * start of the memory that it returns.
 */
export function verifiedContents(
  bytes: Uint8Array,
  block: Block,
  offset = block.start,
  allocate?: (length: number) => Uint8Array,
): Uint8Array {
  verifyBlock(bytes, offset, block);
  const stored = partOf(bytes, block.start - offset, block.end - offset);
  const isCompressed = bytes[block.end - offset] === SNAPPY;
  if (allocate === undefined) return isCompressed ? uncompress(stored) : stored;
  const length = isCompressed ? uncompressedLength(stored) : stored.length;
  const target = allocate(length);
  if (isCompressed) uncompress(stored, target);
  else target.set(stored);
  return partOf(target, 0, length);
}

/** Returns where the entries of a block end and its restart points begin. */
export function entriesEnd(block: Uint8Array): number {
  const at = block.length - 4;
  const restarts = (block[at]! | (block[at + 1]! << 8) | (block[at + 2]! << 16) | (block[at + 3]! << 24)) >>> 0;
  if (at < 4 * restarts) throw new RangeError('corrupt SSTable block: invalid number of restart points');
  return at - 4 * restarts;
}

/** `keyPart` omits the prefix shared with the previous key. It is the whole key in the first entry, and throughout an index block. */
export function* entriesOf(block: Uint8Array): Generator<{ readonly keyPart: Uint8Array; readonly value: Uint8Array }> {
  const cursor = new Cursor(block, 0, entriesEnd(block));
  while (cursor.at < cursor.end) {
    cursor.varint();
    const keyLength = cursor.varint();
    const valueLength = cursor.varint();
    yield { keyPart: cursor.take(keyLength), value: cursor.take(valueLength) };
  }
}

/** Reads varints and byte strings sequentially. Throws RangeError at the end of the input. */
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
    if (this.at > this.end) throw new RangeError('corrupt SSTable block: an entry exceeds it');
    return this.at - length;
  }

  take(length: number): Uint8Array {
    return this.#bytes.subarray(this.skip(length), this.at);
  }

  varint(): number {
    const value = readUvarint(this.#bytes, this.at);
    this.skip(uvarintLength(value));
    return value;
  }

  block(): Block {
    const start = this.varint();
    return { start, end: start + this.varint() };
  }
}
