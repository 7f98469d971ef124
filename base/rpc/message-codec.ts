/**
 * The protobuf writer and reader for all messages. The writer reuses one buffer, which is safe because encoding is
 * synchronous. Both handle small 64-bit numbers (ids, terms, epochs) without going through a DataView.
 */

import { BinaryReader, BinaryWriter } from '@bufbuild/protobuf/wire';
import { partOf } from '../codec/bytes.ts';

const SMALL_INTEGER_LIMIT = 0x8000_0000n;
/** A larger buffer is released, so that one large message does not hold memory forever. */
const MAX_REUSED_BUFFER_BYTES = 1024 * 1024;
const ONE_BYTE_NUMBERS = Array.from({ length: 0x80 }, (_, number) => BigInt(number));

class MessageWriter extends BinaryWriter {
  override uint64(value: string | number | bigint): this {
    return typeof value === 'bigint' && value >= 0n && value < SMALL_INTEGER_LIMIT
      ? this.uint32(Number(value))
      : super.uint64(value);
  }
}

class MessageReader extends BinaryReader {
  readonly #bytes: Uint8Array;

  constructor(bytes: Uint8Array) {
    super(bytes);
    this.#bytes = bytes;
  }

  override uint64(): bigint | string {
    const byte = this.#bytes[this.pos] ?? 0x80;
    if (byte >= 0x80) return super.uint64();
    this.pos++;
    return ONE_BYTE_NUMBERS[byte] as bigint;
  }

  /** `Buffer.subarray` is several times slower. */
  override bytes(): Uint8Array {
    const length = this.uint32();
    const start = this.pos;
    this.pos += length;
    if (this.pos > this.len) throw new RangeError('a bytes field extends beyond its message');
    return partOf(this.#bytes, start, this.pos);
  }
}

/** The result may contain views of `bytes`. */
export function decodeMessage<T>(type: { decode(reader: BinaryReader): T }, bytes: Uint8Array): T {
  return type.decode(new MessageReader(bytes));
}

let shared = new MessageWriter();

/** Encodes a message into a new buffer, after `headerBytes` that the caller fills in. */
export function encodeMessage<T>(
  type: { encode(message: T, writer?: BinaryWriter): BinaryWriter },
  message: T,
  headerBytes = 0,
): Buffer {
  try {
    for (let i = 0; i < headerBytes; i++) shared.bool(false);
    const bytes = type.encode(message, shared).finish();
    if (bytes.length > MAX_REUSED_BUFFER_BYTES) shared = new MessageWriter();
    return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  } catch (error) {
    shared = new MessageWriter();
    throw error;
  }
}
