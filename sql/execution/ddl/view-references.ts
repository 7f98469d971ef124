/** Finds the tables and columns that a view references, and checks that they still exist. */

import { memoized } from '../../../base/index.ts';
import type { TableInfo } from '../../../engine/index.ts';
import { nodesOfKind, parse, type QueryExpression, treeNodes } from '../../../parser/index.ts';
import { viewDatabase } from '../../planning/binder/bind-view.ts';
import type { CatalogSnapshot } from '../../schema/catalog/catalog-snapshot.ts';
import { type InDatabase, tablesOf } from '../../schema/catalog/versions/databases.ts';
import { qualifiedNameKey, SchemaIndex } from '../../schema/catalog/versions/schema-index.ts';
import { findNamed } from '../../schema/find-named.ts';
import type { QualifiedName } from './ddl-context.ts';

/** The maximum nesting depth of views. A deeper view counts as invalid. */
const MAX_VIEW_DEPTH = 64;

interface ViewReferences {
  /** The tables in FROM clauses. Unqualified names may also be CTEs. */
  readonly tables: readonly { readonly schema: string | undefined; readonly name: string }[];
  /** The fully qualified column references. */
  readonly columns: readonly { readonly schema: string; readonly table: string; readonly name: string }[];
  readonly ctes: ReadonlySet<string>;
}

const viewReferencesCache = new WeakMap<TableInfo, ViewReferences>();

function referencesIn(view: TableInfo): ViewReferences {
  return memoized(viewReferencesCache, view, () => collectReferences(view.view?.select ?? ''));
}

/** Returns the distinct tables and views that the view references. */
export function tablesReadByView(view: TableInfo, database: string): readonly QualifiedName[] {
  const { tables, ctes } = referencesIn(view);
  const home = viewDatabase(view, database);
  const named = new Map<string, QualifiedName>();
  for (const { schema, name } of tables) {
    if (schema === undefined && ctes.has(name.toLowerCase())) continue;
    named.set(JSON.stringify([schema ?? home, name]), { database: schema ?? home, name });
  }
  return [...named.values()];
}

const VIEWS_BY_TABLE = new SchemaIndex(tablesOf, (view, home) =>
  view.view === undefined
    ? []
    : tablesReadByView(view, home).map(({ database, name }) => qualifiedNameKey(database, name)),
);

/** Returns the views that read one of `tables`, directly or through other views. */
export function dependentViews(
  schema: CatalogSnapshot,
  tables: readonly QualifiedName[],
): Iterable<InDatabase<TableInfo>> {
  const readersOf = (database: string, name: string): readonly InDatabase<TableInfo>[] =>
    schema.index(VIEWS_BY_TABLE).get(qualifiedNameKey(database, name)) ?? [];
  const views = new Set(tables.flatMap(({ database, name }) => readersOf(database, name)));
  // The loop also visits the views that are added while it runs.
  for (const { database, info } of views) for (const view of readersOf(database, info.name)) views.add(view);
  return views;
}

type FindTable = (database: string, name: string) => TableInfo | undefined;

/** Returns whether the view reads one of `tables`, directly or through other views. */
export function readsTable(
  view: TableInfo,
  database: string,
  tables: readonly QualifiedName[],
  find: FindTable,
  depth = 0,
): boolean {
  return tablesReadByView(view, database).some((named) => {
    if (tables.some((other) => other.database === named.database && other.name === named.name)) return true;
    const found = find(named.database, named.name);
    return (
      found?.view !== undefined && depth < MAX_VIEW_DEPTH && readsTable(found, named.database, tables, find, depth + 1)
    );
  });
}

/** `table` looks up stored tables, views and virtual tables. */
export function isViewValid(view: TableInfo, database: string, table: FindTable, depth = 0): boolean {
  const hasTables = tablesReadByView(view, database).every((named) => {
    const found = table(named.database, named.name);
    if (found?.view === undefined) return found !== undefined;
    return depth < MAX_VIEW_DEPTH && isViewValid(found, named.database, table, depth + 1);
  });
  const exists = (column: ViewReferences['columns'][number]): boolean =>
    findNamed(table(column.schema, column.table)?.columns ?? [], column.name) !== undefined;
  return hasTables && referencesIn(view).columns.every(exists);
}

function collectReferences(select: string): ViewReferences {
  const query = parse(select, {});
  const tables = nodesOfKind(query, 'table').map(({ table }) => ({
    schema: table.schema?.name,
    name: table.name.name,
  }));
  const columns = nodesOfKind(query, 'column').flatMap(({ schema, table, name }) =>
    schema === undefined || table === undefined ? [] : { schema: schema.name, table: table.name, name: name.name },
  );
  const ctes = treeNodes(query).flatMap((node) => (node as QueryExpression).with?.tables ?? []);
  return { tables, columns, ctes: new Set(ctes.map(({ name }) => name.name.toLowerCase())) };
}
