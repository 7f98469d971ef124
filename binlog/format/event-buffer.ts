/**
 * Events one behind the other, as a file holds them but for two things that depend on where they will stand: the position
 * behind each, and its checksum. `placeEvents` fills these in. Numbers are little-endian unless they say otherwise.
 */

import { partOf } from '../../base/index.ts';
import { CHECKSUM_BYTES, type EventType, HEADER_BYTES } from './event-types.ts';

const INITIAL_BYTES = 4096;
const TWO_32 = 2 ** 32;
/** Texts up to this length are written character by character while they are ASCII: a call of `write` costs more. */
const SHORT_TEXT = 24;
const wide = new DataView(new ArrayBuffer(8));

export class EventBuffer {
  #bytes: Buffer;
  #length = 0;
  /** Of the event that is being written. */
  #start = 0;

  constructor(initialBytes = INITIAL_BYTES) {
    this.#bytes = Buffer.allocUnsafeSlow(initialBytes);
  }

  get length(): number {
    return this.#length;
  }

  /** Bytes of the event under way. */
  get eventLength(): number {
    return this.#length - this.#start;
  }

  /** A view that the next write may invalidate. */
  get view(): Buffer {
    return partOf(this.#bytes, 0, this.#length);
  }

  /** A copy of what was written from `from` on, which is the caller's. */
  copy(from = 0, to = this.#length): Buffer {
    const copy = Buffer.allocUnsafe(to - from);
    copy.set(partOf(this.#bytes, from, to));
    return copy;
  }

  byteAt(at: number): number {
    return this.#bytes[at]!;
  }

  /** Forgets what was written; the room is kept. */
  clear(): void {
    this.#length = 0;
    this.#start = 0;
  }

  // ---- events ---------------------------------------------------------------------------------------------------------

  begin(type: EventType, seconds: number, serverId: number, flags = 0): this {
    this.#start = this.#length;
    return this.u32(seconds).u8(type).u32(serverId).u32(0).u32(0).u16(flags);
  }

  /** Leaves room for the checksum and writes down how long the event is. */
  end(): void {
    this.#reserve(CHECKSUM_BYTES);
    this.#length += CHECKSUM_BYTES;
    this.#bytes.writeUInt32LE(this.#length - this.#start, this.#start + HEADER_BYTES - 10);
  }

  /** Appends an event that was written before, as of another second and server. */
  repeat(event: Uint8Array, seconds: number, serverId: number): this {
    const at = this.#length;
    this.bytes(event);
    this.#bytes.writeUInt32LE(seconds, at);
    this.#bytes.writeUInt32LE(serverId, at + 5);
    return this;
  }

  // ---- changes of what is written -------------------------------------------------------------------------------------

  /** Adds flags to the byte at `at`. */
  flag(at: number, bits: number): void {
    this.#bytes[at]! |= bits;
  }

  /** Puts `bytes` in the place of what stands from `from` to `to`, between two events. */
  replace(from: number, to: number, bytes: Uint8Array): void {
    const shift = bytes.length - (to - from);
    this.#reserve(Math.max(0, shift));
    this.#bytes.copyWithin(to + shift, to, this.#length);
    this.#bytes.set(bytes, from);
    this.#length += shift;
  }

  // ---- without a call per value ---------------------------------------------------------------------------------------

  /** All bytes, with room for `size` more from `length` on; `moveTo` says where they end. Until the next other write. */
  room(size: number): Buffer {
    this.#reserve(size);
    return this.#bytes;
  }

  /** Where what is written ends: behind what `room` was asked for, or earlier, to forget the rest. */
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
    const at = this.#take(2);
    this.#bytes[at] = value;
    this.#bytes[at + 1] = value >>> 8;
    return this;
  }

  u24(value: number): this {
    const at = this.#take(3);
    this.#bytes[at] = value;
    this.#bytes[at + 1] = value >>> 8;
    this.#bytes[at + 2] = value >>> 16;
    return this;
  }

  /** Negative values as their two's complement. */
  u32(value: number): this {
    const at = this.#take(4);
    this.#bytes[at] = value;
    this.#bytes[at + 1] = value >>> 8;
    this.#bytes[at + 2] = value >>> 16;
    this.#bytes[at + 3] = value >>> 24;
    return this;
  }

  /** A safe integer, negative ones as their two's complement, or a bigint. */
  u64(value: number | bigint): this {
    if (typeof value === 'number') return this.u32((value % TWO_32) | 0).u32(Math.floor(value / TWO_32) | 0);
    wide.setBigUint64(0, value, true);
    return this.u32(wide.getInt32(0, true)).u32(wide.getInt32(4, true));
  }

  /** The low `size` bytes of a whole number up to 2^53, little-endian. */
  le(value: number, size: number): this {
    const at = this.#take(size);
    let rest = value;
    for (let i = 0; i < size; i++) {
      this.#bytes[at + i] = rest % 256;
      rest = Math.floor(rest / 256);
    }
    return this;
  }

  /** The same, big-endian. */
  be(value: number, size: number): this {
    const at = this.#take(size);
    let rest = value;
    for (let i = size - 1; i >= 0; i--) {
      this.#bytes[at + i] = rest % 256;
      rest = Math.floor(rest / 256);
    }
    return this;
  }

  f32(value: number): this {
    const at = this.#take(4);
    this.#bytes.writeFloatLE(value, at);
    return this;
  }

  f64(value: number): this {
    const at = this.#take(8);
    this.#bytes.writeDoubleLE(value, at);
    return this;
  }

  /** MySQL's length-encoded integer. */
  packed(value: number): this {
    if (value < 251) return this.u8(value);
    if (value < 0x1_0000) return this.u8(0xfc).u16(value);
    if (value < 0x100_0000) return this.u8(0xfd).u24(value);
    return this.u8(0xfe).u64(value);
  }

  // ---- bytes ----------------------------------------------------------------------------------------------------------

  bytes(value: Uint8Array): this {
    const at = this.#take(value.length);
    this.#bytes.set(value, at);
    return this;
  }

  /** One byte per character. */
  binaryString(value: string): this {
    const at = this.#take(value.length);
    this.#bytes.write(value, at, 'latin1');
    return this;
  }

  /** UTF-8 behind its length, which takes `lengthBytes`. */
  sizedText(value: string, lengthBytes: number): this {
    const at = this.#take(lengthBytes);
    const start = this.#length;
    if (value.length > SHORT_TEXT || !this.#ascii(value)) {
      this.#reserve(value.length * 3);
      this.#length = start + this.#bytes.write(value, start);
    }
    this.#putLength(at, this.#length - start, lengthBytes);
    return this;
  }

  /** Bytes behind their length, which takes `lengthBytes`. */
  sizedBytes(value: Uint8Array, lengthBytes: number): this {
    const at = this.#take(lengthBytes);
    this.#putLength(at, value.length, lengthBytes);
    return this.bytes(value);
  }

  /** `count` zero bytes, whose bits `setBit` sets; answers where they are. */
  zeros(count: number): number {
    const at = this.#take(count);
    this.#bytes.fill(0, at, at + count);
    return at;
  }

  /** `count` bytes with all their bits set. */
  ones(count: number): this {
    const at = this.#take(count);
    this.#bytes.fill(0xff, at, at + count);
    return this;
  }

  /** Of zeros at `at`, counted from the lowest bit of the first byte. */
  setBit(at: number, bit: number): void {
    this.#bytes[at + (bit >>> 3)]! |= 1 << (bit & 7);
  }

  /** False, with nothing written, where a character is not ASCII. */
  #ascii(value: string): boolean {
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

  #putLength(at: number, length: number, size: number): void {
    for (let i = 0, rest = length; i < size; i++, rest = Math.floor(rest / 256)) this.#bytes[at + i] = rest;
  }

  #take(count: number): number {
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
