/**
 * The hash table of a join's build side. Rows are stored in columns, and each key has a chain of row numbers in row
 * order. Rows with a NULL key are stored but not hashed, because the null-aware kinds need them.
 */

import type { CompiledExpression } from '../expression/compile.ts';
import type { EvaluationContext } from '../expression/evaluation-context.ts';
import { type GroupKey, groupKeyOf } from '../expression/group-key.ts';
import { withNullable } from '../expression/result-types.ts';
import type { Datum } from '../types/datum.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Batch, Vector } from '../vector/batch.ts';
import { batchBytes, gatherValues, plainVector, RowStore } from '../vector/row-store.ts';
import { newInt32s } from '../vector/small-arrays.ts';
import type { JoinKind, JoinOptions } from './hash-join.ts';
import { CompositeKeyDictionary } from './key-numbers.ts';

/** The estimated heap size of one row's chain entry. */
const HASH_CHAIN_BYTES = 8;

type KeyFunction = (value: Datum) => GroupKey;

interface NullKeyRow {
  readonly row: number;
  readonly parts: readonly (GroupKey | null)[];
}

/** Returns whether the join tells an unknown comparison from a false one. */
export function isNullAware(kind: JoinKind): boolean {
  return kind === 'null-aware anti' || kind === 'mark';
}

export class JoinHashTable {
  readonly #store: RowStore;
  readonly #options: JoinOptions;
  readonly #context: EvaluationContext;
  readonly #leftFunctions: readonly KeyFunction[];
  readonly #rightKeyFunctions: readonly KeyFunction[];
  /** The keys that are not null-safe. */
  readonly #nullRejectingKeys: readonly number[];
  readonly #keyIds: CompositeKeyDictionary;
  /** The first and last row of each key's chain. */
  readonly #chainHeads: number[] = [];
  readonly #chainTails: number[] = [];
  /** The next row with the same key, or −1 at the end of the chain. */
  #nextInChain = newInt32s(16);
  /** The rows with a NULL key part and their keys, for the null-aware kinds. */
  readonly #nullKeyRows: NullKeyRow[] = [];
  #chargedBytes = 0;

  constructor(types: readonly FieldType[], options: JoinOptions, context: EvaluationContext) {
    this.#store = new RowStore(types);
    this.#options = options;
    this.#context = context;
    this.#leftFunctions = options.leftKeys.map((key) => groupKeyOf(key.type));
    this.#rightKeyFunctions = options.rightKeys.map((key) => groupKeyOf(key.type));
    const keys = options.rightKeys.map((_, i) => i);
    this.#nullRejectingKeys = keys.filter((i) => options.nullSafeKeys?.includes(i) !== true);
    this.#keyIds = new CompositeKeyDictionary(options.rightKeys.map((key) => key.type));
  }

  get length(): number {
    return this.#store.length;
  }

  get bytes(): number {
    return this.#chargedBytes;
  }

