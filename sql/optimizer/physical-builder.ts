/** Converts a logical plan to a physical plan, bottom-up. A Sort is eliminated if an index provides its order. */

import type { Expression } from '../../engine/index.ts';
import { columnUids, isExecutionConstant, readsFallibleParameter } from '../plan/expressions.ts';
import { determinedKeys } from '../plan/functional-dependency.ts';
import { mapRanges } from '../plan/key-ranges.ts';
import type {
  Aggregation,
  CteDefinition,
  DataSource,
  Limit,
  LogicalPlan,
  PlanColumn,
  Selection,
  Sort,
  SortItem,
  WindowPlan,
} from '../plan/logical-plan.ts';
import type { PhysicalAggregate, PhysicalPlan } from '../plan/physical-plan.ts';
import { select } from '../plan/plan-builders.ts';
import { hasSideEffects } from '../plan/plan-walk.ts';
import { type AccessPath, providesOrder, readsAnyColumns, readsColumns } from './access-path.ts';
import { estimateRows } from './cardinality.ts';
import { buildNestedLoopJoin } from './nested-loop-join.ts';
import { firstRowsOf, groupedPath, isOrderWorth } from './order-paths.ts';
import { joinedInOrder } from './ordered-join.ts';
import { partitionAccess } from './partition-access.ts';
import { chooseOrderedPath, choosePath } from './path-choice.ts';
import { buildApply, buildInPlace } from './physical-apply.ts';
import type { BuildContext } from './physical-inner.ts';
import { buildJoin } from './physical-join.ts';
import { Resolver } from './resolve.ts';
import { optimize } from './rules/optimize.ts';
import { countedTable } from './stored-row-count.ts';

export function buildPhysical(plan: LogicalPlan, context: BuildContext): PhysicalPlan {
  const estimatedRows = Math.round(estimateRows(plan));
  const { columns } = plan;
  switch (plan.kind) {
    case 'data-source':
      return buildPath(plan, context.given?.get(plan)?.path ?? choosePath(plan), context);
    case 'virtual-source':
      return {
        kind: 'virtual-scan',
        columns,
        estimatedRows,
        table: plan.table,
        alias: plan.alias,
        offsets: plan.offsets,
      };
    case 'values': {
      const resolver = new Resolver([], context.outer);
      return { kind: 'values', columns, estimatedRows, rows: plan.rows.map(resolver.all) };
    }
    case 'json-table': {
      const document = new Resolver([], context.outer).expression(plan.document);
      return { kind: 'json-table', columns, estimatedRows, alias: plan.alias, document, part: plan.part };
    }
    case 'stored-call': {
      const args = new Resolver([], context.outer).all(plan.args);
      return { kind: 'stored-call', columns, estimatedRows, program: plan.program, args };
    }
    case 'text-search': {
      const against = new Resolver([], context.outer).expression(plan.against);
      return { ...plan, estimatedRows, against };
    }
    case 'selection':
      return filter(plan, buildPhysical(plan.child, context), context);
    case 'projection':
      return project(plan, buildPhysical(plan.child, context), context);
    case 'join':
      return buildJoin(plan, context, buildPhysical);
    case 'apply':
      return buildApply(plan, context, buildPhysical);
    case 'aggregation': {
      const first = firstRowsOf(plan);
      if (first !== undefined) return aggregate(plan, buildPhysical(first, context), false, context);
      const isTable = plan.child.kind === 'data-source' && context.given?.has(plan.child) !== true;
      const source = isTable ? (plan.child as DataSource) : undefined;
      const path = source && groupedPath(source, plan.groupBy);
      const isOrdered = source !== undefined && path !== undefined;
      const child = isOrdered ? buildPath(source, path, context) : buildPhysical(plan.child, context);
      return { ...aggregate(plan, child, isOrdered, context), countedTable: source && countedTable(plan, source) };
    }
    case 'expand': {
      const child = buildPhysical(plan.child, context);
      const groups = new Resolver(child.columns, context.outer).all(plan.groups);
      return { kind: 'expand', columns: appended(plan, plan.child, child), estimatedRows, child, groups };
    }
    case 'window': {
      const child = buildWindowInput(plan, context);
      const resolver = new Resolver(child.columns, context.outer);
      return {
        kind: 'window',
        columns: appended(plan, plan.child, child),
        estimatedRows,
        child,
        partitionBy: resolver.all(plan.partitionBy),
        orderBy: resolver.order(plan.orderBy),
        frame: resolver.frame(plan.frame),
        calls: plan.calls.map(({ uid, descriptor }) => ({ uid, descriptor: resolver.windowCall(descriptor) })),
      };
    }
    case 'sort':
      return buildSort(plan, context);
    case 'limit':
      return buildLimit(plan, context);
    case 'distinct': {
      const child = buildPhysical(plan.child, context);
      return { kind: 'distinct', columns: child.columns, estimatedRows, child };
    }
    case 'max-one-row': {
      const child = buildPhysical(plan.child, context);
      return { kind: 'max-one-row', columns: child.columns, estimatedRows, child };
    }
    case 'set-operation': {
      const { operator, all } = plan;
      const children = plan.children.map((child) => buildPhysical(child, context));
      return { kind: 'set-operation', columns, estimatedRows, operator, all, children };
    }
    case 'cte-reference':
      return {
        kind: 'cte-scan',
        columns,
        estimatedRows,
        definition: plan.definition,
        alias: plan.alias,
        plan: ctePlan(plan.definition, context),
      };
    case 'recursive-cte': {
      const { working, distinct } = plan;
      const seed = buildPhysical(plan.seed, context);
      const step = buildPhysical(plan.step, context);
      return { kind: 'recursive-cte', columns, estimatedRows, seed, step, working, distinct };
    }
  }
}

