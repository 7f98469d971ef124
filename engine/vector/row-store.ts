/**
 * RowStore, a growable columnar buffer for the rows that an operator keeps, such as the build side of a join. Also has
 * the helpers that slice, gather and measure batches.
 */

import type { Datum } from '../types/datum.ts';
import type { FieldType } from '../types/field-type.ts';
import { Json } from '../types/json.ts';
import type { Batch, Vector } from './batch.ts';

export const MAX_BATCH_ROWS = 1024;
/** Operators that create long values end a batch at about this size, because memory is checked only between batches. */
export const TARGET_BATCH_BYTES = 1024 * 1024;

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

  /** Copies the rows `start` to `end` − 1 into a new batch. */
  slice(start: number, end: number): Batch {
    const last = Math.min(end, this.#length);
    return {
      length: Math.max(0, last - start),
      columns: this.columns.map((values, c) => plainVector(this.types[c]!, values.slice(start, last))),
    };
  }

  /** Copies the given rows, in the given order. */
  gather(rows: ArrayLike<number>): Batch {
    return {
      length: rows.length,
      columns: this.columns.map((values, c) => plainVector(this.types[c]!, gatherValues(values, rows))),
    };
  }

  /** Returns all rows as one batch that shares the store's arrays. It is valid until the next append. */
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

export function gatherValues<T extends Datum>(values: readonly T[], rows: ArrayLike<number>): T[] {
  const result = new Array<T>(rows.length);
  for (let i = 0; i < rows.length; i++) result[i] = values[rows[i]!]!;
  return result;
}

export function gatherBatch(batch: Batch, rows: readonly number[]): Batch {
  return {
    length: rows.length,
    columns: batch.columns.map((column) => plainVector(column.type, gatherValues(column.values, rows))),
  };
}

/** Keeps the given rows, which must ascend. Returns the batch itself if they are all, and undefined if there are none. */
export function selectRows(batch: Batch, rows: readonly number[]): Batch | undefined {
  return rows.length === 0 ? undefined : gatherRows(batch, rows);
}

/** Returns the rows of `batch` at the ascending positions `rows`, or the batch itself if all are kept. */
export function gatherRows(batch: Batch, rows: readonly number[]): Batch {
  return rows.length === batch.length ? batch : gatherBatch(batch, rows);
}

export function batchOf(vectors: readonly Datum[][], types: readonly FieldType[], length: number): Batch {
  return { length, columns: vectors.map((values, i) => plainVector(types[i] as FieldType, values)) };
}

export function sliceBatch(batch: Batch, start: number, end: number): Batch {
  if (batch.slice !== undefined) return batch.slice(start, end);
  return {
    length: end - start,
    columns: batch.columns.map((column) => plainVector(column.type, column.values.slice(start, end))),
  };
}

export function nullVector(type: FieldType, length: number): Vector {
  return plainVector(type, new Array<Datum>(length).fill(null));
}

/**
 * Returns a template row of NULLs to copy and fill in. Copies all have the same V8 elements kind, which avoids
 * recompiling the code that they pass through; `map` would produce three kinds.
 */
export function nullRow(width: number): Datum[] {
  const row: Datum[] = [];
  while (row.length < width) row.push(null);
  return row;
}

const EMPTY_DATUM_ARRAY = nullRow(1);
EMPTY_DATUM_ARRAY.pop();

/** Returns empty arrays to append to, which keep the same V8 elements kind whatever they hold. */
export function emptyVectors(count: number): Datum[][] {
  const vectors: Datum[][] = [];
  for (let i = 0; i < count; i++) vectors.push(EMPTY_DATUM_ARRAY.slice());
  return vectors;
}

export function rowAt(batch: Batch, index: number): Datum[] {
  return batch.columns.map((column) => column.values[index]!);
}

/** Returns the estimated heap size of a column's values. */
export function valuesBytes(values: readonly Datum[]): number {
  let bytes = 0;
  for (let i = 0; i < values.length; i++) {
    const value = values[i]!;
    bytes += typeof value === 'number' ? 8 : datumBytes(value);
  }
  return bytes;
}

/** Returns the estimated heap size of a batch. */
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
      if (value instanceof Json) return value.heapBytes;
      return value instanceof Uint8Array ? 96 + value.length : 56;
  }
}
