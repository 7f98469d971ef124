/**
 * Protocol compression (CLIENT_COMPRESS), which wraps the packet stream in zlib frames. A frame's header has the
 * compressed length (3 bytes), a sequence id, and the uncompressed length (3 bytes), which is 0 if the payload is not
 * compressed. Frame boundaries are independent of packet boundaries.
 */

import { deflateSync, inflateSync } from 'node:zlib';
import { tryOr } from '../../../../base/index.ts';
import { MAX_FRAME_PAYLOAD } from '../limits.ts';
import { MalformedPacketError } from './payload-reader.ts';

const HEADER_BYTES = 7;
/** Shorter frames are stored: deflating them gains nothing. */
const MIN_COMPRESS_BYTES = 50;

export class CompressedStream {
  #chunks: Buffer[] = [];
  #bufferedBytes = 0;
  #sequence = 0;

  /** The id of the next frame. As in MySQL, the first packet of a response has the same id. */
  get sequence(): number {
    return this.#sequence;
  }

  /** The received bytes that are not decoded yet. */
  get bufferedBytes(): number {
    return this.#bufferedBytes;
  }

  /** The larger of the two sizes of the next frame, or 0 until its header has arrived. */
  get announcedBytes(): number {
    const header = this.#peek(HEADER_BYTES);
    return header === undefined ? 0 : Math.max(header.readUIntLE(0, 3), header.readUIntLE(4, 3));
  }

  push(chunk: Buffer): void {
    this.#chunks.push(chunk);
    this.#bufferedBytes += chunk.length;
  }

  /**
   * Returns the plain bytes of the next frame if it is complete. Frames are decoded on demand, because one chunk can hold a
   * thousand times its size. Throws MalformedPacketError.
   */
  decodeNext(): Buffer | undefined {
    const end = HEADER_BYTES + (this.#peek(HEADER_BYTES)?.readUIntLE(0, 3) ?? 0);
    const input = this.#peek(end);
    if (input === undefined) return undefined;
    if (end === input.length) this.#chunks.shift();
    else this.#chunks[0] = input.subarray(end);
    this.#bufferedBytes -= end;
    this.#sequence = ((input[3] as number) + 1) & 0xff;
    return decodeFrame(input.subarray(HEADER_BYTES, end), input.readUIntLE(4, 3));
  }

  /** Returns the first chunk, after making it at least `length` bytes long. */
  #peek(length: number): Buffer | undefined {
    if (this.#bufferedBytes < length) return undefined;
    if ((this.#chunks[0] as Buffer).length < length) this.#chunks = [Buffer.concat(this.#chunks)];
    return this.#chunks[0];
  }

  /** Wraps `bytes` in frames. The result is a copy. */
  encode(bytes: Buffer): Buffer {
    const parts: Buffer[] = [];
    for (let at = 0; at < bytes.length; at += MAX_FRAME_PAYLOAD) {
      const part = bytes.subarray(at, Math.min(at + MAX_FRAME_PAYLOAD, bytes.length));
      const packed = part.length < MIN_COMPRESS_BYTES ? part : deflateSync(part);
      const shrunk = packed.length < part.length;
      const body = shrunk ? packed : part;
      const header = Buffer.alloc(HEADER_BYTES);
      header.writeUIntLE(body.length, 0, 3);
      header[3] = this.#sequence;
      this.#sequence = (this.#sequence + 1) & 0xff;
      header.writeUIntLE(shrunk ? part.length : 0, 4, 3);
      parts.push(header, body);
    }
    return Buffer.concat(parts);
  }
}

function decodeFrame(body: Buffer, plainLength: number): Buffer {
  if (plainLength === 0) return body;
  const plain = tryOr(undefined, () => inflateSync(body, { maxOutputLength: plainLength }));
  if (plain === undefined) throw new MalformedPacketError('compressed frame cannot be decompressed');
  if (plain.length !== plainLength)
    throw new MalformedPacketError('compressed frame does not match its declared length');
  return plain;
}
