/**
 * Index joins, which look up the inner table by the keys of the outer rows. The join conditions are analyzed as if the
 * left row were constant, and the indexable ones become ranges with parameters for the left columns.
 */

import { columnUidsOfAll, readsAnyColumn, uidsOf } from '../plan/expressions.ts';
import { rangeExpressions } from '../plan/key-ranges.ts';
import type { Aggregation, DataSource, Join, LogicalPlan, PlanColumn } from '../plan/logical-plan.ts';
import {
  hasDynamicRanges,
  type PhysicalHashJoin,
  type PhysicalIndexJoin,
  type PhysicalPlan,
} from '../plan/physical-plan.ts';
import { select } from '../plan/plan-builders.ts';
import { PlanningCache } from '../plan/planning-cache.ts';
import type { AccessPath } from './access-path.ts';
import { estimateRows } from './cardinality.ts';
import { cheapest, DISK_SEEK_COST, HASH_PROBE_COST } from './cost-units.ts';
import { equiKeys } from './equi-keys.ts';
import { accessPaths } from './path-choice.ts';
import { type BuildContext, bindOuterColumns, buildInnerPlan } from './physical-inner.ts';
import { ColumnResolver } from './resolve.ts';
import { pushDownPredicates } from './rules/predicate-pushdown.ts';

export interface KeyLookup {
  /** The inner table, as it appears in the plan. */
  readonly source: DataSource;
  readonly path: AccessPath;
  readonly costPerRow: number;
  /** The total cost for all left rows. */
  readonly cost: number;
}

function outputColumns(plan: Join, left: PhysicalPlan, right: PhysicalPlan): readonly PlanColumn[] {
  if (plan.type !== 'inner' && plan.type !== 'left') return left.columns;
  const types = new Map(plan.columns.map((column) => [column.uid, column]));
  return [...left.columns, ...right.columns].map((column) => types.get(column.uid) ?? column);
}

/** Joins two built inputs by the equalities among the conditions, of which there may be none. */
export function hashJoin(plan: Join, left: PhysicalPlan, right: PhysicalPlan, context: BuildContext): PhysicalHashJoin {
  const keys = equiKeys(plan);
  return {
    kind: 'hash-join',
    type: plan.type,
    columns: outputColumns(plan, left, right),
    estimatedRows: Math.round(estimateRows(plan)),
    left,
    right,
    leftKeys: new ColumnResolver(left.columns, context.outer).all(keys.left),
    rightKeys: new ColumnResolver(right.columns, context.outer).all(keys.right),
    nullSafe: keys.nullSafe,
    conditions: new ColumnResolver([...left.columns, ...right.columns], context.outer).all(keys.others),
  };
}

/** Returns the cheapest index lookup of the right side by left columns, or undefined if there is none. */
export function findLookup(plan: Join): KeyLookup | undefined {
  if (!keyLookupCache.has(plan)) keyLookupCache.set(plan, cheapestLookup(plan));
  return keyLookupCache.get(plan);
}

const keyLookupCache = new PlanningCache<Join, KeyLookup | undefined>();

function cheapestLookup(plan: Join): KeyLookup | undefined {
  const source = sourceOf(plan.right);
  const asked = lookupSource(plan);
  if (source === undefined || asked === undefined) return undefined;
  const left = uidsOf(plan.left.columns);
  const named = accessPaths(asked).filter(
    (path) => !hasDynamicRanges(path) && rangeExpressions(path.ranges).some((value) => readsAnyColumn(value, left)),
  );
  const path = cheapest(named);
  if (path === undefined) return undefined;
  const costPerRow = HASH_PROBE_COST + path.cost + diskCost(source, path);
  return { source, path, costPerRow, cost: estimateRows(plan.left) * costPerRow };
}

/** Returns the right side's single table, with the join conditions pushed into it. */
export function lookupSource({ type, right, conditions }: Join): DataSource | undefined {
  if (sourceOf(right) === undefined || type === 'null-aware-anti' || conditions.length === 0) return undefined;
  return sourceOf(pushDownPredicates(select(right, conditions)));
}

/** The number of rows of a table that are assumed to fit in the cache. */
const MAX_CACHED_TABLE_ROWS = 300_000;

/** Returns the I/O cost on top of the path's cost. The larger the table, the less of it is cached. */
function diskCost({ figures }: DataSource, { index, covering, estimatedRows }: AccessPath): number {
  const missing = Math.max(0, 1 - MAX_CACHED_TABLE_ROWS / Math.max(1, figures.rows));
  const lookedUp = index === undefined || covering ? 0 : estimatedRows;
  return missing * (DISK_SEEK_COST + lookedUp);
}

/**
 * Returns the single table of a join side. It may be below a grouping, because only conditions on the group columns are
 * pushed through, so groups stay complete.
 */
function sourceOf(plan: LogicalPlan): DataSource | undefined {
  if (plan.kind === 'data-source') return plan;
  const isPassed = plan.kind === 'selection' || plan.kind === 'projection' || isGrouping(plan);
  return isPassed ? sourceOf(plan.child) : undefined;
}

function isGrouping(plan: LogicalPlan): plan is Aggregation {
  return plan.kind === 'aggregation' && plan.groupBy.length > 0;
}

export function buildIndexJoin(
  plan: Join,
  { source, path }: KeyLookup,
  left: PhysicalPlan,
  context: BuildContext,
): PhysicalIndexJoin {
  const { outer, bindings } = bindOuterColumns(columnUidsOfAll(rangeExpressions(path.ranges)), left, context);
  const number = context.optimizer.nextSlot();
  const asking = uidsOf(plan.left.columns);
  const residual = path.residual.filter((condition) => !readsAnyColumn(condition, asking));
  const given = new Map(context.given).set(source, { number, path: { ...path, residual }, outer });
  const right = context.build(plan.right, { ...context, given });
  const type = plan.type as PhysicalIndexJoin['type'];
  return { ...hashJoin(plan, left, right, context), kind: 'index-join', type, number, bindings };
}

/** Builds a row-by-row lookup for a locking read, so that no row is locked that the join does not match. */
export function buildLockedLookup(plan: Join, context: BuildContext): PhysicalPlan | undefined {
  if (plan.type !== 'inner' && plan.type !== 'left') return undefined;
  if (sourceOf(plan.right)?.lock === undefined) return undefined;
  const lookup = findLookup(plan);
  if (lookup === undefined || lookup.cost >= estimateRows(plan.right) * 1.5) return undefined;
  return joinRowByRow(plan, context.build(plan.left, context), context);
}

/** Builds an inner or left join as an Apply, which preserves the order of `left`. */
export function joinRowByRow(plan: Join, left: PhysicalPlan, context: BuildContext): PhysicalPlan {
  const inner = pushDownPredicates(select(plan.right, plan.conditions));
  const built = buildInnerPlan(inner, left, context);
  return {
    kind: 'apply',
    mode: { kind: 'join', outer: plan.type === 'left' },
    columns: outputColumns(plan, left, built.right),
    estimatedRows: Math.round(estimateRows(plan)),
    left,
    ...built,
  };
}
