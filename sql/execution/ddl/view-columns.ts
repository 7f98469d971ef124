/**
 * The stored column metadata of views. The view's SELECT determines the columns, and their types follow the underlying
 * tables.
 */

import { runInSlices, type Steps } from '../../../base/index.ts';
import { type ColumnInfo, plainColumn, SqlError, type TableInfo } from '../../../engine/index.ts';
import { parse } from '../../../parser/index.ts';
import type { PlanEnvironment } from '../../planning/binder/bind-context.ts';
import { viewSettingsOf } from '../../planning/binder/bind-view.ts';
import type { OutputColumn } from '../../planning/binder/block.ts';
import { bindWholeQuery, newBindContext } from '../../planning/binder/prepare-query.ts';
import type { CatalogSnapshot } from '../../schema/catalog/catalog-snapshot.ts';
import { changeSchema, type DdlContext, type QualifiedName } from './ddl-context.ts';
import { storedType, withSourceColumnAttributes } from './query-column.ts';
import { dependentViews } from './view-references.ts';

export function viewColumns(
  catalog: CatalogSnapshot,
  output: readonly OutputColumn[],
  names: readonly string[],
): ColumnInfo[] {
  return output.map((item, offset) =>
    withSourceColumnAttributes({ catalog }, plainColumn(offset, names[offset] ?? item.name, storedType(item)), item),
  );
}

/** Recomputes the columns of the views that depend on `changed`. An invalid view keeps its old columns. */
export async function refreshViews(context: DdlContext, changed: readonly QualifiedName[]): Promise<void> {
  const catalog = context.catalog.snapshot();
  const refreshed = new Map<number, readonly ColumnInfo[]>();
  for (const { database, info: view } of dependentViews(catalog, changed)) {
    const columns = await currentViewColumns(context, catalog, database, view);
    if (columns !== undefined) refreshed.set(view.id, columns);
  }
  if (refreshed.size === 0) return;
  await changeSchema(context, (schema) => {
    for (const [id, columns] of refreshed) {
      const view = schema.snapshot.tableById(id);
      const home = view && schema.snapshot.databaseOf(view);
      const isSame = view?.view?.select === catalog.tableById(id)?.view?.select;
      if (home !== undefined && isSame && view?.columns.length === columns.length)
        schema.putTable(home.info, { ...view, columns });
    }
  });
}

/**
 * Returns undefined if the view refers to a missing table, column or function. It lets other sessions run, but is not
 * interrupted, because it completes a change that has been made.
 */
export async function currentViewColumns(
  { environment, statement }: Pick<DdlContext, 'environment' | 'statement'>,
  catalog: CatalogSnapshot,
  database: string,
  view: TableInfo,
): Promise<readonly ColumnInfo[] | undefined> {
  return runInSlices(bindColumns({ ...environment, catalog }, database, view), () =>
    statement.evaluation.yieldIfDue?.(),
  );
}

function* bindColumns(
  outer: PlanEnvironment,
  database: string,
  table: TableInfo,
): Steps<readonly ColumnInfo[] | undefined> {
  const statement = parse(table.view?.select ?? '', {});
  if (statement.kind !== 'query') return undefined;
  const environment = { ...outer, ...viewSettingsOf(table, database), needs: [], parameterTypes: [] };
  try {
    const names = table.columns.map(({ name }) => name);
    return viewColumns(outer.catalog, (yield* bindWholeQuery(statement, newBindContext(environment))).output, names);
  } catch (error) {
    if (error instanceof SqlError) return undefined;
    throw error;
  }
}
