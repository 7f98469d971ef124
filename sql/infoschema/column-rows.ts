/** The rows of information_schema.COLUMNS. */

import { type ColumnInfo, type Datum, declaredName, type FieldType, type TableInfo } from '../../engine/index.ts';
import { escapeQuotes } from '../../parser/index.ts';
import { typeText, vectorFormatName } from '../execution/ddl/show-create.ts';
import { isViewValid } from '../execution/ddl/view-references.ts';
import { columnInZone } from '../schema/table/zoned-default.ts';
import {
  characterLengths,
  columnKey,
  defaultText,
  extraText,
  isText,
  numericPrecision,
  supportsFractionalSeconds,
} from './column-text.ts';
import { applyFilters } from './name-index.ts';
import { type ColumnGetters, rowBuilder, type VirtualContext, type VirtualRow } from './virtual-rows.ts';
import { describedTables, findTable } from './wanted-tables.ts';

interface ColumnWithTable {
  readonly schema: string;
  readonly table: TableInfo;
  readonly column: ColumnInfo;
  readonly name: string;
  readonly type: FieldType;
  /** Counts from 1, and includes the columns that the account may not see. */
  readonly position: number;
  readonly privileges: readonly string[];
}

/** The columns that describe a type, which ROUTINES and PARAMETERS have too. */
export const TYPE_COLUMNS: Readonly<Record<string, (typed: { readonly type: FieldType }) => Datum>> = {
  DATA_TYPE: ({ type }) => declaredName(type),
  CHARACTER_MAXIMUM_LENGTH: ({ type }) => characterLengths(type)[0],
  CHARACTER_OCTET_LENGTH: ({ type }) => characterLengths(type)[1],
  NUMERIC_PRECISION: ({ type }) => numericPrecision(type)[0],
  NUMERIC_SCALE: ({ type }) => numericPrecision(type)[1],
  DATETIME_PRECISION: ({ type }) => (supportsFractionalSeconds(type) ? Math.max(type.scale, 0) : null),
  CHARACTER_SET_NAME: ({ type }) => (isText(type) ? type.charset.name : null),
  COLLATION_NAME: ({ type }) => (isText(type) ? type.collation.name : null),
};

const COLUMNS: ColumnGetters<ColumnWithTable> = {
  TABLE_CATALOG: () => 'def',
  TABLE_SCHEMA: ({ schema }) => schema,
  TABLE_NAME: ({ table }) => table.name,
  COLUMN_NAME: ({ name }) => name,
  ORDINAL_POSITION: ({ position }) => position,
  COLUMN_DEFAULT: ({ column }, { statement }) => defaultText(columnInZone(column, statement.evaluation.timeZone)),
  IS_NULLABLE: ({ type }) => (type.nullable ? 'YES' : 'NO'),
  ...TYPE_COLUMNS,
  COLUMN_TYPE: ({ type }) => typeText(type),
  COLUMN_KEY: ({ table, column }) => columnKey(table, column),
  EXTRA: ({ column }) => extraText(column),
  PRIVILEGES: ({ privileges }) => privileges.join(',').toLowerCase(),
  COLUMN_COMMENT: ({ column }) => column.comment,
  GENERATION_EXPRESSION: ({ column }) => escapeQuotes(column.generated?.text ?? ''),
  SRS_ID: ({ type }) => type.geometry?.srid ?? null,
  VECTOR_FORMAT: ({ type }) => vectorFormatName(type) ?? null,
};

export function* columns(context: VirtualContext): Generator<VirtualRow> {
  const rowOf = rowBuilder(context, COLUMNS);
  const filters = context.filters('COLUMN_NAME');
  for (const { schema, table, isVirtual } of describedTables(context)) {
    const mayBeBroken = table.view !== undefined && !isVirtual;
    if (mayBeBroken && !isViewValid(table, schema, (...place) => findTable(context, ...place))) continue;
    const visible: ColumnWithTable[] = [];
    let position = 0;
    for (const column of table.columns) {
      if (column.state !== 'public' || column.isIndexExpression === true || (isVirtual && column.invisible)) continue;
      position++;
      const { name, type } = column;
      const privileges = context.statement.access.columnPrivileges(schema, table.name, name);
      if (privileges.length > 0) visible.push({ schema, table, column, name, type, position, privileges });
    }
    for (const column of applyFilters(visible, filters)) yield rowOf(column);
  }
}
