/** Adapts batches of rows to the k-way merge of `base`. */

import { type BatchSource, commonPrefixLength, type GatherRows, KWayMerge, type RowOrder } from '../../base/index.ts';
import type { Datum } from '../types/datum.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Batch } from '../vector/batch.ts';
import { MAX_BATCH_ROWS, plainVector, sliceBatch } from '../vector/row-store.ts';
import type { KeyOrder } from './key-order.ts';

/** A sorted run in memory. */
export interface SortedRun {
  readonly rows: Batch;
  /** The prefix that all strings of the first sort key share. */
  readonly prefix: string;
}

/** Returns the rows of all runs in order, with the leading columns whose types are `output`. Ties go to the earlier run. */
export function mergeRuns(
  runs: readonly SortedRun[],
  order: KeyOrder,
  output: readonly FieldType[],
): BatchSource<Batch> {
  const [first] = runs;
  if (first !== undefined && runs.length === 1) {
    const { length, columns } = first.rows;
    return slicesOf({ length, columns: columns.length === output.length ? columns : columns.slice(0, output.length) });
  }
  const sources = runs.map(({ rows }) => slicesOf(rows));
  const prefix = first?.prefix ?? '';
  const sharedLength = Math.min(prefix.length, ...runs.map((run) => commonPrefixLength(prefix, run.prefix)));
  return new KWayMerge(rowOrder(order, sharedLength), sources).batches(gatherColumns(output), MAX_BATCH_ROWS);
}

/** Abbreviated keys skip the first `sharedLength` characters of strings. */
export function rowOrder(order: KeyOrder, sharedLength: number): RowOrder<Batch> {
  return {
    abbreviate: (batch) => order.sortPrefixes(batch, sharedLength),
    compare: (left, leftRow, right, rightRow) => (order.isExact ? 0 : order.compare(left, leftRow, right, rightRow)),
  };
}

export function gatherColumns(types: readonly FieldType[]): GatherRows<Batch> {
  return (batches, batchOf, rows, length) => {
    const columns = types.map((type, c) => {
      const sources = batches.map((batch) => batch.columns[c]!.values);
      const values = new Array<Datum>(length);
      for (let i = 0; i < length; i++) values[i] = sources[batchOf[i]!]![rows[i]!]!;
      return plainVector(type, values);
    });
    return { length, columns };
  };
}

function slicesOf(rows: Batch): BatchSource<Batch> {
  let end = 0;
  const next = (): Batch | null => {
    const start = end;
    end = Math.min(start + MAX_BATCH_ROWS, rows.length);
    if (start === end) return null;
    return end - start === rows.length ? rows : sliceBatch(rows, start, end);
  };
  return { next };
}
