/** The sort order of ids, including NULL and lists that are already in order. */

import type { Datum, FieldType, MemoryTracker } from '../../../../engine/index.ts';
import type { ValuePool } from '../form.ts';
import type { NumberColumn } from '../number-rows.ts';
import { type IdComparator, idComparator, sortRanksOf } from '../text/ranks.ts';

/** Distinct values in ascending order under one type, so that each id is a rank. */
export class SortedValuePool implements ValuePool {
  readonly size: number;
  readonly #type: FieldType;
  readonly #values: ValuePool;
  /** For each rank, the first id of `#values` that has it. */
  readonly #firstIdByRank: Int32Array;

  constructor(values: ValuePool, ids: NumberColumn, ranks: Int32Array, type: FieldType) {
    let size = 0;
    for (let row = 0; row < ranks.length; row++) size = Math.max(size, ranks[row]! + 1);
    const firsts = new Int32Array(size).fill(ids[ranks.indexOf(size - 1)] ?? 0);
    for (let row = ranks.length - 1; row >= 0; row--) if (ranks[row]! >= 0) firsts[ranks[row]!] = ids[row]!;
    this.size = size;
    this.#type = type;
    this.#values = values;
    this.#firstIdByRank = firsts;
  }

  at(rank: number): Datum {
    return this.#values.at(this.#firstIdByRank[rank]!);
  }

  /** Returns whether the value at an id of the ranked list is the one that stands for its rank. */
  isRepresentative(id: number, rank: number): boolean {
    return id === this.#firstIdByRank[rank] || this.#values.at(id) === this.at(rank);
  }

  isInOrderOf(type: FieldType): boolean {
    return type.class === this.#type.class && type.collation === this.#type.collation;
  }
}

/** Like `sortRanksOf`, for all of the ids. The result may be `ids` itself. */
export function ranksIn(values: ValuePool, ids: NumberColumn, type: FieldType, memory: MemoryTracker): NumberColumn {
  return values instanceof SortedValuePool && values.isInOrderOf(type)
    ? ids
    : sortRanksOf(ids, ids.length, values, type, memory);
}

/** Returns a comparator of ids, with NULL first. */
export function nullsFirstOrder(values: ValuePool, type: FieldType): IdComparator {
  if (values instanceof SortedValuePool && values.isInOrderOf(type)) return (one, other) => one - other;
  const compare = idComparator(values, type);
  return (one, other) => (one < 0 || other < 0 ? one - other : compare(one, other));
}
