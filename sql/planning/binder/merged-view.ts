/**
 * An updatable view in a DML statement. Its base tables appear in the plan as if the statement had named them directly.
 */

import { type Expression, sqlErrors, type TableInfo } from '../../../engine/index.ts';
import type { ViewCondition } from '../../schema/table/view-check.ts';
import type { PrivilegeRequirement } from '../../statement/required-privileges.ts';
import { offsetOf } from '../optimizer/access-path.ts';
import { positionOf } from '../plan/column-positions.ts';
import { readsAnyColumn, readsOnlyColumns, renumberColumns, uidsOf } from '../plan/expressions.ts';
import { childrenOf, type DataSource, type LogicalPlan } from '../plan/logical-plan.ts';
import { addedColumns, computedColumns, expressionsOf, refersTo } from '../plan/plan-walk.ts';
import type { FromScope, Relation } from './scope.ts';

export interface MergedView {
  readonly database: string;
  readonly view: TableInfo;
  /** The base tables, including those of nested views. */
  readonly tables: readonly DataSource[];
  /** Its FROM names more than one table or view. */
  readonly isJoin: boolean;
  /** The WHERE conditions of this view and its nested views, over the base table columns. */
  readonly conditions: readonly Expression[];
  /** The conditions that changed rows must satisfy because of WITH CHECK OPTION on this view or a nested one. */
  readonly checked: readonly Expression[];
  /** The privileges required of the definer. Writes through the view add to them. */
  readonly needs: PrivilegeRequirement[];
}

/** A base table column that a statement writes. */
export interface WrittenColumn {
  readonly target: DataSource;
  readonly offset: number;
}

export function sourcesOf(plan: LogicalPlan): DataSource[] {
  if (plan.kind === 'data-source') return [plan];
  return childrenOf(plan).flatMap(sourcesOf);
}

/** Returns the tables that FROM names directly, excluding those inside derived tables and views. */
export function tablesOf(plan: LogicalPlan, scope: FromScope): Map<Relation, DataSource> {
  const tables = new Map<Relation, DataSource>();
  for (const source of sourcesOf(plan)) {
    const uids = uidsOf(source.columns);
    const column = scope.columns.find(({ uid }) => uids.has(uid));
    const relation = column?.relation;
    if (relation?.alias === source.alias && relation.database === source.database) tables.set(relation, source);
  }
  return tables;
}

export function findBaseColumn(tables: readonly DataSource[], uid: number): WrittenColumn | undefined {
  for (const target of tables) {
    const at = positionOf(target.columns, uid);
    if (at >= 0) return { target, offset: target.offsets[at] ?? -1 };
  }
  return undefined;
}

/** Adds to `changed` the columns that the plan computes from it, and returns it. */
export function dependentColumnIds(plan: LogicalPlan, changed: Set<number>): Set<number> {
  const readsChanged = (expression: Expression): boolean => readsAnyColumn(expression, changed);
  for (const child of childrenOf(plan)) dependentColumnIds(child, changed);
  if (plan.kind === 'projection') {
    for (const [uid, expression] of computedColumns(plan)) if (readsChanged(expression)) changed.add(uid);
  } else if (plan.kind === 'apply' && (refersTo(plan.right, changed) || expressionsOf(plan).some(readsChanged))) {
    for (const { uid } of addedColumns(plan, plan.left)) changed.add(uid);
  }
  return changed;
}

/**
 * Returns a view's checks for `target`. Throws 1235 if one needs columns of another table. `changing` holds the
 * columns that an UPDATE may change. A condition over other columns held before the update and so needs no check.
 */
export function viewChecks(
  { database, view, checked }: MergedView,
  target: DataSource,
  changing?: ReadonlySet<number>,
): readonly ViewCondition[] {
  return checked.flatMap((check) => {
    if (readsOnlyColumns(check, uidsOf(target.columns)))
      return { database, view: view.name, condition: renumberColumns(check, (uid) => offsetOf(target, uid)) };
    if (changing !== undefined && !readsAnyColumn(check, changing)) return [];
    throw sqlErrors.notSupportedYet('WITH CHECK OPTION over several tables');
  });
}
