/**
 * Required order and row goals. A Sort or LIMIT asks its input for a plan that delivers rows in order and as soon as it
 * finds them. The request passes through filters, projections, joins, subqueries, groupings and DISTINCT down to one
 * table, which is read in index order. Joins then look up their other side row by row, or in batches by a unique
 * key. The cost of such a plan is proportional to the share of its rows that is consumed.
 */

import { memoized } from '../../../base/index.ts';
import type { Expression } from '../../../engine/index.ts';
import { positionOf } from '../plan/column-positions.ts';
import { columnOf, isVolatile, readsAnyColumn, readsOnlyColumns, uidsOf } from '../plan/expressions.ts';
import { dependentColumns, determinedKeys } from '../plan/functional-dependency.ts';
import type { Aggregation, Apply, DataSource, Join, LogicalPlan, Projection, SortItem } from '../plan/logical-plan.ts';
import type { PhysicalPlan } from '../plan/physical-plan.ts';
import { aggregation, bothJoinOrders, keepColumns, limit, sort } from '../plan/plan-builders.ts';
import { hasSideEffects, isPipeline, mapChildren } from '../plan/plan-walk.ts';
import { PlanningCache } from '../plan/planning-cache.ts';
import { type AccessPath, keyParts, paddedOrderOf, usesAnyColumnar } from './access-path.ts';
import { estimateRows } from './cardinality.ts';
import { readCost, rowByRowCost } from './cost.ts';
import { cheapest, JOIN_OUTPUT_COST, sortCost } from './cost-units.ts';
import { equiKeys } from './equi-keys.ts';
import { withNarrowedKeys } from './implied-key-conditions.ts';
import { buildNestedLoopJoin } from './nested-loop-join.ts';
import { chooseOrderedLooseScan, chooseOrderedPath, choosePath, isRestrictedPath } from './path-choice.ts';
import { buildApply, orderedApplyCost } from './physical-apply.ts';
import { buildIndexJoin, findLookup, type KeyLookup } from './physical-index-join.ts';
import type { BuildContext } from './physical-inner.ts';
import { buildAggregate, buildFilter, buildProjection } from './physical-nodes.ts';
import { buildAccessPath } from './physical-scan.ts';
import { asAntiJoin } from './quantified-subquery.ts';
import { hasOneValue } from './rules/equal-values.ts';

export interface OrderedPlan {
  /** The table that provides the order, and how it is read. */
  readonly source: DataSource;
  readonly path: AccessPath;
  /** The cost of producing all rows. */
  readonly cost: number;
  build(context: BuildContext): PhysicalPlan;
}

interface OrderRequest {
  readonly order: readonly SortItem[];
  /** The fraction of the rows that a LIMIT consumes, or undefined without one. */
  readonly share: number | undefined;
  /** The table is directly below the LIMIT, which then tells the scan how many rows it needs. */
  readonly isDirect: boolean;
  /** All that the plan above evaluates on the rows, if duplicate rows do not affect its result. */
  readonly distinctOn?: readonly Expression[] | undefined;
}

/** A full scan finds its first rows late if the matching rows are clustered, whereas a range has a known size. */
const FULL_SCAN_RISK_FACTOR = 4;
/** The assumed chance that too few rows match, so that row-by-row joins run for the whole table. */
const FULL_READ_PROBABILITY = 0.01;
/** A scan that is expected to deliver more rows than this starts with batches of the usual size. */
const MAX_SHORT_SCAN_ROWS = 512;
/** For fewer left rows, single lookups cost less than the hash table of a batch. */
const MIN_BATCHED_LOOKUP_ROWS = 8;
/** A whole scan reorders its keys only if at least this share of its rows is expected to pass. */
const MIN_REORDERED_SHARE = 0.25;
const DUPLICATE_INSENSITIVE: ReadonlySet<string> = new Set(['min', 'max', 'any_value']);

/**
 * Returns a plan that delivers `order` without sorting, or undefined if there is none or it is not worthwhile. `wanted`
 * is the number of rows that are consumed, or undefined for all. The order may be empty.
 */
