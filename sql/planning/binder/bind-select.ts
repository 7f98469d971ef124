/**
 * Binds one SELECT query block. The stages follow MySQL's order: FROM, WHERE, grouping, HAVING, windows, QUALIFY, select
 * list, DISTINCT, ORDER BY, LIMIT. All expressions are bound before the aggregation is built, because the aggregates in them
 * determine its output.
 */

import { flatMap, mapInSteps, type Steps } from '../../../base/index.ts';
import { type Expression, sqlErrors } from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import { ExpressionIndex } from '../plan/expression-index.ts';
import {
  bareColumnUids,
  columnOf,
  columnUids,
  conjuncts,
  type ExpressionMap,
  readsAnyColumn,
  rewrite,
} from '../plan/expressions.ts';
import type { LogicalPlan, SortItem, WindowPlan } from '../plan/logical-plan.ts';
import { applyPending, callColumn, keepColumns, type PendingApply, select } from '../plan/plan-builders.ts';
import { expressionsOf, mapWindow } from '../plan/plan-walk.ts';
import { bindSortItem } from './bind-aggregate.ts';
import type { BindContext } from './bind-context.ts';
import { ExpressionBinder, type ExpressionBinderOptions } from './bind-expression.ts';
import { bindFrom } from './bind-from.ts';
import { checkNamedWindows, checkWindowCount } from './bind-window.ts';
import type { AggregateCollector, BoundQuery, QueryBlock, WindowCollector } from './block.ts';
import {
  type BlockExpressions,
  columnIdsUsedBy,
  type PlanWithPendingApplies,
  partitionApplies,
  type SelectItem,
  type SortRequest,
  splitApplies,
} from './block-expressions.ts';
import { orderSensitiveApplies } from './evaluation-order.ts';
import { outputColumnIds, readsInBranch, withSubqueryOperands } from './evaluation-steps.ts';
import { finishSelect } from './finish-select.ts';
import { planGroupBy } from './grouping.ts';
import { selectListMode } from './literal-mode.ts';
import { applyHints } from './optimizer-hints.ts';
import type { ColumnOrigin } from './scope.ts';
import { whereConditions } from './where-conditions.ts';

/** Higher than the limit for tables, because a query may select a column many times. */
const MAX_RESULT_COLUMNS = 65_536;

/** ORDER BY, LIMIT and locking of the query expression around the block. */
export type TrailingClauses = Pick<ast.QueryExpression, 'orderBy' | 'limit' | 'locking'>;

/** The subqueries found in a block's expressions, grouped by the stage that computes them. */
type SubqueriesByStage = Record<'where' | 'group' | 'select' | 'having', PendingApply[]>;

