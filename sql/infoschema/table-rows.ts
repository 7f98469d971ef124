/** The rows of information_schema.TABLES. Statistics and AUTO_INCREMENT counters are read only if they are selected. */

import type { ValueOrPromise } from '../../base/index.ts';
import { type Datum, sqlErrors, type TableInfo } from '../../engine/index.ts';
import { createOptions, engineOf, rowFormatOf, shardingInfo } from '../execution/ddl/table-options.ts';
import { isViewValid } from '../execution/ddl/view-references.ts';
import { policyOf } from '../schema/placement/placed-table.ts';
import type { TableSummary } from '../schema/statistics/table-summary.ts';
import { type ColumnGetters, localTime, rowBuilder, type VirtualContext, type VirtualRow } from './virtual-rows.ts';
import { findTable, indexesOf, matchingTables, type TableInSchema } from './wanted-tables.ts';

/** The AUTO_INCREMENT counters of this many tables are read concurrently, so that they share a round trip to a store. */
const AUTO_INCREMENT_READ_BATCH = 256;

type Sizes = Pick<TableSummary, 'rows' | 'dataBytes' | 'indexBytes'>;

const EMPTY_TABLE_SIZES: Sizes = { rows: 0, dataBytes: 0, indexBytes: () => 0 };
const SIZE_COLUMNS = ['TABLE_ROWS', 'AVG_ROW_LENGTH', 'DATA_LENGTH', 'INDEX_LENGTH'];

interface TableWithSizes extends TableInSchema {
  readonly type: 'BASE TABLE' | 'VIEW' | 'SYSTEM VIEW';
  readonly sizes: Sizes;
  readonly nextId: bigint | null;
}

/**
 * Returns a view's TABLE_COMMENT. For an invalid view it is the error message, which is also a warning if the view is
 * in the current database.
 */
function viewComment(schema: string, view: TableInfo, context: VirtualContext): string {
  if (isViewValid(view, schema, (database, name) => findTable(context, database, name))) return 'VIEW';
  const { errno, message } = sqlErrors.viewInvalid(schema, view.name);
  if (schema === context.statement.currentDatabase()) context.statement.warn({ level: 'Warning', errno, message });
  return message;
}

/** Views, including those of information_schema, have no value in such a column. */
function ofBaseTable(compute: (table: TableWithSizes) => Datum): (table: TableWithSizes) => Datum | undefined {
  return (table) => (table.type === 'BASE TABLE' ? compute(table) : undefined);
}

const TABLES_COLUMN_GETTERS: ColumnGetters<TableWithSizes> = {
  TABLE_CATALOG: () => 'def',
  TABLE_SCHEMA: ({ schema }) => schema,
  TABLE_NAME: ({ table }) => table.name,
  TABLE_TYPE: ({ type }) => type,
  TIDB_PLACEMENT_POLICY_NAME: ofBaseTable(({ table }) => policyOf(table) ?? null),
  TIDB_ROW_ID_SHARDING_INFO: ofBaseTable(({ table, isVirtual }) => (isVirtual ? null : shardingInfo(table))),
  ENGINE: ofBaseTable(({ schema, table }) =>
    schema === 'performance_schema' ? 'PERFORMANCE_SCHEMA' : engineOf(table),
  ),
  VERSION: ({ type }) => (type === 'VIEW' ? undefined : 10),
  ROW_FORMAT: ofBaseTable(({ table }) => rowFormatOf(table)),
  TABLE_ROWS: ({ type, sizes }) => (type === 'VIEW' ? undefined : sizes.rows),
  AVG_ROW_LENGTH: ofBaseTable(({ sizes: { rows, dataBytes } }) => (rows === 0 ? 0 : Math.floor(dataBytes / rows))),
  DATA_LENGTH: ofBaseTable(({ sizes }) => sizes.dataBytes),
  MAX_DATA_LENGTH: ofBaseTable(() => 0),
  INDEX_LENGTH: ofBaseTable(({ table, sizes }) =>
    indexesOf(table).reduce((sum, index) => sum + sizes.indexBytes(index), 0),
  ),
  DATA_FREE: ofBaseTable(() => 0),
  AUTO_INCREMENT: ofBaseTable(({ nextId }) => nextId),
  CREATE_TIME: ({ type, table }, { statement }) =>
    type === 'SYSTEM VIEW' ? null : localTime(table.createTime * 1000, statement.evaluation.timeZone),
  TABLE_COLLATION: ofBaseTable(({ table }) => table.collation),
  CREATE_OPTIONS: ofBaseTable(({ table }) => createOptions(table)),
  TABLE_COMMENT: ({ type, schema, table, isVirtual }, context) => {
    if (type === 'SYSTEM VIEW') return '';
    return type === 'VIEW' && !isVirtual ? viewComment(schema, table, context) : table.comment;
  },
};

/** Returns a function that builds the row of a table. `nextId` is its AUTO_INCREMENT value, if it has one. */
export function tableRowBuilder(
  context: VirtualContext,
): (located: TableInSchema, nextId: bigint | null) => VirtualRow {
  const rowOf = rowBuilder(context, TABLES_COLUMN_GETTERS);
  const needsSizes = SIZE_COLUMNS.some((name) => context.selected.has(name));
  return ({ schema, table, isVirtual }, nextId) => {
    const type = table.view !== undefined ? 'VIEW' : schema === 'information_schema' ? 'SYSTEM VIEW' : 'BASE TABLE';
    const sizes =
      needsSizes && !isVirtual && type === 'BASE TABLE' ? context.statistics.summary(table) : EMPTY_TABLE_SIZES;
    return rowOf({ schema, table, isVirtual, type, sizes, nextId });
  };
}

async function nextIdOf({ table, isVirtual }: TableInSchema, context: VirtualContext): Promise<bigint | null> {
  const isCounted = !isVirtual && table.columns.some(({ autoIncrement }) => autoIncrement);
  return isCounted ? await context.nextId(table) : null;
}

async function readCounters(wanted: readonly TableInSchema[], context: VirtualContext): Promise<(bigint | null)[]> {
  const nextIds: (bigint | null)[] = [];
  for (let from = 0; from < wanted.length; from += AUTO_INCREMENT_READ_BATCH) {
    const some = wanted.slice(from, from + AUTO_INCREMENT_READ_BATCH);
    nextIds.push(...(await Promise.all(some.map((located) => nextIdOf(located, context)))));
  }
  return nextIds;
}

export function tables(context: VirtualContext): ValueOrPromise<Iterable<VirtualRow>> {
  const wanted = [...matchingTables(context)];
  const rowOf = tableRowBuilder(context);
  function* rows(nextIds: readonly (bigint | null)[]): Generator<VirtualRow> {
    for (const [i, located] of wanted.entries()) yield rowOf(located, nextIds[i] ?? null);
  }
  return context.selected.has('AUTO_INCREMENT') ? readCounters(wanted, context).then(rows) : rows([]);
}
