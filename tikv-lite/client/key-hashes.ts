/** An off-heap hash table from the hashes of keys to their numbers. The owner stores the keys, and compares them. */

import { NO_KEY } from './merged-keys.ts';

/** The table is sharded, so that each resize is short. */
const SHARD_BITS = 8;
const SHARD_COUNT = 1 << SHARD_BITS;
/** A slot has a key's number and its hash, so that neither a probe nor a resize has to read other keys. */
const SLOT_WORDS = 2;
const INITIAL_SLOTS = 64;
/** The tombstone of a removed key: probing continues past it. */
const DELETED = -2;

function newShard(slots: number): Int32Array {
  return new Int32Array(SLOT_WORDS * slots).fill(NO_KEY);
}

function firstSlot(shard: Int32Array, hash: number): number {
  return ((hash >> SHARD_BITS) * SLOT_WORDS) & (shard.length - 1);
}

function nextSlot(shard: Int32Array, slot: number): number {
  return (slot + SLOT_WORDS) & (shard.length - 1);
}

/** Returns the first slot in the probe sequence of `hash` that holds `number`. */
function slotOf(shard: Int32Array, hash: number, number: number): number {
  let slot = firstSlot(shard, hash);
  while (shard[slot] !== number) slot = nextSlot(shard, slot);
  return slot;
}

function insert(shard: Int32Array, hash: number, number: number): void {
  const slot = slotOf(shard, hash, NO_KEY);
  shard[slot] = number;
  shard[slot + 1] = hash;
}

export class KeyHashes {
  memoryBytes = 4 * SLOT_WORDS * INITIAL_SLOTS * SHARD_COUNT;
  readonly #shards = Array.from({ length: SHARD_COUNT }, () => newShard(INITIAL_SLOTS));
  readonly #usedSlots = new Int32Array(SHARD_COUNT);

  /** Returns the number with this hash that `isWanted` accepts, or NO_KEY. */
  find(hash: number, isWanted: (number: number) => boolean): number {
    const shard = this.#shards[hash & (SHARD_COUNT - 1)]!;
    for (let slot = firstSlot(shard, hash); ; slot = nextSlot(shard, slot)) {
      const number = shard[slot]!;
      if (number === NO_KEY || (shard[slot + 1] === hash && number !== DELETED && isWanted(number))) return number;
    }
  }

  add(hash: number, number: number): void {
    const at = hash & (SHARD_COUNT - 1);
    const shard = this.#shards[at]!;
    insert(shard, hash, number);
    if (3 * SLOT_WORDS * ++this.#usedSlots[at]! > 2 * shard.length) this.#resize(at);
  }

  delete(hash: number, number: number): void {
    const shard = this.#shards[hash & (SHARD_COUNT - 1)]!;
    shard[slotOf(shard, hash, number)] = DELETED;
  }

  #resize(at: number): void {
    const old = this.#shards[at]!;
    let live = 0;
    for (let slot = 0; slot < old.length; slot += SLOT_WORDS) if (old[slot]! >= 0) live++;
    const shard = newShard(Math.max(INITIAL_SLOTS, 2 ** Math.ceil(Math.log2(2 * live))));
    for (let slot = 0; slot < old.length; slot += SLOT_WORDS)
      if (old[slot]! >= 0) insert(shard, old[slot + 1]!, old[slot]!);
    this.#shards[at] = shard;
    this.#usedSlots[at] = live;
    this.memoryBytes += shard.byteLength - old.byteLength;
  }
}
