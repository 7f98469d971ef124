/** Random keys, values, ranges and writes, in shapes that reach the special cases of the engine. */

import type { Key, KeyRange, Random } from '../../../../base/index.ts';
import { LARGE_VALUE_BYTES } from '../../../../tikv-lite/kv/entries.ts';
import type { KeyOperation, WriteOperation } from '../../../../tikv-lite/kv/kv-engine.ts';
import { type SortedBatch, SortedBatchWriter } from '../../../../tikv-lite/kv/sorted-batch.ts';
import { DATA_FAMILY, LOCK_FAMILY } from '../../../../tikv-lite/mvcc/keys.ts';

const FAMILIES = [DATA_FAMILY, DATA_FAMILY, 'h', LOCK_FAMILY];
/** These make keys that are prefixes of each other, and keys that differ only after a long common part. */
const SUFFIXES = ['', '', '', '', '', '\0', '\0\0', '\xff', '\xff\xff\x01', `${'s'.repeat(70)}a`, `${'s'.repeat(70)}b`];
const NO_BYTES = new Uint8Array(0);

export function pick<T>(random: Random, choices: readonly T[]): T {
  return choices[random.below(choices.length)]!;
}

export class Workload {
  readonly #random: Random;
  readonly #rows: number;
  readonly #prefix: string;
  readonly #largeValueShare: number;
  /** Values are parts of this, half of which can be compressed. */
  readonly #noise: Buffer;
  /** Most keys are near this row, so that flushes write tables which do not overlap. */
  #hotRow = 0;
  #values = 0;

  constructor(random: Random) {
    this.#random = random;
    this.#rows = pick(random, [30, 500, 5000]);
    this.#prefix = pick(random, ['', 't\x80\0\0\0\0\0\0\x2a_r', 'p'.repeat(40)]);
    this.#largeValueShare = pick(random, [0, 0.001, 0.01]);
    this.#noise = Buffer.concat([random.bytes(4 * LARGE_VALUE_BYTES), Buffer.alloc(4 * LARGE_VALUE_BYTES, 'value')]);
  }

  moveHotRows(): void {
    this.#hotRow = this.#random.below(this.#rows);
  }

  key(family = pick(this.#random, FAMILIES)): Key {
    return `${family}${this.#rowKey(this.#row())}${pick(this.#random, SUFFIXES)}` as Key;
  }

  /** The range is not empty, and may span column families. */
  boundedRange(): { readonly start: Key; readonly end: Key } {
    const family = this.#random.below(4) === 0 ? undefined : pick(this.#random, FAMILIES);
    const [start, last] = [this.key(family), this.key(family)].sort() as [Key, Key];
    return { start, end: start === last ? (`${last}\0` as Key) : last };
  }

  range(): KeyRange {
    const { start, end } = this.boundedRange();
    const family = { start: start[0] as Key, end: String.fromCharCode(start.charCodeAt(0) + 1) as Key };
    return pick(this.#random, [{ start, end }, { start, end }, family, { start }, { start: '' as Key, end }]);
  }

  /** Returns a few operations, or sometimes hundreds. */
  write(): WriteOperation[] {
    const random = this.#random;
    const deletedShare = pick(random, [0, 0.3, 0.95]);
    const operation = (): WriteOperation => {
      if (random.below(100) === 0) return this.sortedBatch(pick(random, FAMILIES), this.rowKeys(20));
      const key = this.key();
      return random.float() < deletedShare ? { kind: 'delete', key } : { kind: 'put', key, value: this.#value() };
    };
    return Array.from({ length: 1 + random.below(pick(random, [3, 3, 20, 400])) }, operation);
  }

  /** Returns up to `limit` ascending keys without their column family. */
  rowKeys(limit: number): Key[] {
    const [first, step] = [this.#row(), 1 + this.#random.below(3)];
    return Array.from({ length: 1 + this.#random.below(limit) }, (_, at) => this.#rowKey(first + step * at));
  }

  sortedBatch(family: string, keys: readonly Key[]): SortedBatch {
    const values = keys.map(() => this.#value());
    const bytes = keys.reduce((sum, key, at) => sum + key.length + values[at]!.length, 0);
    const writer = new SortedBatchWriter(family, { pairs: keys.length, bytes });
    for (const [at, key] of keys.entries()) writer.add(key, values[at]!, NO_BYTES);
    return writer.finish();
  }

  deletions(family: string, keys: readonly Key[]): KeyOperation[] {
    return keys.map((key) => ({ kind: 'delete', key: `${family}${key}` as Key }));
  }

  #row(): number {
    const random = this.#random;
    return random.below(20) === 0 ? random.below(this.#rows) : this.#hotRow + random.below(this.#rows / 10);
  }

  #rowKey(row: number): Key {
    return `${this.#prefix}${String.fromCharCode(row >> 8, row & 0xff)}` as Key;
  }

  /** A value of four bytes or more begins with its number, so that a stale one is never mistaken for the right one. */
  #value(): Uint8Array {
    const random = this.#random;
    const isLarge = random.float() < this.#largeValueShare;
    const length = random.below(isLarge ? 3 * LARGE_VALUE_BYTES : pick(random, [8, 80, 80, 80, 80, 300, 300, 3000]));
    const start = random.below(this.#noise.length - length);
    const value = Buffer.from(this.#noise.subarray(start, start + length));
    if (length >= 4) value.writeUInt32BE(++this.#values);
    return value;
  }
}
