/** COUNT, SUM, MIN and MAX over the frames of a window. */

import { Unsupported } from '../form.ts';
import type { NumberColumn } from '../number-rows.ts';
import type { ComputedColumn } from '../pipeline/buffers.ts';
import type { PerRowRanges } from './frames.ts';

/** A sum of doubles cannot slide, because that changes its rounding. Up to this many values are added again. */
const MAX_RECOMPUTED_FRAME_ROWS = 64;

/** Counts the values of each frame that are not NULL, or its rows if there is no column. */
export function countsPerFrame(column: ComputedColumn | undefined, { starts, ends }: PerRowRanges): Int32Array {
  const counts = new Int32Array(starts.length);
  if (column === undefined || !column.shape.nullable) {
    for (let row = 0; row < counts.length; row++) counts[row] = Math.max(0, ends[row]! - starts[row]!);
    return counts;
  }
  const { values } = column;
  const least = nonNullLowerBound(column);
  const before = new Int32Array(counts.length + 1);
  for (let row = 0; row < counts.length; row++) before[row + 1] = before[row]! + (values[row]! >= least ? 1 : 0);
  for (let row = 0; row < counts.length; row++) counts[row] = Math.max(0, before[ends[row]!]! - before[starts[row]!]!);
  return counts;
}

/** Returns a bound that every number reaches except NULL. */
function nonNullLowerBound({ shape }: ComputedColumn): number {
  return shape.form.kind === 'id' ? 0 : Number.NEGATIVE_INFINITY;
}

/** Sums integers by adding the rows that enter the frame and subtracting those that leave it. */
export function exactSums(values: NumberColumn, { starts, ends }: PerRowRanges, counts: Int32Array): Float64Array {
  const sums = new Float64Array(counts.length);
  let [from, to, sum, largest] = [0, 0, 0, 0];
  for (let row = 0; row < sums.length; row++) {
    const start = starts[row]!;
    if (start >= to || start < from || ends[row]! < to) {
      from = start;
      to = start;
      sum = 0;
    }
    for (; from < start; from++) {
      sum -= values[from] || 0;
      largest = Math.max(largest, Math.abs(sum));
    }
    for (; to < ends[row]!; to++) {
      sum += values[to] || 0;
      largest = Math.max(largest, Math.abs(sum));
    }
    sums[row] = counts[row] === 0 ? Number.NaN : sum;
  }
  if (largest > 2 ** 52) throw new Unsupported('a SUM over a window is too large');
  return sums;
}

export function realSums(values: NumberColumn, { starts, ends }: PerRowRanges, counts: Int32Array): Float64Array {
  const sums = new Float64Array(counts.length);
  let [from, to, sum] = [0, 0, 0];
  for (let row = 0; row < sums.length; row++) {
    const start = starts[row]!;
    if (start !== from || ends[row]! < to) {
      if (to - start > MAX_RECOMPUTED_FRAME_ROWS)
        throw new Unsupported('a SUM of DOUBLE values over a wide sliding frame');
      from = start;
      to = start;
      sum = 0;
    }
    for (; to < ends[row]!; to++) sum += values[to] || 0;
    if (!Number.isFinite(sum)) throw new Unsupported('a DOUBLE out of range');
    sums[row] = counts[row] === 0 ? Number.NaN : sum;
  }
  return sums;
}

/**
 * Returns the first row of each frame with the greatest value of `sign` × number, or −1. A monotonic queue holds the
 * rows that may still become that row.
 */
export function minMaxRowPerFrame(column: ComputedColumn, { starts, ends }: PerRowRanges, sign: 1 | -1): Int32Array {
  const { values } = column;
  const least = nonNullLowerBound(column);
  const [found, queue] = [new Int32Array(starts.length), new Int32Array(starts.length)];
  let [head, tail, to] = [0, 0, 0];
  for (let row = 0; row < found.length; row++) {
    if (row > 0 && (starts[row]! < starts[row - 1]! || ends[row]! < ends[row - 1]!))
      [head, tail, to] = [0, 0, starts[row]!];
    for (; to < ends[row]!; to++) {
      const value = values[to]!;
      if (!(value >= least)) continue;
      while (tail > head && values[queue[tail - 1]!]! * sign < value * sign) tail--;
      queue[tail++] = to;
    }
    while (head < tail && queue[head]! < starts[row]!) head++;
    found[row] = head < tail ? queue[head]! : -1;
  }
  return found;
}
