/** Streams over rows that an earlier pipeline stored. */

import { boundsIn, type ColumnShape, type NumberColumn } from '../number-rows.ts';
import { type ComputedRows, RowsSource, type Source } from '../source.ts';
import type { Stream } from '../stream.ts';
import { atOriginalPositions } from '../wanted-columns.ts';

export interface ComputedColumn {
  readonly shape: ColumnShape;
  readonly values: NumberColumn;
}

export function columnsOfRows({ shapes, columns }: ComputedRows): readonly ComputedColumn[] {
  return shapes.map((shape, c) => ({ shape, values: columns[c]! }));
}

export function rowsOfColumns(columns: readonly ComputedColumn[], count: number): ComputedRows {
  return { count, shapes: columns.map(({ shape }) => shape), columns: columns.map(({ values }) => values) };
}

/** Narrows a column's shape to its actual values, which lets later loops compute more on numbers. */
export function withActualBounds({ shape, values }: ComputedColumn, count: number): ComputedColumn {
  if (shape.form.kind === 'id') return { shape, values };
  const { least, greatest, hasNull } = boundsIn(values, count);
  if (least > greatest) return { shape: { ...shape, nullable: true, least: 0, greatest: 0 }, values };
  return { shape: { ...shape, nullable: hasNull, least, greatest }, values };
}

/** How a plan's output is stored in rows of numbers. */
export interface StoredOutputLayout {
  /** The number of leading columns that are not output. */
  readonly skipped: number;
  /** The output columns that follow them, of `width` in all. */
  readonly wanted: ReadonlySet<number>;
  readonly width: number;
  /** The rows to read. The default is all, in their order. */
  readonly order?: Int32Array;
}

export function storedStream(rows: ComputedRows, storage: StoredOutputLayout): Stream {
  const all = new RowsSource(rows);
  const { order } = storage;
  if (order === undefined) return outputColumnStream(all, storage);
  const chunk = { from: 0, to: order.length, rows: order, columns: rows.columns, base: 0, layout: '' };
  return outputColumnStream(
    { chunks: () => (order.length === 0 ? [] : [chunk]), columns: (writer) => all.columns(writer) },
    storage,
  );
}

/** Returns the stream of the output columns among those of the source. */
export function outputColumnStream(source: Source, { skipped, wanted, width }: StoredOutputLayout): Stream {
  return { source, steps: [(_, columns) => atOriginalPositions(columns.slice(skipped), wanted, width)] };
}