/** Returns the built input's columns (a join may have swapped its sides), followed by those that the node adds. */
function appended(plan: LogicalPlan, input: LogicalPlan, built: PhysicalPlan): readonly PlanColumn[] {
  return [...built.columns, ...plan.columns.slice(input.columns.length)];
}

/** Window functions read their input sorted by partition, then by the window's order. */
function buildWindowInput(plan: WindowPlan, context: BuildContext): PhysicalPlan {
  const child = buildPhysical(plan.child, context);
  const wanted = [...plan.partitionBy.map((expression) => ({ expression, descending: false })), ...plan.orderBy];
  if (wanted.length === 0) return child;
  const items = new Resolver(child.columns, context.outer).order(wanted);
  return { kind: 'sort', columns: child.columns, estimatedRows: child.estimatedRows, child, items };
}

function ctePlan(definition: CteDefinition, context: BuildContext): PhysicalPlan | undefined {
  if (definition.plan === undefined) return undefined;
  const known = context.ctes.get(definition);
  if (known !== undefined) return known;
  const needed = definition.neededRows === undefined ? [] : [definition.neededRows];
  const built = buildPhysical(optimize(select(definition.plan, needed)), context);
  context.ctes.set(definition, built);
  return built;
}

function filter(plan: Selection, input: PhysicalPlan, context: BuildContext): PhysicalPlan {
  const conditions = new Resolver(input.columns, context.outer).all(plan.conditions);
  const child = input.kind === 'virtual-scan' ? { ...input, conditions } : input;
  const estimatedRows = Math.round(estimateRows(plan));
  const isConstant =
    conditions.every(isExecutionConstant) && !conditions.some(readsFallibleParameter) && !hasSideEffects(plan.child);
  return { kind: 'filter', columns: input.columns, estimatedRows, child, conditions, isConstant };
}

function project(
  plan: Extract<LogicalPlan, { kind: 'projection' }>,
  child: PhysicalPlan,
  context: BuildContext,
): PhysicalPlan {
  const expressions = new Resolver(child.columns, context.outer).all(plan.expressions);
  const isIdentity =
    expressions.length === child.columns.length &&
    expressions.every((expression, i) => expression.kind === 'column' && expression.index === i);
  if (isIdentity) return { ...child, columns: plan.columns };
  return { kind: 'project', columns: plan.columns, estimatedRows: child.estimatedRows, child, expressions };
}

/* ------------------------------------------------------------------ tables */

