/** Converts a logical plan to a physical plan, bottom-up. A Sort is eliminated if an index provides its order. */

import { pushAll, runToCompletion, type Steps } from '../../../base/index.ts';
import { jsonEqualityKey } from '../../../engine/index.ts';
import {
  type CteDefinition,
  childrenOf,
  type DataSource,
  type Limit,
  type LogicalPlan,
  type PlanColumn,
  type Sort,
  type SortItem,
  type WindowPlan,
} from '../plan/logical-plan.ts';
import type { PhysicalPlan } from '../plan/physical-plan.ts';
import { select } from '../plan/plan-builders.ts';
import { addedColumns, firstSource, isPipeline, mapOwnExpressions } from '../plan/plan-walk.ts';
import { estimateRows, rowGoalOf } from './cardinality.ts';
import { estimateAhead } from './cost.ts';
import { limitBeforeJoins, sortBeforeJoins } from './late-joins.ts';
import { minMaxRowsPlan } from './min-max.ts';
import { withQueryRowFirst } from './nearest-join.ts';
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
  switch (plan.kind) {
    case 'data-source':
      return buildAccessPath(plan, context.given?.get(plan)?.path ?? choosePath(plan), context);
    case 'virtual-source':
      return { ...plan, kind: 'virtual-scan', estimatedRows };
    case 'values':
    case 'json-table':
    case 'stored-call':
    case 'text-search':
      return { ...resolveNode(plan, [], context), estimatedRows };
    case 'selection':
      return buildFilter(plan, buildPhysical(plan.child, context), context);
    case 'projection':
      return buildProjection(plan, buildPhysical(plan.child, context), context);
    case 'join':
      return buildJoin(plan, context);
    case 'apply':
      return buildApply(plan, buildPhysical(plan.left, context), context);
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
    case 'expand':
    case 'window': {
      const child = plan.kind === 'window' ? buildWindowInput(plan, context) : buildPhysical(plan.child, context);
      // The built input may have its columns in another order, because a join may have swapped its sides.
      const output = [...child.columns, ...addedColumns(plan, plan.child)];
      return { ...resolveNode(plan, child.columns, context), columns: output, estimatedRows, child };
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
    case 'set-operation':
      return { ...plan, estimatedRows, children: plan.children.map((child) => buildPhysical(child, context)) };
    case 'cte-reference':
      return { ...plan, kind: 'cte-scan', estimatedRows, plan: ctePlan(plan.definition, context) };
    case 'recursive-cte': {
      const seed = buildPhysical(plan.seed, context);
      return { ...plan, estimatedRows, seed, step: buildPhysical(plan.step, context) };
    }
  }
}

/** Returns the node with its own expressions resolved against the columns of its input. */
function resolveNode<Plan extends LogicalPlan>(plan: Plan, input: readonly PlanColumn[], context: BuildContext): Plan {
  return mapOwnExpressions(plan, new ColumnResolver(input, context.outer).expression) as Plan;
}

/** Window functions read their input sorted by partition, then by the window's order. */
function buildWindowInput(plan: WindowPlan, context: BuildContext): PhysicalPlan {
  const child = buildPhysical(plan.child, context);
  const partitionBy = plan.partitionBy.map((expression) => ({ expression, descending: false }));
  const wanted = [partitionBy, plan.orderBy].flatMap(keepingEqualRowsTogether);
  return wanted.length === 0 ? child : addSort(child, wanted, context);
}

/** A sort compares JSON arrays and objects only by their size, so it needs further keys to make equal ones adjacent. */
function keepingEqualRowsTogether(order: readonly SortItem[]): readonly SortItem[] {
  const documents = order.filter(({ expression }) => expression.type.class === 'json');
  return [
    ...order,
    ...documents.map(({ expression }) => ({ expression: jsonEqualityKey(expression), descending: false })),
  ];
}

function addSort(child: PhysicalPlan, order: readonly SortItem[], context: BuildContext): PhysicalPlan {
  const items = new ColumnResolver(child.columns, context.outer).order(order);
  return { kind: 'sort', columns: child.columns, estimatedRows: child.estimatedRows, child, items };
}

function ctePlan(definition: CteDefinition, context: BuildContext): PhysicalPlan | undefined {
  if (definition.plan === undefined) return undefined;
  const known = context.ctes.get(definition);
  if (known !== undefined) return known;
  const optimized =
    context.optimizedCtes.get(definition) ?? runToCompletion(optimizeCte(definition.plan, definition, context));
  const built = buildPhysical(optimized, context);
  context.ctes.set(definition, built);
  return built;
}

function optimizeCte(plan: LogicalPlan, { neededRows }: CteDefinition, context: BuildContext): Steps<LogicalPlan> {
  return optimize(select(plan, neededRows === undefined ? [] : [neededRows]), context.optimizer);
}

/**
 * Does in steps what building `optimized` would do at once: it optimizes the shared CTEs, and estimates all costs. A CTE
 * comes after a plan that reads it, which may restrict its rows.
 */
export function* prepareBuild(optimized: LogicalPlan, context: BuildContext): Steps<void> {
  yield* estimateAhead(optimized);
  // The list grows during the loop.
  const nodes = [optimized];
  for (const node of nodes) {
    pushAll(nodes, childrenOf(node));
    const definition = node.kind === 'cte-reference' ? node.definition : undefined;
    if (definition?.plan === undefined || context.optimizedCtes.has(definition)) continue;
    const plan = yield* optimizeCte(definition.plan, definition, context);
    context.optimizedCtes.set(definition, plan);
    yield* estimateAhead(plan);
    nodes.push(plan);
  }
}

/* ------------------------------------------------------------------ order */

function buildSort(plan: Sort, context: BuildContext): PhysicalPlan {
  const ordered = chooseOrderedPlan(plan.child, plan.items, undefined);
  return ordered?.build(context) ?? addSort(buildPhysical(plan.child, context), plan.items, context);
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
  const lateral = withQueryRowFirst(plan, context);
  if (lateral !== undefined) return buildPhysical(lateral, context);
  const ordered =
    order.length > 0 || !isAlreadyStreaming(rows) ? chooseOrderedPlan(rows, order, rowGoalOf(plan)) : undefined;
  const takesFirst = order.length > 0 && plan.offset === undefined && plan.found !== 'all';
  const inOrder =
    ordered?.build(context) ?? (order.length > 0 ? sortBeforeJoins(rows, order, rowGoalOf(plan), context) : undefined);
  const child = inOrder ?? buildPhysical(takesFirst ? pushLimitIntoUnion(rows, order, plan.count) : rows, context);
  if (inOrder !== undefined || order.length === 0)
    return limitBeforeJoins({ kind: 'limit', columns: child.columns, child, ...limit }, context);
  const items = new ColumnResolver(child.columns, context.outer).order(order);
  return { kind: 'top-n', columns: child.columns, child, items, ...limit };
}
