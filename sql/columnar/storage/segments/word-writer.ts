/** Sequential writing of 32-bit words, which is the unit of every encoding in a segment. */

const INITIAL_WORD_CAPACITY = 256;

export class WordWriter {
  #words = new Int32Array(INITIAL_WORD_CAPACITY);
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

function bytesOfWords({ buffer, byteOffset, byteLength }: Int32Array): Uint8Array {
  return new Uint8Array(buffer, byteOffset, byteLength);
}
