/** A search key in the word-aligned form in which cache pages compare and store keys. */

import { type Key, readBinary, writeBinary } from '../../base/index.ts';
import { ENTRY_OFFSETS } from '../kv/entries.ts';
import { ABOVE_ALL_KEYS } from '../kv/key-tree.ts';
import type { SortedBatch } from '../kv/sorted-batch.ts';
import { copyAsWords, wordsFor } from '../kv/word-copy.ts';

/** Longer keys are not cached. */
export const LONGEST_KEY_BYTES = 1024;
/** This many bytes of an overlong key determine its order relative to all cached keys. */
const MAX_COMPARED_KEY_BYTES = LONGEST_KEY_BYTES + 1;

/** Longer keys are copied with a native call. */
const MAX_LOOP_COPY_BYTES = 24;

/** A probe is reused for one key after another. */
export class SearchKey {
  /** The key, followed by four zero bytes. */
  readonly bytes = new Uint8Array(LONGEST_KEY_BYTES + 8);
  readonly words = new Int32Array(this.bytes.buffer);
  length = 0;

  get isTooLong(): boolean {
    return this.length > LONGEST_KEY_BYTES;
  }

  get key(): Key {
    return readBinary(this.bytes, 0, this.length) as Key;
  }

  hash(): number {
    let hash = this.length;
    for (let at = wordsFor(this.length) - 1; at >= 0; at--) {
      hash = Math.imul(hash ^ this.words[at]!, 0x9e37_79b1);
      hash ^= hash >>> 15;
    }
    return hash;
  }

  isBelow(key: Key): boolean {
    const shorter = Math.min(this.length, key.length);
    for (let i = 0; i < shorter; i++)
      if (this.bytes[i] !== key.charCodeAt(i)) return this.bytes[i]! < key.charCodeAt(i);
    return this.length < key.length;
  }

  /** The key is `prefix + key`. */
  set(key: Key, prefix = ''): this {
    const { bytes } = this;
    for (let at = 0; at < prefix.length; at++) bytes[at] = prefix.charCodeAt(at);
    return this.setSuffix(key, prefix.length);
  }

  /** Replaces all but the first `prefixLength` bytes. */
  setSuffix(key: string, prefixLength: number): this {
    const { bytes } = this;
    let at = prefixLength;
    if (key === ABOVE_ALL_KEYS) {
      bytes.fill(0xff, at);
      at = MAX_COMPARED_KEY_BYTES;
    } else if (key.length <= MAX_LOOP_COPY_BYTES) for (let i = 0; i < key.length; i++) bytes[at++] = key.charCodeAt(i);
    else at = Math.min(at + writeBinary(bytes, at, key), MAX_COMPARED_KEY_BYTES);
    return this.#setKeyLength(at);
  }

  setFrom({ view, places }: SortedBatch, pair: number): this {
    const start = places[ENTRY_OFFSETS * pair]!;
    const length = Math.min(places[ENTRY_OFFSETS * pair + 1]! - start, MAX_COMPARED_KEY_BYTES);
    copyAsWords(view, start, start + length, this.words, 0);
    return this.#setKeyLength(length);
  }

  #setKeyLength(length: number): this {
    const { bytes } = this;
    this.length = length;
    bytes[length] = 0;
    bytes[length + 1] = 0;
    bytes[length + 2] = 0;
    bytes[length + 3] = 0;
    return this;
  }
}
