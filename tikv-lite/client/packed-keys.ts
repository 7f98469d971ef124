/**
 * An off-heap hash set of the keys of a large transaction. Keys are numbered in insertion order. With each key, the
 * caller can store one integer, called its tag.
 */

import type { Key, KeyRange } from '../../base/index.ts';
import { BLOCK_BITS, KEYS_PER_BLOCK, KeyBlock } from './key-block.ts';
import { boundsOf, compareKeys } from './key-order.ts';
import { MergedKeys, NO_KEY } from './merged-keys.ts';

const BLOCK_OFFSET_MASK = KEYS_PER_BLOCK - 1;
/** The set is sharded into many hash tables, so that each resize is short. */
const HASH_TABLE_SELECTOR_BITS = 8;
const HASH_TABLE_COUNT = 1 << HASH_TABLE_SELECTOR_BITS;
const INITIAL_HASH_SLOTS = 512;
/** The tombstone of a removed key: probing continues past it. */
const DELETED_SLOT = -2;
/** The average hash table space per key. */
const SLOT_BYTES_PER_KEY = 12;

export class PackedKeys {
  count = 0;
  /** The last block, which is never full. */
  #currentBlock = new KeyBlock();
  readonly #blocks = [this.#currentBlock];
  /** Open-addressing hash tables of key numbers. */
  readonly #hashTables = Array.from({ length: HASH_TABLE_COUNT }, () =>
    new Int32Array(INITIAL_HASH_SLOTS).fill(NO_KEY),
  );
  readonly #usedSlots = new Int32Array(HASH_TABLE_COUNT);
  #fullBlocksBytes = 0;

  get memoryBytes(): number {
    return this.#fullBlocksBytes + this.#currentBlock.memoryBytes + this.count * SLOT_BYTES_PER_KEY;
  }

  /** Returns the number of the key, or NO_KEY. */
  find(key: Key): number {
    const hash = this.#currentBlock.stage(key);
    const slots = this.#hashTables[hash & (HASH_TABLE_COUNT - 1)]!;
    return slots[this.#hashSlotOfStagedKey(slots, hash)]!;
  }

  /** Adds the key if necessary and returns its number. A new key has the tag 0. */
  add(key: Key): number {
    const open = this.#currentBlock;
    const hash = open.stage(key);
    const table = hash & (HASH_TABLE_COUNT - 1);
    const slots = this.#hashTables[table]!;
    const slot = this.#hashSlotOfStagedKey(slots, hash);
    if (slots[slot] !== NO_KEY) return slots[slot]!;
    slots[slot] = this.count;
    if (2 * ++this.#usedSlots[table]! > slots.length) this.#growHashTable(table);
    if ((++open.count & (BLOCK_OFFSET_MASK >> 1)) === 0) this.#sortPreviousBlock();
    return this.count++;
  }

  keyOf(number: number): Key {
    return this.#blocks[number >> BLOCK_BITS]!.keyAt(number & BLOCK_OFFSET_MASK);
  }

  lengthOf(number: number): number {
    return this.#blocks[number >> BLOCK_BITS]!.lengths[number & BLOCK_OFFSET_MASK]!;
  }

  tagOf(number: number): number {
    return this.#blocks[number >> BLOCK_BITS]!.tags[number & BLOCK_OFFSET_MASK]!;
  }

  /** Returns the previous tag. */
  setTag(number: number, tag: number): number {
    const { tags } = this.#blocks[number >> BLOCK_BITS]!;
    const before = tags[number & BLOCK_OFFSET_MASK]!;
    tags[number & BLOCK_OFFSET_MASK] = tag;
    return before;
  }

  inOrder(range: KeyRange, reverse: boolean): MergedKeys {
    return new MergedKeys(this.#blocks, boundsOf(range), reverse);
  }

  hasKeyIn(range: KeyRange): boolean {
    const bounds = boundsOf(range);
    return this.#blocks.some((block) => block.positionsWithin(bounds) !== undefined);
  }

  /** Truncates the set to its first `count` keys. The tags of the others must be 0. */
  truncate(count: number): void {
    while (this.count > count) {
      const hash = this.#hashOf(--this.count);
      const slots = this.#hashTables[hash & (HASH_TABLE_COUNT - 1)]!;
      slots[findHashSlot(slots, hash, this.count)] = DELETED_SLOT;
    }
    while (this.#blocks.length > (count >> BLOCK_BITS) + 1) {
      this.#blocks.pop();
      this.#currentBlock = this.#blocks.at(-1)!;
      this.#fullBlocksBytes -= this.#currentBlock.memoryBytes;
    }
    this.#currentBlock.truncate(count & BLOCK_OFFSET_MASK);
  }

  /**
   * Sorts a block when the next one is half full. The first block is filled in one event-loop iteration, which is long
   * enough without a sort.
   */
  #sortPreviousBlock(): void {
    if (this.#currentBlock.count < KEYS_PER_BLOCK) {
      this.#blocks.at(-2)?.inOrder();
      return;
    }
    this.#currentBlock.close();
    this.#fullBlocksBytes += this.#currentBlock.memoryBytes;
    this.#currentBlock = new KeyBlock();
    this.#blocks.push(this.#currentBlock);
  }

  #hashOf(number: number): number {
    return this.#blocks[number >> BLOCK_BITS]!.hashes[number & BLOCK_OFFSET_MASK]!;
  }

  /** Returns the slot of the staged key, or the free slot where it belongs. */
  #hashSlotOfStagedKey(slots: Int32Array, hash: number): number {
    const open = this.#currentBlock;
    const mask = slots.length - 1;
    for (let slot = (hash >> HASH_TABLE_SELECTOR_BITS) & mask; ; slot = (slot + 1) & mask) {
      const number = slots[slot]!;
      if (number === NO_KEY) return slot;
      if (number === DELETED_SLOT) continue;
      const block = this.#blocks[number >> BLOCK_BITS]!;
      const at = number & BLOCK_OFFSET_MASK;
      if (block.hashes[at] === hash && compareKeys(block, at, open, open.count) === 0) return slot;
    }
  }

  #growHashTable(table: number): void {
    const live = this.#hashTables[table]!.filter((number) => number >= 0);
    const slots = new Int32Array(Math.max(INITIAL_HASH_SLOTS, 2 ** Math.ceil(Math.log2(3 * live.length)))).fill(NO_KEY);
    for (let i = 0; i < live.length; i++) slots[findHashSlot(slots, this.#hashOf(live[i]!), NO_KEY)] = live[i]!;
    this.#hashTables[table] = slots;
    this.#usedSlots[table] = live.length;
  }
}

/** Returns the first slot in the probe sequence of `hash` that holds `wanted`. */
function findHashSlot(slots: Int32Array, hash: number, wanted: number): number {
  const mask = slots.length - 1;
  let slot = (hash >> HASH_TABLE_SELECTOR_BITS) & mask;
  while (slots[slot] !== wanted) slot = (slot + 1) & mask;
  return slot;
}
