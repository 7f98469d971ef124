/** The sort order of values that loops refer to by id: strings, wide numbers, and anything else. */

import { lowerBound } from '../../../../base/index.ts';
import { datumBytes, type FieldType, type MemoryTracker, sortComparatorOf } from '../../../../engine/index.ts';
import type { TextEntries } from '../../storage/dictionary.ts';
import { HEAP_CHARGE_FACTOR, NO_ID, ValueList, type ValuePool } from '../form.ts';
import { copierOf } from '../value-copier.ts';
import { WidePool } from '../wide/wide-pool.ts';
import { TextColumn } from './text-column.ts';
import { type TextOrder, textOrderOf } from './text-order.ts';
import { TextPool } from './text-pool.ts';

/** Compares two ids, neither of which is NO_ID. Returns a negative number, zero or a positive number. */
export type IdComparator = (one: number, other: number) => number;

/** Returns the order of ORDER BY. Comparing ids of many different blocks reads those blocks again and again. */
export function idComparator(values: ValuePool, type: FieldType): IdComparator {
  if (values instanceof WidePool) return (one, other) => values.compare(one, other);
  if (values instanceof TextPool) {
    const order = textOrderOf(type);
    return (one, other) => {
      if (one === other) return 0;
      const a = values.chunkOf(one);
      const b = values.chunkOf(other);
      return order.compare(a, one - a.first, b, other - b.first);
    };
  }
  const compare = sortComparatorOf(type);
  return (one, other) => (one === other ? 0 : compare(values.at(one), values.at(other)));
}

/** The approximate memory for ranking one id, without its value. */
const RANKING_BYTES_PER_ID = 32;
/** A whole dictionary is ranked, and the result kept, if it has at most this many entries for each id to rank. */
const MAX_DICTIONARY_ROW_RATIO = 2;

/** The ranks of the entries of shared dictionaries. They are kept until the dictionary grows or is dropped. */
const dictionaryRanks = new WeakMap<TextEntries, Map<TextOrder, Int32Array>>();

/**
 * Returns a rank for each of the first `count` ids. Ranks sort as the values do, equal values have equal ranks, and
 * NULL has −1. Each value is read once, in the order of the blocks. The working memory is released before returning.
 */
export function sortRanksOf(
  ids: Int32Array | Float64Array,
  count: number,
  values: ValuePool,
  type: FieldType,
  memory: MemoryTracker,
): Int32Array {
  const ranks = new Int32Array(count);
  const all = ranksOfDictionary(values, type, count);
  if (all !== undefined) {
    for (let i = 0; i < count; i++) ranks[i] = ids[i]! < 0 ? NO_ID : all[ids[i]!]!;
    return ranks;
  }
  let bytes = 0;
  const consume = (more: number): void => {
    memory.consume(more);
    bytes += more;
  };
  try {
    consume(count * RANKING_BYTES_PER_ID);
    const distinct = distinctIds(ids, count);
    const own = denseRanks(distinct.length, copyingComparator(distinct, values, type, { consume, release: () => {} }));
    let at = 0;
    for (let i = 0; i < count; i++) {
      const id = ids[i]!;
      if (id >= 0 && distinct[at] !== id) at = distinct[at + 1] === id ? at + 1 : lowerBound(distinct, id);
      ranks[i] = id < 0 ? NO_ID : own[at]!;
    }
    return ranks;
  } finally {
    memory.release(bytes);
  }
}

function ranksOfDictionary(values: ValuePool, type: FieldType, count: number): Int32Array | undefined {
  if (!(values instanceof TextColumn) || values.size === 0 || values.size === Number.POSITIVE_INFINITY)
    return undefined;
  const run = values.chunkOf(0);
  const { stored } = run;
  if (stored === undefined) return undefined;
  const order = textOrderOf(type);
  const known = dictionaryRanks.get(stored) ?? new Map<TextOrder, Int32Array>();
  if (!known.has(order) && stored.count <= count * MAX_DICTIONARY_ROW_RATIO) {
    const ranks = denseRanks(stored.count, (one, other) => order.compare(run, one, run, other));
    dictionaryRanks.set(stored, known.set(order, ranks));
  }
  return known.get(order);
}

/** Returns the ids other than NO_ID in ascending order, each once. */
function distinctIds(ids: Int32Array | Float64Array, count: number): Int32Array {
  const sorted = new Int32Array(ids.subarray(0, count)).sort();
  let length = 0;
  for (let i = 0; i < count; i++) {
    if (sorted[i]! >= 0 && (length === 0 || sorted[i] !== sorted[length - 1])) sorted[length++] = sorted[i]!;
  }
  return sorted.subarray(0, length);
}

/** Copies the values of the ids, and returns a comparator of indexes into `ids`. */
function copyingComparator(ids: Int32Array, values: ValuePool, type: FieldType, memory: MemoryTracker): IdComparator {
  if (ids.length > 0 && (values instanceof TextPool || values instanceof WidePool)) {
    const { list, add } = copierOf(values, ids[0]!, memory);
    for (const id of ids) add(id);
    return idComparator(list, type);
  }
  const compare = sortComparatorOf(type);
  const copies = Array.from(ids, (id) => {
    const copy = values.at(id);
    // A list was charged for its values when they were added.
    if (!(values instanceof ValueList)) memory.consume(HEAP_CHARGE_FACTOR * datumBytes(copy));
    return copy;
  });
  return (one, other) => compare(copies[one]!, copies[other]!);
}

/** Ranks the numbers 0 to `count` − 1 without gaps. It is a merge sort, which takes linear time on sorted input. */
function denseRanks(count: number, compare: IdComparator): Int32Array {
  let from = new Int32Array(count).map((_, i) => i);
  let to = new Int32Array(count);
  for (let width = 1; width < count; width *= 2) {
    for (let start = 0; start < count; start += 2 * width) {
      const middle = Math.min(start + width, count);
      const end = Math.min(middle + width, count);
      const isSorted = middle === end || (width > 2 && compare(from[middle - 1]!, from[middle]!) <= 0);
      for (let at = start, a = start, b = middle; at < end; at++) {
        const isFirst = a < middle && (b === end || isSorted || compare(from[a]!, from[b]!) <= 0);
        to[at] = isFirst ? from[a++]! : from[b++]!;
      }
    }
    [from, to] = [to, from];
  }
  for (let at = 0, rank = 0; at < count; at++) {
    if (at > 0 && compare(from[at - 1]!, from[at]!) !== 0) rank++;
    to[from[at]!] = rank;
  }
  return to;
}