export function* bindSelect(
  context: BindContext,
  block: QueryBlock,
  node: ast.Select,
  tail: TrailingClauses,
): Steps<BoundQuery> {
  context.expansion.query();
  const bound = yield* bindFrom(context, block, node.from, tail.locking);
  const { scope } = bound;
  let plan = applyHints(bound.plan, node, context);
  block.scope = scope;
  const { leadingSelect } = context;
  if (node.calcFoundRows && leadingSelect !== undefined && leadingSelect !== node) {
    throw sqlErrors.cantUseOptionHere('SQL_CALC_FOUND_ROWS');
  }
  const stages: SubqueriesByStage = { where: [], group: [], select: [], having: [] };
  const aggregates: AggregateCollector = { calls: [], shared: new ExpressionIndex(), applies: [] };
  const windows = newWindowCollector(node);
  const base: ExpressionBinderOptions = { context, block, clause: 'field list', applies: stages.select };

  if (node.where !== undefined) {
    const binder = new ExpressionBinder({ ...base, clause: 'where clause', applies: stages.where });
    yield* binder.bindAhead(node.where);
    const conditions = whereConditions(binder.bind(node.where), block);
    plan = select(applyPending(plan, stages.where), conditions);
  }

  const clauses = { ...base, aggregates, windows };
  const literals = selectListMode(node, tail.orderBy);
  const items = yield* bindSelectList(block, node.items, new ExpressionBinder({ ...clauses, literals }));
  const groupBy =
    node.groupBy === undefined
      ? []
      : yield* bindGroupBy(context, node.groupBy, items, { ...clauses, applies: stages.group });
  if (node.windows.length > 0) checkNamedWindows(windows);
  const having =
    node.having === undefined
      ? []
      : yield* bindHaving(node.having, items, groupBy, { ...clauses, clause: 'having clause', applies: stages.having });
  const qualify = bindQualify(node, { ...clauses, applies: stages.having });
  const isAggregated = node.groupBy !== undefined || aggregates.calls.length > 0;
  block.isUngrouped = !isAggregated && !node.distinct;
  const requests =
    tail.orderBy.length === 0
      ? []
      : yield* bindOrderBy(tail.orderBy, items, { ...clauses, clause: 'order clause' }, isAggregated);

  if (!context.expansion.isSmall) yield;
  const anyValues = new Set(flatMap(requests, ({ item }) => argumentsOfAnyValue(item.expression)));
  let stage: BlockExpressions = {
    items,
    having,
    qualify,
    // The result is a single row, so ORDER BY is dropped.
    sorts: isAggregated && node.groupBy === undefined ? [] : requests,
    windows,
    applies: [...stages.select, ...stages.having],
  };
  if (isAggregated) {
    const inGroups = [...stages.group, ...aggregates.applies];
    const [before, after] = splitApplies(stage.applies, columnIdsUsedBy(groupBy, inGroups));
    stage = { ...stage, applies: after };
    const child = applyPending(plan, [...before, ...inGroups]);
    const grouping = planGroupBy({
      context,
      node,
      child,
      groupBy,
      aggregates: aggregates.calls,
      scope,
      stage,
      outerColumns: block.correlated,
    });
    plan = grouping.plan;
    stage = { ...rewriteBlockExpressions(stage, grouping.rewrite), applies: grouping.applies };
  } else {
    stage = rewriteBlockExpressions(stage, rewriteForUngroupedQuery);
  }
  const filtered = addFilter(context, { plan, applies: stage.applies }, stage.having);
  const windowed = addWindows(context, filtered.plan, stage.windows, filtered.applies);
  const distinct = node.distinct && !isDistinctByGroups(node, items, groupBy);
  const isKept = block.isBranch === true || node.distinct || node.groupBy !== undefined || windows.windows.length > 0;
  const end = { context, scope, stage, distinct, isKept, anyValues, limit: tail.limit, aggregates: aggregates.calls };
  const query = { ...finishSelect(end, addFilter(context, windowed, stage.qualify)), from: scope };
  const { indexed } = scope;
  if (indexed.length === 0 || isAggregated || node.distinct) return query;
  const columns = items.map(({ expression }) =>
    expression.kind === 'column' ? scope.withUid(expression.index) : undefined,
  );
  return { ...query, passed: { indexed, columns } };
}

function newWindowCollector(node: ast.Select): WindowCollector {
  checkWindowCount(node.windows.length);
  const named = new Map<string, ast.WindowSpecification>();
  for (const { name, specification } of node.windows) {
    if (named.has(name.name.toLowerCase())) throw sqlErrors.windowDuplicateName(name.name);
    named.set(name.name.toLowerCase(), specification);
  }
  return { windows: [], named };
}

/** Returns whether DISTINCT is redundant because every GROUP BY expression is selected. */
function isDistinctByGroups(node: ast.Select, items: readonly SelectItem[], groupBy: readonly Expression[]): boolean {
  if (node.groupBy === undefined || node.groupBy.rollup || node.groupBy.sets !== undefined) return false;
  const selected = ExpressionIndex.of(items, (item) => item.expression);
  return groupBy.every((group) => selected.find([group]) !== undefined);
}

/* ------------------------------------------------------------------ select list */

const ITEMS_PER_STEP = 16;

