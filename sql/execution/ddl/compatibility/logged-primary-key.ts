/**
 * MySQL accepts a primary key only if it contains the partition columns, and CDC tools need one to key their events. The
 * binlog therefore extends a global primary key by those columns. The table options record them, because replicas keep
 * the ordinary index that versions before 0.15.0 logged instead.
 */

import type { IndexColumn, IndexInfo, SqlWarning, TableInfo } from '../../../../engine/index.ts';
import { isUniqueAcrossPartitions, partitionFunction } from '../../../schema/partition/partition-function.ts';
import type { DdlContext } from '../ddl-context.ts';
import { MAX_KEY_PARTS } from '../index-definition.ts';
import { mysqlCreateTableError } from './mysql-limits.ts';

/** Holds the ids of the added columns. */
const OPTION = 'logged_key_columns';

const KEYLESS_EVENTS_WARNING: SqlWarning = {
  level: 'Warning',
  errno: 1105,
  message:
    'CDC tools and MySQL replicas get this table without its global primary key, because the partition columns cannot be added to it; they must be NOT NULL and fit into a key',
};

function wholeColumn(columnOffset: number): IndexColumn {
  return { columnOffset, prefixLength: -1, descending: false };
}

/** Returns the parts that the binlog adds to the table's primary key. */
export function addedPrimaryKeyParts({ options, columns }: TableInfo): readonly IndexColumn[] {
  const ids = options[OPTION]?.split(',') ?? [];
  return ids.map((id) => wholeColumn(columns.findIndex((column) => column.id === Number(id))));
}

export function hasSameAddedParts(before: TableInfo, after: TableInfo): boolean {
  return before.options[OPTION] === after.options[OPTION];
}

function keyAcrossPartitions(table: TableInfo): IndexInfo | undefined {
  return table.indexes.find((index) => index.primary && isUniqueAcrossPartitions(table, index));
}

/** Returns the value of the option, or undefined if the key needs no more columns or MySQL would refuse them. */
function missingColumnIds(table: TableInfo): string | undefined {
  const key = keyAcrossPartitions(table);
  if (key === undefined) return undefined;
  const missing = [...new Set(partitionFunction(table).offsets)]
    .filter((offset) => !key.columns.some((part) => part.columnOffset === offset && part.prefixLength < 0))
    .map((offset) => table.columns[offset]!);
  const columns = [...key.columns, ...missing.map(({ offset }) => wholeColumn(offset))];
  const isValid =
    missing.every(({ type }) => !type.nullable) &&
    new Set(columns.map(({ columnOffset }) => columnOffset)).size === columns.length &&
    columns.length <= MAX_KEY_PARTS &&
    mysqlCreateTableError({ ...table, indexes: [{ ...key, columns }] }) === undefined;
  return isValid ? missing.map(({ id }) => id).join() : undefined;
}

/** Decides how the primary key of a new or altered table is logged, and warns if change events lose their key. */
export function withLoggedPrimaryKey(context: DdlContext, table: TableInfo, before?: TableInfo): TableInfo {
  const key = keyAcrossPartitions(table);
  const ids = missingColumnIds(table);
  const isUnchanged =
    before !== undefined && keyAcrossPartitions(before)?.id === key?.id && missingColumnIds(before) === ids;
  if (isUnchanged) return table;
  if (key !== undefined && ids === undefined) context.statement.warn(KEYLESS_EVENTS_WARNING);
  return ids === undefined ? withoutAddedParts(table) : { ...table, options: { ...table.options, [OPTION]: ids } };
}

export function withoutAddedParts(table: TableInfo): TableInfo {
  const { [OPTION]: _, ...options } = table.options;
  return { ...table, options };
}