function buildPath(
  plan: DataSource,
  path: AccessPath,
  context: BuildContext,
  order?: readonly SortItem[],
): PhysicalPlan {
  const given = context.given?.get(plan);
  const { database, alias, table, lock } = plan;
  const { columns, offsets } = given === undefined ? columnsToRead(plan, path) : plan;
  const values = new Resolver([], given?.outer ?? context.outer);
  const rows = new Resolver(columns, context.outer);
  const estimatedRows = Math.round(path.estimatedRows);
  const passingRows = Math.min(estimatedRows, Math.round(estimateRows(plan)));
  const partitions = partitionAccess(plan, values.expression);
  const own = { columns, database, alias, table, offsets, lock, estimatedRows, passingRows };
  const access = partitions === undefined ? own : { ...own, partitions };
  if (path.isPoint && given === undefined) {
    const key = path.ranges.points.map((point) => values.expression(point.values[0] as Expression));
    const index =
      path.index ?? (table.isCommonHandle ? table.indexes.find((candidate) => candidate.primary) : undefined);
    return { kind: 'point-get', ...access, index, key, conditions: rows.all(path.residual) };
  }
  const givenBy = given?.number ?? path.search?.number;
  const scan: PhysicalPlan = {
    kind: 'scan',
    ...access,
    index: path.index,
    covering: path.covering,
    ranges: mapRanges(path.ranges, values.expression),
    reverse: order !== undefined && providesOrder(plan, path, order) === 'reverse',
    conditions: rows.all(path.residual),
    ...(givenBy === undefined ? {} : { givenBy }),
    ...(path.array && { array: { ...path.array, wanted: values.expression(path.array.wanted) } }),
    ...(path.merged && {
      merged: path.merged.map(({ index, ranges }) => ({ index, ranges: mapRanges(ranges, values.expression) })),
    }),
    ...(readsColumns(plan) ? { isColumnar: true } : {}),
  };
  const { search } = path;
  if (search === undefined || lock !== undefined || given !== undefined) return scan;
  const items = [{ expression: rows.expression(search.match), descending: true }];
  return { kind: 'sort', columns, estimatedRows, child: scan, items };
}

/** Omits the columns that are needed only by conditions that the ranges fully cover. */
function columnsToRead(plan: DataSource, path: AccessPath): Pick<DataSource, 'columns' | 'offsets'> {
  const { columns, offsets, onlyTested, lock } = plan;
  const isPlain = !path.isPoint && path.search === undefined && path.array === undefined && path.merged === undefined;
  if (onlyTested === undefined || lock !== undefined || !isPlain) return plan;
  const tested = new Set<number>();
  for (const condition of path.residual) columnUids(condition, tested);
  const isRead = columns.map(({ uid }) => !onlyTested.has(uid) || tested.has(uid));
  return { columns: columns.filter((_, i) => isRead[i]), offsets: offsets.filter((_, i) => isRead[i]) };
}

/* ------------------------------------------------------------------ order */

function aggregate(
  plan: Aggregation,
  child: PhysicalPlan,
  isOrdered: boolean,
  context: BuildContext,
): PhysicalAggregate {
  const resolver = new Resolver(child.columns, context.outer);
  const aggregates = plan.aggregates.map(({ uid, descriptor }) => ({
    uid,
    descriptor: { ...descriptor, args: resolver.all(descriptor.args), orderBy: resolver.order(descriptor.orderBy) },
  }));
  const { columns } = plan;
  // On the inner side of an index join, there cannot be more groups than the lookup finds rows.
  const most = context.given === undefined ? Number.POSITIVE_INFINITY : Math.max(1, child.estimatedRows);
  const estimatedRows = Math.min(most, Math.round(estimateRows(plan)));
  const groupBy = resolver.all(plan.groupBy);
  const determined = groupBy.length > 1 && readsAnyColumns(plan.child) ? determinedKeys(plan.child, plan.groupBy) : [];
  return {
    kind: 'aggregate',
    columns,
    estimatedRows,
    child,
    groupBy,
    aggregates,
    isOrdered,
    ...(determined.length === 0 ? {} : { determined }),
  };
}

