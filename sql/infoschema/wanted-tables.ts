/** Lists the schemas and tables that a scan of a system table must visit, according to its pushed-down filters. */

import { defined, memoized } from '../../base/index.ts';
import type { IndexInfo, TableInfo } from '../../engine/index.ts';
import { tableForCdc } from '../execution/ddl/compatibility/cdc-table.ts';
import { type CatalogSnapshot, DATABASES_BY_ID } from '../schema/catalog/catalog-snapshot.ts';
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

/** The keys are parts of the catalog that its versions share until they change. */
const schemaNameIndexCache = new WeakMap<object, NameIndex<{ readonly name: string }>>();
const tableNameIndexCache = new WeakMap<object, NameIndex<TableInfo>>();

function schemaNames({ databases, virtualSchemas }: CatalogSnapshot): NameIndex<{ readonly name: string }> {
  return new NameIndex([...Array.from(databases.values(), ({ info }) => info), ...virtualSchemas.values()]);
}

function schemaWithTables(catalog: CatalogSnapshot, name: string): SchemaWithTables {
  const tables = catalog.database(name)?.tables;
  if (tables !== undefined) {
    const list = (): TableInfo[] => [...tables.values()].filter(({ state }) => state === 'public');
    return { name, isVirtual: false, tables: () => memoized(tableNameIndexCache, tables, () => new NameIndex(list())) };
  }
  const schema = defined(catalog.virtualSchema(name), 'a schema is stored or virtual');
  const list = (): TableInfo[] => [
    ...[...schema.tables.values()].map(({ info }) => info),
    ...(schema.views?.values() ?? []),
  ];
  return { name, isVirtual: true, tables: () => memoized(tableNameIndexCache, schema, () => new NameIndex(list())) };
}

/** Returns the visible schemas whose names pass the filters on `columns`, ordered by name. */
export function matchingSchemas(
  { catalog, filters }: VirtualContext,
  columns: readonly string[],
  isVisible: (schema: string) => boolean,
): readonly SchemaWithTables[] {
  const index = memoized(schemaNameIndexCache, catalog.index(DATABASES_BY_ID), () => schemaNames(catalog));
  return index.matching(columns.flatMap(filters), isVisible).map(({ name }) => schemaWithTables(catalog, name));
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
