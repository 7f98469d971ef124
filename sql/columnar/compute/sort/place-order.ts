/** The sort order of places, including NULL and lists that are already in order. */

import type { Datum, FieldType, MemoryTracker } from '../../../../engine/index.ts';
import type { Places } from '../form.ts';
import type { NumberColumn } from '../number-rows.ts';
import { type PlaceComparator, placeComparator, ranksOf } from '../text/ranks.ts';

/** Distinct values in ascending order under one type, so that each place is a rank. */
export class RankedPlaces implements Places {
  readonly size: number;
  readonly #type: FieldType;
  readonly #values: Places;
  /** For each rank, the first place of `#values` that has it. */
  readonly #firsts: Int32Array;

  constructor(values: Places, places: NumberColumn, ranks: Int32Array, type: FieldType) {
    let size = 0;
    for (let row = 0; row < ranks.length; row++) size = Math.max(size, ranks[row]! + 1);
    const firsts = new Int32Array(size).fill(places[ranks.indexOf(size - 1)] ?? 0);
    for (let row = ranks.length - 1; row >= 0; row--) if (ranks[row]! >= 0) firsts[ranks[row]!] = places[row]!;
    this.size = size;
    this.#type = type;
    this.#values = values;
    this.#firsts = firsts;
  }

  at(rank: number): Datum {
    return this.#values.at(this.#firsts[rank]!);
  }

  /** Returns whether the value at a place of the ranked list is the one that stands for its rank. */
  isRepresentative(place: number, rank: number): boolean {
    return place === this.#firsts[rank] || this.#values.at(place) === this.at(rank);
  }

  isInOrderOf(type: FieldType): boolean {
    return type.class === this.#type.class && type.collation === this.#type.collation;
  }
}

/** Like `ranksOf`, for all of the places. The result may be `places` itself. */
export function ranksIn(values: Places, places: NumberColumn, type: FieldType, memory: MemoryTracker): NumberColumn {
  return values instanceof RankedPlaces && values.isInOrderOf(type)
    ? places
    : ranksOf(places, places.length, values, type, memory);
}

/** Returns a comparator of places, with NULL first. */
export function nullsFirstOrder(values: Places, type: FieldType): PlaceComparator {
  if (values instanceof RankedPlaces && values.isInOrderOf(type)) return (one, other) => one - other;
  const compare = placeComparator(values, type);
  return (one, other) => (one < 0 || other < 0 ? one - other : compare(one, other));
}
