/** Decodes many rows that the storage returns together (`UndecodedRows`) into column vectors, without allocating an object for each row. */

import { partOf } from '../../base/index.ts';
import type { ColumnInfo, IndexInfo, TableInfo } from '../schema/schema.ts';
import type { Datum } from '../types/datum.ts';
import type { TimeZone } from '../types/time-zone.ts';
import { fixedWidthEntryAppender } from './index-entries.ts';
import { indexAppender } from './row-appender.ts';
import { appendIntHandles, keyOfRow, RowDecoder, type UndecodedRows, valueBufferOf } from './row-decoder.ts';

/** Appends all rows to `vectors`, one array per wanted column. */
export type PackedRowsToColumns = (vectors: readonly Datum[][], rows: UndecodedRows, zone: TimeZone) => void;

/** Decodes records, or entries of an index that holds all wanted columns. `offsets` are table columns; −1 is the hidden row id. */
export function packedAppender(
  table: TableInfo,
  index: IndexInfo | undefined,
  offsets: readonly number[],
): PackedRowsToColumns {
  if (offsets.length === 0) return () => undefined;
  if (index !== undefined)
    return fixedWidthEntryAppender(table, index, offsets) ?? packedIndexAppender(table, index, offsets);
  const columns = offsets.filter((offset) => offset >= 0).map((offset) => table.columns[offset] as ColumnInfo);
  const decoder = new RowDecoder(table, columns);
  const rowIdAt = offsets.indexOf(-1);
  if (rowIdAt < 0) return (vectors, rows, zone) => decoder.appendAll(vectors, rows, zone);
  return (vectors, rows, zone) => {
    appendIntHandles(vectors[rowIdAt] as Datum[], rows);
    decoder.appendAll(
      vectors.filter((_, i) => i !== rowIdAt),
      rows,
      zone,
    );
  };
}

function packedIndexAppender(table: TableInfo, index: IndexInfo, offsets: readonly number[]): PackedRowsToColumns {
  const append = indexAppender(table, index, offsets);
  return (vectors, rows, zone) => {
    const { places, count } = rows;
    for (let row = 0; row < count; row++) {
      const value = partOf(valueBufferOf(rows, row), places[4 * row + 2]!, places[4 * row + 3]!);
      append(vectors, keyOfRow(rows, row), value, zone);
    }
  };
}
