/**
 * A stable sort of rows of numbers. The rows are radix sorted by the first word of their normalized key, and only those
 * that tie are sorted by the next word. A later key, such as a string, therefore costs nothing unless it decides.
 */

import { runToCompletion } from '../../../../base/index.ts';
import type { MemoryTracker } from '../../../../engine/index.ts';
import { ascendingKeyReaders, invertBits, isInOrder, type SortColumn } from './sort-words.ts';

/** The memory that the sort needs for each row, beside the row itself. */
export const SORT_BYTES_PER_ROW = 20;
/** Up to this many rows are sorted by insertion. */
const INSERTION_SORT_ROWS = 40;
/** The sort offers to yield after this many rows. */
const ROWS_PER_YIELD = 65_536;

/** Rows and their current words, with scratch arrays of the same size. */
interface RadixSortBuffers {
  readonly rows: Int32Array;
  readonly words: Uint32Array;
  readonly otherRows: Int32Array;
  readonly otherWords: Uint32Array;
}

/** Returns the numbers of the first `keep` rows in sort order. The generator yields whenever the caller may pause. */
export function* sortedRowNumbers(
  keys: readonly SortColumn[],
  count: number,
  keep: number,
  memory: MemoryTracker,
): Generator<void, Int32Array> {
  const order = new Int32Array(count);
  for (let row = 0; row < count; row++) order[row] = row;
  const scratch = { otherRows: new Int32Array(count), otherWords: new Uint32Array(count) };
  /** The start and end of each range of `order` whose rows are equal so far. */
  let ties = count > 1 ? [0, count] : [];
  for (const key of keys) {
    // The sort is stable, so a last key that the input follows already, such as the primary key, changes nothing.
    if (ties.length === 0 || (key === keys.at(-1) && isInOrder(key, count))) break;
    for (const read of ascendingKeyReaders(key, count, memory)) {
      if (ties.length === 0) break;
      const rows = rowsInRanges(order, ties);
      const words = key.descending ? invertBits(read(rows)) : read(rows);
      ties = yield* sortTies(order, ties, { rows, words, ...scratch }, keep);
    }
  }
  return order.subarray(0, keep);
}

/** Runs a sort without pauses. */
export function sortOrderSync(
  keys: readonly SortColumn[],
  count: number,
  keep: number,
  memory: MemoryTracker,
): Int32Array {
  return runToCompletion(sortedRowNumbers(keys, count, keep, memory));
}

function rowsInRanges(order: Int32Array, ranges: readonly number[]): Int32Array {
  let size = 0;
  for (let r = 0; r < ranges.length; r += 2) size += ranges[r + 1]! - ranges[r]!;
  const rows = new Int32Array(size);
  for (let r = 0, at = 0; r < ranges.length; r += 2) {
    for (let i = ranges[r]!; i < ranges[r + 1]!; i++) rows[at++] = order[i]!;
  }
  return rows;
}

/** Sorts each range of `order` by the words, and returns the ranges that still tie and begin before `keep`. */
function* sortTies(
  order: Int32Array,
  ties: readonly number[],
  items: RadixSortBuffers,
  keep: number,
): Generator<void, number[]> {
  const left: number[] = [];
  for (let r = 0, from = 0, yieldedAt = 0; r < ties.length; r += 2) {
    const start = ties[r]!;
    const to = from + ties[r + 1]! - start;
    if (to - from <= INSERTION_SORT_ROWS) insertionSort(items, from, to);
    else yield* radixSort(items, from, to);
    writeBackSortedRange(order, start, items, from, to, keep, left);
    from = to;
    if (from - yieldedAt < ROWS_PER_YIELD) continue;
    yieldedAt = from;
    yield;
  }
  return left;
}

function writeBackSortedRange(
  order: Int32Array,
  start: number,
  { rows, words }: RadixSortBuffers,
  from: number,
  to: number,
  keep: number,
  ties: number[],
): void {
  const shift = start - from;
  for (let first = from; first < to && first + shift < keep;) {
    let end = first;
    for (const word = words[first]!; end < to && words[end] === word; end++) order[end + shift] = rows[end]!;
    if (end - first > 1) ties.push(first + shift, end + shift);
    first = end;
  }
}

function insertionSort({ rows, words }: RadixSortBuffers, from: number, to: number): void {
  for (let i = from + 1; i < to; i++) {
    const word = words[i]!;
    const row = rows[i]!;
    let at = i;
    for (; at > from && words[at - 1]! > word; at--) {
      words[at] = words[at - 1]!;
      rows[at] = rows[at - 1]!;
    }
    words[at] = word;
    rows[at] = row;
  }
}

const MAX_DIGIT_BITS = 11;
const radixBucketStarts = new Int32Array(1 << MAX_DIGIT_BITS);

/** An LSD radix sort over the bits in which the words differ. */
function* radixSort(items: RadixSortBuffers, from: number, to: number): Generator<void, void> {
  const bits = differingBitCount(items.words, from, to);
  const passes = Math.ceil(bits / Math.min(MAX_DIGIT_BITS, 32 - Math.clz32(to - from)));
  const digitBits = Math.ceil(bits / passes);
  const { rows, words, otherRows, otherWords } = items;
  const swapped = { rows: otherRows, words: otherWords, otherRows: rows, otherWords: words };
  for (let pass = 0; pass < passes; pass++) {
    scatterIntoBuckets(pass % 2 === 0 ? items : swapped, from, to, pass * digitBits, (1 << digitBits) - 1);
    if (to - from > ROWS_PER_YIELD) yield;
  }
  if (passes % 2 === 0) return;
  rows.set(otherRows.subarray(from, to), from);
  words.set(otherWords.subarray(from, to), from);
}

/** Returns the number of low bits in which the words differ, or 0 if they are in order. */
function differingBitCount(words: Uint32Array, from: number, to: number): number {
  let differing = 0;
  let isSorted = true;
  for (let i = from + 1; i < to; i++) {
    differing |= words[i]! ^ words[i - 1]!;
    if (words[i]! < words[i - 1]!) isSorted = false;
  }
  return isSorted ? 0 : 32 - Math.clz32(differing);
}

function scatterIntoBuckets(items: RadixSortBuffers, from: number, to: number, shift: number, mask: number): void {
  const { rows, words, otherRows, otherWords } = items;
  radixBucketStarts.fill(0, 0, mask + 1);
  for (let i = from; i < to; i++) radixBucketStarts[(words[i]! >>> shift) & mask]!++;
  for (let digit = 0, at = from; digit <= mask; digit++) {
    const size = radixBucketStarts[digit]!;
    radixBucketStarts[digit] = at;
    at += size;
  }
  for (let i = from; i < to; i++) {
    const word = words[i]!;
    const at = radixBucketStarts[(word >>> shift) & mask]!++;
    otherWords[at] = word;
    otherRows[at] = rows[i]!;
  }
}