export function* bindSelectList(
  block: QueryBlock,
  list: readonly ast.SelectItem[],
  binder: ExpressionBinder,
): Steps<readonly SelectItem[]> {
  const items: SelectItem[] = [];
  for (const [i, item] of list.entries()) {
    block.aliases.setUnboundItems(list, i);
    if (item.kind === 'expression') yield* binder.bindAhead(item.expression);
    const bound = item.kind === 'wildcard' ? expandWildcard(binder, item) : [bindSelectItem(block, item, binder)];
    const isComputed = item.kind === 'expression' && item.expression.kind !== 'column';
    for (const { name, expression } of bound) block.aliases.add(name, expression, isComputed);
    if (items.length + bound.length > MAX_RESULT_COLUMNS) throw sqlErrors.tooManyFields();
    items.push(...bound);
    if (i % ITEMS_PER_STEP === ITEMS_PER_STEP - 1) yield;
  }
  block.aliases.setUnboundItems([], 0);
  // Only tables created by earlier versions can lack a visible column. A client would read zero columns as "no result
  // set".
  if (items.length === 0) throw sqlErrors.noTablesUsed();
  return items;
}

function expandWildcard(binder: ExpressionBinder, item: ast.SelectWildcard): SelectItem[] {
  const { context, block } = binder;
  if (block.scope.relations.length === 0) throw sqlErrors.noTablesUsed();
  const columns = block.scope.expand(item.schema?.name, item.table?.name);
  if (columns === undefined) throw sqlErrors.badTable(item.table?.name ?? '');
  for (const column of columns) context.requireColumnAccess(column, 'SELECT', true);
  return columns.map((column) => ({
    expression: columnOf(column),
    name: column.name,
    table: column.relation.alias,
    origin: column.origin,
  }));
}

const MAX_IMPLIED_NAME_BYTES = 255;

/** Returns the name of an unaliased result column: the expression's SQL text, truncated to the maximum name length. */
function implicitColumnName(text: string): string {
  if (text.length * 3 <= MAX_IMPLIED_NAME_BYTES) return text;
  const bytes = Buffer.from(text.slice(0, MAX_IMPLIED_NAME_BYTES + 1), 'utf8');
  let end = Math.min(bytes.length, MAX_IMPLIED_NAME_BYTES);
  while (end < bytes.length && ((bytes[end] as number) & 0xc0) === 0x80) end--;
  return bytes.toString('utf8', 0, end);
}

/** The information_schema tables that are not implemented as views in MySQL. */
const NON_VIEW_SYSTEM_TABLES =
  /^(innodb_(?!datafiles|fields|foreign_cols|tablespaces_brief).*|role_.*_grants|(applicable|enabled)_roles|(column|schema|table|user)_privileges|collations|engines|optimizer_trace|plugins|processlist|profiling)$/i;

/**
 * Columns of information_schema views keep their own spelling in the result, regardless of how the query spells them.
 */
function keepsDeclaredSpelling(origin: ColumnOrigin | undefined): boolean {
  return origin?.database.toLowerCase() === 'information_schema' && !NON_VIEW_SYSTEM_TABLES.test(origin.table);
}

function bindSelectItem(block: QueryBlock, item: ast.SelectExpression, binder: ExpressionBinder): SelectItem {
  // Without an alias, the text of an expression is its name.
  if (item.alias === undefined && item.expression.kind !== 'column') binder.context.pinLiterals(item.expression);
  const expression = binder.bind(item.expression);
  if (item.alias !== undefined && item.alias.name !== item.name) {
    const { errno, message } = sqlErrors.removedSpaces(item.alias.name, item.name);
    binder.context.warnings.push({ level: 'Warning', errno, message });
  }
  if (item.expression.kind !== 'column') {
    const name = item.alias === undefined ? implicitColumnName(item.name) : item.name;
    const { expression: node } = item;
    const isExtreme = node.kind === 'aggregate' && (node.name === 'min' || node.name === 'max');
    const isVariable = item.expression.kind === 'parameter' && item.expression.isVariable === true;
    return { expression, name, table: '', origin: undefined, isExtreme, isVariable };
  }
  const source = block.scope.find(item.expression, 'field list');
  const isNamed = source !== undefined && item.alias === undefined && keepsDeclaredSpelling(source.origin);
  return {
    expression,
    name: isNamed ? source.name : item.name,
    table: source?.relation.alias ?? '',
    origin: source?.origin,
  };
}

/* ------------------------------------------------------------------ GROUP BY, HAVING, ORDER BY */

