/** A growable buffer for encoding binary records, with the number formats of TiKV and TiDB. */

import { assert } from '../assert.ts';
import { maxUtf8Bytes, partOf, writeUtf8 } from './bytes.ts';
import { writeUvarint } from './varint.ts';

const INITIAL_BYTES = 64;

export class ByteWriter {
  #bytes: Buffer;
  #view: DataView;
  #length = 0;

  constructor(initialBytes = INITIAL_BYTES) {
    this.#bytes = Buffer.allocUnsafeSlow(initialBytes);
    this.#view = new DataView(this.#bytes.buffer);
  }

  get length(): number {
    return this.#length;
  }

  /** Discards the contents. The buffer is kept, unless it has grown beyond `keepBytes`. */
  clear(keepBytes = Number.POSITIVE_INFINITY): void {
    this.#length = 0;
    if (this.#bytes.length <= keepBytes) return;
    this.#bytes = Buffer.allocUnsafeSlow(keepBytes);
    this.#view = new DataView(this.#bytes.buffer);
  }

  /** Discards everything from offset `length` on. */
  truncate(length: number): void {
    assert(length <= this.#length, 'cannot truncate beyond the end');
    this.#length = length;
  }

  /** A view of the contents, not a copy. It is valid until the next write. */
  get writtenView(): Buffer {
    return partOf(this.#bytes, 0, this.#length);
  }

  /** Writes zeros, which the caller may fill in later through `writtenView`. Returns their offset. */
  skip(count: number): number {
    this.#reserve(count);
    const at = this.#length;
    this.#length += count;
    this.#bytes.fill(0, at, this.#length);
    return at;
  }

  /** Returns a copy of the contents. */
  toBytes(): Buffer {
    return Buffer.from(this.#bytes.subarray(0, this.#length));
  }

  u8(value: number): this {
    this.#reserve(1);
    this.#bytes[this.#length++] = value;
    return this;
  }

  u16le(value: number): this {
    this.#reserve(2);
    this.#view.setUint16(this.#length, value, true);
    this.#length += 2;
    return this;
  }

  u32le(value: number): this {
    this.#reserve(4);
    this.#view.setUint32(this.#length, value, true);
    this.#length += 4;
    return this;
  }

  /** Overwrites four bytes that were written earlier, with a value that was not known at that time. */
  setU32le(at: number, value: number): void {
    this.#view.setUint32(at, value, true);
  }

  u32be(value: number): this {
    this.#reserve(4);
    this.#view.setUint32(this.#length, value);
    this.#length += 4;
    return this;
  }

  u64le(value: bigint): this {
    this.#reserve(8);
    this.#view.setBigUint64(this.#length, value, true);
    this.#length += 8;
    return this;
  }

  f64le(value: number): this {
    this.#reserve(8);
    this.#view.setFloat64(this.#length, value, true);
    this.#length += 8;
    return this;
  }

  /** Writes an unsigned LEB128 varint, 0 ≤ value < 2^64. */
  uvarint(value: number | bigint): this {
    this.#reserve(10);
    let rest = value;
    if (typeof rest === 'bigint') {
      while (rest >= 0x2000_0000_0000n) {
        this.#bytes[this.#length++] = Number(rest & 0x7fn) | 0x80;
        rest >>= 7n;
      }
      rest = Number(rest);
    }
    this.#length = writeUvarint(this.#bytes, this.#length, rest);
    return this;
  }

  /** Writes a zigzag LEB128 varint, −2^63 ≤ value < 2^63. */
  varint(value: number | bigint): this {
    if (typeof value === 'number' && value >= -0x8000_0000 && value < 0x8000_0000) {
      return this.uvarint(((value << 1) ^ (value >> 31)) >>> 0);
    }
    const wide = BigInt(value);
    return this.uvarint(BigInt.asUintN(64, (wide << 1n) ^ (wide >> 63n)));
  }

  bytes(value: Uint8Array): this {
    this.#reserve(value.length);
    this.#bytes.set(value, this.#length);
    this.#length += value.length;
    return this;
  }

  /** Writes a binary string, one byte per character. */
  binaryString(value: string): this {
    this.#reserve(value.length);
    this.#bytes.write(value, this.#length, 'latin1');
    this.#length += value.length;
    return this;
  }

  utf8(value: string): this {
    this.#reserve(maxUtf8Bytes(value));
    this.#length += writeUtf8(this.#bytes, this.#length, value);
    return this;
  }

  /** Writes the length as a zigzag varint, then the bytes. */
  compactBytes(value: Uint8Array): this {
    return this.varint(value.length).bytes(value);
  }

  /** Writes the length as an unsigned varint, then the bytes. */
  sizedBytes(value: Uint8Array): this {
    return this.uvarint(value.length).bytes(value);
  }

  key(key: string): this {
    return this.uvarint(key.length).binaryString(key);
  }

  #reserve(extra: number): void {
    const needed = this.#length + extra;
    if (needed <= this.#bytes.length) return;
    // The extra sixteenth keeps a few bytes written after a large value from causing another copy of it.
    const grown = Buffer.allocUnsafeSlow(Math.max(needed + (needed >>> 4), this.#bytes.length * 2));
    grown.set(this.#bytes.subarray(0, this.#length));
    this.#bytes = grown;
    this.#view = new DataView(grown.buffer);
  }
}
