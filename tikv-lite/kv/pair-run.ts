/**
 * Many pairs in key order, written as one operation. Their keys lie in one buffer, from where the log, the cache and LevelDB copy
 * them: none of them makes an object or a string for a pair.
 */

import { assert, copyBytes, type Key, type KeyRange, type KvPair, readBinary, viewOf } from '../../base/index.ts';
import { endOf } from './key-tree.ts';
import type { KeyOperation, WriteOperation } from './kv-engine.ts';

export class PairRun {
  readonly kind = 'run';
  /** The first one. */
  readonly key: Key;
  readonly lastKey: Key;
  readonly values: readonly Uint8Array[];
  /** Of keys and values. */
  readonly sizeBytes: number;
  readonly #bytes: Buffer;
  readonly #view: DataView;
  /** Of each key, and the end of the last. */
  readonly #starts: Int32Array;

  /** At least one; each key is put behind `prefix`. */
  constructor(prefix: string, keys: readonly Key[], values: readonly Uint8Array[]) {
    this.#bytes = Buffer.from(prefix + keys.join(prefix), 'latin1');
    this.#view = viewOf(this.#bytes);
    const starts = new Int32Array(keys.length + 1);
    let sizeBytes = this.#bytes.length;
    for (let pair = 0; pair < keys.length; pair++) {
      starts[pair + 1] = starts[pair]! + prefix.length + keys[pair]!.length;
      sizeBytes += values[pair]!.length;
    }
    assert(areRising(this.#view, starts), 'the keys of a run rise');
    this.#starts = starts;
    this.values = values;
    this.sizeBytes = sizeBytes;
    this.key = this.keyAt(0);
    this.lastKey = this.keyAt(keys.length - 1);
  }

  get count(): number {
    return this.values.length;
  }

  /** Without its first `skipped` bytes. */
  keyAt(pair: number, skipped = 0): Key {
    return readBinary(this.#bytes, this.#starts[pair]! + skipped, this.#starts[pair + 1]!) as Key;
  }

  keyLength(pair: number): number {
    return this.#starts[pair + 1]! - this.#starts[pair]!;
  }

  /** The first `length` bytes of a key. */
  copyKey(pair: number, length: number, target: DataView, to: number): void {
    copyBytes(this.#view, this.#starts[pair]!, target, to, length);
  }

  /** Whether a key of the range lies between its first and its last. */
  meets(range: KeyRange): boolean {
    return range.start <= this.lastKey && this.key < endOf(range);
  }

  get(key: Key): Uint8Array | undefined {
    const pair = this.#countBelow(key);
    return pair < this.count && this.keyAt(pair) === key ? this.values[pair] : undefined;
  }

  scan(range: KeyRange, limit: number, reverse: boolean): KvPair[] {
    const from = this.#countBelow(range.start);
    const to = this.#countBelow(endOf(range));
    return Array.from({ length: Math.min(limit, to - from) }, (_, i) => {
      const pair = reverse ? to - 1 - i : from + i;
      return { key: this.keyAt(pair), value: this.values[pair]! };
    });
  }

  puts(): KeyOperation[] {
    return this.values.map((value, pair) => ({ kind: 'put', key: this.keyAt(pair), value }));
  }

  #countBelow(key: Key): number {
    if (key <= this.key) return 0;
    if (key > this.lastKey) return this.count;
    let from = 0;
    for (let to = this.count; from < to; ) {
      const middle = (from + to) >> 1;
      if (this.keyAt(middle) < key) from = middle + 1;
      else to = middle;
    }
    return from;
  }
}

export function keyCountOf(operations: readonly WriteOperation[]): number {
  let count = 0;
  for (const operation of operations) count += operation.kind === 'run' ? operation.count : 1;
  return count;
}

/** For those to whom runs are of no use. */
export function keyByKey(operations: readonly WriteOperation[]): readonly KeyOperation[] {
  if (operations.every((operation) => operation.kind !== 'run')) return operations;
  return operations.flatMap((operation) => (operation.kind === 'run' ? operation.puts() : operation));
}

function areRising(view: DataView, starts: Int32Array): boolean {
  for (let pair = 2; pair < starts.length; pair++) {
    const before = starts[pair - 2]!;
    const start = starts[pair - 1]!;
    const length = starts[pair]! - start;
    const shorter = Math.min(start - before, length);
    let at = 0;
    while (at + 4 <= shorter && view.getInt32(before + at, true) === view.getInt32(start + at, true)) at += 4;
    while (at < shorter && view.getUint8(before + at) === view.getUint8(start + at)) at++;
    if (at === length || (at < shorter && view.getUint8(before + at) > view.getUint8(start + at))) return false;
  }
  return true;
}
