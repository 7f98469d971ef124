/**
 * Splits a client's byte stream into packets. A packet is one or more frames, each with a 3-byte length and a 1-byte
 * sequence id. A frame of exactly 2^24 − 1 bytes continues in the next frame. Received chunks are copied only if a
 * packet spans several of them.
 *
 * The buffered bytes never exceed the packet size limit plus one chunk. The frames of a larger packet are discarded as
 * they arrive, and the error is reported once, after its last frame.
 */

import { MAX_FRAME_PAYLOAD, MAX_PACKET_BYTES } from '../limits.ts';

export type SplitResult =
  /**
   * `sequence` belongs to the first frame and `lastSequence` to the last. The response continues from `lastSequence`.
   */
  | { readonly kind: 'packet'; readonly payload: Buffer; readonly sequence: number; readonly lastSequence: number }
  /** `sequence` of the last frame. */
  | { readonly kind: 'too-large'; readonly sequence: number }
  /** The frames of a packet have non-consecutive sequence ids, or the packet exceeds the protocol's limit. */
  | { readonly kind: 'broken'; readonly sequence: number };

const EMPTY = Buffer.alloc(0);

export class PacketSplitter {
  maxPacketBytes: number;
  /** Unread input: `#chunk` from `#offset`, then `#queuedChunks`. */
  #chunk: Buffer = EMPTY;
  #offset = 0;
  #queuedChunks: Buffer[] = [];
  #availableBytes = 0;
  /** Payloads of the frames of an unfinished packet. */
  #frames: Buffer[] = [];
  #packetBytes = 0;
  #packetSequence = -1;
  #nextSequence = -1;
  /** Bytes of the current frame of an oversized packet that are still to come, and whether it is the last frame. */
  #bytesToSkip = 0;
  #isSkippingLastFrame = false;
  #tooLarge = false;
  /**
   * False under compression: the compressed frames have their own sequence ids, and MySQL does not check the inner
   * ones.
   */
  checksSequence = true;

  constructor(maxPacketBytes: number) {
    this.maxPacketBytes = maxPacketBytes;
  }

  /** Unread bytes held. */
  get bufferedBytes(): number {
    return this.#availableBytes;
  }

