/**
 * Sorts and compares rows by key columns, using abbreviated keys. The first key of a row is abbreviated to a number
 * (its "head") that never contradicts the order. Most comparisons are therefore numeric, and most sorting happens in
 * typed arrays. Rows with equal heads are compared in full.
 */

import { assert } from '../../base/index.ts';
import type { Collation } from '../charset/collation.ts';
import { type Comparator, nullsFirst, sortComparatorOf } from '../expression/compare.ts';
import { type DateTime, MICROS_PER_SECOND } from '../types/date-time.ts';
import type { Datum } from '../types/datum.ts';
import type { Decimal } from '../types/decimal.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Batch } from '../vector/batch.ts';
import { newFloat64s, newUint32s } from '../vector/small-arrays.ts';
import { radixSort } from './radix-sort.ts';

export interface KeyColumn {
  /** The index of the column in the batch. */
  readonly column: number;
  readonly type: FieldType;
  readonly descending: boolean;
}

/** The maximum number of rows in one sort, so that a head and a row number fit into one double. */
export const MAX_ROWS_PER_SORT = 65_536;
const DISTINCT_SORT_PREFIX_VALUES = 2 ** 53 / MAX_ROWS_PER_SORT;

/** Below this count, a comparison sort is faster than radix sort. */
const MIN_RADIX_SORT_ROWS = 1024;

const SECONDS_PER_DAY = 86_400;
/** Powers of ten up to here are exact doubles. */
const MAX_EXACT_SCALE = 22;
const POWERS_OF_TEN = Array.from({ length: MAX_EXACT_SCALE + 1 }, (_, i) => 10 ** i);
const SORT_PREFIX_BYTES = 6;

export class KeyOrder {
  readonly #keys: readonly KeyColumn[];
  readonly #comparators: readonly Comparator[];
  /** Whether equal heads imply equal keys. */
  #isSortPrefixExact: boolean;

  constructor(keys: readonly KeyColumn[]) {
    this.#keys = keys;
    this.#comparators = keys.map(({ type }) => nullsFirst(sortComparatorOf(type)));
    this.#isSortPrefixExact = keys.length === 1 && isNumeric(keys[0]!.type);
  }

  get isExact(): boolean {
    return this.#isSortPrefixExact;
  }

