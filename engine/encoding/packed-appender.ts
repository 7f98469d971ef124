/** Decodes many rows from one buffer (`PackedRows`) into column vectors, without allocating an object for each row. */

import { type Key, partOf, readBinary } from '../../base/index.ts';
import type { ColumnInfo, IndexInfo, TableInfo } from '../schema/schema.ts';
import type { Datum } from '../types/datum.ts';
import type { TimeZone } from '../types/time-zone.ts';
import { indexAppender } from './row-appender.ts';
import { appendIntHandles, type PackedRows, RowDecoder } from './row-decoder.ts';

/** Appends all rows to `vectors`, one array per wanted column. */
export type PackedRowsToColumns = (vectors: readonly Datum[][], rows: PackedRows, zone: TimeZone) => void;

/** Decodes records, or entries of an index that holds all wanted columns. `offsets` are table columns; −1 is the hidden row id. */
export function packedAppender(
  table: TableInfo,
  index: IndexInfo | undefined,
  offsets: readonly number[],
): PackedRowsToColumns {
  if (offsets.length === 0) return () => undefined;
  if (index !== undefined) return packedIndexAppender(table, index, offsets);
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
  return (vectors, { bytes, places, count }, zone) => {
    for (let at = 0; at < 4 * count; at += 4) {
      const key = readBinary(bytes, places[at]!, places[at + 1]!) as Key;
      append(vectors, key, partOf(bytes, places[at + 2]!, places[at + 3]!), zone);
    }
  };
}
