/** The sort order of values that loops refer to by position. */

import { type Datum, type FieldType, keyComparator } from '../../../../engine/index.ts';
import { NO_PLACE, type Places } from '../form.ts';
import type { NumberColumn } from '../number-rows.ts';

function sortKeyOf(values: Places, type: FieldType): (place: number) => Datum {
  if (type.class !== 'string') return (place) => values.at(place);
  return (place) => type.collation.sortKey(values.at(place) as string);
}

/** Returns the dense rank of each place's value, from 0. NULL gets NO_PLACE. */
export function ranksOf(values: Places, places: NumberColumn, type: FieldType): Int32Array {
  const numbers = new Map<number, number>();
  const keyOf = sortKeyOf(values, type);
  const keys: Datum[] = [];
  const ranks = new Int32Array(places.length);
  for (let i = 0; i < places.length; i++) {
    const place = places[i]!;
    let number = place < 0 ? NO_PLACE : numbers.get(place);
    if (number === undefined) {
      number = keys.push(keyOf(place)) - 1;
      numbers.set(place, number);
    }
    ranks[i] = number;
  }
  const compare = keyComparator(type);
  const sorted = keys.map((_, n) => n).sort((one, other) => compare(keys[one]!, keys[other]!));
  const rankOf = new Int32Array(keys.length);
  for (let at = 1; at < sorted.length; at++) {
    const [before, own] = [sorted[at - 1]!, sorted[at]!];
    rankOf[own] = rankOf[before]! + (compare(keys[before]!, keys[own]!) === 0 ? 0 : 1);
  }
  for (let i = 0; i < ranks.length; i++) if (ranks[i]! >= 0) ranks[i] = rankOf[ranks[i]!]!;
  return ranks;
}

/** Returns a comparator of places, with NULL first. */
export function placeComparator(values: Places, type: FieldType): (one: number, other: number) => number {
  const [keyOf, compare] = [sortKeyOf(values, type), keyComparator(type)];
  return (one, other) => {
    if (one === other) return 0;
    if (one < 0 || other < 0) return one - other;
    return compare(keyOf(one), keyOf(other));
  };
}
