/** A view in a statement that writes: its tables stand in the plan as if the statement had named them itself. */

import type { Expression, TableInfo } from '../../engine/index.ts';
import { rewrite, touches, uidsOf } from '../plan/expressions.ts';
import { childrenOf, type DataSource, type LogicalPlan } from '../plan/logical-plan.ts';
import { expressionsOf, freeUids } from '../plan/plan-walk.ts';
import type { Need } from '../statement/required-privileges.ts';
import type { FromScope, Relation } from './scope.ts';

export interface MergedView {
  readonly database: string;
  readonly view: TableInfo;
  /** The tables below, those of views in it included. */
  readonly tables: readonly DataSource[];
  /** Its FROM names more than one table or view. */
  readonly isJoin: boolean;
  /** What its rows fulfil, over the tables' columns, with the conditions of the views below. */
  readonly conditions: readonly Expression[];
  /** Those that WITH CHECK OPTION, here or below, wants of changed rows. */
  readonly checked: readonly Expression[];
  /** What its definer must be allowed to do; what is written through the view is added. */
  readonly needs: Need[];
}

/** A condition that rows changed through a view must fulfil, over the columns of their table by offset. */
export interface ViewCheck {
  readonly database: string;
  readonly view: string;
  readonly condition: Expression;
}

/** A column that a statement writes: that of a table, by whatever name the statement knows it. */
export interface WrittenColumn {
  readonly target: DataSource;
  readonly offset: number;
}

export function sourcesOf(plan: LogicalPlan): DataSource[] {
  if (plan.kind === 'data-source') return [plan];
  return childrenOf(plan).flatMap(sourcesOf);
}

/** The tables that FROM names itself; those inside its derived tables and views are not among them. */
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

export function columnIn(tables: readonly DataSource[], uid: number): WrittenColumn | undefined {
  for (const target of tables) {
    const at = target.columns.findIndex((column) => column.uid === uid);
    if (at >= 0) return { target, offset: target.offsets[at] ?? -1 };
  }
  return undefined;
}

/** The columns `changed`, and those that the plan computes from them. */
export function changingWith(plan: LogicalPlan, changed: Set<number>): Set<number> {
  for (const child of childrenOf(plan)) changingWith(child, changed);
  if (plan.kind === 'projection') {
    for (const [i, { uid }] of plan.columns.entries()) {
      if (touches(plan.expressions[i] as Expression, changed)) changed.add(uid);
    }
  } else if (plan.kind === 'apply') {
    const isCorrelated = [...freeUids(plan.right)].some((uid) => changed.has(uid));
    if (isCorrelated || expressionsOf(plan).some((expression) => touches(expression, changed))) {
      const passed = uidsOf(plan.left.columns);
      for (const { uid } of plan.columns) if (!passed.has(uid)) changed.add(uid);
    }
  }
  return changed;
}

/**
 * Undefined where a condition needs more than a row of `target`. `changing`: all that an UPDATE may change; a condition over
 * other columns held for the row before, and so it does afterwards.
 */
export function viewChecks(
  { database, view, checked }: MergedView,
  target: DataSource,
  changing?: ReadonlySet<number>,
): readonly ViewCheck[] | undefined {
  const checks: ViewCheck[] = [];
  for (const condition of checked) {
    let isWhole = true;
    const own = rewrite(condition, (node) => {
      if (node.kind !== 'column') return undefined;
      const found = columnIn([target], node.index);
      if (found === undefined) isWhole = false;
      return { ...node, index: found?.offset ?? -1 };
    });
    if (isWhole) checks.push({ database, view: view.name, condition: own });
    else if (changing === undefined || touches(condition, changing)) return undefined;
  }
  return checks;
}
