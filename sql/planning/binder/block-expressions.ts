/**
 * The types that hold the bound expressions of one SELECT, such as its select list and ORDER BY, while its plan is
 * built.
 */

import type { Expression } from '../../../engine/index.ts';
import { columnUids, columnUidsOfAll } from '../plan/expressions.ts';
import type { LogicalPlan, SortItem } from '../plan/logical-plan.ts';
import type { PendingApply } from '../plan/plan-builders.ts';
import { freeColumnUids } from '../plan/plan-walk.ts';
import type { OutputColumn, WindowCollector } from './block.ts';

export interface SelectItem extends Omit<OutputColumn, 'column' | 'meantAs'> {
  readonly expression: Expression;
}

export interface SortRequest {
  readonly item: SortItem;
  /** The position in the select list that the item refers to, if any. */
  readonly position: number | undefined;
}

export interface BlockExpressions {
  readonly items: readonly SelectItem[];
  readonly having: readonly Expression[];
  readonly qualify: readonly Expression[];
  readonly sorts: readonly SortRequest[];
  readonly windows: WindowCollector;
  /** Subqueries evaluated after grouping. */
  readonly applies: readonly PendingApply[];
}

/** Returns the columns that the expressions and subqueries reference. */
export function columnIdsUsedBy(expressions: readonly Expression[], applies: readonly PendingApply[]): Set<number> {
  const uids = columnUidsOfAll(expressions);
  for (const apply of applies) for (const uid of columnsOfApply(apply)) uids.add(uid);
  return uids;
}

export function columnsOfApply({ plan, mode }: PendingApply): ReadonlySet<number> {
  const uids = freeColumnUids(plan);
  if (mode.kind === 'quantified') columnUids(mode.comparison, uids);
  return uids;
}

/** Splits the subqueries in two: those that `used` depends on, directly or transitively, and the rest. */
export function splitApplies(
  applies: readonly PendingApply[],
  used: ReadonlySet<number>,
): readonly [readonly PendingApply[], readonly PendingApply[]] {
  const wanted = new Set(used);
  const taken: PendingApply[] = [];
  const left: PendingApply[] = [];
  for (const apply of applies.toReversed()) {
    const isUsed = apply.output.some((column) => wanted.has(column.uid));
    if (isUsed) for (const uid of columnsOfApply(apply)) wanted.add(uid);
    (isUsed ? taken : left).push(apply);
  }
  return [taken.reverse(), left.reverse()];
}

/** The rows of a block, and the subqueries that have not been applied to them yet. */
export interface PlanWithPendingApplies {
  readonly plan: LogicalPlan;
  readonly applies: readonly PendingApply[];
}

/**
 * Splits the subqueries in two: the early ones, and the late ones. A subquery is late if `isLate` says so, or if it reads
 * one of `lateColumns` or the result of a late one.
 */
export function partitionApplies(
  applies: readonly PendingApply[],
  isLate: (apply: PendingApply) => boolean,
  lateColumns: Iterable<number> = [],
): readonly [readonly PendingApply[], readonly PendingApply[]] {
  const columns = new Set(lateColumns);
  const early: PendingApply[] = [];
  const late: PendingApply[] = [];
  for (const apply of applies) {
    const waits = isLate(apply) || (columns.size > 0 && [...columnsOfApply(apply)].some((uid) => columns.has(uid)));
    if (waits) for (const { uid } of apply.output) columns.add(uid);
    (waits ? late : early).push(apply);
  }
  return [early, late];
}
