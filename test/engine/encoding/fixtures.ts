/** Tables for the encoding tests. */

import type { DatabaseId, IndexId, TableId } from '../../../base/index.ts';
import {
  type ColumnInfo,
  type FieldType,
  type IndexColumn,
  type IndexInfo,
  plainColumn,
  type TableInfo,
  type TimeZone,
  tableWithDefaults,
  UTC,
} from '../../../engine/index.ts';
import { fixedTimeZone } from '../../../engine/types/time-zone.ts';

export const utc: TimeZone = UTC;
export const plusTwo: TimeZone = fixedTimeZone('+02:00', 7200);

export function column(offset: number, name: string, type: FieldType, parts: Partial<ColumnInfo> = {}): ColumnInfo {
  return { ...plainColumn(offset, name, type), ...parts };
}

export function index(id: number, offsets: readonly number[], parts: Partial<IndexInfo> = {}): IndexInfo {
  const columns: IndexColumn[] = offsets.map((columnOffset) => ({ columnOffset, prefixLength: -1, descending: false }));
  return {
    id: id as IndexId,
    name: `i${id}`,
    columns,
    unique: false,
    primary: false,
    invisible: false,
    kind: 'btree',
    comment: '',
    state: 'public',
    ...parts,
  };
}

export function table(
  columns: readonly ColumnInfo[],
  indexes: readonly IndexInfo[],
  parts: Partial<TableInfo> = {},
): TableInfo {
  const named = { id: 42 as TableId, databaseId: 1 as DatabaseId, name: 't', columns };
  return {
    ...tableWithDefaults({ ...named, charset: 'utf8mb4', collation: 'utf8mb4_0900_ai_ci' }),
    indexes,
    nextIndexId: indexes.length + 1,
    ...parts,
  };
}
