/** Converts a logical plan to a physical plan, bottom-up. A Sort is eliminated if an index provides its order. */

import type {
  CteDefinition,
  DataSource,
  Limit,
  LogicalPlan,
  PlanColumn,
  Sort,
  SortItem,
  WindowPlan,
} from '../plan/logical-plan.ts';
import type { PhysicalPlan } from '../plan/physical-plan.ts';
import { select } from '../plan/plan-builders.ts';
import { firstSource, isPipeline } from '../plan/plan-walk.ts';
import { estimateRows, rowGoalOf } from './cardinality.ts';
import { minMaxRowsPlan } from './min-max.ts';
import { planNearestNeighborSearch } from './nearest-search.ts';
import { chooseOrderedPlan, pushLimitIntoUnion } from './ordered-plan.ts';
import { choosePath, pathProvidingGrouping } from './path-choice.ts';
import { buildApply } from './physical-apply.ts';
import type { BuildContext } from './physical-inner.ts';
import { buildJoin } from './physical-join.ts';
import { buildAggregate, buildFilter, buildProjection } from './physical-nodes.ts';
import { buildAccessPath } from './physical-scan.ts';
import { ColumnResolver } from './resolve.ts';
import { optimize } from './rules/optimize.ts';
import { countedTable } from './stored-row-count.ts';

