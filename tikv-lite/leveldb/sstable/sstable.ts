/**
 * LevelDB's tables as files: blocks with a checksum each, found through an index at the end. LevelDB writes the checksums
 * and, as classic-level opens it, never looks at them.
 *
 * https://github.com/google/leveldb/blob/main/doc/table_format.md
 */

import { crc32c, storedCrc32c } from '../../kv/crc32c.ts';
import { uncompress } from './snappy.ts';

export const FOOTER_BYTES = 48;
/** After each block come its compression type and a checksum of both. */
export const TRAILER_BYTES = 5;
const MAGIC = Buffer.from('57fb808b247547db', 'hex');
const SNAPPY = 1;
/** What is looked at in one go. */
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

/**
 * Looks at every block, with a rest after each megabyte. Returns what is wrong with the first that is damaged, undefined
 * when all are sound.
 */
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

/** The data blocks, and those that describe them. */
function* blocksOf(table: Uint8Array): Generator<Block> {
  for (const block of Object.values(footerOf(table, table.length))) {
    yield block;
    for (const { value } of entriesOf(verifiedContents(table.subarray(block.start), block))) yield blockOf(value);
  }
}

/** `tail` is the end of a table of `tableBytes` bytes. */
export function footerOf(tail: Uint8Array, tableBytes: number): { readonly metaIndex: Block; readonly index: Block } {
  const footer = new Cursor(tail, tail.length - FOOTER_BYTES, tail.length);
  if (footer.at < 0 || !MAGIC.equals(tail.subarray(-MAGIC.length))) throw new DamagedTableError('it has no end');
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

/** Verifies and uncompresses the block with which `bytes` begin. */
export function verifiedContents(bytes: Uint8Array, block: Block): Uint8Array {
  verifyBlock(bytes, block.start, block);
  const stored = bytes.subarray(0, block.end - block.start);
  return bytes[stored.length] === SNAPPY ? uncompress(stored) : stored;
}

/** `keyPart` omits the prefix shared with the previous key. It is the whole key in the first entry, and throughout an index block. */
export function* entriesOf(block: Uint8Array): Generator<{ readonly keyPart: Uint8Array; readonly value: Uint8Array }> {
  const restarts = new DataView(block.buffer, block.byteOffset, block.length).getUint32(block.length - 4, true);
  const cursor = new Cursor(block, 0, block.length - 4 * (restarts + 1));
  while (cursor.at < cursor.end) {
    cursor.varint();
    const keyLength = cursor.varint();
    const valueLength = cursor.varint();
    yield { keyPart: cursor.take(keyLength), value: cursor.take(valueLength) };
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

  varint(): number {
    let value = 0;
    for (let scale = 1; ; scale *= 128) {
      if (this.at >= this.end) throw new RangeError('beyond the end');
      const byte = this.#bytes[this.at++]!;
      value += (byte & 127) * scale;
      if (byte < 128) return value;
    }
  }

  block(): Block {
    const start = this.varint();
    return { start, end: start + this.varint() };
  }
}
