/** The keys of a range in blocks that have none in common, in order: a heap of the next key of every block. */

import type { KeyRange } from '../../base/index.ts';
import { endOf } from '../kv/key-tree.ts';
import { BLOCK_BITS, type KeyBlock } from './key-block.ts';
import { compareKeys } from './key-order.ts';

export const NO_KEY = -1;

interface Cursor {
  readonly block: KeyBlock;
  /** The number of the block's first key among all. */
  readonly first: number;
  readonly order: Uint16Array;
  place: number;
  readonly end: number;
}

/** Keys that are added later do not show. */
export class MergedKeys {
  readonly #heap: Cursor[] = [];
  readonly #step: number;

  constructor(blocks: readonly KeyBlock[], range: KeyRange, reverse: boolean) {
    this.#step = reverse ? -1 : 1;
    for (const [i, block] of blocks.entries()) {
      const order = block.inOrder();
      const from = block.countBelow(order, range.start);
      const to = block.countBelow(order, endOf(range));
      if (from >= to) continue;
      this.#heap.push({
        block,
        first: i << BLOCK_BITS,
        order,
        place: reverse ? to - 1 : from,
        end: reverse ? from - 1 : to,
      });
    }
    for (let at = (this.#heap.length >> 1) - 1; at >= 0; at--) this.#sink(at);
  }

  /** The number of the next one; NO_KEY at the end. */
  next(): number {
    const heap = this.#heap;
    if (heap.length === 0) return NO_KEY;
    const top = heap[0]!;
    const number = top.first + top.order[top.place]!;
    top.place += this.#step;
    if (top.place === top.end) {
      heap[0] = heap[heap.length - 1]!;
      heap.pop();
    }
    if (heap.length > 1) this.#sink(0);
    return number;
  }

  #sink(from: number): void {
    const heap = this.#heap;
    const moved = heap[from]!;
    let at = from;
    for (let child = 2 * at + 1; child < heap.length; child = 2 * at + 1) {
      if (child + 1 < heap.length && this.#isBefore(heap[child + 1]!, heap[child]!)) child++;
      if (!this.#isBefore(heap[child]!, moved)) break;
      heap[at] = heap[child]!;
      at = child;
    }
    heap[at] = moved;
  }

  #isBefore(one: Cursor, other: Cursor): boolean {
    return this.#step * compareKeys(one.block, one.order[one.place]!, other.block, other.order[other.place]!) < 0;
  }
}
