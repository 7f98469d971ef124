/**
 * Decodes the binary records that `ByteWriter` writes. Every method throws AssertionError if the input is too short.
 */

import { AssertionError } from '../assert.ts';
import type { Key } from '../ids.ts';

export class ByteReader {
  readonly #bytes: Buffer;
  readonly #view: DataView;
  #position: number;

  /** Reads `bytes` from `position` on without copying them. */
  constructor(bytes: Uint8Array, position = 0) {
    this.#bytes = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    this.#position = position;
  }

  get position(): number {
    return this.#position;
  }

  get remaining(): number {
    return this.#bytes.length - this.#position;
  }

  get atEnd(): boolean {
    return this.#position >= this.#bytes.length;
  }

  skip(count: number): this {
    this.#consumeBytes(count);
    return this;
  }

  moveTo(position: number): this {
    this.#position = position;
    return this;
  }

  u8(): number {
    return this.#bytes[this.#consumeBytes(1)] as number;
  }

  u16le(): number {
    return this.#view.getUint16(this.#consumeBytes(2), true);
  }

  u32le(): number {
    return this.#view.getUint32(this.#consumeBytes(4), true);
  }

  u32be(): number {
    return this.#view.getUint32(this.#consumeBytes(4));
  }

  u64le(): bigint {
    return this.#view.getBigUint64(this.#consumeBytes(8), true);
  }

  f64le(): number {
    return this.#view.getFloat64(this.#consumeBytes(8), true);
  }

  /** Reads an unsigned LEB128 varint. Returns a number if it is a safe integer, and a bigint otherwise. */
  uvarint(): number | bigint {
    let value = 0;
    let unit = 1;
    for (let i = 0; i < 7; i++) {
      const byte = this.u8();
      value += (byte & 0x7f) * unit;
      if (byte < 0x80) return value;
      unit *= 128;
    }
    let wide = BigInt(value);
    for (let shift = 49n; shift < 70n; shift += 7n) {
      const byte = this.u8();
      wide |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) return wide <= 9007199254740991n ? Number(wide) : wide;
    }
    throw new AssertionError('varint is longer than ten bytes');
  }

  /** Reads an unsigned varint that must be a safe integer. */
  uvarintNumber(): number {
    const value = this.uvarint();
    if (typeof value !== 'number') throw new AssertionError('varint is longer than 53 bits');
    return value;
  }

  /** Reads a zigzag LEB128 varint. Returns a number if it is a safe integer, and a bigint otherwise. */
  varint(): number | bigint {
    const raw = this.uvarint();
    if (typeof raw === 'number') return raw % 2 === 0 ? raw / 2 : -(raw + 1) / 2;
    const value = (raw >> 1n) ^ -(raw & 1n);
    return value >= -9007199254740991n && value <= 9007199254740991n ? Number(value) : value;
  }

  /** Returns a view of the next bytes, not a copy. */
  bytes(length: number): Buffer {
    const start = this.#consumeBytes(length);
    return this.#bytes.subarray(start, start + length);
  }

  binaryString(length: number): string {
    const start = this.#consumeBytes(length);
    return this.#bytes.toString('latin1', start, start + length);
  }

  utf8(length: number): string {
    const start = this.#consumeBytes(length);
    return this.#bytes.toString('utf8', start, start + length);
  }

  /** Reads a zigzag varint length and returns a view of that many bytes. */
  compactBytes(): Buffer {
    return this.bytes(Number(this.varint()));
  }

  /** Reads an unsigned varint length and returns a view of that many bytes. */
  sizedBytes(): Buffer {
    return this.bytes(this.uvarintNumber());
  }

  key(): Key {
    return this.binaryString(this.uvarintNumber()) as Key;
  }

  #consumeBytes(count: number): number {
    const start = this.#position;
    if (!(count >= 0) || start + count > this.#bytes.length) {
      throw new AssertionError(`truncated record: need ${count} bytes at offset ${start} of ${this.#bytes.length}`);
    }
    this.#position = start + count;
    return start;
  }
}