  /** `rowBytes` is the heap size of the batch. */
  add(batch: Batch, rowBytes = batchBytes(batch)): void {
    const before = this.#keyIds.bytes;
    const start = this.#store.length;
    this.#store.append(batch);
    this.#reserve(this.#store.length);
    const columns = this.#evaluateKeys(this.#options.rightKeys, batch);
    const keys = this.#keyIds.assignKeyIds(columns, batch.length, true);
    for (let i = 0; i < batch.length; i++) {
      if (this.#hasNullKey(columns, i)) this.#recordNullKeyRow(columns, i, start + i);
      else this.#appendToChain(keys[i]!, start + i);
    }
    const bytes = rowBytes + batch.length * HASH_CHAIN_BYTES + this.#keyIds.bytes - before;
    this.#chargedBytes += bytes;
    this.#context.memory.consume(bytes);
  }

  release(): void {
    this.#context.memory.release(this.#chargedBytes);
    this.#chargedBytes = 0;
  }

  /** Returns the rows from `start` up to `end`. */
  slice(start: number, end: number): Batch {
    return this.#store.slice(start, end);
  }

  #reserve(rows: number): void {
    if (rows <= this.#nextInChain.length) return;
    const grown = newInt32s(Math.max(rows, 2 * this.#nextInChain.length));
    grown.set(this.#nextInChain);
    this.#nextInChain = grown;
  }

  #evaluateKeys(keys: readonly CompiledExpression[], batch: Batch): (readonly Datum[])[] {
    return keys.map((key) => key.evaluate(batch, this.#context).values);
  }

  #hasNullKey(columns: readonly (readonly Datum[])[], row: number): boolean {
    for (const key of this.#nullRejectingKeys) if (columns[key]![row] === null) return true;
    return false;
  }

  #recordNullKeyRow(columns: readonly (readonly Datum[])[], index: number, row: number): void {
    this.#nextInChain[row] = -1;
    if (!isNullAware(this.#options.kind)) return;
    const parts = columns.map((values, c) =>
      values[index] === null ? null : this.#rightKeyFunctions[c]!(values[index]!),
    );
    this.#nullKeyRows.push({ row, parts });
  }

  #appendToChain(key: number, row: number): void {
    this.#nextInChain[row] = -1;
    while (this.#chainHeads.length <= key) {
      this.#chainHeads.push(-1);
      this.#chainTails.push(-1);
    }
    if (this.#chainHeads[key] === -1) this.#chainHeads[key] = row;
    else this.#nextInChain[this.#chainTails[key]!] = row;
    this.#chainTails[key] = row;
  }

  /** Returns the first candidate row for each row of a left batch, or −1. */
  probe(batch: Batch): Int32Array {
    const columns = this.#evaluateKeys(this.#options.leftKeys, batch);
    const rows = this.#keyIds.assignKeyIds(columns, batch.length, false);
    for (let i = 0; i < rows.length; i++) {
      const key = rows[i]!;
      rows[i] = key < 0 || this.#hasNullKey(columns, i) ? -1 : (this.#chainHeads[key] ?? -1);
    }
    return rows;
  }

  nextInChain(row: number): number {
    return this.#nextInChain[row]!;
  }

  /** Like `gather`, but −1 stands for a row of NULLs. */
  gatherOrNull(rows: readonly number[]): Vector[] {
    if (!rows.includes(-1)) return this.gather(rows);
    return this.#store.columns.map((values, c) => {
      const gathered = rows.map((row) => (row < 0 ? null : values[row]!));
      return plainVector(withNullable(this.#store.types[c]!, true), gathered);
    });
  }

  gather(rows: readonly number[]): Vector[] {
    return this.#store.columns.map((values, c) => plainVector(this.#store.types[c]!, gatherValues(values, rows)));
  }

  /**
   * Returns a test of whether an unmatched left row compares as unknown with some right row that satisfies `belongs`.
   * That is the case if all key parts are equal or NULL, and at least one is NULL.
   */
  unknownMatchPredicate(batch: Batch, belongs: (left: number, right: number) => boolean): (row: number) => boolean {
    const columns = this.#evaluateKeys(this.#options.leftKeys, batch);
    return (left) => {
      const parts = columns.map((values, c) => (values[left] === null ? null : this.#leftFunctions[c]!(values[left]!)));
      const candidates = parts.includes(null) ? this.#allRows() : this.#nullKeyRows;
      for (const { row, parts: others } of candidates) {
        const compatible = parts.every((part, c) => part === null || others[c] === null || part === others[c]);
        if (compatible && belongs(left, row)) return true;
      }
      return false;
    };
  }

  #allRowsCache: readonly NullKeyRow[] | undefined;

  #allRows(): readonly NullKeyRow[] {
    if (this.#allRowsCache !== undefined) return this.#allRowsCache;
    const columns = this.#evaluateKeys(this.#options.rightKeys, this.#store.view());
    this.#allRowsCache = Array.from({ length: this.#store.length }, (_, row) => ({
      row,
      parts: columns.map((values, c) => (values[row] === null ? null : this.#rightKeyFunctions[c]!(values[row]!))),
    }));
    return this.#allRowsCache;
  }
}
