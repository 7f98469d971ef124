/** Narrows an IN, ANY or ALL subquery to the rows that can decide the result, to avoid comparing every pair. */

import { type Expression, fieldTypes } from '../../engine/index.ts';
import { touches, uidsOf } from '../plan/expressions.ts';
import type { LogicalPlan } from '../plan/logical-plan.ts';
import { join, limit, select, sort } from '../plan/plan-builders.ts';
import { freeUids, hasSideEffects } from '../plan/plan-walk.ts';
import { estimateRows } from './cardinality.ts';
import { readCost } from './cost.ts';
import { APPLIED_ROW } from './nested-loop-join.ts';
import { findLookup } from './physical-index-join.ts';
import { pushDownPredicates } from './rules/predicate-pushdown.ts';

const ONE: Expression = { kind: 'constant', value: 1, type: fieldTypes.bigint() };

function isNull(value: Expression): Expression {
  return { kind: 'call', name: 'is null', args: [value], type: fieldTypes.boolean() };
}

/**
 * For a `value IN (subquery)` that must distinguish FALSE from NULL, returns a filter for the matching and NULL rows.
 * Returns undefined unless index lookups with it are cheaper than reading the whole subquery.
 */
export function decidingRows(left: LogicalPlan, right: LogicalPlan, comparison: Expression): Expression | undefined {
  const [value, column] = comparison.kind === 'call' && comparison.name === '=' ? comparison.args : [];
  if (value?.kind !== 'column' || value.type.nullable || column === undefined || hasSideEffects(right))
    return undefined;
  if (left.columns.find(({ uid }) => uid === value.index)?.type.nullable !== false) return undefined;
  const { type } = comparison;
  const condition: Expression = { kind: 'call', name: 'or', args: [comparison, isNull(column)], type };
  const lookup = findLookup(join('semi', left, right, [condition]));
  if (lookup === undefined || lookup.source.lock !== undefined) return undefined;
  return lookup.cost + estimateRows(left) * APPLIED_ROW < readCost(right) ? condition : undefined;
}

/** For each operator, whether the largest right-hand value is the one most likely to satisfy it. */
const WANTS_GREATEST: Readonly<Record<string, boolean>> = { '<': true, '<=': true, '>': false, '>=': false };
/** Below this number of pairs, the rewrite is not worthwhile. */
const MANY_PAIRS = 10_000;

/**
 * For `value < ANY (subquery)` and similar, returns a plan for only the largest or smallest row, plus one NULL row if
 * `countsNull` is set.
 */
export function extremeRows(
  left: LogicalPlan,
  right: LogicalPlan,
  comparison: Expression,
  countsNull: boolean,
): LogicalPlan | undefined {
  const wantsGreatest = comparison.kind === 'call' ? WANTS_GREATEST[comparison.name] : undefined;
  if (comparison.kind !== 'call' || wantsGreatest === undefined) return undefined;
  const [asking, own] = [uidsOf(left.columns), uidsOf(right.columns)];
  const side = comparison.args.findIndex((arg) => touches(arg, own));
  const [column, value] = [comparison.args[side], comparison.args[1 - side]];
  if (column?.kind !== 'column' || value === undefined || touches(value, own)) return undefined;
  // These types sort in a different order than they compare.
  if (['enum', 'set', 'json'].includes(column.type.class) || column.type.class !== value.type.class) return undefined;
  if (estimateRows(left) * estimateRows(right) < MANY_PAIRS || hasSideEffects(right)) return undefined;
  if ([...freeUids(right)].some((uid) => asking.has(uid))) return undefined;
  const where = (condition: Expression): LogicalPlan => pushDownPredicates(select(right, [condition]));
  const known = where({ kind: 'call', name: 'not', args: [isNull(column)], type: fieldTypes.boolean() });
  const descending = wantsGreatest === (side === 1);
  const extreme = limit(sort(known, [{ expression: column, descending }]), ONE, undefined);
  if (!countsNull) return extreme;
  const children = [extreme, limit(where(isNull(column)), ONE, undefined)];
  return { kind: 'set-operation', operator: 'union', all: true, children, columns: right.columns };
}