  /** Compares two rows, from the same batch or different ones. Returns a negative number, zero or a positive number. */
  compare(left: Batch, leftRow: number, right: Batch, rightRow: number): number {
    for (let c = 0; c < this.#keys.length; c++) {
      const { column, descending } = this.#keys[c]!;
      const order = this.#comparators[c]!(
        left.columns[column]!.values[leftRow]!,
        right.columns[column]!.values[rightRow]!,
      );
      if (order !== 0) return descending ? -order : order;
    }
    return 0;
  }

  /** Returns the rows whose first key does not sort after that of `last`, a batch of one row. */
  rowsUpToCutoff(batch: Batch, last: Batch): readonly number[] {
    const { column, descending } = this.#keys[0]!;
    const compare = this.#comparators[0]!;
    const { values } = batch.columns[column]!;
    const bound = last.columns[column]!.values[0]!;
    const sign = descending ? -1 : 1;
    const rows: number[] = [];
    for (let i = 0; i < batch.length; i++) if (sign * compare(values[i]!, bound) <= 0) rows.push(i);
    return rows;
  }

  /** Returns the common prefix of the first key's strings, or '' for other types. */
  sharedPrefix(batch: Batch): string {
    const { column, type } = this.#keys[0]!;
    return type.class === 'string' && type.collation.head !== undefined
      ? commonStringPrefix(batch.columns[column]!.values as readonly (string | null)[])
      : '';
  }

  /**
   * Returns the head of each row, skipping a common string prefix of length `from`. Heads are comparable only for equal
   * `from`.
   */
  sortPrefixes(batch: Batch, from: number): Float64Array {
    const { column, type, descending } = this.#keys[0]!;
    const heads = newFloat64s(batch.length);
    this.#computeSortPrefixes(heads, batch.columns[column]!.values, type, from);
    if (descending) for (let i = 0; i < heads.length; i++) heads[i] = 0 - heads[i]!;
    return heads;
  }

  #computeSortPrefixes(heads: Float64Array, values: readonly Datum[], type: FieldType, from: number): void {
    switch (type.class) {
      case 'string':
        fillStringPrefixes(heads, values as readonly (string | null)[], type.collation, from);
        break;
      case 'decimal':
        fillSortPrefixes(heads, values, (value) => decimalSortPrefix(value as Decimal));
        break;
      case 'datetime': {
        const headOf = type.name === 'timestamp' ? timestampSortPrefix : dateTimeSortPrefix;
        fillSortPrefixes(heads, values, (value) => headOf(value as DateTime));
        break;
      }
      case 'bytes':
        fillSortPrefixes(heads, values, (value) =>
          type.vector !== undefined ? 0 : bytesSortPrefix(value as Uint8Array),
        );
        break;
      case 'json':
        fillSortPrefixes(heads, values, () => 0);
        break;
      default:
        if (!fillNumberPrefixes(heads, values as readonly (number | bigint | null)[])) this.#isSortPrefixExact = false;
    }
  }

  /** Returns the row numbers in sorted order. The sort is stable, and takes at most MAX_SORTED_ROWS rows. */
  sort(batch: Batch, heads: Float64Array): Uint32Array {
    assert(heads.length <= MAX_ROWS_PER_SORT, 'a sort run must not exceed MAX_SORTED_ROWS');
    const range = rangeOf(heads);
    const packed = packSortPrefixes(heads, range);
    if (packed.length < MIN_RADIX_SORT_ROWS) packed.sort();
    else radixSort(packed, MAX_ROWS_PER_SORT);
    const order = newUint32s(packed.length);
    for (let i = 0; i < order.length; i++) order[i] = packed[i]! - unpackSortPrefix(packed[i]!) * MAX_ROWS_PER_SORT;
    if (this.#isSortPrefixExact && range.isWhole) return order;
    let start = 0;
    let level = unpackSortPrefix(packed[0] ?? 0);
    for (let i = 1; i <= packed.length; i++) {
      const next = i === packed.length ? -1 : unpackSortPrefix(packed[i]!);
      if (next === level) continue;
      if (i - start > 1) this.#sortPrefixTies(order.subarray(start, i), batch, heads);
      start = i;
      level = next;
    }
    return order;
  }

  #sortPrefixTies(rows: Uint32Array, batch: Batch, heads: Float64Array): void {
    const sorted = Array.from(rows).sort((left, right) => {
      const order = heads[left]! - heads[right]!;
      return order === 0 || Number.isNaN(order) ? this.compare(batch, left, batch, right) : order;
    });
    rows.set(sorted);
  }
}

function isNumeric({ class: name }: FieldType): boolean {
  return name === 'int' || name === 'real' || name === 'enum' || name === 'set' || name === 'time';
}

/** Extracts the scaled head. The row number is obtained by subtraction, because `%` would call into the C library. */
function unpackSortPrefix(packed: number): number {
  return Math.floor(packed * (1 / MAX_ROWS_PER_SORT));
}

interface SortPrefixRange {
  readonly min: number;
  readonly max: number;
  /** Whether the heads are integers in a range small enough to be packed without loss. */
  readonly isWhole: boolean;
}

/** Returns the range of the finite heads. */
function rangeOf(heads: Float64Array): SortPrefixRange {
  let min = Number.POSITIVE_INFINITY;
  let max = Number.NEGATIVE_INFINITY;
  let areWhole = true;
  for (let i = 0; i < heads.length; i++) {
    const head = heads[i]!;
    if (head === Number.NEGATIVE_INFINITY || head === Number.POSITIVE_INFINITY) continue;
    if (head < min) min = head;
    if (head > max) max = head;
    if (head !== Math.floor(head)) areWhole = false;
  }
  return min > max
    ? { min: 0, max: 0, isWhole: true }
    : { min, max, isWhole: areWhole && max - min < DISTINCT_SORT_PREFIX_VALUES - 3 };
}