  /** The size of the next packet as far as its headers have announced it, or 0 if it is unknown or will be discarded. */
  get announcedBytes(): number {
    if (this.#tooLarge) return 0;
    const length = this.#availableBytes < 4 ? 0 : this.#peek(0) | (this.#peek(1) << 8) | (this.#peek(2) << 16);
    return this.#packetBytes + length > this.maxPacketBytes ? 0 : this.#packetBytes + length;
  }

  /** The sequence id of the last frame whose header has arrived. */
  get lastSequence(): number {
    return this.#availableBytes < 4 ? (this.#nextSequence + 0xff) & 0xff : this.#peek(3);
  }

  push(chunk: Buffer): void {
    if (this.#availableBytes === 0) {
      this.#chunk = chunk;
      this.#offset = 0;
    } else {
      this.#queuedChunks.push(chunk);
    }
    this.#availableBytes += chunk.length;
  }

  /** Removes and returns all unread bytes. The bytes after a TLS request belong to the TLS handshake. */
  takeRest(): Buffer {
    return this.#takeBytes(this.#availableBytes);
  }

  next(): SplitResult | undefined {
    for (;;) {
      if (this.#tooLarge) {
        if (!this.#skipOversizedFrame()) return undefined;
        if (this.#isSkippingLastFrame) return this.#reportTooLarge();
      }
      if (this.#availableBytes < 4) return undefined;
      const length = this.#peek(0) | (this.#peek(1) << 8) | (this.#peek(2) << 16);
      const sequence = this.#peek(3);
      if (this.checksSequence && this.#nextSequence >= 0 && sequence !== this.#nextSequence) {
        return { kind: 'broken', sequence };
      }
      const total = this.#packetBytes + length;
      if (total > MAX_PACKET_BYTES + MAX_FRAME_PAYLOAD) return { kind: 'broken', sequence };
      const isLast = length < MAX_FRAME_PAYLOAD;
      if (this.#tooLarge || total > this.maxPacketBytes) {
        this.#beginSkip(length, sequence, total);
        continue;
      }
      if (this.#availableBytes < 4 + length) return undefined;
      this.#dropBytes(4);
      const payload = this.#takeBytes(length);
      if (this.#nextSequence < 0 && isLast) return { kind: 'packet', payload, sequence, lastSequence: sequence };
      if (this.#nextSequence < 0) this.#packetSequence = sequence;
      this.#frames.push(payload);
      this.#packetBytes = total;
      this.#nextSequence = (sequence + 1) & 0xff;
      if (isLast) return this.#finishPacket();
    }
  }

  #beginSkip(length: number, sequence: number, total: number): void {
    this.#dropBytes(4);
    if (this.#nextSequence < 0) this.#packetSequence = sequence;
    this.#nextSequence = (sequence + 1) & 0xff;
    this.#packetBytes = total;
    this.#frames = [];
    this.#tooLarge = true;
    this.#bytesToSkip = length;
    this.#isSkippingLastFrame = length < MAX_FRAME_PAYLOAD;
  }

  /** Discards input of an oversized packet. Returns true at the end of the frame. */
  #skipOversizedFrame(): boolean {
    const count = Math.min(this.#bytesToSkip, this.#availableBytes);
    if (count > 0) this.#dropBytes(count);
    this.#bytesToSkip -= count;
    return this.#bytesToSkip === 0;
  }

  #reportTooLarge(): SplitResult {
    const sequence = (this.#nextSequence + 0xff) & 0xff;
    this.#reset();
    return { kind: 'too-large', sequence };
  }

  #finishPacket(): SplitResult {
    const result: SplitResult = {
      kind: 'packet',
      payload: Buffer.concat(this.#frames, this.#packetBytes),
      sequence: this.#packetSequence,
      lastSequence: (this.#nextSequence + 0xff) & 0xff,
    };
    this.#reset();
    return result;
  }

  #reset(): void {
    this.#frames = [];
    this.#packetBytes = 0;
    this.#packetSequence = -1;
    this.#nextSequence = -1;
    this.#tooLarge = false;
    this.#isSkippingLastFrame = false;
  }

  #peek(index: number): number {
    const at = this.#offset + index;
    if (at < this.#chunk.length) return this.#chunk[at] as number;
    let rest = at - this.#chunk.length;
    for (const chunk of this.#queuedChunks) {
      if (rest < chunk.length) return chunk[rest] as number;
      rest -= chunk.length;
    }
    return 0;
  }

  #takeBytes(length: number): Buffer {
    const end = this.#offset + length;
    if (end <= this.#chunk.length) {
      const view = this.#chunk.subarray(this.#offset, end);
      this.#offset = end;
      this.#availableBytes -= length;
      if (this.#availableBytes === 0) [this.#chunk, this.#offset] = [EMPTY, 0];
      return view;
    }
    const joined = Buffer.allocUnsafe(length);
    let at = this.#chunk.copy(joined, 0, this.#offset);
    let used = 0;
    for (; at < length; used++) {
      const chunk = this.#queuedChunks[used] as Buffer;
      const copied = chunk.copy(joined, at, 0);
      at += copied;
      if (at === length) {
        this.#chunk = chunk;
        this.#offset = copied;
      }
    }
    this.#queuedChunks.splice(0, used);
    this.#availableBytes -= length;
    return joined;
  }

  #dropBytes(length: number): void {
    let left = length;
    this.#availableBytes -= length;
    for (;;) {
      const inChunk = this.#chunk.length - this.#offset;
      if (left <= inChunk) {
        this.#offset += left;
        return;
      }
      left -= inChunk;
      this.#chunk = this.#queuedChunks.shift() ?? EMPTY;
      this.#offset = 0;
    }
  }
}
