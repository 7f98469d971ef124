/** Utility functions for batches of rows read from a table. */

import type { Batch, Datum, FieldType } from '../../../engine/index.ts';

export function batchOf(vectors: readonly Datum[][], types: readonly FieldType[], length: number): Batch {
  return { length, columns: vectors.map((values, i) => ({ kind: 'plain', type: types[i] as FieldType, values })) };
}

/** Returns the rows of `batch` at the ascending positions `rows`, or the batch itself if all are kept. */
export function gatherRows(batch: Batch, rows: readonly number[]): Batch {
  if (rows.length === batch.length) return batch;
  return {
    length: rows.length,
    columns: batch.columns.map(({ type, values }) => ({ kind: 'plain', type, values: valuesAt(values, rows) })),
  };
}

export function valuesAt(values: readonly Datum[], rows: readonly number[]): Datum[] {
  const found = new Array<Datum>(rows.length);
  for (let i = 0; i < rows.length; i++) found[i] = values[rows[i] as number] as Datum;
  return found;
}