/** Builds a stream aggregation whose groups arrive in `order`, if an index provides it. */
function buildOrderedGroups(
  plan: Aggregation,
  order: readonly SortItem[],
  context: BuildContext,
): PhysicalPlan | undefined {
  const groups = new Map(plan.groupBy.map((expression, i) => [plan.columns[i]?.uid, expression] as const));
  const items: SortItem[] = [];
  for (const { expression, descending } of order) {
    const group = expression.kind === 'column' ? groups.get(expression.index) : undefined;
    if (group === undefined) return undefined;
    groups.delete((expression as Extract<Expression, { kind: 'column' }>).index);
    items.push({ expression: group, descending });
  }
  const descending = items[0]?.descending === true;
  for (const expression of groups.values()) items.push({ expression, descending });
  if (!isOrderWorth(plan.child, items, undefined)) return undefined;
  const child = buildOrdered(plan.child, items, context);
  return child && aggregate(plan, child, true, context);
}

/**
 * Builds the plan so that an index provides `order` without a Sort, or returns undefined. `isJoined` means that the
 * plan comes from `joinedInOrder`.
 */
function buildOrdered(
  plan: LogicalPlan,
  order: readonly SortItem[],
  context: BuildContext,
  isLimited = false,
  isJoined = false,
): PhysicalPlan | undefined {
  switch (plan.kind) {
    case 'data-source': {
      const path = chooseOrderedPath(plan, order, isLimited);
      return path && buildPath(plan, path, context, order);
    }
    case 'selection': {
      const child = buildOrdered(plan.child, order, context, isLimited, isJoined);
      return child && filter(plan, child, context);
    }
    case 'projection': {
      const isPassedThrough = order.every(
        ({ expression }) =>
          expression.kind === 'column' &&
          plan.expressions.some((source) => source.kind === 'column' && source.index === expression.index),
      );
      const child = isPassedThrough ? buildOrdered(plan.child, order, context, isLimited, isJoined) : undefined;
      return child === undefined ? undefined : project(plan, child, context);
    }
    case 'join': {
      const left = isJoined ? buildOrdered(plan.left, order, context, true, true) : undefined;
      return left && buildNestedLoopJoin(plan, left, context, buildPhysical);
    }
    case 'apply': {
      const left = plan.mode.kind === 'in-place' ? buildOrdered(plan.left, order, context, isJoined) : undefined;
      return left && buildInPlace(plan, left, context, buildPhysical);
    }
    case 'aggregation':
      return buildOrderedGroups(plan, order, context);
    default:
      return undefined;
  }
}

function buildSort(plan: Sort, context: BuildContext): PhysicalPlan {
  const isWorth = isOrderWorth(plan.child, plan.items, undefined);
  const ordered = isWorth ? buildOrdered(plan.child, plan.items, context) : undefined;
  if (ordered !== undefined) return ordered;
  const child = buildPhysical(plan.child, context);
  const items = new Resolver(child.columns, context.outer).order(plan.items);
  return { kind: 'sort', columns: child.columns, estimatedRows: child.estimatedRows, child, items };
}

/** The assumed value of an OFFSET that is a parameter. */
const UNKNOWN_OFFSET = 200;

function skipped({ offset }: Limit): number {
  return offset?.kind === 'constant' ? Number(offset.value) : offset === undefined ? 0 : UNKNOWN_OFFSET;
}

function buildLimit(plan: Limit, context: BuildContext): PhysicalPlan {
  const resolver = new Resolver([], context.outer);
  const count = resolver.expression(plan.count);
  const offset = plan.offset === undefined ? undefined : resolver.expression(plan.offset);
  const estimatedRows = Math.round(estimateRows(plan));
  const { child, found } = plan;
  if (child.kind === 'sort') {
    const wanted = found === 'all' ? undefined : estimateRows(plan);
    const joined = wanted === undefined ? undefined : joinedInOrder(child.child, child.items, wanted + skipped(plan));
    const isWorth = joined !== undefined || isOrderWorth(child.child, child.items, wanted);
    const ordered = isWorth
      ? buildOrdered(joined ?? child.child, child.items, context, wanted !== undefined, joined !== undefined)
      : undefined;
    if (ordered !== undefined) {
      return { kind: 'limit', columns: ordered.columns, estimatedRows, child: ordered, count, offset, found };
    }
    const input = buildPhysical(child.child, context);
    const items = new Resolver(input.columns, context.outer).order(child.items);
    return { kind: 'top-n', columns: input.columns, estimatedRows, child: input, items, count, offset, found };
  }
  const input = buildPhysical(child, context);
  return { kind: 'limit', columns: input.columns, estimatedRows, child: input, count, offset, found };
}
