/**
 * Handles the constant default of a TIMESTAMP column. It is stored as a point in time, which each session sees in its
 * own time zone. Columns created by earlier Shoal versions store only the default's text, which each session interprets
 * as its own local time.
 */

import { type ColumnInfo, type TableInfo, type TimeZone, timestampFromUtc } from '../../../engine/index.ts';

export function hasZonedDefault({ default: given }: ColumnInfo): boolean {
  return given.kind === 'value' && given.utc !== undefined;
}

/** Returns the column with its default as a local time of `zone`. */
export function columnInZone(column: ColumnInfo, zone: TimeZone): ColumnInfo {
  const given = column.default;
  if (given.kind !== 'value' || given.utc === undefined) return column;
  return { ...column, default: { ...given, value: timestampFromUtc(given.utc, zone) } };
}

export function tableInZone(table: TableInfo, zone: TimeZone): TableInfo {
  return { ...table, columns: table.columns.map((column) => columnInZone(column, zone)) };
}
