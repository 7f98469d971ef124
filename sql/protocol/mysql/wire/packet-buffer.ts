/**
 * Builds the packets of one response in one growing buffer, so that a response is one write to the socket.
 *
 * `begin` reserves a packet's 4-byte header, and the other methods append to its payload. `end` fills in the header
 * with the next sequence id, and splits a payload of 2^24 − 1 bytes or more into frames. Row encoders may call `ensureCapacity`
 * and then write to `buffer` at `position` directly. Any call that grows the buffer may change both fields.
 */

import { copyRange, maxUtf8Bytes, writeUtf8 } from '../../../../base/index.ts';
import {
  MAX_FRAME_PAYLOAD,
  POOLED_BUFFER_BYTES,
  POOLED_BUFFERS,
  POOLED_STREAM_BUFFERS,
  STREAM_BUFFER_BYTES,
} from '../limits.ts';

const pool: Buffer[] = [];
const streamBufferPool: Buffer[] = [];

/** Returns an unused buffer to its pool. Buffers of other sizes are left to the garbage collector. */
export function returnBufferToPool(buffer: Buffer): void {
  if (buffer.length === POOLED_BUFFER_BYTES && pool.length < POOLED_BUFFERS) pool.push(buffer);
  if (buffer.length === STREAM_BUFFER_BYTES && streamBufferPool.length < POOLED_STREAM_BUFFERS)
    streamBufferPool.push(buffer);
}

/** Returns the number of bytes that `lenencInt` writes. */
function lenencBytesOf(value: number): number {
  if (value < 0xfb) return 1;
  if (value < 0x10000) return 3;
  return value < 0x1000000 ? 4 : 9;
}

const NO_BUFFER = Buffer.alloc(0);

export class PacketBuffer {
  buffer: Buffer = NO_BUFFER;
  position = 0;
  /** Sequence id of the next frame. */
  sequence = 0;
  #packetStart = 0;

  begin(): void {
    this.ensureCapacity(4);
    this.#packetStart = this.position;
    this.position += 4;
  }

  end(): void {
    const length = this.position - this.#packetStart - 4;
    if (length >= MAX_FRAME_PAYLOAD) {
      this.#endMultiFramePacket(length);
      return;
    }
    this.#writeHeader(this.#packetStart, length);
  }

  /** Discards everything appended since `begin`. */
  discardPacket(): void {
    this.position = this.#packetStart;
  }

