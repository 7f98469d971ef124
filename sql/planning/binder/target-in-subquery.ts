/**
 * Raises errors 1093 and 1443 when a subquery of a DML statement reads the target table. Derived tables are allowed to,
 * because they are materialized first. As in MySQL, an INSERT may also read its table under another name.
 */

import { sqlErrors, type TableInfo } from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import { isLeafKind } from '../../../parser/index.ts';
import type { PlanEnvironment } from './bind-context.ts';
import { MAX_VIEW_DEPTH, mergeableSelect, tablesIn } from './updatable-view.ts';

interface QualifiedTable {
  readonly database: string;
  readonly name: string;
}

/** A table or view as a statement names it. */
type AliasedTable = Pick<ast.BaseTable, 'table' | 'alias'>;

export interface WriteTargetInfo {
  readonly operation: 'UPDATE' | 'DELETE' | 'INSERT';
  /** The first table that the statement names, which error messages mention. */
  readonly named: AliasedTable | undefined;
  readonly targets: readonly { readonly database: string; readonly table: Pick<TableInfo, 'name'> }[];
}

/** Searches the subqueries in `nodes`, the statement's expressions. */
export function checkTargetNotRead(
  nodes: readonly unknown[],
  write: WriteTargetInfo,
  environment: PlanEnvironment,
): void {
  const visit = (value: unknown, insideQuery: boolean): void => {
    if (Array.isArray(value)) {
      for (const item of value) visit(item, insideQuery);
      return;
    }
    if (value === null || typeof value !== 'object' || value instanceof Uint8Array) return;
    const kind = 'kind' in value ? value.kind : undefined;
    if (kind === 'derived-table' || isLeafKind(kind)) return;
    if (kind === 'table' && insideQuery) checkTableIsNotTarget(value as ast.BaseTable, write, environment);
    for (const item of Object.values(value)) visit(item, insideQuery || kind === 'query');
  };
  visit(nodes, false);
}

function checkTableIsNotTarget(read: ast.BaseTable, write: WriteTargetInfo, environment: PlanEnvironment): void {
  const place = qualifyTable(read, environment.currentDatabase);
  if (place === undefined || !readsWriteTarget(place, write, environment, 0)) return;
  const { operation, named = read } = write;
  const written = qualifyTable(named, environment.currentDatabase);
  const [readView, writtenView] = [isView(place, environment), written !== undefined && isView(written, environment)];
  const [target] = write.targets;
  if (operation === 'INSERT' && !readView && aliasOf(read) !== target?.table.name) return;
  const isSameView = readView && written?.name === place.name && written.database === place.database;
  if (isSameView || !(readView || writtenView)) throw sqlErrors.updateTableUsed(aliasOf(named));
  throw sqlErrors.viewPreventsUpdate(aliasOf(readView ? read : named), operation, aliasOf(named));
}

/** Returns whether `place` is a target table, or a mergeable view that reads one. */
function readsWriteTarget(
  place: QualifiedTable,
  write: WriteTargetInfo,
  environment: PlanEnvironment,
  depth: number,
): boolean {
  const isTarget = ({ database, table }: WriteTargetInfo['targets'][number]): boolean =>
    table.name === place.name && database === place.database;
  if (write.targets.some(isTarget)) return true;
  const view = environment.catalog.table(place.database, place.name)?.view;
  if (view === undefined || depth >= MAX_VIEW_DEPTH) return false;
  // Views that are not mergeable are materialized first, so they are allowed.
  return tablesIn(mergeableSelect(view)?.from ?? []).some(({ table: { schema, name } }) =>
    readsWriteTarget({ database: schema?.name ?? place.database, name: name.name }, write, environment, depth + 1),
  );
}

function qualifyTable({ table }: AliasedTable, currentDatabase: string | null): QualifiedTable | undefined {
  const database = table.schema?.name ?? currentDatabase;
  return database === null ? undefined : { database, name: table.name.name };
}

function isView({ database, name }: QualifiedTable, { catalog }: PlanEnvironment): boolean {
  return catalog.table(database, name)?.view !== undefined;
}

function aliasOf({ table, alias }: AliasedTable): string {
  return (alias ?? table.name).name;
}

/** The first table that a FROM clause names, or the one that is called `wanted` there. */
export function findTableReference(from: readonly ast.TableReference[], wanted?: string): AliasedTable | undefined {
  return tablesIn(from).find((table) => wanted === undefined || aliasOf(table) === wanted);
}
