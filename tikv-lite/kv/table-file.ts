/**
 * LevelDB's tables as files: blocks with a checksum each, found through an index at the end. LevelDB writes the checksums
 * and, as classic-level opens it, never looks at them.
 *
 * https://github.com/google/leveldb/blob/main/doc/table_format.md
 */

import { crc32c } from './crc32c.ts';
import { uncompress } from './files/uncompress.ts';

const FOOTER_BYTES = 48;
const MAGIC = Buffer.from('57fb808b247547db', 'hex');
/** The byte behind a block that is compressed; the checksum of both follows. */
const SNAPPY = 1;
const MASK_DELTA = 0xa282ead8;
/** What is looked at in one go. */
const SLICE_BYTES = 1 << 20;

interface Block {
  readonly start: number;
  readonly end: number;
}

class DamagedTableError extends Error {}

/**
 * Looks at every block, with a rest after each megabyte. Returns what is wrong with the first that is damaged, undefined
 * when all are sound.
 */
export function* damageOf(table: Uint8Array): Generator<void, string | undefined> {
  try {
    let lookedAt = 0;
    for (const block of blocksOf(table)) {
      check(table, block);
      lookedAt += block.end - block.start;
      if (lookedAt < SLICE_BYTES) continue;
      lookedAt = 0;
      yield;
    }
    return undefined;
  } catch (error) {
    if (error instanceof DamagedTableError) return error.message;
    if (error instanceof RangeError) return 'its index cannot be read';
    throw error;
  }
}

/** The data blocks, and those that describe them. */
function* blocksOf(table: Uint8Array): Generator<Block> {
  const footer = new Cursor(table, table.length - FOOTER_BYTES, table.length);
  if (footer.at < 0 || !MAGIC.equals(table.subarray(-MAGIC.length))) throw new DamagedTableError('it has no end');
  const described = [footer.block(), footer.block()];
  for (const block of described) {
    yield block;
    for (const value of valuesOf(contentsOf(table, block))) yield new Cursor(value, 0, value.length).block();
  }
}

function check(table: Uint8Array, { start, end }: Block): void {
  const at = end + 1;
  if (end < start || at + 4 > table.length) throw new DamagedTableError(`a block from ${start} to ${end} is not in it`);
  const stored = (table[at]! | (table[at + 1]! << 8) | (table[at + 2]! << 16) | (table[at + 3]! << 24)) >>> 0;
  const rotated = (stored - MASK_DELTA) >>> 0;
  const wanted = ((rotated >>> 17) | (rotated << 15)) >>> 0;
  if (crc32c(table, start, at) !== wanted)
    throw new DamagedTableError(`the checksum of the block at ${start} is wrong`);
}

function contentsOf(table: Uint8Array, { start, end }: Block): Uint8Array {
  const bytes = table.subarray(start, end);
  return table[end] === SNAPPY ? uncompress(bytes) : bytes;
}

/** The values of a block's entries: shared and own length of the key, length of the value, own part of the key, value. */
function* valuesOf(block: Uint8Array): Generator<Uint8Array> {
  const restarts = new DataView(block.buffer, block.byteOffset, block.length).getUint32(block.length - 4, true);
  const cursor = new Cursor(block, 0, block.length - 4 * (restarts + 1));
  while (cursor.at < cursor.end) {
    cursor.varint();
    const keyLength = cursor.varint();
    const valueLength = cursor.varint();
    cursor.take(keyLength);
    yield cursor.take(valueLength);
  }
}

/** Reads numbers and runs of bytes one behind the other; throws RangeError at the end. */
class Cursor {
  readonly #bytes: Uint8Array;
  readonly end: number;
  at: number;

  constructor(bytes: Uint8Array, start: number, end: number) {
    this.#bytes = bytes;
    this.at = start;
    this.end = end;
  }

  take(length: number): Uint8Array {
    const start = this.at;
    this.at += length;
    if (this.at > this.end) throw new RangeError('beyond the end');
    return this.#bytes.subarray(start, this.at);
  }

  /** Little endian. */
  uint(length: number): number {
    return this.take(length).reduceRight((value, byte) => value * 256 + byte, 0);
  }

  varint(): number {
    let value = 0;
    for (let scale = 1; ; scale *= 128) {
      const byte = this.uint(1);
      value += (byte & 127) * scale;
      if (byte < 128) return value;
    }
  }

  block(): Block {
    const start = this.varint();
    return { start, end: start + this.varint() };
  }
}
