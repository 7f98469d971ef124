/**
 * Assigns consecutive numbers from 0 to multi-column keys, in order of first appearance. Each column has its own
 * dictionary, and the numbers are combined pairwise, so no composite key is ever built as a string. NULL counts as a
 * value.
 */

import type { Datum } from '../types/datum.ts';
import type { FieldType } from '../types/field-type.ts';
import { KeyDictionary } from './key-dictionary.ts';
import { NumberHashTable } from './number-table.ts';

/** Two numbers below this limit combine into one safe integer. More keys would not fit into memory anyway. */
const MAX_KEY_IDS = 2 ** 26;

export class CompositeKeyDictionary {
  readonly #dictionaries: readonly KeyDictionary[];
  /** For each further column, maps the pair (number so far, number in this column) to a new number. */
  readonly #idPairTables: readonly NumberHashTable[];

  constructor(types: readonly FieldType[]) {
    this.#dictionaries = types.map((type) => new KeyDictionary(type));
    this.#idPairTables = types.slice(1).map(() => new NumberHashTable());
  }

  /** The estimated heap size. */
  get bytes(): number {
    let bytes = 0;
    for (const dictionary of this.#dictionaries) bytes += dictionary.bytes;
    for (const table of this.#idPairTables) bytes += table.bytes;
    return bytes;
  }

  /**
   * Returns the number of each row's key, which is 0 if there are no columns. New keys get −1 unless `canGrow` is set.
   */
  assignKeyIds(columns: readonly (readonly Datum[])[], length: number, canGrow: boolean): Int32Array {
    let numbers = this.#dictionaries[0]?.assignIds(columns[0]!, length, canGrow) ?? new Int32Array(length);
    for (let c = 1; c < columns.length; c++) {
      const next = this.#dictionaries[c]!.assignIds(columns[c]!, length, canGrow);
      numbers = combineKeyIds(this.#idPairTables[c - 1]!, numbers, next, canGrow);
    }
    return numbers;
  }
}

/** Writes the numbers of the pairs into `left`. */
function combineKeyIds(table: NumberHashTable, left: Int32Array, right: Int32Array, canGrow: boolean): Int32Array {
  for (let i = 0; i < left.length; i++) {
    if (left[i]! < 0 || right[i]! < 0) {
      left[i] = -1;
      continue;
    }
    const key = left[i]! * MAX_KEY_IDS + right[i]!;
    const found = table.get(key);
    left[i] = found >= 0 || !canGrow ? found : table.add(key, table.size);
  }
  return left;
}
