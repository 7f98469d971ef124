/** Utility functions for batches of rows read from a table. */

import type { Batch, Datum, FieldType } from '../../../engine/index.ts';
import { gatherBatch } from '../../../engine/index.ts';

export function batchOf(vectors: readonly Datum[][], types: readonly FieldType[], length: number): Batch {
  return { length, columns: vectors.map((values, i) => ({ kind: 'plain', type: types[i] as FieldType, values })) };
}

/** Returns the rows of `batch` at the ascending positions `rows`, or the batch itself if all are kept. */
export function gatherRows(batch: Batch, rows: readonly number[]): Batch {
  return rows.length === batch.length ? batch : gatherBatch(batch, rows);
}