function ordinalOf(expression: ast.Expression): number | undefined {
  return expression.kind === 'integer' ? Number(expression.value) : undefined;
}

function unknownOrdinal(ordinal: ast.Expression, clause: string): Error {
  return sqlErrors.badField(ordinal.kind === 'integer' ? String(ordinal.value) : '', clause);
}

function* bindGroupBy(
  context: BindContext,
  node: ast.GroupBy,
  items: readonly SelectItem[],
  options: ExpressionBinderOptions & { readonly aggregates: AggregateCollector; readonly windows: WindowCollector },
): Steps<readonly Expression[]> {
  const clause = 'group statement';
  const collectors = { aggregates: undefined, windows: undefined };
  const binder = new ExpressionBinder({ ...options, ...collectors, clause, aliases: 'fallback', literals: 'constant' });
  const later = new Set([
    ...options.aggregates.calls.map((call) => call.uid),
    ...flatMap(options.windows.windows, (window) => window.calls.map((call) => call.uid)),
  ]);
  return yield* mapInSteps(node.items, ({ expression }) => {
    const ordinal = ordinalOf(expression);
    const bound =
      ordinal === undefined
        ? (resolveAmbiguousColumn(options.block, expression) ?? binder.bind(expression))
        : items[ordinal - 1]?.expression;
    if (bound === undefined) throw unknownOrdinal(expression, clause);
    if (readsAnyColumn(bound, later)) throw sqlErrors.wrongGroupField(groupByItemName(expression, items));
    if (expression.kind === 'column' && expression.table === undefined) {
      options.block.aliases.warnIfAmbiguous(bound, expression.name.name, clause, context.warnings);
    }
    context.strings.requireExact(bound, bound.type.collation);
    return bound;
  });
}

/** Resolves a GROUP BY column name that is ambiguous in FROM to the column in the select list. */
function resolveAmbiguousColumn({ scope, aliases }: QueryBlock, expression: ast.Expression): Expression | undefined {
  if (expression.kind !== 'column' || expression.table !== undefined) return undefined;
  const { name } = expression.name;
  return scope.isAmbiguous(name) ? aliases.find(name, 'group statement') : undefined;
}

function groupByItemName(expression: ast.Expression, items: readonly SelectItem[]): string {
  if (expression.kind === 'column') return expression.name.name;
  return items[(ordinalOf(expression) ?? 0) - 1]?.name ?? '';
}

function* bindHaving(
  condition: ast.Expression,
  items: readonly SelectItem[],
  groupBy: readonly Expression[],
  options: ExpressionBinderOptions,
): Steps<readonly Expression[]> {
  const { scope } = options.block;
  const having = {
    grouped: scope.restrictedTo(bareColumnUids(groupBy)),
    selected: scope.restrictedTo(bareColumnUids(items.map((item) => item.expression))),
  };
  const binder = new ExpressionBinder({ ...options, having });
  yield* binder.bindAhead(condition);
  return conjuncts(binder.bind(condition));
}

/** Throws 1221 if neither the select list nor the condition has a window function. */
function bindQualify(node: ast.Select, options: ExpressionBinderOptions): readonly Expression[] {
  if (node.qualify === undefined) return [];
  const binder = new ExpressionBinder({
    ...options,
    clause: 'qualify clause',
    aliases: 'fallback',
    literals: 'constant',
  });
  const condition = binder.bind(node.qualify);
  if (options.windows?.windows.length === 0) throw sqlErrors.wrongUsage('QUALIFY', 'a query without window functions');
  return conjuncts(condition);
}

