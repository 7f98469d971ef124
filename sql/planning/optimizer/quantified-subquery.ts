/** Narrows an IN, ANY or ALL subquery to the rows that can decide the result, to avoid comparing every pair. */

import type { Expression } from '../../../engine/index.ts';
import { columnOrigins } from '../plan/column-origins.ts';
import {
  argumentsOf,
  columnUids,
  combineConditions,
  conjuncts,
  isNotNull,
  isNull,
  isVolatile,
  readsAnyColumn,
  uidsOf,
} from '../plan/expressions.ts';
import type { Join, LogicalPlan } from '../plan/logical-plan.ts';
import { firstRow, join, pinnedSelect, select, sort, unionAll } from '../plan/plan-builders.ts';
import { hasSideEffects, refersTo } from '../plan/plan-walk.ts';
import { estimateRows } from './cardinality.ts';
import { lookupCost, readCost } from './cost.ts';
import { SUBPLAN_START_COST } from './cost-units.ts';
import { pushDownPredicates } from './rules/predicate-pushdown.ts';
import { selectivityOf } from './selectivity.ts';

export interface InSubqueryProbe {
  readonly plan: LogicalPlan;
  /** The cost for one left row. */
  readonly cost: number;
}

/**
 * For `value IN (subquery)`, returns a correlated plan for the one row that decides between TRUE, NULL and FALSE: a
 * match, or else a NULL, or else any row if the value is NULL. Returns undefined unless running it for `asking` left
 * rows is cheaper than reading the whole subquery.
 */
export function planInSubqueryProbe(
  left: LogicalPlan,
  right: LogicalPlan,
  comparison: Expression,
  asking: number,
): InSubqueryProbe | undefined {
  const equalities = conjuncts(comparison);
  if (equalities.length > 1) return planMultiColumnProbe(left, right, equalities, asking);
  const [value, column] = argumentsOf(comparison, '=');
  if (value === undefined || column?.kind !== 'column' || isVolatile(value) || hasSideEffects(right)) return undefined;
  if (readsAnyColumn(value, uidsOf(right.columns))) return undefined;
  const where = (condition: Expression): LogicalPlan => pushDownPredicates(select(right, [condition]));
  let cost = SUBPLAN_START_COST + lookupCost(join('semi', left, right, [comparison]), asking);
  if (!(asking * cost < readCost(right))) return undefined;
  const branches: LogicalPlan[] = [firstRow(where(comparison))];
  if (mayBeNull(column, right)) {
    const nulls = where(isNull(column));
    cost += 2 * SUBPLAN_START_COST + readCost(nulls) / Math.max(1, estimateRows(nulls));
    branches.push(firstRow(nulls));
  }
  if (mayBeNull(value, left)) branches.push(pinnedSelect(firstRow(right), [isNull(value)]));
  if (asking * cost >= readCost(right)) return undefined;
  const compared = right.columns.filter(({ uid }) => uid === column.index);
  const rows = unionAll(branches, compared);
  return { plan: branches.length === 1 ? rows : firstRow(rows), cost };
}

/**
 * Does the same for a row of values. Every row that can decide the result matches an indexed one of the equalities, or
 * has NULL on one side of it.
 */
