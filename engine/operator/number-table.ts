/**
 * An open-addressing hash table from numbers to numbers, stored in typed arrays so that it can hold millions of keys.
 * Keys must not be NaN.
 */

import { newFloat64s, newInt32s } from '../vector/small-arrays.ts';

const EMPTY_SLOT = -1;
const INITIAL_CAPACITY = 64;

/** Empty tables share these arrays, because most statements never add an entry. */
const NO_KEYS = new Float64Array(0);
const NO_VALUES = new Int32Array(0);

const hashScratchDouble = new Float64Array(1);
const hashScratchWords = new Int32Array(hashScratchDouble.buffer);

function hashOf(key: number): number {
  if ((key | 0) === key) return Math.imul(key, 0x9e37_79b1);
  hashScratchDouble[0] = key;
  return Math.imul(hashScratchWords[0]! ^ Math.imul(hashScratchWords[1]!, 0x85eb_ca6b), 0x9e37_79b1);
}

export class NumberHashTable {
  #keys: Float64Array = NO_KEYS;
  #values: Int32Array = NO_VALUES;
  /** The right shift that turns a hash into a slot index. */
  #hashShift = 32;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  get bytes(): number {
    return this.#keys.length * 12;
  }

  /** Returns −1 if the key is absent. */
  get(key: number): number {
    if (this.#size === 0) return EMPTY_SLOT;
    const keys = this.#keys;
    const values = this.#values;
    const mask = keys.length - 1;
    let at = hashOf(key) >>> this.#hashShift;
    while (values[at] !== EMPTY_SLOT && keys[at] !== key) at = (at + 1) & mask;
    return values[at]!;
  }

  /** Inserts a key that must be absent, with a non-negative `value`, and returns the value. */
  add(key: number, value: number): number {
    if (2 * ++this.#size > this.#keys.length) this.#grow();
    this.#put(key, value);
    return value;
  }

  #put(key: number, value: number): void {
    const mask = this.#keys.length - 1;
    let at = hashOf(key) >>> this.#hashShift;
    while (this.#values[at] !== EMPTY_SLOT) at = (at + 1) & mask;
    this.#keys[at] = key;
    this.#values[at] = value;
  }

  #grow(): void {
    const keys = this.#keys;
    const values = this.#values;
    const capacity = Math.max(INITIAL_CAPACITY, 2 * keys.length);
    this.#keys = newFloat64s(capacity);
    this.#values = newInt32s(capacity).fill(EMPTY_SLOT);
    this.#hashShift = 32 - Math.log2(capacity);
    for (let i = 0; i < keys.length; i++) if (values[i] !== EMPTY_SLOT) this.#put(keys[i]!, values[i]!);
  }
}