function* bindOrderBy(
  orderBy: readonly ast.OrderItem[],
  items: readonly SelectItem[],
  options: ExpressionBinderOptions,
  isAggregated: boolean,
): Steps<readonly SortRequest[]> {
  const binder = new ExpressionBinder({ ...options, aliases: 'fallback', literals: 'constant' });
  const aliasBinder = new ExpressionBinder({ ...options, aliases: 'first', literals: 'constant' });
  let positions: ExpressionIndex<number> | undefined;
  return yield* mapInSteps(orderBy, (node, i): SortRequest => {
    const ordinal = ordinalOf(node.expression);
    if (ordinal !== undefined) {
      const item = items[ordinal - 1];
      if (item === undefined) throw unknownOrdinal(node.expression, 'order clause');
      return { item: { expression: item.expression, descending: node.descending }, position: ordinal - 1 };
    }
    const isName = node.expression.kind === 'column';
    const item = bindSortItem(isName ? aliasBinder : binder, node);
    const makesGroups = !isAggregated && (options.aggregates?.calls.length ?? 0) > 0;
    if (makesGroups) throw sqlErrors.aggregateOrderNonAggQuery(i + 1);
    positions ??= ExpressionIndex.of(items.keys(), (at) => (items[at] as SelectItem).expression);
    return { item, position: positions.find([item.expression]) };
  });
}

/* ------------------------------------------------------------------ after grouping */

/** Returns the columns that appear in the arguments of ANY_VALUE(). */
function argumentsOfAnyValue(expression: Expression): readonly number[] {
  if (expression.kind !== 'call') return [];
  return expression.name === 'any_value' ? [...columnUids(expression)] : flatMap(expression.args, argumentsOfAnyValue);
}

/** Rewrites an expression of an ungrouped query: ANY_VALUE(x) becomes x, and GROUPING throws 1111. */
function rewriteForUngroupedQuery(expression: Expression): Expression {
  return rewrite(expression, (node) => {
    if (node.kind !== 'call') return undefined;
    if (node.name === 'grouping') throw sqlErrors.invalidGroupFuncUse();
    return node.name === 'any_value' ? rewriteForUngroupedQuery(node.args[0] as Expression) : undefined;
  });
}

function rewriteBlockExpressions(stage: BlockExpressions, over: ExpressionMap): BlockExpressions {
  const sortItem = ({ expression, descending }: SortItem): SortItem => ({ expression: over(expression), descending });
  return {
    items: stage.items.map((item) => ({ ...item, expression: over(item.expression) })),
    having: stage.having.map(over),
    qualify: stage.qualify.map(over),
    sorts: stage.sorts.map(({ item, position }) => ({ item: sortItem(item), position })),
    windows: { ...stage.windows, windows: stage.windows.windows.map((window) => mapWindow(window, over)) },
    applies: stage.applies,
  };
}

/** Returns the plan with the conditions of HAVING or QUALIFY, and the subqueries that are still to be applied. */
function addFilter(
  context: BindContext,
  rows: PlanWithPendingApplies,
  conditions: readonly Expression[],
): PlanWithPendingApplies {
  if (conditions.length === 0) return rows;
  const { plan: child, applies } = rows;
  const [used, others] = splitApplies(applies, columnIdsUsedBy(conditions, []));
  const plan = select(applyPending(child, used), conditions);
  const placed = outputColumnIds(orderSensitiveApplies(context, used, conditions).keys());
  if (!withSubqueryOperands(conditions, used).some((condition) => readsInBranch(condition, placed)))
    return { plan, applies: others };
  // A row can pass without a result for an aliased subquery, so the select list runs that again.
  return { plan: keepColumns(plan, child.columns), applies };
}

/** Adds each window above the subqueries that its expressions read. */
function addWindows(
  context: BindContext,
  child: LogicalPlan,
  { windows }: WindowCollector,
  applies: readonly PendingApply[],
): PlanWithPendingApplies {
  if (windows.length === 0) return { plan: child, applies };
  const placed = orderSensitiveApplies(context, applies, []);
  const computed = new Set(windows.flatMap(({ calls }) => calls.map(({ uid }) => uid)));
  const [early, others] = partitionApplies(applies, (pending) => placed.has(pending), computed);
  let plan = applyPending(child, early);
  let pending = others;
  for (const window of windows) {
    const node: WindowPlan = { kind: 'window', child: plan, columns: [], ...window };
    const [used, rest] = splitApplies(pending, columnIdsUsedBy(expressionsOf(node), []));
    const input = applyPending(plan, used);
    plan = { ...node, child: input, columns: [...input.columns, ...window.calls.map(callColumn)] };
    pending = rest;
  }
  return { plan, applies: pending };
}
