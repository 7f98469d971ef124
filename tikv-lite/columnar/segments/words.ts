/** Sequential writing and reading of 32-bit words, which is the unit of every encoding in a segment. */

const FIRST_WORDS = 256;

export class WordWriter {
  #words = new Int32Array(FIRST_WORDS);
  length = 0;

  /** Appends `count` zero words and returns them. They may be changed until the next call. */
  reserve(count: number): Int32Array {
    const from = this.length;
    this.length += count;
    if (this.length > this.#words.length) {
      const words = new Int32Array(Math.max(this.length, 2 * this.#words.length));
      words.set(this.#words.subarray(0, from));
      this.#words = words;
    }
    return this.#words.subarray(from, this.length);
  }

  put(...words: readonly number[]): void {
    this.reserve(words.length).set(words);
  }

  /** Appends the length and the bytes, padded to whole words. */
  putBytes(bytes: Uint8Array): void {
    this.put(bytes.length);
    bytesOfWords(this.reserve(Math.ceil(bytes.length / 4))).set(bytes);
  }

  /** Returns a view of what was written from word `from` on. */
  bytesFrom(from: number): Uint8Array {
    return bytesOfWords(this.#words.subarray(from, this.length));
  }
}

/** Returns views of its input, so a decoder must copy what it keeps. */
export class WordReader {
  readonly #words: Int32Array;
  #at = 0;

  /** `bytes` must start at a multiple of 4 in its buffer. */
  constructor(bytes: Uint8Array) {
    this.#words = new Int32Array(bytes.buffer, bytes.byteOffset, bytes.length / 4);
  }

  next(): number {
    return this.#words[this.#at++]!;
  }

  take(count: number): Int32Array {
    this.#at += count;
    return this.#words.subarray(this.#at - count, this.#at);
  }

  takeBytes(): Uint8Array {
    const length = this.next();
    return bytesOfWords(this.take(Math.ceil(length / 4))).subarray(0, length);
  }
}

export function bytesOfWords({ buffer, byteOffset, byteLength }: Int32Array): Uint8Array {
  return new Uint8Array(buffer, byteOffset, byteLength);
}

/** Allocates memory that is not cleared, for a decoder that sets every element. */
export function uninitialized(bytes: number): ArrayBufferLike {
  return Buffer.allocUnsafeSlow(bytes).buffer;
}
