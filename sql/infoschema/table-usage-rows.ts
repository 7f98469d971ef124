/** performance_schema's table I/O summaries: the rows that this server has read and written, by table and index. */

import { TableUsage } from '../session/monitoring/table-usage.ts';
import type { RowProviders, VirtualContext, VirtualRow } from './virtual-rows.ts';
import { indexesOf, type NameFilterColumns, storedTables, type TableInSchema } from './wanted-tables.ts';

const NAME_COLUMNS: NameFilterColumns = { schema: ['OBJECT_SCHEMA'], table: 'OBJECT_NAME' };
const UNUSED = new TableUsage();

function* tablesWithUsage(context: VirtualContext): Generator<readonly [TableInSchema, TableUsage]> {
  for (const found of storedTables(context, NAME_COLUMNS))
    if (found.table.view === undefined) yield [found, context.server.status.tables.find(found.table) ?? UNUSED];
}

function usageRow({ schema, table }: TableInSchema, fetches: number, changes: TableUsage): VirtualRow {
  const writes = changes.insert + changes.update + changes.delete;
  return {
    OBJECT_TYPE: 'TABLE',
    OBJECT_SCHEMA: schema,
    OBJECT_NAME: table.name,
    COUNT_STAR: fetches + writes,
    COUNT_READ: fetches,
    COUNT_WRITE: writes,
    COUNT_FETCH: fetches,
    COUNT_INSERT: changes.insert,
    COUNT_UPDATE: changes.update,
    COUNT_DELETE: changes.delete,
  };
}

export const tableUsageRows: RowProviders = {
  *table_io_waits_summary_by_table(context) {
    for (const [found, usage] of tablesWithUsage(context)) {
      const fetches = [...usage.indexes.values()].reduce((sum, index) => sum + index.fetches, 0);
      yield usageRow(found, fetches, usage);
    }
  },
  *table_io_waits_summary_by_index_usage(context) {
    for (const [found, usage] of tablesWithUsage(context)) {
      for (const name of [...indexesOf(found.table).map((index) => index.name), null]) {
        const fetches = usage.indexes.get(name)?.fetches ?? 0;
        yield { ...usageRow(found, fetches, name === null ? usage : UNUSED), INDEX_NAME: name };
      }
    }
  },
};
