/** Rows kept by an operator (build side of a join, sort input, materialised results), as growing columns. */

import type { Datum } from '../types/datum.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Batch, Vector } from './batch.ts';

export const MAX_BATCH_ROWS = 1024;

export class RowStore {
  readonly types: readonly FieldType[];
  readonly columns: Datum[][];
  #length = 0;

  constructor(types: readonly FieldType[]) {
    this.types = types;
    this.columns = emptyVectors(types.length);
  }

  get length(): number {
    return this.#length;
  }

  /** Copies all rows of the batch. */
  append(batch: Batch): void {
    this.appendColumns(
      batch.columns.map((column) => column.values),
      batch.length,
    );
  }

  appendColumns(columns: readonly (readonly Datum[])[], length: number): void {
    for (let c = 0; c < this.columns.length; c++) appendValues(this.columns[c]!, columns[c]!, length);
    this.#length += length;
  }

  appendRow(row: readonly Datum[]): void {
    for (let c = 0; c < this.columns.length; c++) this.columns[c]!.push(row[c]!);
    this.#length++;
  }

  /** Rows `start` … `end` − 1 as a batch of their own. */
  slice(start: number, end: number): Batch {
    const last = Math.min(end, this.#length);
    return {
      length: Math.max(0, last - start),
      columns: this.columns.map((values, c) => plainVector(this.types[c]!, values.slice(start, last))),
    };
  }

  /** The given rows in the given order. */
  gather(rows: ArrayLike<number>): Batch {
    return {
      length: rows.length,
      columns: this.columns.map((values, c) => plainVector(this.types[c]!, gatherValues(values, rows))),
    };
  }

  /** All rows as one batch that shares the store's arrays: valid until the next append. */
  view(): Batch {
    return { length: this.#length, columns: this.columns.map((values, c) => plainVector(this.types[c]!, values)) };
  }

  clear(): void {
    for (const column of this.columns) column.length = 0;
    this.#length = 0;
  }
}

function appendValues(target: Datum[], values: readonly Datum[], length: number): void {
  for (let i = 0; i < length; i++) target.push(values[i]!);
}

export function plainVector(type: FieldType, values: Datum[]): Vector {
  return { kind: 'plain', type, values };
}

export function gatherValues(values: readonly Datum[], rows: ArrayLike<number>): Datum[] {
  const result = new Array<Datum>(rows.length);
  for (let i = 0; i < rows.length; i++) result[i] = values[rows[i]!]!;
  return result;
}

export function gatherBatch(batch: Batch, rows: readonly number[]): Batch {
  return {
    length: rows.length,
    columns: batch.columns.map((column) => plainVector(column.type, gatherValues(column.values, rows))),
  };
}

export function sliceBatch(batch: Batch, start: number, end: number): Batch {
  return {
    length: end - start,
    columns: batch.columns.map((column) => plainVector(column.type, column.values.slice(start, end))),
  };
}

export function nullVector(type: FieldType, length: number): Vector {
  return plainVector(type, new Array<Datum>(length).fill(null));
}

/**
 * A row to be copied and filled in. V8 has several kinds of arrays, and compiles everything that a row passes anew for each kind
 * that it meets: `map` makes three of them, copies of this are of one.
 */
export function nullRow(width: number): Datum[] {
  const row: Datum[] = [];
  while (row.length < width) row.push(null);
  return row;
}

const NO_VALUES = nullRow(1);
NO_VALUES.pop();

/** To be appended to; of the same kind, whatever they will hold. */
export function emptyVectors(count: number): Datum[][] {
  const vectors: Datum[][] = [];
  for (let i = 0; i < count; i++) vectors.push(NO_VALUES.slice());
  return vectors;
}

export function rowAt(batch: Batch, index: number): Datum[] {
  return batch.columns.map((column) => column.values[index]!);
}

/** Heap bytes of a column's values, roughly. */
export function valuesBytes(values: readonly Datum[]): number {
  let bytes = 0;
  for (let i = 0; i < values.length; i++) {
    const value = values[i]!;
    bytes += typeof value === 'number' ? 8 : datumBytes(value);
  }
  return bytes;
}

/** Heap bytes of a batch, roughly. */
export function batchBytes(batch: Batch): number {
  let bytes = 16 * batch.length;
  for (const column of batch.columns) bytes += valuesBytes(column.values);
  return bytes;
}

export function datumBytes(value: Datum): number {
  switch (typeof value) {
    case 'string':
      return 24 + value.length;
    case 'number':
      return 8;
    case 'bigint':
      return 24;
    default:
      if (value === null) return 8;
      return value instanceof Uint8Array ? 96 + value.length : 56;
  }
}
