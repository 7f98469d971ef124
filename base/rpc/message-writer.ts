/**
 * The protobuf writer for all outgoing messages. It reuses one buffer, which is safe because encoding is synchronous.
 * It also writes 64-bit numbers that fit in 31 bits (ids, terms, epochs) without going through a DataView.
 */

import { BinaryWriter } from '@bufbuild/protobuf/wire';

const SMALL = 0x8000_0000n;
/** A larger buffer is released, so that one large message does not hold memory forever. */
const KEPT_BYTES = 1024 * 1024;

class MessageWriter extends BinaryWriter {
  override uint64(value: string | number | bigint): this {
    return typeof value === 'bigint' && value >= 0n && value < SMALL ? this.uint32(Number(value)) : super.uint64(value);
  }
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
    if (bytes.length > KEPT_BYTES) shared = new MessageWriter();
    return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  } catch (error) {
    shared = new MessageWriter();
    throw error;
  }
}
