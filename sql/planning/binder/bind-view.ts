/** Binds views. A view's SELECT is bound at each reference, with the view's database as the current database. */

import { flatMap, memoized, type Steps } from '../../../base/index.ts';
import { type Expression, sqlErrors, type TableInfo } from '../../../engine/index.ts';
import { parse, type Select } from '../../../parser/index.ts';
import { readPrivileges } from '../../schema/privilege/read-tables.ts';
import { literalCollation } from '../../statement/literal-collation.ts';
import type { PrivilegeRequirement } from '../../statement/required-privileges.ts';
import { renumberColumns } from '../plan/expressions.ts';
import type { LogicalPlan, PlanColumn } from '../plan/logical-plan.ts';
import { applyPending, type PendingApply, select, withColumns } from '../plan/plan-builders.ts';
import type { BindContext, ParsedView, ViewSettings } from './bind-context.ts';
import { ExpressionBinder } from './bind-expression.ts';
import { bindFrom } from './bind-from.ts';
import { type BoundFrom, type BoundQuery, newBlock } from './block.ts';
import { bindStoredQuery } from './materialization.ts';
import { type MergedView, tablesOf } from './merged-view.ts';
import { FromScope, type Relation, type ScopeColumn } from './scope.ts';
import { mergeableSelect } from './updatable-view.ts';
import { whereConditions } from './where-conditions.ts';

/** The `TableInfo` option that holds the default database for unqualified names in a view's definition. */
export const VIEW_DATABASE_OPTION = 'view_database';

export function viewDatabase(view: TableInfo, database: string): string {
  return view.options[VIEW_DATABASE_OPTION] ?? database;
}

/** Returns the settings under which the view's definition is bound, independent of the current session. */
export function viewSettingsOf(view: TableInfo, database: string): ViewSettings {
  const collation = view.view?.collationConnection;
  return {
    currentDatabase: viewDatabase(view, database),
    ...(collation === undefined ? {} : { collationConnection: literalCollation(collation) }),
  };
}

/** Runs `bind` with the settings of a view, and with its definer's privileges unless it has SQL SECURITY INVOKER. */
function inView<T>(
  context: BindContext,
  table: TableInfo,
  database: string,
  reads: readonly PrivilegeRequirement[],
  bind: Steps<T>,
): Steps<T> {
  const { security, definer } = table.view ?? {};
  const settings = viewSettingsOf(table, database);
  const requirement = { database, view: table.name, definer: security === 'INVOKER' ? undefined : definer };
  function* withPrivileges(): Steps<T> {
    context.environment.needs.push(...reads);
    return yield* bind;
  }
  return context.inView(requirement, settings, withPrivileges());
}

function parsedView(context: BindContext, view: TableInfo, database: string): ParsedView {
  return memoized((context.parsedViews ??= new Map<TableInfo, ParsedView>()), view, () => {
    const query = parse(view.view?.select ?? '', {});
    if (query.kind !== 'query') throw sqlErrors.viewInvalid(database, view.name);
    return { query, reads: readPrivileges(query, viewDatabase(view, database)) };
  });
}

export function* bindView(context: BindContext, view: TableInfo, database: string): Steps<BoundQuery> {
  const { query, reads } = parsedView(context, view, database);
  try {
    const bind = bindStoredQuery(context, query, newBlock(undefined, undefined));
    return yield* inView(context, view, database, reads, bind);
  } catch (error) {
    if (isUnknownNameError(error)) throw sqlErrors.viewInvalid(database, view.name);
    throw error;
  }
}

const UNKNOWN_NAME_ERRNOS: ReadonlySet<number> = new Set([1049, 1054, 1146, 1305]);

function isUnknownNameError(error: unknown): boolean {
  return error instanceof Error && 'errno' in error && UNKNOWN_NAME_ERRNOS.has(error.errno as number);
}

/* ------------------------------------------------------------------ merged views */

// Binds an updatable view with the MERGE algorithm: the view's FROM and WHERE replace the view, and its columns keep
// the view's names.

/**
 * Returns undefined if the view is not updatable. Otherwise adds it to the statement's merged views.
 */
export function* bindMergedView(
  context: BindContext,
  view: TableInfo,
  relation: Relation,
): Steps<BoundFrom | undefined> {
  const node = view.view && mergeableSelect(view.view);
  if (node === undefined) return undefined;
  const reads = readPrivileges(node, viewDatabase(view, relation.database));
  return yield* inView(context, view, relation.database, reads, mergeView(context, view, relation, node));
}

function* mergeView(context: BindContext, view: TableInfo, relation: Relation, node: Select): Steps<BoundFrom> {
  const bound = yield* bindSelect(context, node);
  context.mergedViews?.set(relation, mergedView(context, view, relation.database, bound));
  const names = view.view?.columns ?? [];
  const columns = bound.columns.map((column, i) => ({ ...column, name: names[i] ?? column.name, relation }));
  return { plan: bound.plan, scope: FromScope.of(columns, relation) };
}

interface BoundSelect {
  readonly from: BoundFrom;
  readonly conditions: readonly Expression[];
  /** Outputs all columns of the base tables, followed by the view's computed columns. */
  readonly plan: LogicalPlan;
  readonly columns: readonly Omit<ScopeColumn, 'relation'>[];
}

function* bindSelect(context: BindContext, node: Select): Steps<BoundSelect> {
  const block = newBlock(undefined, undefined);
  const from = yield* bindFrom(context, block, node.from);
  block.scope = from.scope;
  const applies: PendingApply[] = [];
  const binder = new ExpressionBinder({ context, block, clause: 'where clause', applies });
  const conditions = node.where === undefined ? [] : whereConditions(binder.bind(node.where), block);
  const items = binder.with({ clause: 'field list' });
  const computed = new Map<PlanColumn, Expression>();
  const columns = flatMap(node.items, (item): readonly Omit<ScopeColumn, 'relation'>[] => {
    if (item.kind === 'wildcard') return from.scope.expand(item.schema?.name, item.table?.name) ?? [];
    const bound = items.bind(item.expression);
    const plain = bound.kind === 'column' ? from.scope.withUid(bound.index) : undefined;
    if (plain !== undefined) return [plain];
    const column = { uid: context.nextUid(), type: bound.type, name: item.name };
    computed.set(column, bound);
    return [{ ...column, origin: undefined, hidden: false }];
  });
  const filtered = select(applyPending(from.plan, applies), conditions);
  return { from, conditions, plan: withColumns(filtered, computed), columns };
}

function mergedView(context: BindContext, view: TableInfo, database: string, bound: BoundSelect): MergedView {
  const { from } = bound;
  // A check sees the row that is being written, whose virtual columns are those of this session.
  const storedUidOf = (uid: number): number => from.scope.withUid(uid)?.storedUid ?? uid;
  const conditions = bound.conditions.map((condition) => renumberColumns(condition, storedUidOf));
  const { relations } = from.scope;
  const below = relations.flatMap((relation) => context.mergedViews?.get(relation) ?? []);
  const all = [...conditions, ...below.flatMap((inner) => inner.conditions)];
  const checkedBelow = below.flatMap((inner) => inner.checked);
  const checked = { CASCADED: all, LOCAL: [...conditions, ...checkedBelow], NONE: checkedBelow };
  return {
    database,
    view,
    tables: [...tablesOf(from.plan, from.scope).values(), ...below.flatMap((inner) => inner.tables)],
    isJoin: relations.length > 1,
    conditions: all,
    checked: checked[view.view?.checkOption ?? 'NONE'],
    needs: context.environment.needs,
  };
}
