/**
 * Holds writes that are waiting for LevelDB and that arrived in key order, as in a bulk load. They need no index: they
 * are kept as they arrived, and keys are found by binary search.
 */

import type { Key, KeyRange } from '../../base/index.ts';
import { partitionPoint } from '../../base/index.ts';
import { endOf } from '../kv/key-tree.ts';
import type { KeyOperation, WriteOperation } from '../kv/kv-engine.ts';
import { type PendingPair, TOMBSTONE } from '../kv/merge-scan.ts';

/** Returns the number of leading operations whose keys ascend. */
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

  /** Returns the writes in `range` in scan order, up to the `putLimit`-th put. */
  collect(range: KeyRange, putLimit: number, reverse: boolean): PendingPair[] {
    const from = this.#countBelow(range.start);
    let to = this.#countBelow(endOf(range));
    // A sorted batch may begin inside the range.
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

  /** Returns the number of operations that have only smaller keys. */
  #countBelow(key: Key): number {
    return partitionPoint(0, this.operations.length, (at) => lastKeyOf(this.operations[at]!) < key);
  }
}
