/** Moves the tables and databases that DROP and TRUNCATE remove to the recycle bin (`catalog/recycle-bin.ts`). */

import { type DatabaseInfo, generatesIds, type TableInfo } from '../../../../engine/index.ts';
import { isTemporaryTable } from '../../../metadata/temporary-ids.ts';
import type { Catalog, SchemaEdit } from '../../../schema/catalog/catalog.ts';
import { putRecycled, type RecycledObject } from '../../../schema/catalog/recycle-bin.ts';

/** Schedules the table's rows for deletion, until which FLASHBACK can bring them back. */
export async function recycleTable(
  { ids, statistics }: Catalog,
  schema: SchemaEdit,
  table: TableInfo,
  { database, statement }: Pick<RecycledObject, 'database' | 'statement'>,
): Promise<void> {
  const ranges = schema.discardTable(table);
  if (isTemporaryTable(table)) return;
  const { id, name, columns } = table;
  const nextId = columns.some(generatesIds) ? String(await ids.peek(table)) : undefined;
  putRecycled(schema.transaction, { id, database, table: name, statement, ranges, nextId, rows: statistics.rows(id) });
}

export async function recycleDatabase(
  catalog: Catalog,
  schema: SchemaEdit,
  { id, name }: DatabaseInfo,
  tables: Iterable<TableInfo>,
): Promise<void> {
  const cause = { database: name, statement: 'DROP DATABASE' } as const;
  putRecycled(schema.transaction, { ...cause, id, ranges: [] });
  for (const table of tables) if (table.view === undefined) await recycleTable(catalog, schema, table, cause);
}
