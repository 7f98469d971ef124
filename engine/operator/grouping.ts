/**
 * The hash table of GROUP BY and DISTINCT. It numbers groups of equal keys in order of first appearance, and keeps the
 * key values of each group's first row.
 */

import type { CompiledExpression } from '../expression/compile.ts';
import type { EvaluationContext } from '../expression/evaluation-context.ts';
import type { Datum } from '../types/datum.ts';
import type { Batch } from '../vector/batch.ts';
import { RowStore, valuesBytes } from '../vector/row-store.ts';
import { KeyNumbers } from './key-numbers.ts';

export class Grouping {
  readonly #expressions: readonly CompiledExpression[];
  readonly #numbers: KeyNumbers;
  /** The key values of each group's first row. Empty unless `keepsKeys` is set. */
  readonly keys: RowStore;
  readonly #keepsKeys: boolean;
  #count = 0;
  #isClosed = false;
  #valueBytes = 0;

  constructor(expressions: readonly CompiledExpression[], keepsKeys = true) {
    const types = expressions.map((expression) => expression.type);
    this.#expressions = expressions;
    this.#numbers = new KeyNumbers(types);
    this.keys = new RowStore(types);
    this.#keepsKeys = keepsKeys;
  }

  get count(): number {
    return this.#count;
  }

  /** The estimated heap size. */
  get bytes(): number {
    return this.#valueBytes + this.#numbers.bytes;
  }

  /** Stops adding new groups. */
  close(): void {
    this.#isClosed = true;
  }

  /** Returns the group of each row. After `close`, rows with new keys get −1. */
  assign(batch: Batch, context: EvaluationContext): Int32Array {
    const columns = this.#expressions.map((expression) => expression.evaluate(batch, context).values);
    return this.#assign(columns, batch.length);
  }

  /** Adds a group that has no rows. */
  add(keys: readonly Datum[]): void {
    this.#assign(
      keys.map((value) => [value]),
      1,
    );
  }

  /** Returns the rows whose keys appear for the first time, in order. */
  newRows(batch: Batch, context: EvaluationContext): number[] {
    const known = this.count;
    return firstRows(this.assign(batch, context), known);
  }

  #assign(columns: readonly (readonly Datum[])[], length: number): Int32Array {
    const groups = this.#numbers.assign(columns, length, !this.#isClosed);
    if (this.#isClosed) return groups;
    const rows = firstRows(groups, this.#count);
    if (rows.length === 0) return groups;
    this.#count += rows.length;
    if (!this.#keepsKeys) return groups;
    const values = columns.map((column) => rows.map((row) => column[row]!));
    this.keys.appendColumns(values, rows.length);
    for (const column of values) this.#valueBytes += valuesBytes(column);
    return groups;
  }
}

/** Returns the first row of each new group, given that `known` groups existed before. */
function firstRows(groups: Int32Array, known: number): number[] {
  let next = known;
  const rows: number[] = [];
  for (let i = 0; i < groups.length; i++) {
    if (groups[i] !== next) continue;
    rows.push(i);
    next++;
  }
  return rows;
}
