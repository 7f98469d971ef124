/**
 * An off-heap hash set of the keys of a large transaction. Keys are numbered in insertion order. With each key, the
 * caller can store one integer, called its tag.
 */

import type { Key, KeyRange } from '../../base/index.ts';
import { BLOCK_BITS, BLOCK_KEYS, KeyBlock } from './key-block.ts';
import { compareKeys } from './key-order.ts';
import { MergedKeys, NO_KEY } from './merged-keys.ts';

const IN_BLOCK = BLOCK_KEYS - 1;
/** The set is sharded into many hash tables, so that each resize is short. */
const TABLE_BITS = 8;
const TABLES = 1 << TABLE_BITS;
const FIRST_SLOTS = 512;
/** The tombstone of a removed key: probing continues past it. */
const DELETED_SLOT = -2;
/** The average hash table space per key. */
const SLOT_BYTES_PER_KEY = 12;

export class PackedKeys {
  count = 0;
  /** The last block, which is never full. */
  #open = new KeyBlock();
  readonly #blocks = [this.#open];
  /** Open-addressing hash tables of key numbers. */
  readonly #tables = Array.from({ length: TABLES }, () => new Int32Array(FIRST_SLOTS).fill(NO_KEY));
  readonly #usedSlots = new Int32Array(TABLES);
  #closedBytes = 0;

  get memoryBytes(): number {
    return this.#closedBytes + this.#open.memoryBytes + this.count * SLOT_BYTES_PER_KEY;
  }

  /** Returns the number of the key, or NO_KEY. */
  find(key: Key): number {
    const hash = this.#open.stage(key);
    const slots = this.#tables[hash & (TABLES - 1)]!;
    return slots[this.#slotOfStaged(slots, hash)]!;
  }

  /** Adds the key if necessary and returns its number. A new key has the tag 0. */
  add(key: Key): number {
    const open = this.#open;
    const hash = open.stage(key);
    const table = hash & (TABLES - 1);
    const slots = this.#tables[table]!;
    const slot = this.#slotOfStaged(slots, hash);
    if (slots[slot] !== NO_KEY) return slots[slot]!;
    slots[slot] = this.count;
    if (2 * ++this.#usedSlots[table]! > slots.length) this.#grow(table);
    if ((++open.count & (IN_BLOCK >> 1)) === 0) this.#sortPreviousBlock();
    return this.count++;
  }

  keyOf(number: number): Key {
    return this.#blocks[number >> BLOCK_BITS]!.keyAt(number & IN_BLOCK);
  }

  lengthOf(number: number): number {
    return this.#blocks[number >> BLOCK_BITS]!.lengths[number & IN_BLOCK]!;
  }

  tagOf(number: number): number {
    return this.#blocks[number >> BLOCK_BITS]!.tags[number & IN_BLOCK]!;
  }

  /** Returns the previous tag. */
  setTag(number: number, tag: number): number {
    const { tags } = this.#blocks[number >> BLOCK_BITS]!;
    const before = tags[number & IN_BLOCK]!;
    tags[number & IN_BLOCK] = tag;
    return before;
  }

  inOrder(range: KeyRange, reverse: boolean): MergedKeys {
    return new MergedKeys(this.#blocks, range, reverse);
  }

  /** Truncates the set to its first `count` keys. The tags of the others must be 0. */
  cut(count: number): void {
    while (this.count > count) {
      const hash = this.#hashOf(--this.count);
      const slots = this.#tables[hash & (TABLES - 1)]!;
      slots[slotWith(slots, hash, this.count)] = DELETED_SLOT;
    }
    while (this.#blocks.length > (count >> BLOCK_BITS) + 1) {
      this.#blocks.pop();
      this.#open = this.#blocks.at(-1)!;
      this.#closedBytes -= this.#open.memoryBytes;
    }
    this.#open.cut(count & IN_BLOCK);
  }

  /**
   * Sorts a block when the next one is half full. The first block is filled in one event-loop iteration, which is long
   * enough without a sort.
   */
  #sortPreviousBlock(): void {
    if (this.#open.count < BLOCK_KEYS) {
      this.#blocks.at(-2)?.inOrder();
      return;
    }
    this.#open.close();
    this.#closedBytes += this.#open.memoryBytes;
    this.#open = new KeyBlock();
    this.#blocks.push(this.#open);
  }

  #hashOf(number: number): number {
    return this.#blocks[number >> BLOCK_BITS]!.hashes[number & IN_BLOCK]!;
  }

  /** Returns the slot of the staged key, or the free slot where it belongs. */
  #slotOfStaged(slots: Int32Array, hash: number): number {
    const open = this.#open;
    const mask = slots.length - 1;
    for (let slot = (hash >> TABLE_BITS) & mask; ; slot = (slot + 1) & mask) {
      const number = slots[slot]!;
      if (number === NO_KEY) return slot;
      if (number === DELETED_SLOT) continue;
      const block = this.#blocks[number >> BLOCK_BITS]!;
      const at = number & IN_BLOCK;
      if (block.hashes[at] === hash && compareKeys(block, at, open, open.count) === 0) return slot;
    }
  }

  #grow(table: number): void {
    const live = this.#tables[table]!.filter((number) => number >= 0);
    const slots = new Int32Array(Math.max(FIRST_SLOTS, 2 ** Math.ceil(Math.log2(3 * live.length)))).fill(NO_KEY);
    for (let i = 0; i < live.length; i++) slots[slotWith(slots, this.#hashOf(live[i]!), NO_KEY)] = live[i]!;
    this.#tables[table] = slots;
    this.#usedSlots[table] = live.length;
  }
}

/** Returns the first slot in the probe sequence of `hash` that holds `wanted`. */
function slotWith(slots: Int32Array, hash: number, wanted: number): number {
  const mask = slots.length - 1;
  let slot = (hash >> TABLE_BITS) & mask;
  while (slots[slot] !== wanted) slot = (slot + 1) & mask;
  return slot;
}
