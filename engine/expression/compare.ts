/** Comparators for the values of one type, used by sorting, merging, MIN, MAX and the comparison operators. */

import { compareVectors } from '../embedding/vector-value.ts';
import type { DateTime } from '../types/date-time.ts';
import type { Datum } from '../types/datum.ts';
import type { Decimal } from '../types/decimal.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Json } from '../types/json.ts';
import { compareBytes } from './compare-bytes.ts';
import { compareJson, compareJsonForSorting } from './json/compare-json.ts';

export const COMPARISONS = ['=', '<=>', '<>', '<', '<=', '>', '>='] as const;

/** Returns a negative number, zero or a positive number. Both values must be non-null and of the comparator's type. */
export type Comparator = (left: Datum, right: Datum) => number;

export function compareNumbers(left: Datum, right: Datum): number {
  return (left as number) < (right as number) ? -1 : (left as number) > (right as number) ? 1 : 0;
}

export function comparatorOf(type: FieldType): Comparator {
  switch (type.class) {
    case 'decimal':
      return (left, right) => (left as Decimal).compare(right as Decimal);
    case 'string': {
      const { collation } = type;
      return (left, right) => (left === right ? 0 : collation.compare(left as string, right as string));
    }
    case 'bytes':
      return (type.vector === undefined ? compareBytes : compareVectors) as Comparator;
    case 'datetime':
      if (type.name === 'timestamp') return (left, right) => (left as DateTime).compareInstant(right as DateTime);
      return (left, right) => (left as DateTime).compare(right as DateTime);
    case 'json':
      return (left, right) => compareJson((left as Json).root, (right as Json).root);
    default:
      return compareNumbers;
  }
}

/** Returns the comparator for ORDER BY, which differs from `comparatorOf` only for JSON. */
export function sortComparatorOf(type: FieldType): Comparator {
  if (type.class !== 'json') return comparatorOf(type);
  return (left, right) => compareJsonForSorting((left as Json).root, (right as Json).root);
}

/** Extends a comparator to NULL, which sorts before every value. */
export function nullsFirst(compare: Comparator): Comparator {
  return (left, right) => {
    if (left === null) return right === null ? 0 : -1;
    return right === null ? 1 : compare(left, right);
  };
}