export function buildPhysical(plan: LogicalPlan, context: BuildContext): PhysicalPlan {
  const estimatedRows = Math.round(estimateRows(plan));
  const { columns } = plan;
  switch (plan.kind) {
    case 'data-source':
      return buildAccessPath(plan, context.given?.get(plan)?.path ?? choosePath(plan), context);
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
      const resolver = new ColumnResolver([], context.outer);
      return { kind: 'values', columns, estimatedRows, rows: plan.rows.map(resolver.all) };
    }
    case 'json-table': {
      const document = new ColumnResolver([], context.outer).expression(plan.document);
      return { kind: 'json-table', columns, estimatedRows, alias: plan.alias, document, part: plan.part };
    }
    case 'stored-call': {
      const args = new ColumnResolver([], context.outer).all(plan.args);
      return { kind: 'stored-call', columns, estimatedRows, program: plan.program, args };
    }
    case 'text-search': {
      const against = new ColumnResolver([], context.outer).expression(plan.against);
      return { ...plan, estimatedRows, against };
    }
    case 'selection':
      return buildFilter(plan, buildPhysical(plan.child, context), context);
    case 'projection':
      return buildProjection(plan, buildPhysical(plan.child, context), context);
    case 'join':
      return buildJoin(plan, context, buildPhysical);
    case 'apply':
      return buildApply(plan, buildPhysical(plan.left, context), context, buildPhysical);
    case 'aggregation': {
      const first = minMaxRowsPlan(plan);
      if (first !== undefined) return buildAggregate(plan, buildPhysical(first, context), false, context);
      const isTable = plan.child.kind === 'data-source' && context.given?.has(plan.child) !== true;
      const source = isTable ? (plan.child as DataSource) : undefined;
      const path = source && pathProvidingGrouping(source, plan.groupBy);
      const isOrdered = source !== undefined && path !== undefined;
      const child = isOrdered ? buildAccessPath(source, path, context) : buildPhysical(plan.child, context);
      return { ...buildAggregate(plan, child, isOrdered, context), countedTable: source && countedTable(plan, source) };
    }
    case 'expand': {
      const child = buildPhysical(plan.child, context);
      const groups = new ColumnResolver(child.columns, context.outer).all(plan.groups);
      return {
        kind: 'expand',
        columns: withAppendedColumns(plan, plan.child, child),
        estimatedRows,
        child,
        groups,
        sets: plan.sets,
      };
    }
    case 'window': {
      const child = buildWindowInput(plan, context);
      const resolver = new ColumnResolver(child.columns, context.outer);
      return {
        kind: 'window',
        columns: withAppendedColumns(plan, plan.child, child),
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
    case 'distinct':
    case 'max-one-row': {
      const child = buildPhysical(plan.child, context);
      return { kind: plan.kind, columns: child.columns, estimatedRows, child };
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
function withAppendedColumns(plan: LogicalPlan, input: LogicalPlan, built: PhysicalPlan): readonly PlanColumn[] {
  return [...built.columns, ...plan.columns.slice(input.columns.length)];
}

/** Window functions read their input sorted by partition, then by the window's order. */
function buildWindowInput(plan: WindowPlan, context: BuildContext): PhysicalPlan {
  const child = buildPhysical(plan.child, context);
  const wanted = [...plan.partitionBy.map((expression) => ({ expression, descending: false })), ...plan.orderBy];
  return wanted.length === 0 ? child : addSort(child, wanted, context);
}

function addSort(child: PhysicalPlan, order: readonly SortItem[], context: BuildContext): PhysicalPlan {
  const items = new ColumnResolver(child.columns, context.outer).order(order);
  return { kind: 'sort', columns: child.columns, estimatedRows: child.estimatedRows, child, items };
}

function ctePlan(definition: CteDefinition, context: BuildContext): PhysicalPlan | undefined {
  if (definition.plan === undefined) return undefined;
  const known = context.ctes.get(definition);
  if (known !== undefined) return known;
  const needed = definition.neededRows === undefined ? [] : [definition.neededRows];
  const built = buildPhysical(optimize(select(definition.plan, needed), context.optimizer), context);
  context.ctes.set(definition, built);
  return built;
}

/* ------------------------------------------------------------------ order */

function buildSort(plan: Sort, context: BuildContext): PhysicalPlan {
  const ordered = chooseOrderedPlan(plan.child, plan.items, undefined);
  return ordered?.build(context, buildPhysical) ?? addSort(buildPhysical(plan.child, context), plan.items, context);
}

/** An index merge collects all its keys first, so a scan may find a few rows sooner, unless it would lock its way there. */
function isAlreadyStreaming(plan: LogicalPlan): boolean {
  const source = isPipeline(plan) ? firstSource(plan) : undefined;
  return source !== undefined && (source.lock !== undefined || choosePath(source).merged === undefined);
}

function buildLimit(plan: Limit, context: BuildContext): PhysicalPlan {
  const resolver = new ColumnResolver([], context.outer);
  const count = resolver.expression(plan.count);
  const offset = plan.offset === undefined ? undefined : resolver.expression(plan.offset);
  const estimatedRows = Math.round(estimateRows(plan));
  const skipsRows = offset !== undefined || plan.found === 'all';
  const consumedRows = skipsRows ? (rowGoalOf(plan) ?? estimateRows(plan.child)) : undefined;
  const limit = { estimatedRows, consumedRows, count, offset, found: plan.found };
  const [rows, order] = plan.child.kind === 'sort' ? [plan.child.child, plan.child.items] : [plan.child, []];
  const search = planNearestNeighborSearch(rows, order, () => rowGoalOf(plan), context);
  if (search !== undefined) {
    const child = buildPhysical(search.rows, context);
    const items = new ColumnResolver(child.columns, context.outer).order(order);
    return { kind: 'top-n', columns: child.columns, child, items, nearest: search.nearest, ...limit };
  }
  const ordered =
    order.length > 0 || !isAlreadyStreaming(rows) ? chooseOrderedPlan(rows, order, rowGoalOf(plan)) : undefined;
  const takesFirst = order.length > 0 && plan.offset === undefined && plan.found !== 'all';
  const child =
    ordered?.build(context, buildPhysical) ??
    buildPhysical(takesFirst ? pushLimitIntoUnion(rows, order, plan.count) : rows, context);
  if (ordered !== undefined || order.length === 0) return { kind: 'limit', columns: child.columns, child, ...limit };
  const items = new ColumnResolver(child.columns, context.outer).order(order);
  return { kind: 'top-n', columns: child.columns, child, items, ...limit };
}
