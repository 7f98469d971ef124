/** The hash table of an aggregation, which holds the keys and accumulators of each group. */

import type { MemoryTracker } from '../../../engine/index.ts';
import { bitsOf } from './key-hash.ts';
import { type ColumnShape, NumberRows } from './number-rows.ts';

const FIRST_SLOTS = 4096;

export class GroupTable extends NumberRows {
  /** An open-addressing hash table whose entries are the group index plus 1. */
  slots = new Int32Array(FIRST_SLOTS);
  mask = FIRST_SLOTS - 1;
  #hashes = new Int32Array(this.capacity);
  /** The accumulators. Each counter, sum, minimum or maximum has one number per group. */
  readonly states: Float64Array[];
  readonly #initial: readonly number[];
  /** The carried parts of large sums, by accumulator and group. */
  readonly #beyond: Map<number, bigint>[];

  /** `initial` holds the accumulator values of a new group. */
  constructor(keys: readonly ColumnShape[], initial: readonly number[], memory: MemoryTracker) {
    super(keys, memory);
    this.#initial = initial;
    this.states = initial.map((value) => new Float64Array(this.capacity).fill(value));
    this.#beyond = initial.map(() => new Map());
  }

  /** Creates the single group of an aggregation without keys. */
  addOnly(): void {
    this.count = 1;
  }

  /** Adds a group that is indexed directly, without a hash. This may reallocate the arrays. */
  append(...keys: readonly number[]): number {
    if (this.count === this.capacity) this.grow();
    const group = this.count++;
    for (let k = 0; k < keys.length; k++) this.columns[k]![group] = keys[k]!;
    return group;
  }

  /** Adds a group at position `slot` of the hash table. This may reallocate the arrays. */
  add(slot: number, hash: number, ...keys: readonly number[]): number {
    const group = this.append(...keys);
    this.#hashes[group] = hash;
    this.slots[slot] = group + 1;
    if (this.count * 2 > this.slots.length) this.#rehash();
    return group;
  }

  override grow(): void {
    super.grow();
    const hashes = new Int32Array(this.capacity);
    hashes.set(this.#hashes);
    this.#hashes = hashes;
    for (const [i, state] of this.states.entries()) {
      const grown = new Float64Array(this.capacity).fill(this.#initial[i]!, state.length);
      grown.set(state);
      this.states[i] = grown;
    }
  }

  #rehash(): void {
    const slots = new Int32Array(this.slots.length * 2);
    const mask = slots.length - 1;
    for (let group = 0; group < this.count; group++) {
      let slot = this.#hashes[group]! & mask;
      while (slots[slot] !== 0) slot = (slot + 1) & mask;
      slots[slot] = group + 1;
    }
    this.slots = slots;
    this.mask = mask;
  }

  /**
   * Moves a sum into its bigint carry before the next addition could be inexact. Returns 0, the accumulator's new
   * value.
   */
  carry(state: number, group: number, sum: number): number {
    const beyond = this.#beyond[state]!;
    beyond.set(group, (beyond.get(group) ?? 0n) + BigInt(sum));
    return 0;
  }

  /** Returns whether no sum of this accumulator has a carry. */
  isWhole(state: number): boolean {
    return this.#beyond[state]!.size === 0;
  }

  /** Returns the sum including its carry. */
  total(state: number, group: number): bigint | number {
    const rest = this.states[state]![group]!;
    const beyond = this.#beyond[state]!.get(group);
    return beyond === undefined ? rest : beyond + BigInt(rest);
  }
}

/** A hash set of (group, value) pairs, for COUNT(DISTINCT). */
export class DistinctPairs {
  #slots = new Int32Array(FIRST_SLOTS);
  #groups = new Int32Array(FIRST_SLOTS / 2);
  #values = new Float64Array(FIRST_SLOTS / 2);
  #count = 0;
  readonly #memory: MemoryTracker;

  constructor(memory: MemoryTracker) {
    this.#memory = memory;
  }

  /** Returns 1 if the pair is new, and 0 otherwise. */
  add(group: number, value: number): number {
    const mask = this.#slots.length - 1;
    let slot = hashPair(group, value) & mask;
    for (let pair = this.#slots[slot]!; pair !== 0; pair = this.#slots[slot]!) {
      if (this.#values[pair - 1] === value && this.#groups[pair - 1] === group) return 0;
      slot = (slot + 1) & mask;
    }
    this.#groups[this.#count] = group;
    this.#values[this.#count] = value;
    this.#slots[slot] = ++this.#count;
    if (this.#count === this.#groups.length) this.#grow();
    return 1;
  }

  #grow(): void {
    this.#memory.consume(this.#count * 20);
    const [groups, values] = [new Int32Array(this.#count * 2), new Float64Array(this.#count * 2)];
    groups.set(this.#groups);
    values.set(this.#values);
    this.#groups = groups;
    this.#values = values;
    const slots = new Int32Array(this.#slots.length * 2);
    const mask = slots.length - 1;
    for (let pair = 0; pair < this.#count; pair++) {
      let slot = hashPair(groups[pair]!, values[pair]!) & mask;
      while (slots[slot] !== 0) slot = (slot + 1) & mask;
      slots[slot] = pair + 1;
    }
    this.#slots = slots;
  }
}

function hashPair(group: number, value: number): number {
  const hash = Math.imul(bitsOf(value) ^ Math.imul(group, 0xc2b2ae35), 0x85ebca6b);
  return hash ^ (hash >>> 15);
}
