/**
 * Builds the last stages of a query block: select list, DISTINCT, ORDER BY and LIMIT. As in MySQL, expressions with
 * side effects (variables, SLEEP, stored functions) are evaluated only for the returned rows and in their order, unless the order depends
 * on them.
 */

import {
  coercibilityOf,
  type Expression,
  padToCommonScale,
  roundedToDeclaredScale,
  sqlErrors,
} from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import { ExpressionIndex } from '../plan/expression-index.ts';
import {
  columnOf,
  columnUids,
  isVolatile,
  readsAnyColumn,
  rewrite,
  sameExpression,
  uidsOf,
} from '../plan/expressions.ts';
import type { AggregateCall, LogicalPlan, PlanColumn, SortItem } from '../plan/logical-plan.ts';
import { aggregation, applyPending, keepColumns, type PendingApply, project, sort } from '../plan/plan-builders.ts';
import { sortKeys } from '../plan/plan-walk.ts';
import type { BindContext } from './bind-context.ts';
import { bindLimit } from './bind-limit.ts';
import type { BoundQuery, OutputColumn } from './block.ts';
import {
  type BlockExpressions,
  columnIdsUsedBy,
  columnsOfApply,
  type PlanWithPendingApplies,
  partitionApplies,
  type SelectItem,
  splitApplies,
} from './block-expressions.ts';
import { orderSensitiveApplies } from './evaluation-order.ts';
import { outputColumnIds, readsInBranch, withSubqueryOperands } from './evaluation-steps.ts';
import { anyValueCalls, qualifiedName } from './grouping.ts';
import type { FromScope } from './scope.ts';
import { needsSequentialEvaluation } from './subquery-effects.ts';

export interface SelectTail {
  readonly context: BindContext;
  readonly scope: FromScope;
  readonly stage: BlockExpressions;
  readonly distinct: boolean;
  /** Whether MySQL would materialize the rows in a temporary table before returning them. */
  readonly isKept: boolean;
  /** The columns that ORDER BY wraps in ANY_VALUE(). */
  readonly anyValues: ReadonlySet<number>;
  readonly limit: ast.Limit | undefined;
  readonly aggregates: readonly AggregateCall[];
}

export function finishSelect(end: SelectTail, rows: PlanWithPendingApplies): BoundQuery {
  const child = applyPending(rows.plan, rows.applies);
  const own = uidsOf(child.columns);
  const visible = end.stage.items.map(({ expression, name }) =>
    outputColumn(end, own, withMaterializedRounding(end, expression), name),
  );
  const output = end.stage.items.map(
    ({ expression, name, table, origin, isExtreme, isVariable }, i): OutputColumn => ({
      column: visible[i] as PlanColumn,
      name,
      table,
      origin,
      isExtreme,
      meantAs: expression.kind === 'constant' ? expression.meantAs : undefined,
      isVariable,
    }),
  );
  if (end.distinct) return { plan: distinctRows(end, child, visible), output };
  const plan = projectAfterSortAndLimit(end, rows, visible) ?? projectBeforeSortAndLimit(end, child, visible);
  return { plan, output };
}

/** A plain column of the block keeps its uid. Anything else, including an outer column, gets a new one. */
function outputColumn(end: SelectTail, own: ReadonlySet<number>, expression: Expression, name: string): PlanColumn {
  const { type } = expression;
  const coercibility = coercibilityOf(expression);
  if (expression.kind === 'column' && own.has(expression.index))
    return { uid: expression.index, type, name: expression.name, coercibility };
  const column = { uid: end.context.nextUid(), type, name, coercibility };
  end.context.strings.addSources(columnOf(column), [expression]);
  return column;
}

/** DISTINCT and window functions make MySQL store the select list in a temporary table, which rounds quotients. */
function withMaterializedRounding({ distinct, stage: { windows } }: SelectTail, expression: Expression): Expression {
  return distinct || windows.windows.length > 0 ? roundedToDeclaredScale(expression) : expression;
}

function selectListExpressions(end: SelectTail): Expression[] {
  return end.stage.items.map(({ expression }) =>
    withMaterializedRounding(end, end.isKept ? padToCommonScale(expression) : expression),
  );
}

function applyLimit(end: SelectTail, plan: LogicalPlan): LogicalPlan {
  return bindLimit(end.context, plan, end.limit);
}

/** Evaluates the select list after ORDER BY and LIMIT. Returns undefined if that is impossible or makes no difference. */
function projectAfterSortAndLimit(
  end: SelectTail,
  rows: PlanWithPendingApplies,
  visible: readonly PlanColumn[],
): LogicalPlan | undefined {
  const { items, sorts, windows } = end.stage;
  const order = sorts.map(({ item }) => item);
  const keys = sortKeys(order);
  const values = items.map(({ expression }) => expression);
  if (keys.some(isVolatile)) return undefined;
  const isVolatileList = windows.windows.length === 0 && values.some(isVolatile);
  if (!isVolatileList && (rows.applies.length === 0 || (keys.length === 0 && end.limit === undefined)))
    return undefined;
  const [forKeys, others] = splitApplies(rows.applies, columnIdsUsedBy(keys, []));
  const placed = orderSensitiveApplies(end.context, rows.applies, [...values, ...keys]);
  const ofKeys = outputColumnIds(forKeys.filter((pending) => placed.has(pending)));
  const isShared = [...columnIdsUsedBy(values, others)].some((uid) => ofKeys.has(uid));
  if (isShared && withSubqueryOperands(keys, forKeys).some((key) => readsInBranch(key, ofKeys))) return undefined;
  const hasEffects = others.some((pending) => needsSequentialEvaluation(placed.get(pending) ?? 'none'));
  const maySkipErrors = end.limit !== undefined && others.some((pending) => placed.has(pending));
  if (!isVolatileList && !hasEffects && !maySkipErrors) return undefined;

  // Subqueries without effects run before the sort, where they may become joins, unless LIMIT leaves only a few rows.
  const isFew = (pending: PendingApply): boolean => end.limit !== undefined && pending.mode.kind !== 'quantified';
  const [early, late] = partitionApplies(others, (pending) => placed.has(pending) || isFew(pending));
  const isEarly = new Set([...forKeys, ...early]);
  const beforeSort = rows.applies.filter((pending) => isEarly.has(pending));
  const sorted = sort(applyPending(rows.plan, beforeSort), order);
  return project(applyPending(applyLimit(end, sorted), late), visible, selectListExpressions(end));
}