  #writeHeader(at: number, length: number): void {
    const buffer = this.buffer;
    buffer[at] = length & 0xff;
    buffer[at + 1] = (length >> 8) & 0xff;
    buffer[at + 2] = length >> 16;
    buffer[at + 3] = this.sequence;
    this.sequence = (this.sequence + 1) & 0xff;
  }

  /** Splits a long payload in place, starting at its end, to insert the headers of the additional frames. */
  #endMultiFramePacket(length: number): void {
    const extraFrames = Math.floor(length / MAX_FRAME_PAYLOAD);
    this.ensureCapacity(extraFrames * 4);
    const payload = this.#packetStart + 4;
    for (let frame = extraFrames; frame > 0; frame--) {
      const from = payload + frame * MAX_FRAME_PAYLOAD;
      const end = Math.min(from + MAX_FRAME_PAYLOAD, payload + length);
      this.buffer.copyWithin(from + frame * 4, from, end);
    }
    for (let frame = 0; frame <= extraFrames; frame++) {
      const size = Math.min(MAX_FRAME_PAYLOAD, length - frame * MAX_FRAME_PAYLOAD);
      this.#writeHeader(this.#packetStart + frame * (MAX_FRAME_PAYLOAD + 4), size);
    }
    this.position += extraFrames * 4;
  }

  /** Ensures capacity for `bytes` more bytes. */
  ensureCapacity(bytes: number): void {
    if (this.position + bytes > this.buffer.length) this.#grow(bytes);
  }

  /** Starts with a large buffer, for a response that is known to be large. */
  ensureStreamBuffer(): void {
    if (this.buffer.length === 0) this.buffer = streamBufferPool.pop() ?? Buffer.allocUnsafeSlow(STREAM_BUFFER_BYTES);
  }

  #grow(bytes: number): void {
    if (this.buffer.length === 0 && bytes <= POOLED_BUFFER_BYTES) {
      this.buffer = pool.pop() ?? Buffer.allocUnsafeSlow(POOLED_BUFFER_BYTES);
      return;
    }
    const size = Math.max(this.buffer.length * 2, this.position + bytes, POOLED_BUFFER_BYTES * 2);
    const grown = Buffer.allocUnsafeSlow(size);
    this.buffer.copy(grown, 0, 0, this.position);
    returnBufferToPool(this.buffer);
    this.buffer = grown;
  }

  /** The bytes built so far; valid until `release` or `detach`. */
  contents(): Buffer {
    return this.buffer.subarray(0, this.position);
  }

  /** Returns a copy of the bytes built so far, and releases the buffer. */
  takeCopy(): Buffer {
    const bytes = Buffer.from(this.contents());
    this.release();
    return bytes;
  }

  /** Returns the buffer to the pool. Call it once the socket has copied the bytes. */
  release(): void {
    returnBufferToPool(this.buffer);
    this.detach();
  }

  /**
   * True for a large buffer, which is worth pooling even if the socket holds it for a while. Call `returnBufferToPool`
   * afterwards.
   */
  get usesStreamBuffer(): boolean {
    return this.buffer.length === STREAM_BUFFER_BYTES;
  }

  /** Gives up the buffer without pooling it, because the socket still references it. */
  detach(): void {
    this.buffer = NO_BUFFER;
    this.position = 0;
  }

  u8(value: number): void {
    this.ensureCapacity(1);
    this.buffer[this.position++] = value;
  }

  u16(value: number): void {
    this.ensureCapacity(2);
    const { buffer, position } = this;
    buffer[position] = value & 0xff;
    buffer[position + 1] = (value >> 8) & 0xff;
    this.position = position + 2;
  }

  u24(value: number): void {
    this.u16(value & 0xffff);
    this.u8((value >> 16) & 0xff);
  }

  u32(value: number): void {
    this.ensureCapacity(4);
    const { buffer, position } = this;
    buffer[position] = value & 0xff;
    buffer[position + 1] = (value >> 8) & 0xff;
    buffer[position + 2] = (value >> 16) & 0xff;
    buffer[position + 3] = (value >>> 24) & 0xff;
    this.position = position + 4;
  }

  /** A 64 bit integer, modulo 2^64: signed and unsigned alike. */
  u64(value: number | bigint): void {
    if (typeof value === 'number') {
      this.u32(value | 0);
      this.u32(Math.floor(value / 4294967296) | 0);
      return;
    }
    this.ensureCapacity(8);
    this.buffer.writeBigUInt64LE(BigInt.asUintN(64, value), this.position);
    this.position += 8;
  }

  /** A length-encoded integer; negative ones as the unsigned 64 bit integer of the same bits. */
  lenencInt(value: number | bigint): void {
    if (typeof value === 'bigint' && value >= 0n && value < 0x1000000n) {
      this.lenencInt(Number(value));
    } else if (typeof value === 'bigint' || value >= 0x1000000 || value < 0) {
      this.u8(0xfe);
      this.u64(value);
    } else if (value < 0xfb) {
      this.u8(value);
    } else if (value < 0x10000) {
      this.u8(0xfc);
      this.u16(value);
    } else {
      this.u8(0xfd);
      this.u24(value);
    }
  }

  bytes(bytes: Uint8Array): void {
    this.ensureCapacity(bytes.length);
    this.buffer.set(bytes, this.position);
    this.position += bytes.length;
  }

  /** Appends prebuilt packets and assigns them the next sequence ids. */
  packets(packets: Uint8Array): void {
    let at = this.position;
    this.bytes(packets);
    const { buffer, position } = this;
    while (at < position) {
      buffer[at + 3] = this.sequence;
      this.sequence = (this.sequence + 1) & 0xff;
      at += 4 + ((buffer[at] as number) | ((buffer[at + 1] as number) << 8) | ((buffer[at + 2] as number) << 16));
    }
  }

  zeros(count: number): void {
    this.ensureCapacity(count);
    const { buffer, position } = this;
    for (let i = 0; i < count; i++) buffer[position + i] = 0;
    this.position = position + count;
  }

  lenencBytes(bytes: Uint8Array): void {
    this.lenencInt(bytes.length);
    this.bytes(bytes);
  }

  lenencRange(bytes: Uint8Array, start: number, end: number): void {
    this.lenencInt(end - start);
    this.ensureCapacity(end - start);
    copyRange(bytes, start, end, this.buffer, this.position);
    this.position += end - start;
  }

  /** Text as UTF-8 without a length. */
  text(text: string): void {
    this.ensureCapacity(maxUtf8Bytes(text));
    this.position += this.buffer.write(text, this.position, 'utf8');
  }

  /** Text of ASCII characters only, with its length. */
  lenencAscii(text: string): void {
    const length = text.length;
    this.ensureCapacity(length + 9);
    if (length < 0xfb && length > 0) {
      const buffer = this.buffer;
      let at = this.position;
      buffer[at++] = length;
      if (length < 24) for (let i = 0; i < length; i++) buffer[at++] = text.charCodeAt(i);
      else at += buffer.write(text, at, 'latin1');
      this.position = at;
      return;
    }
    this.lenencInt(length);
    this.position += this.buffer.write(text, this.position, 'latin1');
  }

  /** Text as UTF-8 with its length. */
  lenencText(text: string): void {
    const length = text.length;
    if (length < 24) {
      this.#writeShortLenencString(text, length);
      return;
    }
    this.ensureCapacity(maxUtf8Bytes(text) + 9);
    // Most text has one byte per character, so write it at the likely offset and move it only if the length prefix
    // differs.
    const start = this.position + lenencBytesOf(length);
    const bytes = writeUtf8(this.buffer, start, text);
    const wanted = this.position + lenencBytesOf(bytes);
    if (wanted !== start) this.buffer.copyWithin(wanted, start, start + bytes);
    this.lenencInt(bytes);
    this.position += bytes;
  }

  /** For fewer than 24 characters, a loop over ASCII is faster than a call into the runtime. */
  #writeShortLenencString(text: string, length: number): void {
    this.ensureCapacity(length * 3 + 1);
    const { buffer, position } = this;
    for (let i = 0; i < length; i++) {
      const code = text.charCodeAt(i);
      if (code > 127) {
        const written = buffer.write(text, position + 1, 'utf8');
        buffer[position] = written;
        this.position = position + 1 + written;
        return;
      }
      buffer[position + 1 + i] = code;
    }
    buffer[position] = length;
    this.position = position + 1 + length;
  }
}
