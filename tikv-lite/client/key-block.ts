/**
 * An off-heap block of a few thousand distinct keys, numbered in insertion order. Each key is word-aligned and
 * zero-padded, so that keys are hashed and compared four bytes at a time.
 */

import { bufferOver, type Key, partitionPoint, readBinary, writeBinary } from '../../base/index.ts';
import { allocateWords, wordsFor } from '../kv/word-copy.ts';
import { compareKeys, sortKeys, type WordEncodedKeys } from './key-order.ts';

/** Sorting a block of this size takes a millisecond or two. */
export const BLOCK_BITS = 12;
export const KEYS_PER_BLOCK = 1 << BLOCK_BITS;
const INITIAL_CAPACITY_WORDS = 12 * KEYS_PER_BLOCK;
/** The overhead per key in the parallel arrays and the sort order. */
const BYTES_PER_KEY = 14;

export class KeyBlock implements WordEncodedKeys {
  count = 0;
  words = new Int32Array(allocateWords(INITIAL_CAPACITY_WORDS));
  /** The first word of each key. */
  readonly starts = new Int32Array(KEYS_PER_BLOCK + 1);
  readonly lengths = new Int32Array(KEYS_PER_BLOCK);
  /** A number for each key, whose meaning the owner defines. */
  readonly tags = new Int32Array(KEYS_PER_BLOCK);
  #bytes = bufferOver(this.words.buffer, 0, this.words.byteLength);
  /** The sort order of the first keys. It is replaced, never modified, so readers can keep their copy. */
  #sortedKeyIndexes: Uint16Array = new Uint16Array(0);

  get memoryBytes(): number {
    return this.words.byteLength + KEYS_PER_BLOCK * BYTES_PER_KEY;
  }

  /** Writes a key at index `count`. The key becomes part of the block when `count` is incremented. */
  stage(key: Key): void {
    const { count, starts } = this;
    const start = starts[count]!;
    const end = start + wordsFor(key.length);
    if (end >= this.words.length) this.#resize(2 * end);
    this.words[start + (key.length >> 2)] = 0;
    writeBinary(this.#bytes, 4 * start, key);
    starts[count + 1] = end;
    this.lengths[count] = key.length;
  }

  hashAt(at: number): number {
    const { words, starts } = this;
    let hash = this.lengths[at]!;
    for (let word = starts[at]!, end = starts[at + 1]!; word < end; word++) {
      hash = Math.imul(hash ^ words[word]!, 0x2c1b_3c6d);
      hash ^= hash >>> 15;
    }
    // Mix again, because the keys of a table differ only in a few trailing bits.
    hash = Math.imul(hash, 0x297a_2d39);
    return (hash ^ (hash >>> 16)) & 0x3fff_ffff;
  }

  keyAt(at: number): Key {
    const start = 4 * this.starts[at]!;
    return readBinary(this.#bytes, start, start + this.lengths[at]!) as Key;
  }

  /** Shrinks a full block to its used size. */
  close(): void {
    this.#resize(this.starts[this.count]!);
  }

  /** Truncates the block to `count` keys. */
  truncate(count: number): void {
    this.count = count;
    if (this.#sortedKeyIndexes.length > count)
      this.#sortedKeyIndexes = this.#sortedKeyIndexes.filter((at) => at < count);
  }

  /** Returns the key numbers in key order. */
  inOrder(): Uint16Array {
    const known = this.#sortedKeyIndexes;
    if (known.length === this.count) return known;
    const added = IDENTITY_PERMUTATION.slice(known.length, this.count);
    sortKeys(this, added);
    this.#sortedKeyIndexes = known.length === 0 ? added : this.#mergeSortedIndexes(known, added);
    return this.#sortedKeyIndexes;
  }

  /** Returns where the keys of a range begin and end in `inOrder()`, or undefined if there are none. See `boundsOf`. */
  positionsWithin(bounds: WordEncodedKeys): readonly [from: number, to: number] | undefined {
    const order = this.inOrder();
    const from = this.#firstNotBelow(order, 0, bounds, 0);
    if (from === order.length) return undefined;
    if (bounds.lengths.length === 1) return [from, order.length];
    if (compareKeys(this, order[from]!, bounds, 1) >= 0) return undefined;
    return [from, this.#firstNotBelow(order, from + 1, bounds, 1)];
  }

  #firstNotBelow(order: Uint16Array, from: number, bounds: WordEncodedKeys, bound: number): number {
    return partitionPoint(from, order.length, (at) => compareKeys(this, order[at]!, bounds, bound) < 0);
  }

  /** Merges by binary search, because a transaction adds few keys between two scans. */
  #mergeSortedIndexes(known: Uint16Array, added: Uint16Array): Uint16Array {
    const all = new Uint16Array(known.length + added.length);
    let from = 0;
    for (const [i, next] of added.entries()) {
      const to = partitionPoint(from, known.length, (at) => compareKeys(this, known[at]!, this, next) <= 0);
      all.set(known.subarray(from, to), from + i);
      all[to + i] = next;
      from = to;
    }
    all.set(known.subarray(from), from + added.length);
    return all;
  }

  #resize(length: number): void {
    const words = new Int32Array(allocateWords(length));
    words.set(this.words.subarray(0, this.starts[this.count]));
    this.words = words;
    this.#bytes = bufferOver(words.buffer, 0, words.byteLength);
  }
}

const IDENTITY_PERMUTATION = new Uint16Array(KEYS_PER_BLOCK).map((_, i) => i);
