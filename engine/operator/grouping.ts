/**
 * The hash table of GROUP BY and DISTINCT. It numbers groups of equal keys in order of first appearance, and keeps the
 * key values of each group's first row.
 */

import type { CompiledExpression } from '../expression/compile.ts';
import type { EvaluationContext } from '../expression/evaluation-context.ts';
import type { Batch } from '../vector/batch.ts';
import { RowStore, valuesBytes } from '../vector/row-store.ts';
import { CompositeKeyDictionary } from './key-numbers.ts';

export class Grouping {
  readonly #expressions: readonly CompiledExpression[];
  readonly #groupIds: CompositeKeyDictionary;
  /** The key values of each group's first row. Empty unless `keepsKeys` is set. */
  readonly keys: RowStore;
  readonly #storesKeyValues: boolean;
  #groupCount = 0;
  #rejectsNewGroups = false;
  #valueBytes = 0;

  constructor(expressions: readonly CompiledExpression[], keepsKeys = true) {
    const types = expressions.map((expression) => expression.type);
    this.#expressions = expressions;
    this.#groupIds = new CompositeKeyDictionary(types);
    this.keys = new RowStore(types);
    this.#storesKeyValues = keepsKeys;
  }

  get count(): number {
    return this.#groupCount;
  }

  /** The estimated heap size. */
  get bytes(): number {
    return this.#valueBytes + this.#groupIds.bytes;
  }

  /** Stops adding new groups. */
  close(): void {
    this.#rejectsNewGroups = true;
  }

  /** Returns the group of each row. After `close`, rows with new keys get −1. */
  assignGroupIds(batch: Batch, context: EvaluationContext): Int32Array {
    const columns = this.#expressions.map((expression) => expression.evaluate(batch, context).values);
    const groups = this.#groupIds.assignKeyIds(columns, batch.length, !this.#rejectsNewGroups);
    if (this.#rejectsNewGroups) return groups;
    const rows = firstRowsOfNewGroups(groups, this.#groupCount);
    if (rows.length === 0) return groups;
    this.#groupCount += rows.length;
    if (!this.#storesKeyValues) return groups;
    const values = columns.map((column) => rows.map((row) => column[row]!));
    this.keys.appendColumns(values, rows.length);
    for (const column of values) this.#valueBytes += valuesBytes(column);
    return groups;
  }

  /** Returns the rows whose keys appear for the first time, in order. */
  rowsWithNewKeys(batch: Batch, context: EvaluationContext): number[] {
    const known = this.count;
    return firstRowsOfNewGroups(this.assignGroupIds(batch, context), known);
  }
}

/** Returns the first row of each new group, given that `known` groups existed before. */
export function firstRowsOfNewGroups(groups: Int32Array, known: number): number[] {
  let next = known;
  const rows: number[] = [];
  for (let i = 0; i < groups.length; i++) {
    if (groups[i] !== next) continue;
    rows.push(i);
    next++;
  }
  return rows;
}