function projectBeforeSortAndLimit(end: SelectTail, child: LogicalPlan, visible: readonly PlanColumn[]): LogicalPlan {
  const own = uidsOf(child.columns);
  const hidden: PlanColumn[] = [];
  const expressions = selectListExpressions(end);
  const sortItems = end.stage.sorts.map(({ item, position }): SortItem => {
    const known = position === undefined ? undefined : visible[position];
    if (known !== undefined) return { expression: columnOf(known), descending: item.descending };
    const column = outputColumn(end, own, item.expression, 'order');
    hidden.push(column);
    expressions.push(item.expression);
    return { expression: columnOf(column), descending: item.descending };
  });
  const plan = applyLimit(end, sort(project(child, [...visible, ...hidden], expressions), sortItems));
  return hidden.length > 0 ? keepColumns(plan, visible) : plan;
}

/* ------------------------------------------------------------------ DISTINCT */

/**
 * Builds DISTINCT with ORDER BY. Without ONLY_FULL_GROUP_BY, an unselected sort column takes its value from the first
 * of the duplicate rows.
 */
function distinctRows(end: SelectTail, child: LogicalPlan, visible: readonly PlanColumn[]): LogicalPlan {
  let selected: ExpressionIndex<number> | undefined;
  const expressionAt = (at: number): Expression => (end.stage.items[at] as SelectItem).expression;
  const own = uidsOf(child.columns);
  const known = uidsOf(visible);
  const others = new Map<number, PlanColumn>();
  const sortItems = end.stage.sorts.map(({ item, position }, i): SortItem => {
    const found = position === undefined ? undefined : visible[position];
    if (found !== undefined) return { expression: columnOf(found), descending: item.descending };
    const expression = rewrite(item.expression, (node) => {
      selected ??= ExpressionIndex.of(end.stage.items.keys(), expressionAt);
      const at = selected.find([node], (candidate) => isSelected(end, expressionAt(candidate), node));
      if (at !== undefined) return columnOf(visible[at] as PlanColumn);
      if (node.kind === 'column' && known.has(node.index)) checkDistinctOrderBy(end, known, node.index, i + 1);
      return undefined;
    });
    for (const uid of columnUids(expression)) {
      if (known.has(uid) || !own.has(uid)) continue;
      checkDistinctOrderBy(end, known, uid, i + 1);
      others.set(uid, child.columns.find((column) => column.uid === uid) as PlanColumn);
    }
    return { expression, descending: item.descending };
  });
  const hidden = [...others.values()];
  const rows = project(child, [...visible, ...hidden], [...selectListExpressions(end), ...hidden.map(columnOf)]);
  if (hidden.length === 0) return applyLimit(end, sort({ kind: 'distinct', child: rows, columns: visible }, sortItems));
  const firstRows = aggregation(rows, visible.map(columnOf), visible, anyValueCalls(end.context, hidden));
  return keepColumns(applyLimit(end, sort({ ...firstRows, columns: rows.columns }, sortItems)), visible);
}

/**
 * Returns whether `node` counts as selected. Under ONLY_FULL_GROUP_BY only columns and aliases do, not a repeated
 * expression.
 */
function isSelected({ context, aggregates }: SelectTail, selected: Expression, node: Expression): boolean {
  if (selected === node) return true;
  const isColumn = node.kind === 'column' && !aggregates.some(({ uid }) => uid === node.index);
  return (isColumn || !context.environment.sqlMode.onlyFullGroupBy) && sameExpression(selected, node);
}

/** Throws 3065 or 3066 if ORDER BY uses an unselected value, which may differ between rows that DISTINCT merges. */
function checkDistinctOrderBy(end: SelectTail, selected: ReadonlySet<number>, uid: number, position: number): void {
  const { context, scope, aggregates, anyValues } = end;
  if (!context.environment.sqlMode.onlyFullGroupBy || anyValues.has(uid)) return;
  const args = aggregates.find((call) => call.uid === uid)?.descriptor.args;
  const own = uidsOf(scope.columns);
  const isOfOuter = args !== undefined && args.length > 0 && !args.some((arg) => readsAnyColumn(arg, own));
  if (isOfOuter) return;
  if (args !== undefined) throw sqlErrors.aggregateInOrderNotSelect(position, 'DISTINCT');
  const apply = end.stage.applies.find((candidate) => candidate.output.some((column) => column.uid === uid));
  for (const used of apply === undefined ? [uid] : columnsOfApply(apply)) {
    if (selected.has(used) || !own.has(used)) continue;
    throw sqlErrors.fieldInOrderNotSelect(position, qualifiedName(scope, used), 'DISTINCT');
  }
}