/**
 * Packs each row into one double: its head, scaled to 37 bits between the minimum and the maximum, followed by its row
 * number.
 */
function packSortPrefixes(heads: Float64Array, { min, max, isWhole }: SortPrefixRange): Float64Array {
  const range = max - min;
  const levels = DISTINCT_SORT_PREFIX_VALUES - 3;
  // This is infinite if all heads are equal or nearly so, and 0 if their range overflows. The rows are then compared
  // individually.
  const stretch = levels / range;
  const factor = isWhole ? 1 : Number.isFinite(stretch) ? stretch : 0;
  const packed = newFloat64s(heads.length);
  for (let i = 0; i < heads.length; i++) {
    const head = heads[i]!;
    let level = 0;
    if (head === Number.POSITIVE_INFINITY) level = DISTINCT_SORT_PREFIX_VALUES - 1;
    else if (head !== Number.NEGATIVE_INFINITY) level = factor === 0 ? 1 : Math.floor((head - min) * factor) + 1;
    packed[i] = level * MAX_ROWS_PER_SORT + i;
  }
  return packed;
}

/* ------------------------------------------------------------------ heads by type; NULL sorts first */

function fillSortPrefixes(heads: Float64Array, values: readonly Datum[], headOf: (value: Datum) => number): void {
  for (let i = 0; i < heads.length; i++) {
    const value = values[i]!;
    heads[i] = value === null ? Number.NEGATIVE_INFINITY : headOf(value);
  }
}

/** Returns false if some head does not represent its value exactly. */
function fillNumberPrefixes(heads: Float64Array, values: readonly (number | bigint | null)[]): boolean {
  let isExact = true;
  for (let i = 0; i < heads.length; i++) {
    const value = values[i]!;
    if (typeof value === 'number') heads[i] = value + 0;
    else if (value === null) heads[i] = Number.NEGATIVE_INFINITY;
    else {
      heads[i] = Number(value);
      isExact = false;
    }
  }
  return isExact;
}

function fillStringPrefixes(
  heads: Float64Array,
  values: readonly (string | null)[],
  { head: headOf }: Collation,
  from: number,
): void {
  for (let i = 0; i < heads.length; i++) {
    const value = values[i]!;
    if (value === null) heads[i] = Number.NEGATIVE_INFINITY;
    else heads[i] = headOf === undefined ? 0 : headOf(value, from);
  }
}

function decimalSortPrefix(value: Decimal): number {
  const { coefficient, scale } = value;
  return typeof coefficient === 'number' && scale <= MAX_EXACT_SCALE
    ? coefficient / POWERS_OF_TEN[scale]!
    : Number(value.toString());
}

function dateTimeSortPrefix({ date, micros }: DateTime): number {
  return date * SECONDS_PER_DAY + micros / MICROS_PER_SECOND;
}

/** The values of a repeated period tie with its end, and the comparator orders them. */
function timestampSortPrefix(value: DateTime): number {
  return dateTimeSortPrefix(value.repeatSeconds === 0 ? value : value.endOfRepeatedPeriod());
}

function bytesSortPrefix(value: Uint8Array): number {
  let head = 0;
  for (let i = 0; i < SORT_PREFIX_BYTES; i++) head = head * 257 + (i < value.length ? value[i]! + 1 : 0);
  return head;
}

/** Only an ASCII prefix counts, because skipping it cannot change how the rest compares. */
function commonStringPrefix(values: readonly (string | null)[]): string {
  const first = values.find((value) => value !== null) ?? '';
  let length = 0;
  while (length < first.length && first.charCodeAt(length) < 128) length++;
  for (let i = 0; i < values.length && length > 0; i++) {
    const value = values[i]!;
    if (value === null) continue;
    if (value.length < length) length = value.length;
    for (let at = 0; at < length; at++) {
      if (value.charCodeAt(at) !== first.charCodeAt(at)) length = at;
    }
  }
  return first.slice(0, length);
}
