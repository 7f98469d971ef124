/** The sort order of values that loops refer to by place: strings, wide numbers, and anything else. */

import { lowerBound } from '../../../../base/index.ts';
import { type FieldType, type MemoryTracker, sortComparatorOf } from '../../../../engine/index.ts';
import type { TextEntries } from '../../storage/dictionary.ts';
import { NO_PLACE, type Places } from '../form.ts';
import { copierOf } from '../value-copier.ts';
import { WidePlaces } from '../wide/wide-places.ts';
import { TextColumn } from './text-column.ts';
import { type TextOrder, textOrderOf } from './text-order.ts';
import { TextPlaces } from './text-places.ts';

/** Compares two places, neither of which is NO_PLACE. Returns a negative number, zero or a positive number. */
export type PlaceComparator = (one: number, other: number) => number;

/** Returns the order of ORDER BY. Comparing places of many different blocks reads those blocks again and again. */
export function placeComparator(values: Places, type: FieldType): PlaceComparator {
  if (values instanceof WidePlaces) return (one, other) => values.compare(one, other);
  if (values instanceof TextPlaces) {
    const order = textOrderOf(type);
    return (one, other) => {
      if (one === other) return 0;
      const a = values.runOf(one);
      const b = values.runOf(other);
      return order.compare(a, one - a.first, b, other - b.first);
    };
  }
  const compare = sortComparatorOf(type);
  return (one, other) => (one === other ? 0 : compare(values.at(one), values.at(other)));
}

/** The approximate memory for ranking one place, without its value. */
const PLACE_BYTES = 32;
/** A whole dictionary is ranked, and the result kept, if it has at most this many entries for each place to rank. */
const ENTRIES_PER_PLACE = 2;

/** The ranks of the entries of shared dictionaries. They are kept until the dictionary grows or is dropped. */
const dictionaryRanks = new WeakMap<TextEntries, Map<TextOrder, Int32Array>>();

/**
 * Returns a rank for each of the first `count` places. Ranks sort as the values do, equal values have equal ranks, and
 * NULL has −1. Each value is read once, in the order of the blocks. The working memory is released before returning.
 */
export function ranksOf(
  places: Int32Array | Float64Array,
  count: number,
  values: Places,
  type: FieldType,
  memory: MemoryTracker,
): Int32Array {
  const ranks = new Int32Array(count);
  const all = ranksOfDictionary(values, type, count);
  if (all !== undefined) {
    for (let i = 0; i < count; i++) ranks[i] = places[i]! < 0 ? NO_PLACE : all[places[i]!]!;
    return ranks;
  }
  let bytes = 0;
  const consume = (more: number): void => {
    memory.consume(more);
    bytes += more;
  };
  try {
    consume(count * PLACE_BYTES);
    const distinct = distinctPlaces(places, count);
    const own = denseRanks(distinct.length, copiedComparator(distinct, values, type, { consume, release: () => {} }));
    let at = 0;
    for (let i = 0; i < count; i++) {
      const place = places[i]!;
      if (place >= 0 && distinct[at] !== place) at = distinct[at + 1] === place ? at + 1 : lowerBound(distinct, place);
      ranks[i] = place < 0 ? NO_PLACE : own[at]!;
    }
    return ranks;
  } finally {
    memory.release(bytes);
  }
}

function ranksOfDictionary(values: Places, type: FieldType, count: number): Int32Array | undefined {
  if (!(values instanceof TextColumn) || values.size === 0 || values.size === Number.POSITIVE_INFINITY)
    return undefined;
  const run = values.runOf(0);
  const { stored } = run;
  if (stored === undefined) return undefined;
  const order = textOrderOf(type);
  const known = dictionaryRanks.get(stored) ?? new Map<TextOrder, Int32Array>();
  if (!known.has(order) && stored.count <= count * ENTRIES_PER_PLACE) {
    const ranks = denseRanks(stored.count, (one, other) => order.compare(run, one, run, other));
    dictionaryRanks.set(stored, known.set(order, ranks));
  }
  return known.get(order);
}

/** Returns the places other than NO_PLACE in ascending order, each once. */
function distinctPlaces(places: Int32Array | Float64Array, count: number): Int32Array {
  const sorted = new Int32Array(places.subarray(0, count)).sort();
  let length = 0;
  for (let i = 0; i < count; i++) {
    if (sorted[i]! >= 0 && (length === 0 || sorted[i] !== sorted[length - 1])) sorted[length++] = sorted[i]!;
  }
  return sorted.subarray(0, length);
}

/** Copies the values of the places, and returns a comparator of indexes into `places`. */
function copiedComparator(places: Int32Array, values: Places, type: FieldType, memory: MemoryTracker): PlaceComparator {
  if (places.length > 0 && (values instanceof TextPlaces || values instanceof WidePlaces)) {
    const { list, add } = copierOf(values, places[0]!, memory);
    for (const place of places) add(place);
    return placeComparator(list, type);
  }
  const compare = sortComparatorOf(type);
  const copies = Array.from(places, (place) => values.at(place));
  return (one, other) => compare(copies[one]!, copies[other]!);
}

/** Ranks the numbers 0 to `count` − 1 without gaps. It is a merge sort, which takes linear time on sorted input. */
function denseRanks(count: number, compare: PlaceComparator): Int32Array {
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