function planMultiColumnProbe(
  left: LogicalPlan,
  right: LogicalPlan,
  equalities: readonly Expression[],
  asking: number,
): InSubqueryProbe | undefined {
  const comparison = combineConditions('and', equalities);
  if (isVolatile(comparison) || hasSideEffects(right) || asking * SUBPLAN_START_COST >= readCost(right))
    return undefined;
  const where = (...conditions: Expression[]): LogicalPlan => pushDownPredicates(select(right, conditions));
  const compared = right.columns.filter(({ uid }) => columnUids(comparison).has(uid));
  const isUnknown = isNull(comparison);
  let best: InSubqueryProbe | undefined;
  for (const key of equalities) {
    const [value, column] = argumentsOf(key, '=');
    if (value === undefined || column?.kind !== 'column' || readsAnyColumn(value, uidsOf(right.columns))) continue;
    const others = equalities.filter((other) => other !== key);
    const untilMatch = (rows: LogicalPlan): number => readCost(rows) / Math.max(1, estimateRows(select(rows, others)));
    const branches: LogicalPlan[] = [firstRow(where(...equalities)), firstRow(where(key, isUnknown))];
    let cost = 2 * (SUBPLAN_START_COST + lookupCost(join('semi', left, right, [key]), asking));
    if (mayBeNull(column, right)) {
      branches.push(firstRow(where(isNull(column), isUnknown)));
      cost += SUBPLAN_START_COST + untilMatch(where(isNull(column)));
    }
    if (mayBeNull(value, left)) {
      branches.push(pinnedSelect(firstRow(where(isUnknown)), [isNull(value)]));
      cost += selectivityOf(isNull(value), columnOrigins(left)) * untilMatch(right);
    }
    if (asking * cost < readCost(right) && cost < (best?.cost ?? Number.POSITIVE_INFINITY))
      best = { plan: firstRow(unionAll(branches, compared)), cost };
  }
  return best;
}

/** The type of an expression may be older than an outer join that made its column nullable. */
function mayBeNull(value: Expression, input: LogicalPlan): boolean {
  if (value.kind !== 'column' || value.type.nullable) return true;
  return input.columns.find(({ uid }) => uid === value.index)?.type.nullable !== false;
}

/** Converts NOT IN to an anti join with a correlated right side, if `planInSubqueryProbe` finds that worthwhile. */
export function asAntiJoin(
  { left, right, conditions }: Join,
  asking: number,
): { readonly join: Join; readonly cost: number } | undefined {
  const [comparison, ...others] = conditions;
  const deciding = comparison && others.length === 0 ? planInSubqueryProbe(left, right, comparison, asking) : undefined;
  return deciding && { join: join('anti', left, deciding.plan, []), cost: deciding.cost };
}

/** For each operator, whether the largest right-hand value is the one most likely to satisfy it. */
const USES_MAX_BY_OPERATOR: Readonly<Record<string, boolean>> = { '<': true, '<=': true, '>': false, '>=': false };
/** Below this number of pairs, the rewrite is not worthwhile. */
const MIN_ROW_PAIRS_TO_REWRITE = 10_000;

/**
 * For `value < ANY (subquery)` and similar, returns a plan for only the largest or smallest row, plus one NULL row if
 * `countsNull` is set.
 */
export function minMaxRows(
  left: LogicalPlan,
  right: LogicalPlan,
  comparison: Expression,
  countsNull: boolean,
): LogicalPlan | undefined {
  const wantsGreatest = comparison.kind === 'call' ? USES_MAX_BY_OPERATOR[comparison.name] : undefined;
  if (comparison.kind !== 'call' || wantsGreatest === undefined) return undefined;
  const [asking, own] = [uidsOf(left.columns), uidsOf(right.columns)];
  const side = comparison.args.findIndex((arg) => readsAnyColumn(arg, own));
  const [column, value] = [comparison.args[side], comparison.args[1 - side]];
  if (column?.kind !== 'column' || value === undefined || readsAnyColumn(value, own)) return undefined;
  // These types sort in a different order than they compare.
  if (['enum', 'set', 'json'].includes(column.type.class) || column.type.class !== value.type.class) return undefined;
  if (estimateRows(left) * estimateRows(right) < MIN_ROW_PAIRS_TO_REWRITE || hasSideEffects(right)) return undefined;
  if (refersTo(right, asking)) return undefined;
  const where = (condition: Expression): LogicalPlan => pushDownPredicates(select(right, [condition]));
  const known = where(isNotNull(column));
  const descending = wantsGreatest === (side === 1);
  const extreme = firstRow(sort(known, [{ expression: column, descending }]));
  return countsNull ? unionAll([extreme, firstRow(where(isNull(column)))], right.columns) : extreme;
}