export function chooseOrderedPlan(
  plan: LogicalPlan,
  order: readonly SortItem[],
  wanted: number | undefined,
): OrderedPlan | undefined {
  if (order.length === 0 && wanted === undefined) return undefined;
  const rows = Math.max(1, estimateRows(plan));
  const share = wanted === undefined ? undefined : Math.min(1, wanted / rows);
  const isDirect = isPipeline(plan);
  const ordered = planInOrder(plan, { order, share, isDirect });
  if (ordered === undefined) return undefined;
  const { source, path, cost } = ordered;
  const hasRange = isRestrictedPath(choosePath(source));
  // A sort reads and locks every row that matches, which leaves none for the other sessions of a queue.
  const locksFewer = source.lock?.wait === 'skip-locked' || (!isDirect && (isRestrictedPath(path) || !hasRange));
  if (wanted !== undefined && source.lock !== undefined && locksFewer) return ordered;
  if (isDirect && !hasRange && (source.lock !== undefined || (wanted !== undefined && isRestrictedPath(path))))
    return ordered;
  const risk = order.length === 0 || (hasRange && !isRestrictedPath(path)) ? FULL_SCAN_RISK_FACTOR : 1;
  const sorting = order.length === 0 ? 0 : sortCost(rows, wanted);
  const worstCase = isDirect ? 0 : (cost - path.cost) * FULL_READ_PROBABILITY;
  return Math.min(cost, cost * risk * (share ?? 1) + worstCase) <= readCost(plan) + sorting ? ordered : undefined;
}

/**
 * Returns the plan with each branch of a UNION ALL reduced to its own first `count` rows in the order, so that each
 * can use an index. The plan is returned unchanged if it is no such union.
 */
export function pushLimitIntoUnion(plan: LogicalPlan, order: readonly SortItem[], count: Expression): LogicalPlan {
  if (plan.kind === 'projection') {
    const below = plan.expressions.some(isVolatile) ? undefined : orderBelowProjection(plan, order);
    return below === undefined ? plan : mapChildren(plan, (child) => pushLimitIntoUnion(child, below, count));
  }
  if (plan.kind !== 'set-operation' || plan.operator !== 'union' || !plan.all) return plan;
  if (hasSideEffects(plan) || usesAnyColumnar(plan)) return plan;
  return mapChildren(plan, (branch) => {
    const below = orderBelowProjection({ columns: plan.columns, expressions: branch.columns.map(columnOf) }, order);
    return below === undefined ? branch : keepColumns(limit(sort(branch, below), count, undefined), branch.columns);
  });
}

function planInOrder(plan: LogicalPlan, request: OrderRequest): OrderedPlan | undefined {
  switch (plan.kind) {
    case 'data-source':
      return orderedScan(plan, request);
    case 'selection': {
      const child = planInOrder(plan.child, extendDistinctOn(request, plan.conditions));
      return addOperatorAbove(child, 0, (input, context) => buildFilter(plan, input, context));
    }
    case 'projection': {
      const order = orderBelowProjection(plan, request.order);
      const child = order && planInOrder(plan.child, { ...extendDistinctOn(request, plan.expressions), order });
      return addOperatorAbove(child, 0, (input, context) => buildProjection(plan, input, context));
    }
    case 'join':
      return cheapest(bothJoinOrders(plan).flatMap((join) => orderedJoin(join, request) ?? []));
    case 'apply':
      return orderedApply(plan, request);
    case 'aggregation':
      return orderedAggregation(plan, request);
    case 'distinct':
      return orderedAggregation(aggregation(plan.child, plan.columns.map(columnOf), plan.columns), request);
    default:
      return undefined;
  }
}

/** Puts an operator that keeps the order above an ordered input. */
function addOperatorAbove(
  input: OrderedPlan | undefined,
  cost: number,
  add: (input: PhysicalPlan, context: BuildContext) => PhysicalPlan,
): OrderedPlan | undefined {
  return input && { ...input, cost: input.cost + cost, build: (context) => add(input.build(context), context) };
}

function orderedScan(source: DataSource, request: OrderRequest): OrderedPlan | undefined {
  const { share, isDirect } = request;
  const varying = request.order.filter(({ expression }) => !hasOneValue(source, expression));
  const order = varying.length > 0 ? varying : request.order;
  const plain = chooseOrderedPath(source, order, share !== undefined);
  if (plain === undefined) return undefined;
  // A scan that reorders keys cannot be pushed down. It is cheaper to sort what a filter or a grouping leaves.
  const reordersAll =
    share === undefined && source.lock === undefined && paddedOrderOf(source, plain, order)?.sorts === 'keys';
  if (reordersAll && (!isDirect || estimateRows(source) < plain.estimatedRows * MIN_REORDERED_SHARE)) return undefined;
  const path = cheaperLooseIndexScan(source, plain, order, share ?? 1) ?? plain;
  const isShort = share !== undefined && !isDirect && share * path.estimatedRows <= MAX_SHORT_SCAN_ROWS;
  const expectedRows = isShort ? Math.max(1, Math.ceil(share * estimateRows(source))) : undefined;
  return {
    source,
    path,
    cost: path.cost,
    build: (context) => buildAccessPath(source, path, context, { order, expectedRows }),
  };
}

