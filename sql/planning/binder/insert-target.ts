/** Resolves the target table of INSERT, REPLACE and LOAD DATA, which may be named directly or through a view. */

import { runToCompletion } from '../../../base/index.ts';
import { type Expression, sqlErrors, type TableInfo } from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import { rejectMergeTable } from '../../schema/catalog/merged-tables.ts';
import type { ViewCondition } from '../../schema/table/view-check.ts';
import { givenOrCurrentDatabase } from '../../statement/default-database.ts';
import { type PrivilegeRequirement, requireColumnPrivilege } from '../../statement/required-privileges.ts';
import { namedPartitions } from '../optimizer/partition-access.ts';
import { readsOnlyColumns, uidsOf } from '../plan/expressions.ts';
import { type BindContext, type PlanEnvironment, privilegeTargetOf } from './bind-context.ts';
import { findBaseColumn, type MergedView, viewChecks, type WrittenColumn } from './merged-view.ts';
import { newBindContext } from './prepare-query.ts';
import type { Relation, ScopeColumn } from './scope.ts';

export interface WriteTarget {
  readonly database: string;
  readonly table: TableInfo;
}

export interface InsertTarget extends WriteTarget {
  /** The table under the names that the statement uses, which are the view's names if the target is a view. */
  readonly named: WriteTarget;
  /** The column offsets to use when the statement has no column list. */
  readonly order: readonly number[];
  /** The WITH CHECK OPTION conditions of the views that are written through. */
  readonly viewChecks: readonly ViewCondition[];
  /** Returns the WHERE conditions of those views, with or without CHECK OPTION. Throws 1235 if one spans several tables. */
  readonly viewConditions?: () => readonly ViewCondition[];
  /** The leaf partitions named in a PARTITION clause, by position. Rows must belong to one of them. */
  readonly partitions: readonly number[] | undefined;
  /** The privileges that the view's definition requires. The definer must also be allowed to write the base table. */
  readonly below?: PrivilegeRequirement[];
  readonly isJoinView?: boolean;
}

/**
 * Adds the privileges required on the base table of a view. `changed` lists the columns that ON DUPLICATE KEY UPDATE
 * assigns.
 */
export function requireBaseTablePrivileges(
  { below, database, table }: InsertTarget,
  given: readonly number[],
  { replace, changed }: { readonly replace: boolean; readonly changed: readonly number[] },
): void {
  if (below === undefined) return;
  const place = { database, table: table.name };
  const privileges = ['INSERT'];
  if (changed.length > 0) privileges.push('UPDATE');
  if (replace) privileges.push('DELETE');
  below.push({ kind: 'table', ...place, privileges });
  for (const offset of given) requireColumnPrivilege(below, 'INSERT', place, table.columns[offset]?.name ?? '');
  for (const offset of changed) requireColumnPrivilege(below, 'UPDATE', place, table.columns[offset]?.name ?? '');
}

/** Throws 1046, 1049, 1146, 1288, 1735 or 1747, and 1393, 1394 or 1471 for a view that is not insertable. */
export function insertTarget(
  context: BindContext,
  { table: name, partitions: names }: Pick<ast.Insert, 'table' | 'partitions'>,
  columns: readonly ast.ColumnReference[] | undefined,
  verb: string,
): InsertTarget {
  const { environment } = context;
  const database = givenOrCurrentDatabase(name.schema, environment.currentDatabase);
  const table = environment.catalog.table(database, name.name.name);
  if (table === undefined) throw missingTableError(environment, database, name.name.name, verb);
  rejectMergeTable(table);
  // MySQL's errors for views say INSERT regardless of the statement.
  if (table.view !== undefined) {
    if (names.length > 0) throw sqlErrors.partitionClauseOnNonpartitioned();
    return viewTarget(environment, { database, table }, columns ?? []);
  }
  const order = table.columns
    .filter((column) => column.state === 'public' && !column.invisible)
    .map((column) => column.offset);
  const partitions = namedPartitions(table, names);
  return { database, table, named: { database, table }, order, viewChecks: [], partitions };
}

function missingTableError({ catalog }: PlanEnvironment, database: string, name: string, verb: string): Error {
  if (catalog.virtualTable(database, name) !== undefined) return sqlErrors.nonUpdatableTable(name, verb);
  return catalog.hasDatabase(database) ? sqlErrors.noSuchTable(database, name) : sqlErrors.badDb(database);
}

