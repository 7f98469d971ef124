/**
 * An off-heap set of the keys of a large transaction. Keys are numbered in insertion order. With each key, the caller can
 * store one integer, called its tag.
 *
 * Most large writes ascend within each table and index. A key above all earlier ones of its table or index is therefore only
 * appended to a sorted list, and one comparison shows that such a key is new. The other keys are hashed, which costs a CPU
 * cache miss for each lookup.
 */

import { type Key, type KeyRange, partitionPoint } from '../../base/index.ts';
import { enclosingIndexRange } from '../../engine/index.ts';
import { keyspaceHash } from '../mvcc/index-keys.ts';
import { BLOCK_BITS, KEYS_PER_BLOCK, KeyBlock } from './key-block.ts';
import { KeyHashes } from './key-hashes.ts';
import { boundsOf, compareKeys } from './key-order.ts';
import { MergedKeys, NO_KEY } from './merged-keys.ts';

const BLOCK_OFFSET_MASK = KEYS_PER_BLOCK - 1;
/** Tables and indexes that share a list only have more of their keys hashed. */
const LIST_COUNT = 64;
const INITIAL_LIST_CAPACITY = 64;

/** The numbers of the keys that were the greatest of their table or index when they were added. It is never empty. */
interface AscendingKeys {
  numbers: Int32Array;
  count: number;
  greatest: Key;
  /** The position after the last one that was found. */
  next: number;
}

export class PackedKeys {
  count = 0;
  /** The last block, which is never full. */
  #currentBlock = new KeyBlock();
  readonly #blocks = [this.#currentBlock];
  readonly #lists = new Array<AscendingKeys | undefined>(LIST_COUNT).fill(undefined);
  readonly #hashes = new KeyHashes();
  /** The size of the full blocks and of the lists. */
  #otherBytes = 0;

  get memoryBytes(): number {
    return this.#otherBytes + this.#currentBlock.memoryBytes + this.#hashes.memoryBytes;
  }

  /** Returns the number of the key, or NO_KEY. */
  find(key: Key): number {
    const list = this.#lists[listOf(key)];
    if (list === undefined || key > list.greatest) return NO_KEY;
    this.#currentBlock.stage(key);
    return this.#findStaged(list);
  }

  /** Adds the key if necessary and returns its number. A new key has the tag 0. */
  add(key: Key): number {
    const open = this.#currentBlock;
    const at = listOf(key);
    const list = this.#lists[at];
    open.stage(key);
    if (list === undefined || key > list.greatest) this.#appendToList(at, key);
    else {
      const found = this.#findStaged(list);
      if (found !== NO_KEY) return found;
      this.#hashes.add(open.hashAt(open.count), this.count);
    }
    if ((++open.count & (BLOCK_OFFSET_MASK >> 1)) === 0) this.#sortPreviousBlock();
    return this.count++;
  }

  #appendToList(at: number, key: Key): void {
    const list = (this.#lists[at] ??= { numbers: new Int32Array(0), count: 0, greatest: key, next: 0 });
    if (list.count === list.numbers.length) {
      const larger = new Int32Array(Math.max(INITIAL_LIST_CAPACITY, 2 * list.count));
      larger.set(list.numbers);
      this.#otherBytes += larger.byteLength - list.numbers.byteLength;
      list.numbers = larger;
    }
    list.numbers[list.count++] = this.count;
    list.greatest = key;
  }

  #findStaged(list: AscendingKeys): number {
    const { numbers, count } = list;
    if (list.next < count && this.#isStaged(numbers[list.next]!)) return numbers[list.next++]!;
    const open = this.#currentBlock;
    const hashed = this.#hashes.find(open.hashAt(open.count), this.#isStaged);
    if (hashed !== NO_KEY) return hashed;
    const at = partitionPoint(0, count - 1, (position) => this.#compareToStaged(numbers[position]!) < 0);
    if (!this.#isStaged(numbers[at]!)) return NO_KEY;
    list.next = at + 1;
    return numbers[at]!;
  }

  readonly #isStaged = (number: number): boolean => this.#compareToStaged(number) === 0;

  #compareToStaged(number: number): number {
    const open = this.#currentBlock;
    return compareKeys(this.#blocks[number >> BLOCK_BITS]!, number & BLOCK_OFFSET_MASK, open, open.count);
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
    const greatest = this.#lists[listOf(range.start)]?.greatest;
    if ((greatest === undefined || greatest < range.start) && enclosingIndexRange(range) !== undefined) return false;
    const bounds = boundsOf(range);
    return this.#blocks.some((block) => block.positionsWithin(bounds) !== undefined);
  }

  /** Truncates the set to its first `count` keys. The tags of the others must be 0. */
  truncate(count: number): void {
    while (this.count > count) this.#unindex(--this.count);
    while (this.#blocks.length > (count >> BLOCK_BITS) + 1) {
      this.#blocks.pop();
      this.#currentBlock = this.#blocks.at(-1)!;
      this.#otherBytes -= this.#currentBlock.memoryBytes;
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
    this.#otherBytes += this.#currentBlock.memoryBytes;
    this.#currentBlock = new KeyBlock();
    this.#blocks.push(this.#currentBlock);
  }

  /** Removes the newest key from its list or from the hash table. */
  #unindex(number: number): void {
    const at = listOf(this.keyOf(number));
    const list = this.#lists[at]!;
    if (list.numbers[list.count - 1] !== number)
      this.#hashes.delete(this.#blocks[number >> BLOCK_BITS]!.hashAt(number & BLOCK_OFFSET_MASK), number);
    else if (--list.count > 0) list.greatest = this.keyOf(list.numbers[list.count - 1]!);
    else {
      this.#otherBytes -= list.numbers.byteLength;
      this.#lists[at] = undefined;
    }
  }
}

function listOf(key: Key): number {
  return keyspaceHash(key) & (LIST_COUNT - 1);
}
