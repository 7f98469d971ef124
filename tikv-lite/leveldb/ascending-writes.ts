/** Pending writes that came in key order, as those of a load do: they stay as they came, and are found by bisection. */

import type { Key, KeyRange } from '../../base/index.ts';
import { partitionPoint } from '../../base/index.ts';
import { endOf } from '../kv/key-tree.ts';
import type { KeyOperation, WriteOperation } from '../kv/kv-engine.ts';
import { type PendingPair, TOMBSTONE } from '../kv/merge-scan.ts';

/** How many of the first operations have rising keys. */
export function ascendingCount(operations: readonly WriteOperation[]): number {
  let count = Math.min(1, operations.length);
  while (count < operations.length && operations[count]!.key > lastKeyOf(operations[count - 1]!)) count++;
  return count;
}

export function lastKeyOf(operation: WriteOperation): Key {
  return operation.kind === 'run' ? operation.lastKey : operation.key;
}

export function pendingValue(operation: KeyOperation): Uint8Array {
  return operation.kind === 'put' ? operation.value : TOMBSTONE;
}

export class AscendingWrites {
  /** Never empty. */
  readonly operations: WriteOperation[];

  constructor(operations: WriteOperation[]) {
    this.operations = operations;
  }

  get lastKey(): Key {
    return lastKeyOf(this.operations[this.operations.length - 1]!);
  }

  /** TOMBSTONE when deleted. */
  get(key: Key): Uint8Array | undefined {
    if (key < this.operations[0]!.key || key > this.lastKey) return undefined;
    const found = this.operations[this.#countBelow(key)]!;
    if (found.kind === 'run') return found.get(key);
    return found.key === key ? pendingValue(found) : undefined;
  }

  /** Those inside `range` in scan order, up to the one with which there are `putLimit` puts. */
  collect(range: KeyRange, putLimit: number, reverse: boolean): PendingPair[] {
    const from = this.#countBelow(range.start);
    let to = this.#countBelow(endOf(range));
    // It may begin inside.
    if (this.operations[to]?.kind === 'run') to++;
    const found: PendingPair[] = [];
    const step = reverse ? -1 : 1;
    for (let at = reverse ? to - 1 : from, puts = 0; at >= from && at < to && puts < putLimit; at += step) {
      const operation = this.operations[at]!;
      if (operation.kind === 'run') {
        const pairs = operation.scan(range, putLimit - puts, reverse);
        for (const pair of pairs) found.push(pair);
        puts += pairs.length;
      } else {
        found.push({ key: operation.key, value: pendingValue(operation) });
        if (operation.kind === 'put') puts++;
      }
    }
    return found;
  }

  /** Of the operations that have lesser keys only. */
  #countBelow(key: Key): number {
    return partitionPoint(0, this.operations.length, (at) => lastKeyOf(this.operations[at]!) < key);
  }
}
