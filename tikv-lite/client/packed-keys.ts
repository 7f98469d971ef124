/** The distinct keys of a large transaction outside of the heap: numbered as they came, found by their hashes, each with a tag. */

import type { Key, KeyRange } from '../../base/index.ts';
import { BLOCK_BITS, BLOCK_KEYS, KeyBlock } from './key-block.ts';
import { compareKeys } from './key-order.ts';
import { MergedKeys, NO_KEY } from './merged-keys.ts';

const IN_BLOCK = BLOCK_KEYS - 1;
/** Many, so that none is large when it grows. */
const TABLE_BITS = 8;
const TABLES = 1 << TABLE_BITS;
const FIRST_SLOTS = 512;
/** In a slot: a key was here, look on. */
const GONE = -2;
/** In the tables, on average. */
const SLOT_BYTES_PER_KEY = 12;

export class PackedKeys {
  count = 0;
  /** The last one, which is never full. */
  #open = new KeyBlock();
  readonly #blocks = [this.#open];
  /** Numbers of keys by their hashes. */
  readonly #tables = Array.from({ length: TABLES }, () => new Int32Array(FIRST_SLOTS).fill(NO_KEY));
  readonly #usedSlots = new Int32Array(TABLES);
  #closedBytes = 0;

  get memoryBytes(): number {
    return this.#closedBytes + this.#open.memoryBytes + this.count * SLOT_BYTES_PER_KEY;
  }

  /** NO_KEY where it is none of them. */
  find(key: Key): number {
    const hash = this.#open.stage(key);
    const slots = this.#tables[hash & (TABLES - 1)]!;
    return slots[this.#slotOfStaged(slots, hash)]!;
  }

  /** Its number; a new key has the tag 0. */
  add(key: Key): number {
    const open = this.#open;
    const hash = open.stage(key);
    const table = hash & (TABLES - 1);
    const slots = this.#tables[table]!;
    const slot = this.#slotOfStaged(slots, hash);
    if (slots[slot] !== NO_KEY) return slots[slot]!;
    slots[slot] = this.count;
    if (2 * ++this.#usedSlots[table]! > slots.length) this.#grow(table);
    if ((++open.count & (IN_BLOCK >> 1)) === 0) this.#tidy();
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

  /** Answers the one before. */
  setTag(number: number, tag: number): number {
    const { tags } = this.#blocks[number >> BLOCK_BITS]!;
    const before = tags[number & IN_BLOCK]!;
    tags[number & IN_BLOCK] = tag;
    return before;
  }

  inOrder(range: KeyRange, reverse: boolean): MergedKeys {
    return new MergedKeys(this.#blocks, range, reverse);
  }

  /** Only the first so many stay. The tags of the others are 0. */
  cut(count: number): void {
    while (this.count > count) {
      const hash = this.#hashOf(--this.count);
      const slots = this.#tables[hash & (TABLES - 1)]!;
      slots[slotWith(slots, hash, this.count)] = GONE;
    }
    while (this.#blocks.length > (count >> BLOCK_BITS) + 1) {
      this.#blocks.pop();
      this.#open = this.#blocks.at(-1)!;
      this.#closedBytes -= this.#open.memoryBytes;
    }
    this.#open.cut(count & IN_BLOCK);
  }

  /** A block is put in order when the next is half full: the first is filled in one turn, which is long enough without that. */
  #tidy(): void {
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

  /** Where the number of the key stands, or would. */
  #slotOfStaged(slots: Int32Array, hash: number): number {
    const open = this.#open;
    const mask = slots.length - 1;
    for (let slot = (hash >> TABLE_BITS) & mask; ; slot = (slot + 1) & mask) {
      const number = slots[slot]!;
      if (number === NO_KEY) return slot;
      if (number === GONE) continue;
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

/** The first one for a hash that holds `wanted`. */
function slotWith(slots: Int32Array, hash: number, wanted: number): number {
  const mask = slots.length - 1;
  let slot = (hash >> TABLE_BITS) & mask;
  while (slots[slot] !== wanted) slot = (slot + 1) & mask;
  return slot;
}
