/**
 * Binds an updatable view with the MERGE algorithm: the view's FROM and WHERE replace the view, and its columns keep
 * the view's names.
 */

import type { Expression, TableInfo } from '../../../engine/index.ts';
import type { Select } from '../../../parser/index.ts';
import { readPrivileges } from '../../schema/privilege/read-tables.ts';
import { columnOf } from '../plan/expressions.ts';
import type { LogicalPlan, PlanColumn } from '../plan/logical-plan.ts';
import { applyPending, type PendingApply, project, select } from '../plan/plan-builders.ts';
import type { BindContext } from './bind-context.ts';
import { ExpressionBinder } from './bind-expression.ts';
import { type BoundFrom, bindFrom } from './bind-from.ts';
import { definerOf, settingsOf } from './bind-view.ts';
import { newBlock } from './block.ts';
import { type MergedView, tablesOf } from './merged-view.ts';
import { FromScope, type Relation, type ScopeColumn } from './scope.ts';
import { mergeableSelect } from './updatable-view.ts';
import { whereConditions } from './where-conditions.ts';

/**
 * Returns undefined if the view is not updatable. Otherwise adds the view to `merged`, the statement's merged views.
 */
export function bindMergedView(
  context: BindContext,
  view: TableInfo,
  relation: Relation,
  merged: Map<Relation, MergedView>,
): BoundFrom | undefined {
  const node = view.view && mergeableSelect(view.view);
  if (node === undefined) return undefined;
  const { database } = relation;
  const settings = settingsOf(view, database);
  return context.inView({ database, view: view.name, definer: definerOf(view) }, settings, () => {
    context.environment.needs.push(...readPrivileges(node, settings.currentDatabase));
    const bound = bindSelect(context, node);
    merged.set(relation, mergedView(view, database, bound, merged, context));
    const names = view.view?.columns ?? [];
    const columns = bound.columns.map((column, i) => ({ ...column, name: names[i] ?? column.name, relation }));
    return { plan: bound.plan, scope: FromScope.of(columns, relation) };
  });
}

interface BoundSelect {
  readonly from: BoundFrom;
  readonly conditions: readonly Expression[];
  /** Outputs all columns of the base tables, followed by the view's computed columns. */
  readonly plan: LogicalPlan;
  readonly columns: readonly Omit<ScopeColumn, 'relation'>[];
}

function bindSelect(context: BindContext, node: Select): BoundSelect {
  const block = newBlock(undefined, undefined);
  const from = bindFrom(context, block, node.from);
  block.scope = from.scope;
  const applies: PendingApply[] = [];
  const binder = new ExpressionBinder({ context, block, clause: 'where clause', applies });
  const conditions = node.where === undefined ? [] : whereConditions(binder.bind(node.where));
  const items = binder.with({ clause: 'field list' });
  const added: PlanColumn[] = [];
  const computed: Expression[] = [];
  const columns = node.items.flatMap((item): readonly Omit<ScopeColumn, 'relation'>[] => {
    if (item.kind === 'wildcard') return from.scope.expand(item.schema?.name, item.table?.name) ?? [];
    const bound = items.bind(item.expression);
    const plain = bound.kind === 'column' ? from.scope.columns.find(({ uid }) => uid === bound.index) : undefined;
    if (plain !== undefined) return [plain];
    const column = { uid: context.nextUid(), type: bound.type, name: item.name };
    added.push(column);
    computed.push(bound);
    return [{ ...column, origin: undefined, hidden: false }];
  });
  const filtered = select(applyPending(from.plan, applies), conditions);
  if (added.length === 0) return { from, conditions, plan: filtered, columns };
  const expressions = [...filtered.columns.map(columnOf), ...computed];
  const plan = project(filtered, [...filtered.columns, ...added], expressions);
  return { from, conditions, plan, columns };
}

function mergedView(
  view: TableInfo,
  database: string,
  { from, conditions }: BoundSelect,
  merged: ReadonlyMap<Relation, MergedView>,
  { environment }: BindContext,
): MergedView {
  const { relations } = from.scope;
  const below = relations.flatMap((relation) => merged.get(relation) ?? []);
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
    needs: environment.needs,
  };
}
