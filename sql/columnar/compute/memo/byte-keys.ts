/** Numbers byte strings for memoization. Equal numbers mean equal strings, but a string that is forgotten gets a new one. */

import { Unsupported } from '../form.ts';

const INITIAL_SLOTS = 256;
/** All strings are forgotten when half of the slots, or all of the bytes, are used. The table then grows up to this size. */
const MAX_SLOTS = 1 << 16;
const BYTES_PER_SLOT = 16;
/** A longer string is unlikely to recur, and gets a new number each time. */
const MAX_INTERNED_LENGTH = 256;
const MAX_KEY = 2 ** 31 - 1;
/** The words of a slot. The key of an empty slot is 0. */
const [KEY, PREFIX, TAG, START, WORDS] = [0, 1, 2, 3, 4];

export class ByteStringInterner {
  #slots = new Int32Array(WORDS * INITIAL_SLOTS);
  #bytes = new Uint8Array(BYTES_PER_SLOT * INITIAL_SLOTS);
  #usedSlots = 0;
  #usedBytes = 0;
  #lastKey = 0;

  /** Returns a positive number for the bytes together with a `type` byte and an earlier result, the `prefix`. */
  keyOf(bytes: Uint8Array, start: number, end: number, type = 0, prefix = 0): number {
    const length = end - start;
    if (length > MAX_INTERNED_LENGTH) return this.#newKey();
    if (2 * WORDS * this.#usedSlots >= this.#slots.length || this.#usedBytes + length > this.#bytes.length)
      this.#clearAndGrow();
    const tag = (length << 8) | type;
    let hash = Math.imul(prefix, 0x9e3779b1) ^ tag;
    for (let at = start; at < end; at++) hash = Math.imul(hash ^ bytes[at]!, 0x01000193);
    const slots = this.#slots;
    const own = this.#bytes;
    const mask = slots.length - WORDS;
    let slot = (Math.imul(hash, 0x85ebca6b) >>> 14) & mask;
    for (; slots[slot + KEY] !== 0; slot = (slot + WORDS) & mask) {
      if (slots[slot + TAG] !== tag || slots[slot + PREFIX] !== prefix) continue;
      const first = slots[slot + START]!;
      let same = 0;
      while (same < length && own[first + same] === bytes[start + same]) same++;
      if (same === length) return slots[slot + KEY]!;
    }
    slots[slot + KEY] = this.#newKey();
    slots[slot + PREFIX] = prefix;
    slots[slot + TAG] = tag;
    slots[slot + START] = this.#usedBytes;
    this.#usedSlots++;
    for (let at = start; at < end; at++) own[this.#usedBytes++] = bytes[at]!;
    return this.#lastKey;
  }

  #newKey(): number {
    if (this.#lastKey === MAX_KEY) throw new Unsupported('too many values');
    return ++this.#lastKey;
  }

  #clearAndGrow(): void {
    const count = Math.min(MAX_SLOTS, (16 * this.#slots.length) / WORDS);
    this.#slots = new Int32Array(WORDS * count);
    this.#bytes = new Uint8Array(BYTES_PER_SLOT * count);
    this.#usedSlots = 0;
    this.#usedBytes = 0;
  }
}
