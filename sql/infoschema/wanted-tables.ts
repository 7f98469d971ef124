/** Lists the schemas and tables that a scan of a system table must visit, according to its pushed-down filters. */

import { memoized } from '../../base/index.ts';
import type { IndexInfo, TableInfo } from '../../engine/index.ts';
import { tableForCdc } from '../execution/ddl/compatibility/cdc-table.ts';
import type { CatalogSnapshot } from '../schema/catalog/catalog-snapshot.ts';
import type { StatementAccess } from '../statement/statement-access.ts';
import { NameIndex } from './name-index.ts';
import type { VirtualContext } from './virtual-rows.ts';

export interface TableInSchema {
  readonly schema: string;
  readonly table: TableInfo;
  readonly isVirtual: boolean;
}

export interface SchemaWithTables {
  readonly name: string;
  readonly isVirtual: boolean;
  /** Returns the index of its public tables and views. */
  tables(): NameIndex<TableInfo>;
}

/** The columns of a system table, in upper case, that hold the schema and the name of the table that a row belongs to. */
export interface NameFilterColumns {
  readonly schema: readonly string[];
  readonly table: string;
}

export type Visibility = Pick<StatementAccess, 'seesDatabase' | 'seesTable'>;

const DEFAULT_NAME_COLUMNS: NameFilterColumns = { schema: ['TABLE_SCHEMA', 'CONSTRAINT_SCHEMA'], table: 'TABLE_NAME' };

/** A catalog never changes, and its versions share the table maps of the databases that are the same in both. */
const schemaNameIndexCache = new WeakMap<CatalogSnapshot, NameIndex<SchemaWithTables>>();
const tableNameIndexCache = new WeakMap<object, NameIndex<TableInfo>>();

function listSchemas({ databases, virtualSchemas }: CatalogSnapshot): SchemaWithTables[] {
  const stored = [...databases].map(([name, { tables }]): SchemaWithTables => {
    const list = (): TableInfo[] => [...tables.values()].filter(({ state }) => state === 'public');
    return { name, isVirtual: false, tables: () => memoized(tableNameIndexCache, tables, () => new NameIndex(list())) };
  });
  const virtual = [...virtualSchemas.values()].map((schema): SchemaWithTables => {
    const list = (): TableInfo[] => [
      ...[...schema.tables.values()].map(({ info }) => info),
      ...(schema.views?.values() ?? []),
    ];
    const tables = (): NameIndex<TableInfo> => memoized(tableNameIndexCache, schema, () => new NameIndex(list()));
    return { name: schema.name, isVirtual: true, tables };
  });
  return [...stored, ...virtual];
}

/** Returns the visible schemas whose names pass the filters on `columns`, ordered by name. */
export function matchingSchemas(
  { catalog, filters }: VirtualContext,
  columns: readonly string[],
  isVisible: (schema: string) => boolean,
): readonly SchemaWithTables[] {
  const index = memoized(schemaNameIndexCache, catalog, () => new NameIndex(listSchemas(catalog)));
  return index.matching(columns.flatMap(filters), isVisible);
}

/** Returns the tables and views that pass the filters and that the account may see, ordered by schema and name. */
export function* matchingTables(
  context: VirtualContext,
  columns = DEFAULT_NAME_COLUMNS,
  access: Visibility = context.statement.access,
  includesSystemSchemas = true,
): Generator<TableInSchema> {
  const schemas = matchingSchemas(context, columns.schema, (name) => access.seesDatabase(name));
  const filters = context.filters(columns.table);
  for (const { name: schema, isVirtual, tables } of schemas) {
    if (isVirtual && !includesSystemSchemas) continue;
    const isVisible = (name: string): boolean => access.seesTable(schema, name);
    for (const table of tables().matching(filters, isVisible)) yield { schema, table, isVirtual };
  }
}

/** Like `matchingTables`, with the columns and keys that the session's SHOW CREATE TABLE has. */
export function* describedTables(context: VirtualContext): Generator<TableInSchema> {
  const isForCdc = context.statement.variable('shoal_cdc_mode').value === 1;
  for (const found of matchingTables(context))
    yield isForCdc && found.table.view === undefined ? { ...found, table: tableForCdc(found.table) } : found;
}

/** Like `matchingTables`, without the system schemas. */
export function storedTables(
  context: VirtualContext,
  columns?: NameFilterColumns,
  access?: Visibility,
): Generator<TableInSchema> {
  return matchingTables(context, columns, access, false);
}

export function findTable({ catalog }: VirtualContext, database: string, name: string): TableInfo | undefined {
  const computed = catalog.virtualSchemas.get(database.toLowerCase());
  return (
    catalog.databases.get(database)?.tables.get(name) ??
    computed?.tables.get(name.toLowerCase())?.info ??
    computed?.views?.get(name)
  );
}

/** Returns the public indexes, the primary key first. */
export function indexesOf(table: TableInfo): readonly IndexInfo[] {
  const indexes = table.indexes.filter(({ state }) => state === 'public');
  return [...indexes.filter(({ primary }) => primary), ...indexes.filter(({ primary }) => !primary)];
}