/** Returns a loose index scan that reaches the wanted groups sooner than `plain`, which begins with all the NULLs. */
function cheaperLooseIndexScan(
  source: DataSource,
  plain: AccessPath,
  order: readonly SortItem[],
  share: number,
): AccessPath | undefined {
  const loose = chooseOrderedLooseScan(source, order);
  if (loose === undefined) return undefined;
  const { figures, table } = source;
  const { points, low, high } = plain.ranges;
  const part = low === undefined && high === undefined ? keyParts(table, plain.index)[points.length] : undefined;
  const nulls = part === undefined ? 0 : figures.column(part.offset).nullRows / Math.max(1, figures.rows);
  return loose.cost * share < plain.cost * Math.min(1, share + nulls) ? loose : undefined;
}

/** Returns the order in terms of the projection's input, or undefined if it has a computed column. */
export function orderBelowProjection(
  { columns, expressions }: Pick<Projection, 'columns' | 'expressions'>,
  order: readonly SortItem[],
): SortItem[] | undefined {
  const items: SortItem[] = [];
  for (const { expression: key, descending } of order) {
    const expression = key.kind === 'column' ? expressions[positionOf(columns, key.index)] : undefined;
    if (expression?.kind !== 'column') return undefined;
    items.push({ expression, descending });
  }
  return items;
}

/** No index provides a longer order. */
const MAX_REDUCED_ORDER_ITEMS = 64;

/** Removes the items that cannot affect the order, because the items before them determine their value. */
function reducedOrder(plan: LogicalPlan, order: readonly SortItem[]): readonly SortItem[] {
  if (order.length < 2) return order;
  const determinedBy = dependentColumns(plan);
  const items: SortItem[] = [];
  let known = determinedBy([]);
  for (const item of order) {
    if (item.expression.kind === 'column' && known.has(item.expression.index)) continue;
    if (items.push(item) > MAX_REDUCED_ORDER_ITEMS) return order;
    known = determinedBy(items.map(({ expression }) => expression));
  }
  return items;
}

/** Returns the ordered plan of the left input, if that input has all columns of the order. */
function orderedLeftInput(plan: Join | Apply, request: OrderRequest): OrderedPlan | undefined {
  const left = uidsOf(plan.left.columns);
  const isLeft = ({ expression }: SortItem): boolean => readsOnlyColumns(expression, left);
  const order = request.order.every(isLeft) ? request.order : reducedOrder(plan, request.order);
  return order.every(isLeft) ? planInOrder(plan.left, { ...request, order }) : undefined;
}

function orderedJoin(whole: Join, request: OrderRequest): OrderedPlan | undefined {
  if (request.share === undefined) return undefined;
  const plan = asSemiJoinIfPossible(whole, request.distinctOn);
  const narrowed = withNarrowedKeys(plan, request.order);
  const left = orderedLeftInput(narrowed, extendDistinctOn(request, plan.conditions));
  if (left === undefined) return undefined;
  const rows = estimateRows(narrowed.left);
  const asking = rows * request.share;
  const { join, cost: perRow } =
    plan.type === 'null-aware-anti'
      ? (asAntiJoin(plan, asking) ?? {})
      : { join: plan, cost: rowByRowCost(plan, asking) };
  if (join === undefined || perRow === undefined) return undefined;
  const lookup = asking >= MIN_BATCHED_LOOKUP_ROWS ? uniqueLookup(join) : undefined;
  const cost = rows * (lookup?.costPerRow ?? perRow) + estimateRows(plan) * JOIN_OUTPUT_COST;
  return addOperatorAbove(left, cost, (input, context) => {
    if (lookup === undefined || context.optimizer.locksRows) return buildNestedLoopJoin(join, input, context);
    return { ...buildIndexJoin(join, lookup, input, context), keepsOrder: true };
  });
}

