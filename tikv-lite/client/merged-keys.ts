/**
 * Iterates in key order over the keys of a range that are stored in several `KeyBlock`s, by merging the blocks. No key
 * occurs in more than one block.
 */

import { KWayMerge, singleBatch } from '../../base/index.ts';
import { BLOCK_BITS, type KeyBlock } from './key-block.ts';
import { compareKeys, type WordEncodedKeys } from './key-order.ts';

export const NO_KEY = -1;

/** The keys of one block within the range. Row `i` is the key at `order[start + i * step]`. */
interface BlockKeys {
  readonly block: KeyBlock;
  /** The number of the block's first key among all keys. */
  readonly first: number;
  readonly order: Uint16Array;
  readonly start: number;
  readonly length: number;
}

/** Keys that are added later are not seen. The blocks are in memory, so the merge never returns a promise. */
export class MergedKeys {
  readonly #merge: KWayMerge<BlockKeys>;
  readonly #scanDirection: number;

  constructor(blocks: readonly KeyBlock[], bounds: WordEncodedKeys, reverse: boolean) {
    const step = reverse ? -1 : 1;
    this.#scanDirection = step;
    this.#merge = new KWayMerge({
      compare: (left, i, right, k) =>
        step *
        compareKeys(left.block, left.order[left.start + i * step]!, right.block, right.order[right.start + k * step]!),
    });
    for (const [i, block] of blocks.entries()) {
      const positions = block.positionsWithin(bounds);
      if (positions === undefined) continue;
      const [from, to] = positions;
      const order = block.inOrder();
      const start = reverse ? to - 1 : from;
      this.#merge.add(singleBatch({ block, first: i << BLOCK_BITS, order, start, length: to - from }));
    }
    void this.#merge.load();
  }

  /** Returns the number of the next key, or NO_KEY at the end. */
  next(): number {
    const cursor = this.#merge.first;
    if (cursor === undefined) return NO_KEY;
    const { first, order, start } = cursor.batch;
    const number = first + order[start + cursor.row * this.#scanDirection]!;
    void this.#merge.advance();
    return number;
  }
}
