/**
 * A growable buffer for encoding binlog events. The events have the format of a binlog file, except that their end
 * position and checksum are left open. Both depend on where the event is placed in the file, and `assignEventPositions` fills
 * them in later. Numbers are little-endian unless stated otherwise.
 */

import { maxUtf8Bytes, partOf } from '../../base/index.ts';
import { CHECKSUM_BYTES, type EventType, HEADER_BYTES } from './event-types.ts';
import type { EventOrigin } from './events.ts';

const INITIAL_BYTES = 4096;
const TWO_32 = 2 ** 32;
/** ASCII strings up to this length are copied in a loop, which is cheaper than calling `Buffer.write`. */
const SHORT_STRING_LENGTH = 24;
const scratchView = new DataView(new ArrayBuffer(8));

export class EventBuffer {
  #bytes: Buffer;
  #length = 0;
  /** The offset of the event being written. */
  #eventStart = 0;

  constructor(initialBytes = INITIAL_BYTES) {
    this.#bytes = Buffer.allocUnsafeSlow(initialBytes);
  }

  get length(): number {
    return this.#length;
  }

  /** The length of the event being written. */
  get eventLength(): number {
    return this.#length - this.#eventStart;
  }

  /** A view that the next write may invalidate. */
  get view(): Buffer {
    return partOf(this.#bytes, 0, this.#length);
  }

  /** Returns a copy of a range of the buffer. */
  copy(from = 0, to = this.#length): Buffer {
    const copy = Buffer.allocUnsafe(to - from);
    copy.set(partOf(this.#bytes, from, to));
    return copy;
  }

  byteAt(at: number): number {
    return this.#bytes[at]!;
  }

  /** Empties the buffer and keeps its capacity. */
  clear(): void {
    this.#length = 0;
    this.#eventStart = 0;
  }

  // ---- events ---------------------------------------------------------------------------------------------------------

  begin(type: EventType, seconds: number, serverId: number, flags = 0): this {
    this.#eventStart = this.#length;
    return this.u32(seconds).u8(type).u32(serverId).u32(0).u32(0).u16(flags);
  }

  /** Finishes an event: reserves space for the checksum and stores the length in the header. */
  end(): void {
    this.#reserve(CHECKSUM_BYTES);
    this.#length += CHECKSUM_BYTES;
    this.#bytes.writeUInt32LE(this.#length - this.#eventStart, this.#eventStart + HEADER_BYTES - 10);
  }

  /** Appends a previously encoded event with a new timestamp and server id. */
  appendEncodedEvent(event: Uint8Array, { seconds, serverId }: EventOrigin): this {
    const at = this.#length;
    this.bytes(event);
    this.#bytes.writeUInt32LE(seconds, at);
    this.#bytes.writeUInt32LE(serverId, at + 5);
    return this;
  }

  // ---- changing written events
  // ----------------------------------------------------------------------------------------

  /** Adds flags to the byte at `at`. */
  setFlagsAt(at: number, bits: number): void {
    this.#bytes[at]! |= bits;
  }

  /** Replaces the range from `from` to `to` with `bytes`. Call this only between events. */
  replace(from: number, to: number, bytes: Uint8Array): void {
    const shift = bytes.length - (to - from);
    this.#reserve(Math.max(0, shift));
    this.#bytes.copyWithin(to + shift, to, this.#length);
    this.#bytes.set(bytes, from);
    this.#length += shift;
  }

  // ---- direct access
  // --------------------------------------------------------------------------------------------------

  /**
   * Returns the underlying buffer with at least `size` free bytes after `length`. It is valid until the next write
   * through another method. Call `moveTo` after writing to it.
   */
  reserveBuffer(size: number): Buffer {
    this.#reserve(size);
    return this.#bytes;
  }

  /** Sets the length: forward after writing into `reserveBuffer`, or backward to discard bytes. */
  moveTo(end: number): void {
    this.#length = end;
  }

  // ---- numbers --------------------------------------------------------------------------------------------------------

  u8(value: number): this {
    this.#reserve(1);
    this.#bytes[this.#length++] = value;
    return this;
  }

  u16(value: number): this {
    const at = this.#allocateBytes(2);
    this.#bytes[at] = value;
    this.#bytes[at + 1] = value >>> 8;
    return this;
  }

  u24(value: number): this {
    const at = this.#allocateBytes(3);
    this.#bytes[at] = value;
    this.#bytes[at + 1] = value >>> 8;
    this.#bytes[at + 2] = value >>> 16;
    return this;
  }

  /** Negative values are written in two's complement. */
  u32(value: number): this {
    const at = this.#allocateBytes(4);
    this.#bytes[at] = value;
    this.#bytes[at + 1] = value >>> 8;
    this.#bytes[at + 2] = value >>> 16;
    this.#bytes[at + 3] = value >>> 24;
    return this;
  }

  /** Writes a safe integer or a bigint. Negative values are written in two's complement. */
  u64(value: number | bigint): this {
    if (typeof value === 'number') return this.u32((value % TWO_32) | 0).u32(Math.floor(value / TWO_32) | 0);
    scratchView.setBigUint64(0, value, true);
    return this.u32(scratchView.getInt32(0, true)).u32(scratchView.getInt32(4, true));
  }

  /** Writes the low `size` bytes of an integer up to 2^53, little-endian. */
  uintLe(value: number, size: number): this {
    this.#putLittleEndian(this.#allocateBytes(size), value, size);
    return this;
  }

  /** Like `uintLe`, but big-endian. */
  uintBe(value: number, size: number): this {
    const at = this.#allocateBytes(size);
    let rest = value;
    for (let i = size - 1; i >= 0; i--) {
      this.#bytes[at + i] = rest % 256;
      rest = Math.floor(rest / 256);
    }
    return this;
  }

  f32(value: number): this {
    const at = this.#allocateBytes(4);
    this.#bytes.writeFloatLE(value, at);
    return this;
  }

  f64(value: number): this {
    const at = this.#allocateBytes(8);
    this.#bytes.writeDoubleLE(value, at);
    return this;
  }

  /** Writes a MySQL length-encoded integer. */
  packedInteger(value: number): this {
    if (value < 251) return this.u8(value);
    if (value < 0x1_0000) return this.u8(0xfc).u16(value);
    if (value < 0x100_0000) return this.u8(0xfd).u24(value);
    return this.u8(0xfe).u64(value);
  }

  // ---- bytes ----------------------------------------------------------------------------------------------------------

  bytes(value: Uint8Array): this {
    const at = this.#allocateBytes(value.length);
    this.#bytes.set(value, at);
    return this;
  }

  /** Writes a string with one byte per character. */
  binaryString(value: string): this {
    const at = this.#allocateBytes(value.length);
    this.#bytes.write(value, at, 'latin1');
    return this;
  }

  /** Writes a UTF-8 string with a length prefix of `lengthBytes`. */
  sizedText(value: string, lengthBytes: number): this {
    const at = this.#allocateBytes(lengthBytes);
    const start = this.#length;
    if (value.length > SHORT_STRING_LENGTH || !this.#tryWriteAscii(value)) {
      this.#reserve(maxUtf8Bytes(value));
      this.#length = start + this.#bytes.write(value, start);
    }
    this.#putLittleEndian(at, this.#length - start, lengthBytes);
    return this;
  }

  /** Writes bytes with a length prefix of `lengthBytes`. */
  sizedBytes(value: Uint8Array, lengthBytes: number): this {
    return this.uintLe(value.length, lengthBytes).bytes(value);
  }

  /** Writes `count` zero bytes and returns their offset, for use with `setBit`. */
  zeros(count: number): number {
    const at = this.#allocateBytes(count);
    this.#bytes.fill(0, at, at + count);
    return at;
  }

  /** Writes `count` bytes of 0xff. */
  ones(count: number): this {
    const at = this.#allocateBytes(count);
    this.#bytes.fill(0xff, at, at + count);
    return this;
  }

  /** Sets a bit in the bitmap at offset `at`. Bit 0 is the lowest bit of the first byte. */
  setBit(at: number, bit: number): void {
    this.#bytes[at + (bit >>> 3)]! |= 1 << (bit & 7);
  }

  /** Writes an ASCII string. Returns false without writing anything if a character is not ASCII. */
  #tryWriteAscii(value: string): boolean {
    this.#reserve(value.length);
    const at = this.#length;
    for (let i = 0; i < value.length; i++) {
      const code = value.charCodeAt(i);
      if (code > 0x7f) return false;
      this.#bytes[at + i] = code;
    }
    this.#length = at + value.length;
    return true;
  }

  #putLittleEndian(at: number, value: number, size: number): void {
    for (let i = 0, rest = value; i < size; i++, rest = Math.floor(rest / 256)) this.#bytes[at + i] = rest;
  }

  #allocateBytes(count: number): number {
    this.#reserve(count);
    const at = this.#length;
    this.#length = at + count;
    return at;
  }

  #reserve(count: number): void {
    const needed = this.#length + count;
    if (needed <= this.#bytes.length) return;
    const grown = Buffer.allocUnsafeSlow(Math.max(needed, this.#bytes.length * 2));
    this.#bytes.copy(grown, 0, 0, this.#length);
    this.#bytes = grown;
  }
}