interface ViewColumn extends WrittenColumn {
  readonly name: string;
}

function viewTarget(
  environment: PlanEnvironment,
  named: WriteTarget,
  given: readonly ast.ColumnReference[],
): InsertTarget {
  const { database, table: view } = named;
  const relation: Relation = { alias: view.name, database, guarded: privilegeTargetOf(database, view) };
  // The view's own plan is not run.
  const context = newBindContext(environment);
  context.mergedViews = new Map();
  const bound = runToCompletion(context.bindMergedView(view, relation));
  const merged = context.mergedViews.get(relation);
  const notInsertable = (): Error => sqlErrors.nonInsertableTable(view.name, 'INSERT');
  if (bound === undefined || merged === undefined) throw notInsertable();
  const columns = bound.scope.columns.map((column) => viewColumn(merged, column));
  const computed = bound.scope.columns.filter((_column, i) => columns[i] === undefined);
  const isGiven = ({ name }: ScopeColumn): boolean =>
    given.length === 0 || given.some((column) => column.name.name.toLowerCase() === name.toLowerCase());
  const refused = merged.tables.length > 0 ? computed.find(isGiven) : undefined;
  if (refused !== undefined) throw sqlErrors.nonUpdatableColumn(refused.name);
  if (computed.length > 0 || !areDistinct(columns as ViewColumn[])) throw notInsertable();
  const written = targetColumns(merged, columns as ViewColumn[], given);
  const [first] = written;
  if (first === undefined) throw notInsertable();
  const { target } = first;
  if (merged.checked.some(readsSubquery))
    throw sqlErrors.notSupportedYet('INSERT into a view whose CHECK OPTION has a subquery');
  return {
    database: target.database,
    table: target.table,
    named: { database, table: withViewColumnNames(target.table, view.name, written) },
    order: written.map(({ offset }) => offset),
    viewChecks: viewChecks(merged, target),
    viewConditions: () => {
      const uids = uidsOf(target.columns);
      if (
        merged.tables.length > 1 ||
        !merged.conditions.every((condition) => readsOnlyColumns(condition, uids) && !readsSubquery(condition))
      )
        throw sqlErrors.notSupportedYet('an upsert with RETURNING through a view with a join or a subquery');
      return viewChecks({ ...merged, checked: merged.conditions }, target);
    },
    partitions: target.partitions,
    below: merged.needs,
    isJoinView: merged.isJoin || merged.tables.length > 1,
  };
}

/** The subqueries of the view are not run, so their results are unknown. */
function readsSubquery(expression: Expression): boolean {
  return expression.kind === 'call' ? expression.args.some(readsSubquery) : expression.kind === 'parameter';
}

function viewColumn({ tables }: MergedView, { uid, storedUid, name }: ScopeColumn): ViewColumn | undefined {
  const found = findBaseColumn(tables, storedUid ?? uid);
  return found && { ...found, name };
}

function areDistinct(columns: readonly ViewColumn[]): boolean {
  return columns.every(
    ({ target, offset }, i) => !columns.slice(0, i).some((other) => other.target === target && other.offset === offset),
  );
}

/** Returns the view's columns that belong to the base table that receives the rows. */
function targetColumns(
  { database, view, tables, isJoin }: MergedView,
  columns: readonly ViewColumn[],
  given: readonly ast.ColumnReference[],
): readonly ViewColumn[] {
  if (!isJoin && tables.length === 1) return columns;
  if (given.length === 0) throw sqlErrors.viewNoInsertFieldList(database, view.name);
  const named = given.flatMap(({ name }) =>
    columns.filter((column) => column.name.toLowerCase() === name.name.toLowerCase()),
  );
  const target = named[0]?.target;
  if (named.some((column) => column.target !== target)) throw sqlErrors.viewMultiupdate(database, view.name);
  return columns.filter((column) => column.target === target);
}

/** Returns the table with the view's names. Columns that the view omits cannot be referenced. */
function withViewColumnNames(table: TableInfo, name: string, columns: readonly ViewColumn[]): TableInfo {
  const names = new Map(columns.map((column) => [column.offset, column.name]));
  return {
    ...table,
    name,
    columns: table.columns.map((column) => {
      const shown = names.get(column.offset);
      return shown === undefined
        ? { ...column, isIndexExpression: true }
        : { ...column, name: shown, invisible: false, isIndexExpression: undefined };
    }),
  };
}
