/** Constructors of logical plan nodes that compute `columns` consistently. */

import { memoized } from '../../../base/index.ts';
import { type Expression, roundedToDeclaredScale } from '../../../engine/index.ts';
import { checkSubqueryCount } from './expansion-limit.ts';
import { columnOf, integerConstant, mapSortItems, uidsOf } from './expressions.ts';
import type {
  AggregateCall,
  Aggregation,
  Apply,
  ApplyMode,
  CteDefinition,
  CteReference,
  Join,
  JoinType,
  Limit,
  LogicalPlan,
  PlanColumn,
  Projection,
  SortItem,
  ValuesPlan,
  WindowCall,
  WindowPlan,
} from './logical-plan.ts';
import { PlanningCache } from './planning-cache.ts';

export function nullableColumns(columns: readonly PlanColumn[]): PlanColumn[] {
  return columns.map((column) =>
    column.type.nullable ? column : { ...column, type: { ...column.type, nullable: true } },
  );
}

/** One row without columns: what a SELECT without FROM reads. */
export const oneRow: ValuesPlan = { kind: 'values', columns: [], rows: [[]] };

export function select(child: LogicalPlan, conditions: readonly Expression[]): LogicalPlan {
  if (conditions.length === 0) return child;
  return { kind: 'selection', child, columns: child.columns, conditions };
}

/** Returns a filter that predicate pushdown leaves where it is. */
export function pinnedSelect(child: LogicalPlan, conditions: readonly Expression[]): LogicalPlan {
  return conditions.length === 0
    ? child
    : { kind: 'selection', child, columns: child.columns, conditions, isFixed: true };
}

export function project(
  child: LogicalPlan,
  columns: readonly PlanColumn[],
  expressions: readonly Expression[],
): Projection {
  return { kind: 'projection', child, columns, expressions };
}

/** Keeps some of the child's columns, in the given order. */
export function keepColumns(child: LogicalPlan, columns: readonly PlanColumn[]): Projection {
  return project(child, columns, columns.map(columnOf));
}

/** Appends computed columns, which replace the child's columns with the same uids. For `isFixed`, see `Projection`. */
export function withColumns(
  child: LogicalPlan,
  computed: ReadonlyMap<PlanColumn, Expression>,
  isFixed = false,
): LogicalPlan {
  if (computed.size === 0) return child;
  const replaced = uidsOf([...computed.keys()]);
  const passed = child.columns.filter(({ uid }) => !replaced.has(uid));
  return {
    ...project(child, [...passed, ...computed.keys()], [...passed.map(columnOf), ...computed.values()]),
    isFixed,
  };
}

export function join(
  type: JoinType,
  left: LogicalPlan,
  right: LogicalPlan,
  conditions: readonly Expression[],
  straight = false,
): Join {
  return { kind: 'join', type, left, right, columns: joinColumns(type, left, right), conditions, straight };
}

export function joinColumns(type: JoinType, left: LogicalPlan, right: LogicalPlan): readonly PlanColumn[] {
  if (type === 'inner') return left.columns.concat(right.columns);
  return type === 'left' ? left.columns.concat(nullableColumns(right.columns)) : left.columns;
}

export function apply(left: LogicalPlan, right: LogicalPlan, mode: ApplyMode, output: readonly PlanColumn[]): Apply {
  return { kind: 'apply', mode, left, right, columns: [...left.columns, ...output] };
}

export function lateralJoin(left: LogicalPlan, right: LogicalPlan, outer: boolean): Apply {
  return apply(left, right, { kind: 'join', outer }, right.columns);
}

export function applyPending(plan: LogicalPlan, applies: readonly PendingApply[]): LogicalPlan {
  checkSubqueryCount(applies.length);
  return applies.reduce<LogicalPlan>((left, { mode, plan: right, output }) => apply(left, right, mode, output), plan);
}

export function sort(child: LogicalPlan, items: readonly SortItem[]): LogicalPlan {
  if (items.length === 0) return child;
  return { kind: 'sort', child, columns: child.columns, items: mapSortItems(items, roundedToDeclaredScale) };
}

export function limit(child: LogicalPlan, count: Expression, offset: Expression | undefined): Limit {
  return { kind: 'limit', child, columns: child.columns, count, offset };
}

/** Returns the output column of an aggregate or window function. */
export function callColumn({ uid, descriptor }: AggregateCall | WindowCall): PlanColumn {
  return { uid, type: descriptor.type, name: descriptor.name };
}

/** `groups` are the output columns for `groupBy`. */
export function aggregation(
  child: LogicalPlan,
  groupBy: readonly Expression[],
  groups: readonly PlanColumn[],
  aggregates: readonly AggregateCall[] = [],
): Aggregation {
  return { kind: 'aggregation', child, columns: [...groups, ...aggregates.map(callColumn)], groupBy, aggregates };
}

/** Returns a window without partitions, which appends the result of one call as `column`. */
export function windowOf(child: LogicalPlan, call: WindowCall, column: PlanColumn): WindowPlan {
  const columns = [...child.columns, column];
  return { kind: 'window', child, columns, partitionBy: [], orderBy: [], frame: undefined, calls: [call] };
}

export function cteReference(definition: CteDefinition, columns: readonly PlanColumn[]): CteReference {
  return { kind: 'cte-reference', definition, alias: definition.name, columns };
}

/** Returns the first row of a plan. */
export function firstRow(child: LogicalPlan): Limit {
  return limit(child, integerConstant(1), undefined);
}

/** Concatenates plans that have the same columns. */
export function unionAll(children: readonly LogicalPlan[], columns: readonly PlanColumn[]): LogicalPlan {
  const [only, second] = children;
  if (only !== undefined && second === undefined) return only;
  const branches = children.map((child) => keepColumns(child, columns));
  return { kind: 'set-operation', operator: 'union', all: true, children: branches, columns };
}

/** The same join with its sides exchanged. */
function swapSides(plan: Join): Join {
  return { ...plan, left: plan.right, right: plan.left, columns: [...plan.right.columns, ...plan.left.columns] };
}

/** The optimizer caches its estimates by plan node, so each join is turned only once. */
const swappedJoinCache = new PlanningCache<Join, Join>();

/** Returns the join, and also its mirror image if the sides may be exchanged. */
export function bothJoinOrders(plan: Join): readonly Join[] {
  return plan.type === 'inner' && !plan.straight ? [plan, memoized(swappedJoinCache, plan, swapSides)] : [plan];
}

/** A subquery to be applied to the block's rows before the expression that uses `column` is evaluated. */
export interface PendingApply {
  readonly mode: ApplyMode;
  readonly plan: LogicalPlan;
  readonly output: readonly PlanColumn[];
}

/** Returns a subquery without tables that computes one expression of the outer row. */
export function pendingApplyOfValue(value: Expression, nextUid: () => number): PendingApply {
  const column = (): PlanColumn => ({ uid: nextUid(), type: { ...value.type, nullable: true }, name: 'value' });
  const plan: ValuesPlan = { kind: 'values', columns: [column()], rows: [[value]] };
  return { mode: { kind: 'scalar' }, plan, output: [column()] };
}