/** Turns an inner join into a semijoin if neither the right columns nor the number of matches affect the result. */
function asSemiJoinIfPossible(plan: Join, distinctOn: OrderRequest['distinctOn']): Join {
  if (plan.type !== 'inner' || distinctOn === undefined) return plan;
  const right = uidsOf(plan.right.columns);
  if (distinctOn.some((expression) => readsAnyColumn(expression, right)) || plan.conditions.some(isVolatile))
    return plan;
  if (plan.right.kind !== 'data-source' || plan.right.lock !== undefined || hasSideEffects(plan)) return plan;
  return uniqueLookup(plan) === undefined ? { ...plan, type: 'semi', columns: plan.left.columns } : plan;
}

/** Returns the request for the input of an operator that evaluates `expressions`. */
function extendDistinctOn(request: OrderRequest, expressions: readonly Expression[]): OrderRequest {
  const { distinctOn } = request;
  if (distinctOn === undefined) return request;
  return { ...request, distinctOn: expressions.some(isVolatile) ? undefined : [...distinctOn, ...expressions] };
}

/**
 * Returns the lookup of a join that finds at most one row per key. Only such a join is batched, because a batch reads all
 * its matches before it returns the first.
 */
export function uniqueLookup(plan: Join): KeyLookup | undefined {
  const lookup = plan.right.kind === 'data-source' && plan.right.lock === undefined ? findLookup(plan) : undefined;
  return lookup?.path.isPoint === true && equiKeys(plan).left.length > 0 ? lookup : undefined;
}

function orderedApply(plan: Apply, request: OrderRequest): OrderedPlan | undefined {
  const left = orderedLeftInput(plan, { ...request, distinctOn: undefined });
  const asking = estimateRows(plan.left) * (request.share ?? 1);
  const cost = left && orderedApplyCost(plan, asking);
  if (cost === undefined) return undefined;
  return addOperatorAbove(left, cost, (input, context) => buildApply(plan, input, context, asking));
}

/** Plans a stream aggregation. Its input is ordered by the requested columns, and then by the other group columns. */
function orderedAggregation(plan: Aggregation, request: OrderRequest): OrderedPlan | undefined {
  const { child, groupBy } = plan;
  if (groupBy.length === 0) return undefined;
  const items: SortItem[] = [];
  for (const { expression: key, descending } of request.order) {
    const expression = key.kind === 'column' ? valueOfGroup(plan, key.index) : undefined;
    if (expression === undefined) return undefined;
    items.push({ expression, descending });
  }
  const determined = groupBy.length > 1 ? determinedKeys(child, groupBy) : [];
  const others = groupBy.filter((_, i) => !determined.includes(i));
  const ignoresDuplicates = plan.aggregates.every(({ descriptor }) => DUPLICATE_INSENSITIVE.has(descriptor.name));
  const evaluated = [...groupBy, ...plan.aggregates.flatMap(({ descriptor }) => descriptor.args)];
  const distinctOn = ignoresDuplicates && !evaluated.some(isVolatile) ? evaluated : undefined;
  const withOthers = (descending: boolean): OrderedPlan | undefined => {
    const order = reducedOrder(child, [...items, ...others.map((expression) => ({ expression, descending }))]);
    return planInOrder(child, { ...request, order, distinctOn });
  };
  // Either direction of the other columns keeps the groups together.
  const isDescending = items[0]?.descending === true;
  const input = withOthers(isDescending) ?? (items.length > 0 ? withOthers(!isDescending) : undefined);
  return addOperatorAbove(input, estimateRows(plan), (rows, context) => buildAggregate(plan, rows, true, context));
}

const groupValueCache = new PlanningCache<Aggregation, ReadonlyMap<number, Expression>>();

/** Returns the input expression behind an output column, if it has one value in each group. */
function valueOfGroup(plan: Aggregation, uid: number): Expression | undefined {
  return plan.groupBy[positionOf(plan.columns, uid)] ?? memoized(groupValueCache, plan, determinedAnyValues).get(uid);
}

function determinedAnyValues({ child, groupBy, aggregates }: Aggregation): ReadonlyMap<number, Expression> {
  const values = new Map<number, Expression>();
  let determined: ReadonlySet<number> | undefined;
  for (const { uid, descriptor } of aggregates) {
    const [value] = descriptor.name === 'any_value' ? descriptor.args : [];
    if (value?.kind !== 'column') continue;
    determined ??= dependentColumns(child)(groupBy);
    if (determined.has(value.index)) values.set(uid, value);
  }
  return values;
}
