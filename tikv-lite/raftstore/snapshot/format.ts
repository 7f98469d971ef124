/**
 * The format of a Raft snapshot: the description in the MsgSnap, followed by the contents, which are the same on the
 * wire and in the staging file.
 *
 * Description: version u8, then the region as of the snapshot's index. Contents: blocks of length u32, CRC-32 of the
 * payload u32, and payload. A payload is length-prefixed keys and values, in key order within each column family. The
 * last block is empty and carries the number of pairs instead of a checksum. All fields are little-endian.
 */

import { crc32 } from 'node:zlib';
import { assert, ByteReader, ByteWriter, type Key, type KvPair } from '../../../base/index.ts';
import type { Region } from '../../../pd/index.ts';
import { MAX_LARGE_ENTRY_BYTES } from '../limits.ts';
import { readRegion, writeRegion } from '../region-codec.ts';

export const FORMAT_VERSION = 1;
export const BLOCK_HEADER_BYTES = 8;
/** A block is closed once it has this much; only a single large pair makes a longer one. */
const BLOCK_BYTES = 256 << 10;
/** An upper bound on valid blocks. */
const MAX_BLOCK_BYTES = BLOCK_BYTES + MAX_LARGE_ENTRY_BYTES;

export function encodeSnapshotMetadata(region: Region): Buffer {
  const writer = new ByteWriter(256);
  writer.u8(FORMAT_VERSION);
  writeRegion(writer, region);
  return Buffer.from(writer.writtenView);
}

/** Returns undefined for an unknown format. */
export function decodeSnapshotMetadata(data: Uint8Array): Region | undefined {
  if (data[0] !== FORMAT_VERSION) return undefined;
  return readRegion(new ByteReader(Buffer.from(data.buffer, data.byteOffset, data.byteLength), 1));
}

/** Collects pairs into blocks. */
export class BlockWriter {
  readonly #writer = new ByteWriter(BLOCK_BYTES + (BLOCK_BYTES >> 2));
  #pairCount = 0;

  constructor() {
    this.#writer.skip(BLOCK_HEADER_BYTES);
  }

  /** Returns a block when one is full. */
  add({ key, value }: KvPair): Buffer | undefined {
    this.#writer.key(key);
    this.#writer.sizedBytes(value);
    this.#pairCount++;
    return this.#writer.length >= BLOCK_BYTES ? this.#finishBlock() : undefined;
  }

  /** Returns the last partial block and the end marker. */
  end(): Buffer {
    const end = Buffer.alloc(BLOCK_HEADER_BYTES);
    end.writeUInt32LE(this.#pairCount % 2 ** 32, 4);
    return this.#writer.length > BLOCK_HEADER_BYTES ? Buffer.concat([this.#finishBlock(), end]) : end;
  }

  #finishBlock(): Buffer {
    const block = Buffer.from(this.#writer.writtenView);
    block.writeUInt32LE(block.byteLength - BLOCK_HEADER_BYTES, 0);
    block.writeUInt32LE(crc32(block.subarray(BLOCK_HEADER_BYTES)), 4);
    this.#writer.clear(BLOCK_BYTES * 2);
    this.#writer.skip(BLOCK_HEADER_BYTES);
    return block;
  }
}

export function* pairsOf(payload: Buffer): Generator<KvPair> {
  const reader = new ByteReader(payload);
  while (!reader.atEnd) {
    const key: Key = reader.key();
    yield { key, value: Buffer.from(reader.sizedBytes()) };
  }
}

/** A `payloadLength` of 0 marks the end. */
export function readBlockHeader(bytes: Buffer): { readonly payloadLength: number; readonly checksum: number } {
  const payloadLength = bytes.readUInt32LE(0);
  if (payloadLength > MAX_BLOCK_BYTES)
    throw new Error(`corrupt snapshot: invalid block length of ${payloadLength} bytes`);
  return { payloadLength, checksum: bytes.readUInt32LE(4) };
}

/** Verifies snapshot contents incrementally, in chunks of any size. */
export class ContentsVerifier {
  readonly #header = Buffer.alloc(BLOCK_HEADER_BYTES);
  #headerBytes = 0;
  #payloadLeft = 0;
  #runningChecksum = 0;
  #checksum = 0;
  #isComplete = false;

  get isComplete(): boolean {
    return this.#isComplete;
  }

  /** Throws when the bytes are not what was sent. */
  take(bytes: Uint8Array): void {
    for (let at = 0; at < bytes.byteLength;) {
      if (this.#isComplete) throw new Error('corrupt snapshot: data after the end marker');
      at += this.#payloadLeft > 0 ? this.#consumePayload(bytes.subarray(at)) : this.#consumeHeader(bytes.subarray(at));
    }
  }

  #consumeHeader(bytes: Uint8Array): number {
    const count = Math.min(BLOCK_HEADER_BYTES - this.#headerBytes, bytes.byteLength);
    this.#header.set(bytes.subarray(0, count), this.#headerBytes);
    this.#headerBytes += count;
    if (this.#headerBytes < BLOCK_HEADER_BYTES) return count;
    this.#headerBytes = 0;
    const header = readBlockHeader(this.#header);
    this.#isComplete = header.payloadLength === 0;
    this.#payloadLeft = header.payloadLength;
    this.#checksum = header.checksum;
    this.#runningChecksum = 0;
    return count;
  }

  #consumePayload(bytes: Uint8Array): number {
    assert(this.#payloadLeft > 0, 'a payload is under way');
    const part = bytes.subarray(0, this.#payloadLeft);
    this.#runningChecksum = crc32(part, this.#runningChecksum);
    this.#payloadLeft -= part.byteLength;
    if (this.#payloadLeft === 0 && this.#runningChecksum !== this.#checksum) {
      throw new Error('a snapshot was damaged in transit');
    }
    return part.byteLength;
  }
}
