/**
 * The deleted rows of a block, for MVCC. Recent removals are listed with their times. Once no reader is older than
 * them, they are folded into a bitmap.
 */

import { assert } from '../../../base/index.ts';
import { ensureCapacity } from './array-growth.ts';

/** Later than any time. */
export const INFINITE_TIME = Number.POSITIVE_INFINITY;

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

const NO_REMOVED_ROWS: RemovedRows = {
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

export class DeletedRowTracker {
  count = 0;
  #lastRemovalTime = 0;
  /** The earliest time in the list. */
  #firstRemovalTime = INFINITE_TIME;
  /** One bit for each removed row, folded or not. */
  #removedBitmap: Uint8Array = NO_REMOVED_ROWS.folded;
  #oldRemovalsBitmap = NO_REMOVED_ROWS.folded;
  #recentlyRemovedRows = NO_REMOVED_ROWS.places;
  #removalTimes = NO_REMOVED_ROWS.times;
  #sameTimeGroupEnds = NO_REMOVED_ROWS.ends;
  #recentRemovalCount = 0;
  #sameTimeGroupCount = 0;
  #snapshot: RemovedRows | undefined = NO_REMOVED_ROWS;

  static of(saved: RemovedRows): DeletedRowTracker {
    const removals = new DeletedRowTracker();
    removals.#removedBitmap = new Uint8Array(saved.folded);
    removals.#oldRemovalsBitmap = saved.folded;
    forEachRemoval(saved, (row, time) => removals.add(row, time));
    removals.count = saved.count;
    removals.#lastRemovalTime = saved.lastTime;
    removals.#snapshot = saved;
    return removals;
  }

  get bytes(): number {
    return this.#removedBitmap.length + this.#oldRemovalsBitmap.length + this.recentRemovalBytes;
  }

  /** The memory that folding everything would free. */
  get recentRemovalBytes(): number {
    return this.#recentlyRemovedRows.byteLength + this.#removalTimes.byteLength + this.#sameTimeGroupEnds.byteLength;
  }

  /** It is the same object until something changes. */
  get snapshot(): RemovedRows {
    this.#snapshot ??= {
      folded: this.#oldRemovalsBitmap,
      places: this.#recentlyRemovedRows.subarray(0, this.#recentRemovalCount),
      times: this.#removalTimes.subarray(0, this.#sameTimeGroupCount),
      ends: this.#sameTimeGroupEnds.slice(0, this.#sameTimeGroupCount),
      count: this.count,
      lastTime: this.#lastRemovalTime,
    };
    return this.#snapshot;
  }

  has(row: number): boolean {
    return hasBit(this.#removedBitmap, row);
  }

  /** The row must be live. */
  add(row: number, time: number): void {
    assert(!this.has(row), 'a row is live when it is removed');
    this.#removedBitmap = withBit(this.#removedBitmap, row);
    this.#recordRecentRemoval(row, time);
    this.count++;
    this.#lastRemovalTime = Math.max(this.#lastRemovalTime, time);
    this.#snapshot = undefined;
  }

  #recordRecentRemoval(row: number, time: number): void {
    if (this.#sameTimeGroupCount === 0 || this.#removalTimes[this.#sameTimeGroupCount - 1] !== time) {
      this.#removalTimes = ensureCapacity(this.#removalTimes, this.#sameTimeGroupCount + 1);
      this.#sameTimeGroupEnds = ensureCapacity(this.#sameTimeGroupEnds, this.#sameTimeGroupCount + 1);
      this.#removalTimes[this.#sameTimeGroupCount++] = time;
      this.#firstRemovalTime = Math.min(this.#firstRemovalTime, time);
    }
    this.#recentlyRemovedRows = ensureCapacity(this.#recentlyRemovedRows, this.#recentRemovalCount + 1);
    this.#recentlyRemovedRows[this.#recentRemovalCount++] = row;
    this.#sameTimeGroupEnds[this.#sameTimeGroupCount - 1] = this.#recentRemovalCount;
  }

  /** Returns the number of rows removed at or before `time`, which must not be before a folded removal. */
  countRemovedUpTo(time: number): number {
    if (this.#lastRemovalTime <= time) return this.count;
    if (this.#firstRemovalTime > time) return this.count - this.#recentRemovalCount;
    let count = this.count;
    for (let run = 0; run < this.#sameTimeGroupCount; run++) {
      if (this.#removalTimes[run]! > time)
        count -= this.#sameTimeGroupEnds[run]! - (run === 0 ? 0 : this.#sameTimeGroupEnds[run - 1]!);
    }
    return count;
  }

  /** Forgets the times up to `time`, if they are at least half of those listed. Returns whether it did. */
  forgetTimesUpTo(time: number): boolean {
    if (this.#recentRemovalCount === 0 || this.count - this.countRemovedUpTo(time) > this.#recentRemovalCount / 2)
      return false;
    const before = this.snapshot;
    this.#oldRemovalsBitmap = new Uint8Array(this.#oldRemovalsBitmap);
    [this.#recentlyRemovedRows, this.#removalTimes, this.#sameTimeGroupEnds] = [
      NO_REMOVED_ROWS.places,
      NO_REMOVED_ROWS.times,
      NO_REMOVED_ROWS.ends,
    ];
    this.#recentRemovalCount = 0;
    this.#sameTimeGroupCount = 0;
    this.#firstRemovalTime = INFINITE_TIME;
    this.#snapshot = undefined;
    forEachRemoval(before, (row, removedAt) => {
      if (removedAt > time) this.#recordRecentRemoval(row, removedAt);
      else this.#oldRemovalsBitmap = withBit(this.#oldRemovalsBitmap, row);
    });
    return true;
  }
}
