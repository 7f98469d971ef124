/** Describes a table for row events: its columns as consumers see them, the encoding of their values, and its keys. */

import type { ColumnInfo, FieldType, IndexColumn, IndexInfo, TableInfo } from '../../engine/index.ts';
import { addedPrimaryKeyParts } from '../../sql/index.ts';
import { type ColumnFormat, columnFormat } from './column-format.ts';
import { mariaDbColumn } from './mariadb.ts';

export interface EventColumn {
  readonly name: string;
  readonly type: FieldType;
  readonly declaredType?: string | undefined;
  readonly isVisible: boolean;
  /** MySQL's id of the column's collation. */
  readonly collationId: number;
  readonly format: ColumnFormat;
}

export interface PrimaryKeyPart {
  /** The position among the event's columns. */
  readonly column: number;
  /** The prefix length in characters, or 0 for the whole column. */
  readonly prefix: number;
}

export interface TableFormat {
  readonly hasGeneratedKey?: boolean;
  readonly database: string;
  readonly name: string;
  readonly columns: readonly EventColumn[];
  /** Empty if the table has no primary key. */
  readonly primaryKey: readonly PrimaryKeyPart[];
  /** The columns of the unique key that substitutes for a missing primary key. */
  readonly uniqueKey?: readonly number[];
  /** The columns that every update of a row writes. */
  readonly alwaysWritten?: readonly number[];
  /** True if the TABLE_MAP event has the flag `TABLE_MAP_FLAG.nearForeignKey`. */
  readonly isNearForeignKey: boolean;
}

export type ColumnFormatAndCollation = Pick<EventColumn, 'format' | 'collationId'>;

function defaultColumnFormat({ type, declaredType }: ColumnInfo): ColumnFormatAndCollation {
  return { format: columnFormat(type, declaredType), collationId: type.collation.id };
}

/** Returns the format of a table, without the hidden columns of functional indexes. */
export function tableFormat(database: string, table: TableInfo, isForMariaDb = false): TableFormat {
  const shown = table.columns.filter(isReplicated);
  const primary = table.indexes.find((index) => index.primary);
  const positionOf = ({ columnOffset }: IndexColumn): number =>
    shown.findIndex((column) => column.offset === columnOffset);
  const indexed = new Set(table.indexes.flatMap(({ columns }) => columns.map(positionOf)));
  return {
    database,
    name: table.name,
    columns: shown.map((column) => ({
      name: column.name,
      type: column.type,
      declaredType: column.declaredType,
      isVisible: !column.invisible,
      ...(isForMariaDb ? mariaDbColumn(column) : defaultColumnFormat(column)),
    })),
    primaryKey: [...(primary?.columns ?? []), ...addedPrimaryKeyParts(table)].map((part) => ({
      column: positionOf(part),
      prefix: Math.max(0, part.prefixLength),
    })),
    uniqueKey: table.indexes.find((index) => canServeAsPrimaryKey(table, index))?.columns.map(positionOf) ?? [],
    alwaysWritten: shown.flatMap(({ generated }, i) => (generated?.stored === false && indexed.has(i) ? [i] : [])),
    isNearForeignKey: false,
  };
}

function canServeAsPrimaryKey({ columns: all }: TableInfo, { unique, columns }: IndexInfo): boolean {
  return unique && columns.every((part) => part.prefixLength < 0 && all[part.columnOffset]?.type.nullable === false);
}

export function isReplicated(column: ColumnInfo): boolean {
  return column.state === 'public' && column.isIndexExpression !== true;
}
