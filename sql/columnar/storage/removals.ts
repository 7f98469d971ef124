/**
 * The deleted rows of a block, for MVCC. Recent removals are listed with their times. Once no reader is older than
 * them, they are folded into a bitmap.
 */

import { assert } from '../../../base/index.ts';
import { ensureCapacity } from './array-growth.ts';

/** Later than any time. */
export const NEVER = Number.POSITIVE_INFINITY;

/** An immutable snapshot, which is plain data. */
export interface RemovedRows {
  /** One bit for each row that is visible to no reader. */
  readonly folded: Uint8Array;
  /** The other removed rows, in runs of one time. Run i ends at `ends[i]` in `places`, as manifests name them. */
  readonly places: Int32Array;
  readonly times: Float64Array;
  readonly ends: Int32Array;
  /** The number of removed rows, and the latest of their times. */
  readonly count: number;
  readonly lastTime: number;
}

const NONE: RemovedRows = {
  ...{ folded: new Uint8Array(0), places: new Int32Array(0), times: new Float64Array(0), ends: new Int32Array(0) },
  ...{ count: 0, lastTime: 0 },
};

function hasBit(bitmap: Uint8Array, row: number): boolean {
  return row >>> 3 < bitmap.length && (bitmap[row >>> 3]! & (1 << (row & 7))) !== 0;
}

/** Returns the bitmap, or a larger copy, with one more bit set. */
function withBit(bitmap: Uint8Array, row: number): Uint8Array {
  const larger = ensureCapacity(bitmap, (row >>> 3) + 1);
  larger[row >>> 3]! |= 1 << (row & 7);
  return larger;
}

/** Calls `visit` for each removal that is not folded. */
export function forEachRemoval({ places, times, ends }: RemovedRows, visit: (row: number, time: number) => void): void {
  for (let run = 0, at = 0; run < times.length; run++) for (; at < ends[run]!; at++) visit(places[at]!, times[run]!);
}

/** Returns the rows that were added by `time` and not yet removed then, in ascending order. */
export function visibleRows(
  length: number,
  added: Float64Array | undefined,
  removed: RemovedRows,
  time: number,
): Int32Array {
  const hidden = new Uint8Array(Math.max(removed.folded.length, Math.ceil(length / 8)));
  hidden.set(removed.folded);
  forEachRemoval(removed, (row, removedAt) => {
    if (removedAt <= time) withBit(hidden, row);
  });
  if (added !== undefined) for (let row = 0; row < length; row++) if (added[row]! > time) withBit(hidden, row);
  const rows = new Int32Array(length);
  let count = 0;
  for (let row = 0; row < length; row++) {
    rows[count] = row;
    count += ~(hidden[row >>> 3]! >>> (row & 7)) & 1;
  }
  assert(
    added !== undefined || time < removed.lastTime || count === length - removed.count,
    'after the last removal, exactly the live rows are visible',
  );
  return rows.subarray(0, count);
}

export class Removals {
  count = 0;
  #lastTime = 0;
  /** The earliest time in the list. */
  #firstTime = NEVER;
  /** One bit for each removed row, folded or not. */
  #all: Uint8Array = NONE.folded;
  #folded = NONE.folded;
  #rows = NONE.places;
  #times = NONE.times;
  #ends = NONE.ends;
  #listed = 0;
  #runs = 0;
  #snapshot: RemovedRows | undefined = NONE;

  static of(saved: RemovedRows): Removals {
    const removals = new Removals();
    removals.#all = new Uint8Array(saved.folded);
    removals.#folded = saved.folded;
    forEachRemoval(saved, (row, time) => removals.add(row, time));
    removals.count = saved.count;
    removals.#lastTime = saved.lastTime;
    removals.#snapshot = saved;
    return removals;
  }

  get bytes(): number {
    return this.#all.length + this.#folded.length + this.listBytes;
  }

  /** The memory that folding everything would free. */
  get listBytes(): number {
    return this.#rows.byteLength + this.#times.byteLength + this.#ends.byteLength;
  }

  /** It is the same object until something changes. */
  get snapshot(): RemovedRows {
    this.#snapshot ??= {
      folded: this.#folded,
      places: this.#rows.subarray(0, this.#listed),
      times: this.#times.subarray(0, this.#runs),
      ends: this.#ends.slice(0, this.#runs),
      count: this.count,
      lastTime: this.#lastTime,
    };
    return this.#snapshot;
  }

  has(row: number): boolean {
    return hasBit(this.#all, row);
  }

  /** The row must be live. */
  add(row: number, time: number): void {
    assert(!this.has(row), 'a row is live when it is removed');
    this.#all = withBit(this.#all, row);
    this.#list(row, time);
    this.count++;
    this.#lastTime = Math.max(this.#lastTime, time);
    this.#snapshot = undefined;
  }

  #list(row: number, time: number): void {
    if (this.#runs === 0 || this.#times[this.#runs - 1] !== time) {
      this.#times = ensureCapacity(this.#times, this.#runs + 1);
      this.#ends = ensureCapacity(this.#ends, this.#runs + 1);
      this.#times[this.#runs++] = time;
      this.#firstTime = Math.min(this.#firstTime, time);
    }
    this.#rows = ensureCapacity(this.#rows, this.#listed + 1);
    this.#rows[this.#listed++] = row;
    this.#ends[this.#runs - 1] = this.#listed;
  }

  /** Returns the number of rows removed at or before `time`, which must not be before a folded removal. */
  countBy(time: number): number {
    if (this.#lastTime <= time) return this.count;
    if (this.#firstTime > time) return this.count - this.#listed;
    let count = this.count;
    for (let run = 0; run < this.#runs; run++) {
      if (this.#times[run]! > time) count -= this.#ends[run]! - (run === 0 ? 0 : this.#ends[run - 1]!);
    }
    return count;
  }

  /** Forgets the times up to `time`, if they are at least half of those listed. Returns whether it did. */
  fold(time: number): boolean {
    if (this.#listed === 0 || this.count - this.countBy(time) > this.#listed / 2) return false;
    const before = this.snapshot;
    this.#folded = new Uint8Array(this.#folded);
    [this.#rows, this.#times, this.#ends] = [NONE.places, NONE.times, NONE.ends];
    [this.#listed, this.#runs, this.#firstTime, this.#snapshot] = [0, 0, NEVER, undefined];
    forEachRemoval(before, (row, removedAt) => {
      if (removedAt > time) this.#list(row, removedAt);
      else this.#folded = withBit(this.#folded, row);
    });
    return true;
  }
}
