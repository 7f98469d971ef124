/**
 * Reads the fields of one packet. Every read is bounds-checked, so a short packet is a protocol error and not a crash.
 */

/** A packet that violates the protocol. The connection responds with error 1835, and closes if it cannot continue. */
export class MalformedPacketError extends Error {
  override readonly name = 'MalformedPacketError';
}

export class PayloadReader {
  readonly #bytes: Buffer;
  #offset: number;

  constructor(bytes: Buffer, offset = 0) {
    this.#bytes = bytes;
    this.#offset = offset;
  }

  get remaining(): number {
    return this.#bytes.length - this.#offset;
  }

  /** The next byte, which stays unread; undefined at the end. */
  peek(): number | undefined {
    return this.#bytes[this.#offset];
  }

  /** Returns the offset of the skipped bytes. */
  skip(length: number): number {
    const at = this.#offset;
    if (length < 0 || at + length > this.#bytes.length) {
      throw new MalformedPacketError(
        `a field of ${length} bytes at offset ${at} does not fit into a packet of ${this.#bytes.length} bytes`,
      );
    }
    this.#offset = at + length;
    return at;
  }

  /** Tests a bit of a bitmap that was skipped at `offset`. */
  isBitSet(offset: number, bit: number): boolean {
    return (this.#bytes[offset + (bit >> 3)]! & (1 << (bit & 7))) !== 0;
  }

  u8(): number {
    return this.#bytes[this.skip(1)] as number;
  }

  i8(): number {
    return this.#bytes.readInt8(this.skip(1));
  }

  u16(): number {
    return this.#bytes.readUInt16LE(this.skip(2));
  }

  i16(): number {
    return this.#bytes.readInt16LE(this.skip(2));
  }

  u32(): number {
    return this.#bytes.readUInt32LE(this.skip(4));
  }

  i32(): number {
    return this.#bytes.readInt32LE(this.skip(4));
  }

  u64(): bigint {
    return this.#bytes.readBigUInt64LE(this.skip(8));
  }

  /** Reads eight bytes. Returns a number if that is exact, otherwise a bigint. */
  int64(unsigned: boolean): number | bigint {
    const at = this.skip(8);
    const high = unsigned ? this.#bytes.readUInt32LE(at + 4) : this.#bytes.readInt32LE(at + 4);
    const value = high * 2 ** 32 + this.#bytes.readUInt32LE(at);
    if (Number.isSafeInteger(value)) return value;
    return unsigned ? this.#bytes.readBigUInt64LE(at) : this.#bytes.readBigInt64LE(at);
  }

  float(): number {
    return this.#bytes.readFloatLE(this.skip(4));
  }

  double(): number {
    return this.#bytes.readDoubleLE(this.skip(8));
  }

  /** A length-encoded integer. Lengths beyond 2^53 cannot fit any packet and are malformed. */
  lenencInt(): number {
    const first = this.u8();
    if (first < 0xfb) return first;
    if (first === 0xfc) return this.u16();
    if (first === 0xfd) return this.u16() | (this.u8() << 16);
    if (first === 0xfe) {
      const value = this.u64();
      if (value > 0x1f_ffff_ffff_ffffn) throw new MalformedPacketError('a length-encoded integer exceeds 2^53');
      return Number(value);
    }
    throw new MalformedPacketError(`a length-encoded integer starts with the invalid byte ${first}`);
  }

  /** A view of the packet. */
  bytes(length: number): Buffer {
    const at = this.skip(length);
    return this.#bytes.subarray(at, at + length);
  }

  lenencBytes(): Buffer {
    return this.bytes(this.lenencInt());
  }

  rest(): Buffer {
    return this.bytes(this.remaining);
  }

  /** Bytes up to the next NUL, which is consumed; malformed when there is none. */
  nulBytes(): Buffer {
    const end = this.#bytes.indexOf(0, this.#offset);
    if (end < 0) throw new MalformedPacketError('unterminated string');
    const bytes = this.#bytes.subarray(this.#offset, end);
    this.#offset = end + 1;
    return bytes;
  }

  /** As `nulBytes`, where the end of the packet ends the string as well. */
  nulOrRestBytes(): Buffer {
    return this.#bytes.indexOf(0, this.#offset) < 0 ? this.rest() : this.nulBytes();
  }
}
