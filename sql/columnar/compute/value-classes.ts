/**
 * Assigns numbers to non-numeric values, so that compiled columnar queries can compare them as numbers. Values that are
 * equal under their type's comparison, such as 'a' and 'A' in a case-insensitive collation, get the same number (their
 * equivalence class).
 */

import { type Datum, type FieldType, type GroupKey, groupKeyOf } from '../../../engine/index.ts';
import { NO_PLACE, type Places, Unfit } from './form.ts';

/** Returns whether the type needs classes. Values of the other types are compared as numbers. */
export function hasClasses({ class: typeClass }: FieldType): boolean {
  return !['int', 'real', 'decimal', 'datetime', 'time', 'enum', 'set'].includes(typeClass);
}

const MAX_CLASSES = 16_000_000;
const UNKNOWN = -2;

export class ValueClasses implements Places {
  readonly size = Number.POSITIVE_INFINITY;
  readonly #keyOf: (value: Datum) => GroupKey;
  readonly #classes = new Map<GroupKey, number>();
  /** The first value of each class. */
  readonly #values: Datum[] = [];

  constructor(type: FieldType) {
    this.#keyOf = groupKeyOf(type);
  }

  at(place: number): Datum {
    return this.#values[place]!;
  }

  #classOf(value: Datum): number {
    const key = this.#keyOf(value);
    const known = this.#classes.get(key);
    if (known !== undefined) return known;
    const added = this.#values.length;
    if (added >= MAX_CLASSES) throw new Unfit('too many different keys');
    this.#values.push(value);
    this.#classes.set(key, added);
    return added;
  }

  /** Returns a function from a position in `places` to its class. NO_PLACE maps to NO_PLACE. */
  over(places: Places): (place: number) => number {
    if (places.size === Number.POSITIVE_INFINITY) {
      return (place) => (place < 0 ? NO_PLACE : this.#classOf(places.at(place)));
    }
    const classes = new Int32Array(places.size).fill(UNKNOWN);
    return (place) => {
      if (place < 0) return NO_PLACE;
      const known = classes[place]!;
      if (known !== UNKNOWN) return known;
      const found = this.#classOf(places.at(place));
      classes[place] = found;
      return found;
    };
  }
}
