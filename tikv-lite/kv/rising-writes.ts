/** Pending writes that came in key order, as those of a load do: they stay as they came, and are found by bisection. */

import type { Key, KeyRange } from '../../base/index.ts';
import { endOf } from './key-tree.ts';
import type { WriteOperation } from './kv-engine.ts';

/** How many of the first operations have rising keys. */
export function risingCount(operations: readonly WriteOperation[]): number {
  let count = Math.min(1, operations.length);
  while (count < operations.length && operations[count]!.key > operations[count - 1]!.key) count++;
  return count;
}

export class RisingWrites {
  /** Never empty. */
  readonly operations: WriteOperation[];

  constructor(operations: WriteOperation[]) {
    this.operations = operations;
  }

  get lastKey(): Key {
    return this.operations[this.operations.length - 1]!.key;
  }

  get(key: Key): WriteOperation | undefined {
    if (key < this.operations[0]!.key || key > this.lastKey) return undefined;
    const found = this.operations[this.#placeOf(key)]!;
    return found.key === key ? found : undefined;
  }

  /** Those inside `range` in scan order, up to the one with which there are `putLimit` puts. */
  collect(range: KeyRange, putLimit: number, reverse: boolean): WriteOperation[] {
    const from = this.#placeOf(range.start);
    const to = this.#placeOf(endOf(range));
    const found: WriteOperation[] = [];
    const step = reverse ? -1 : 1;
    for (let at = reverse ? to - 1 : from, puts = 0; at >= from && at < to && puts < putLimit; at += step) {
      const operation = this.operations[at]!;
      found.push(operation);
      if (operation.kind === 'put') puts++;
    }
    return found;
  }

  /** Of the first one at or behind `key`. */
  #placeOf(key: Key): number {
    let from = 0;
    for (let to = this.operations.length; from < to; ) {
      const middle = (from + to) >> 1;
      if (this.operations[middle]!.key < key) from = middle + 1;
      else to = middle;
    }
    return from;
  }
}
