/**
 * Binds GROUP BY: builds the block's Aggregation and rewrites later expressions to use its output. An ungrouped column
 * that is used afterwards becomes ANY_VALUE of the group, if ONLY_FULL_GROUP_BY allows it (`functional-dependency.ts`).
 */

import { flatMap } from '../../../base/index.ts';
import {
  type Datum,
  type Expression,
  type FieldType,
  fieldTypes,
  padToCommonScale,
  resolveAggregate,
  roundedToDeclaredScale,
  sqlErrors,
  withoutComputedScale,
} from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import { freshColumns } from '../optimizer/optimizer-context.ts';
import { positionOf } from '../plan/column-positions.ts';
import { ExpressionIndex } from '../plan/expression-index.ts';
import {
  columnOf,
  type ExpressionMap,
  forEachColumn,
  integerConstant,
  NULL_CONSTANT,
  rewrite,
  sameExpression,
  uidsOf,
} from '../plan/expressions.ts';
import { determinedColumns } from '../plan/functional-dependency.ts';
import type { AggregateCall, Aggregation, GroupingSetExpand, LogicalPlan, PlanColumn } from '../plan/logical-plan.ts';
import { aggregation, join, type PendingApply, project, sort } from '../plan/plan-builders.ts';
import { mapApplyMode, mapExpressions, sortKeys, windowExpressions } from '../plan/plan-walk.ts';
import type { BindContext } from './bind-context.ts';
import { type BlockExpressions, columnIdsUsedBy, columnsOfApply } from './block-expressions.ts';
import { roundGroupedArguments } from './materialization.ts';
import type { FromScope } from './scope.ts';

export interface Grouping {
  readonly plan: LogicalPlan;
  /** Rewrites an expression to use the aggregation's output. */
  readonly rewrite: ExpressionMap;
  /** The block's subqueries, rewritten in the same way. */
  readonly applies: readonly PendingApply[];
}

export interface GroupByPlanInput {
  readonly context: BindContext;
  readonly node: ast.Select;
  readonly child: LogicalPlan;
  readonly groupBy: readonly Expression[];
  readonly aggregates: readonly AggregateCall[];
  readonly scope: FromScope;
  readonly stage: BlockExpressions;
  /** The columns of enclosing queries that the block reads. Each has one value while the block runs. */
  readonly outerColumns: ReadonlySet<number>;
}

interface GroupByKey {
  readonly expression: Expression;
  /** The output column that later expressions reference. */
  readonly output: PlanColumn;
}

/** Returns whether the group at this position is absent from the grouping set of the row. */
type RolledUpTest = (group: number) => Expression;

export function planGroupBy(request: GroupByPlanInput): Grouping {
  const { rollup, sets } = request.node.groupBy ?? {};
  if (sets !== undefined) return groupBySets(request, sets);
  return rollup === true ? groupWithRollup(request) : groupWithoutRollup(request);
}

function groupWithoutRollup(request: GroupByPlanInput): Grouping {
  const { context, child } = request;
  const groups: GroupByKey[] = [];
  const own = uidsOf(child.columns);
  const known = new ExpressionIndex<GroupByKey>();
  for (const expression of request.groupBy) {
    if (known.find([expression]) !== undefined) continue;
    const group = { expression, output: groupColumn(context, own, expression) };
    groups.push(group);
    known.add([expression], group);
  }
  const { anyValues, ...rewritten } = rewriteOverGroups(request, groups, undefined);
  const aggregates = [...roundGroupedArguments(child, request.groupBy, request.aggregates), ...anyValues];
  const keys = groups.map((group) => roundedToDeclaredScale(padToCommonScale(group.expression)));
  const outputs = groups.map((group) => group.output);
  return { plan: aggregation(child, keys, outputs, aggregates), ...rewritten };
}

/** Prepares what is evaluated after grouping, and returns an ANY_VALUE call for each ungrouped column that it reads. */
function rewriteOverGroups(
  request: GroupByPlanInput,
  groups: readonly GroupByKey[],
  rolledUp: RolledUpTest | undefined,
): Omit<Grouping, 'plan'> & { readonly anyValues: readonly AggregateCall[] } {
  const rewriteOver = groupedExpressionRewriter(request.context, groups, rolledUp);
  const applies = rewriteSubqueriesOverGroups(request.stage.applies, groups);
  const used = columnIdsUsedBy(stageExpressions(request.stage).map(rewriteOver), applies);
  const loose = ungroupedColumns(request, groups, used);
  checkFullGroupBy(request, loose, applies, rewriteOver);
  return { rewrite: rewriteOver, applies, anyValues: anyValueCalls(request.context, loose) };
}

/** A grouped column keeps its uid, so that facts about it hold both below and above the aggregation. */
function groupColumn(context: BindContext, own: ReadonlySet<number>, expression: Expression): PlanColumn {
  const type = withoutComputedScale(expression.type);
  if (expression.kind === 'column' && own.has(expression.index))
    return { uid: expression.index, type, name: expression.name };
  return { uid: context.nextUid(), type, name: 'group' };
}

function groupedExpressionRewriter(
  context: BindContext,
  groups: readonly GroupByKey[],
  rolledUp: RolledUpTest | undefined,
): ExpressionMap {
  const index = ExpressionIndex.of(groups, (group) => group.expression);
  const replace = (node: Expression): Expression | undefined => {
    if (node.kind === 'call' && node.name === 'any_value') return node.args[0] && rewrite(node.args[0], replace);
    if (node.kind === 'call' && node.name === 'grouping') return groupingCall(context, groups, rolledUp, node.args);
    // Constants stay constants, except under ROLLUP, where a grouped constant is NULL in super-aggregate rows.
    if (rolledUp === undefined && (node.kind === 'constant' || node.kind === 'parameter')) return node;
    // A group referenced by alias or position is the identical node. Otherwise expressions are compared structurally.
    const group = index.find([node], (candidate) => candidate.expression === node) ?? index.find([node]);
    return group === undefined ? undefined : columnOf(group.output);
  };
  return (expression) => {
    const over = rewrite(expression, replace);
    return over === expression ? expression : propagateNullability(over);
  };
}

/** Recomputes nullability, because super-aggregate rows and empty groups have NULLs where the input has none. */
function propagateNullability(expression: Expression): Expression {
  if (expression.kind !== 'call') return expression;
  const args = expression.args.map(propagateNullability);
  const nullable = expression.type.nullable || args.some((arg) => arg.type.nullable);
  return { ...expression, args, type: nullable ? { ...expression.type, nullable } : expression.type };
}

/** Rewrites subqueries that reference a grouped expression through its alias. */
function rewriteSubqueriesOverGroups(
  applies: readonly PendingApply[],
  groups: readonly GroupByKey[],
): readonly PendingApply[] {
  const computed = groups.filter(({ expression }) => expression.kind === 'call');
  if (computed.length === 0) return applies;
  const index = ExpressionIndex.of(computed, (group) => group.expression);
  const over = (expression: Expression): Expression =>
    rewrite(expression, (node) => {
      const group = index.find([node]);
      return group === undefined ? undefined : columnOf(group.output);
    });
  return applies.map(({ mode, plan, output }) => ({
    mode: mapApplyMode(mode, over),
    plan: mapExpressions(plan, over),
    output,
  }));
}

/** Builds GROUPING(a, b): one bit per argument, set if the row is a super-aggregate over that argument. */
function groupingCall(
  context: BindContext,
  groups: readonly GroupByKey[],
  rolledUp: RolledUpTest | undefined,
  args: readonly Expression[],
): Expression {
  let bits: Expression = integerConstant(0);
  args.forEach((arg, i) => {
    const index = groups.findIndex((group) => sameExpression(group.expression, arg));
    if (arg.kind === 'constant' && arg.type.class === 'int') throw sqlErrors.wrongArguments('GROUPING function');
    if (index < 0) throw sqlErrors.fieldInGroupingNotGroupBy(i + 1);
    if (rolledUp === undefined) return;
    const bit = rolledUp(index);
    bits = i === 0 ? bit : context.call('+', [context.call('*', [bits, integerConstant(2)]), bit]);
  });
  return bits;
}

/** Columns used after grouping that are neither grouped nor aggregate results. */
function ungroupedColumns(request: GroupByPlanInput, groups: readonly GroupByKey[], used: Set<number>): PlanColumn[] {
  const known = new Set<number>([
    ...groups.map((group) => group.output.uid),
    ...flatMap(groups, ({ expression }) => (expression.kind === 'column' ? [expression.index] : [])),
    ...request.aggregates.map((call) => call.uid),
    ...flatMap(request.stage.applies, (apply) => apply.output.map((column) => column.uid)),
    ...flatMap(request.stage.windows.windows, (window) => window.calls.map((call) => call.uid)),
  ]);
  const available = new Map(request.child.columns.map((column) => [column.uid, column]));
  return flatMap(
    [...used].filter((uid) => !known.has(uid)),
    (uid) => available.get(uid) ?? [],
  );
}

function stageExpressions(stage: BlockExpressions): readonly Expression[] {
  return [
    ...stage.items.map((item) => item.expression),
    ...stage.having,
    ...stage.qualify,
    ...stage.sorts.map(({ item }) => item.expression),
    ...stage.windows.windows.flatMap(windowExpressions),
  ];
}

export function anyValueCalls(context: BindContext, columns: readonly PlanColumn[]): AggregateCall[] {
  return columns.map((column) => {
    const args = [columnOf(column)];
    return { uid: column.uid, descriptor: resolveAggregate('any_value', args, {}, context.resolveOptions) };
  });
}

/* ------------------------------------------------------------------ ONLY_FULL_GROUP_BY */

function checkFullGroupBy(
  request: GroupByPlanInput,
  loose: readonly PlanColumn[],
  applies: readonly PendingApply[],
  rewriteOver: ExpressionMap,
): void {
  if (loose.length === 0 || !request.context.environment.sqlMode.onlyFullGroupBy) return;
  const determined = determinedColumns(request.child, request.groupBy, request.outerColumns);
  const windowCalls = request.stage.windows.windows.flatMap(({ calls }) => calls);
  const checkColumn = (uid: number, position: number, where: string): void => {
    const call = windowCalls.find((candidate) => candidate.uid === uid);
    for (const arg of call?.descriptor.args ?? []) check(arg, position, where);
    const apply = applies.find(({ output }) => output.some((column) => column.uid === uid));
    if (apply !== undefined) for (const used of columnsOfApply(apply)) checkColumn(used, position, where);
    const isLoose = positionOf(loose, uid) >= 0;
    if (!isLoose || determined.has(uid)) return;
    const name = qualifiedName(request.scope, uid);
    if (request.node.groupBy === undefined) throw sqlErrors.mixOfGroupFuncAndFieldsV2(position, where, name);
    throw sqlErrors.wrongFieldWithGroupV2(position, where, name);
  };
  const check = (expression: Expression, position: number, where: string): void => {
    forEachColumn(rewriteOutsideAnyValue(expression, rewriteOver), ({ index }) => checkColumn(index, position, where));
  };
  const checkClause = (where: string, expressions: readonly Expression[]): void => {
    for (const [i, expression] of expressions.entries()) check(expression, i + 1, where);
  };
  const { items, having, qualify, sorts, windows } = request.stage;
  const selected = items.map((item) => item.expression);
  checkClause('SELECT list', selected);
  checkClause('HAVING clause', having);
  checkClause('QUALIFY clause', qualify);
  checkClause('ORDER BY clause', sortKeys(sorts.map(({ item }) => item)));
  for (const { name, partitionBy, orderBy } of windows.windows)
    checkClause(`PARTITION BY or ORDER BY clause of window '${name}'`, [...partitionBy, ...sortKeys(orderBy)]);
}

function rewriteOutsideAnyValue(expression: Expression, rewriteOver: ExpressionMap): Expression {
  const isAnyValue = (node: Expression): boolean => node.kind === 'call' && node.name === 'any_value';
  return rewriteOver(rewrite(expression, (node) => (isAnyValue(node) ? NULL_CONSTANT : undefined)));
}

export function qualifiedName(scope: FromScope, uid: number): string {
  const column = scope.withUid(uid);
  if (column === undefined) return '';
  const parts = [column.relation.database, column.relation.alias, column.name];
  return parts.filter((part) => part !== '').join('.');
}

/* ------------------------------------------------------------------ WITH ROLLUP and grouping sets */

interface GroupingSetExpansion extends Grouping {
  readonly plan: Aggregation;
  readonly groups: readonly GroupByKey[];
  /** The position of the row's grouping set. */
  readonly level: PlanColumn;
}

/** An Expand operator repeats each row once per grouping set. The result is grouped by the expanded keys and the set. */
function expandAndGroup(
  request: GroupByPlanInput,
  keys: readonly Expression[],
  sets: readonly ast.GroupingSet[],
  rolledUp: (level: Expression, group: number) => Expression,
): GroupingSetExpansion {
  const { context, child } = request;
  const groups = keys.map(
    (expression): GroupByKey => ({
      expression,
      output: { uid: context.nextUid(), type: rollupColumnType(withoutComputedScale(expression.type)), name: 'group' },
    }),
  );
  const level: PlanColumn = { uid: context.nextUid(), type: fieldTypes.bigint(), name: 'level' };
  const outputs = [...groups.map((group) => group.output), level];
  const expand: GroupingSetExpand = {
    kind: 'expand',
    child,
    columns: [...child.columns, ...outputs],
    groups: keys.map(roundedToDeclaredScale),
    sets,
  };
  const { anyValues, ...rewritten } = rewriteOverGroups(request, groups, (group) => rolledUp(columnOf(level), group));
  const plan = aggregation(expand, outputs.map(columnOf), outputs, [...request.aggregates, ...anyValues]);
  return { plan, ...rewritten, groups, level };
}

/** Builds GROUP BY … WITH ROLLUP. As in MySQL, it is sorted so that each super-aggregate row follows its group. */
function groupWithRollup(request: GroupByPlanInput): Grouping {
  const { context, groupBy } = request;
  const sets = Array.from({ length: groupBy.length + 1 }, (_, level) =>
    [...groupBy.keys()].slice(0, groupBy.length - level),
  );
  const rolledUp = (level: Expression, group: number): Expression =>
    context.call('>', [level, integerConstant(groupBy.length - 1 - group)]);
  const { plan, groups, level, ...rest } = expandAndGroup(request, groupBy, sets, rolledUp);
  const items = groups.flatMap(({ output }, i) => [
    { expression: rolledUp(columnOf(level), i), descending: false },
    { expression: columnOf(output), descending: false },
  ]);
  return { ...rest, plan: withGroupedColumns(sort(plan, items), groups) };
}

/** Builds GROUPING SETS and CUBE. An expression that is written several times is one key. */
function groupBySets(request: GroupByPlanInput, written: readonly ast.GroupingSet[]): Grouping {
  const { context } = request;
  const keys: Expression[] = [];
  const positions = request.groupBy.map((expression) => {
    const at = keys.findIndex((key) => sameExpression(key, expression));
    return at >= 0 ? at : keys.push(expression) - 1;
  });
  const sets = written.map((set) => [...new Set(set.map((item) => positions[item] as number))]);
  const setsWithout = (group: number): number[] => [...sets.keys()].filter((at) => !sets[at]?.includes(group));
  const rolledUp = (level: Expression, group: number): Expression =>
    groupingLevelIn(context, level, setsWithout(group));
  // Only the keys of every set determine other columns.
  const groupBy = keys.filter((_, group) => sets.every((set) => set.includes(group)));
  const { plan, groups, level, ...rest } = expandAndGroup({ ...request, groupBy }, keys, sets, rolledUp);
  const emptySets = [...sets.keys()].filter((at) => sets[at]?.length === 0);
  return { ...rest, plan: withGroupedColumns(withGrandTotals(context, plan, level, emptySets), groups) };
}

function groupingLevelIn(context: BindContext, level: Expression, levels: readonly number[]): Expression {
  return levels.length === 0 ? integerConstant(0) : context.call('in', [level, ...levels.map(integerConstant)]);
}

/**
 * An empty grouping set has a row even if there is no input. So a list of those sets is left-joined to the groups, each
 * of which matches exactly one of them.
 */
function withGrandTotals(
  context: BindContext,
  plan: Aggregation,
  level: PlanColumn,
  emptySets: readonly number[],
): LogicalPlan {
  const [first] = emptySets;
  if (first === undefined) return plan;
  const own: PlanColumn = { ...level, uid: context.nextUid() };
  const totals: LogicalPlan = { kind: 'values', columns: [own], rows: emptySets.map((at) => [integerConstant(at)]) };
  const copies = freshColumns(plan.columns, context);
  const groups = project(plan, copies, plan.columns.map(columnOf));
  const copyLevel = columnOf(copies[plan.columns.indexOf(level)] as PlanColumn);
  const partner = context.call('if', [
    groupingLevelIn(context, copyLevel, emptySets),
    copyLevel,
    integerConstant(first),
  ]);
  const joined = join('left', totals, groups, [context.call('=', [columnOf(own), partner])]);
  const values = plan.columns.map((column, i): Expression => {
    const { uid, type } = column;
    const value = columnOf(joined.columns[i + 1] as PlanColumn);
    if (type.nullable && column !== level) return value;
    const call = plan.aggregates.find((each) => each.uid === uid);
    const otherwise =
      call === undefined ? columnOf(own) : ({ kind: 'constant', value: emptyInputResult(call), type } as const);
    return { kind: 'call', name: 'ifnull', args: [value, otherwise], type };
  });
  return project(joined, plan.columns, values);
}

/** Returns the result over no rows of an aggregate that is never NULL: COUNT, BIT_AND, BIT_OR or BIT_XOR. */
function emptyInputResult({ descriptor: { name, type } }: AggregateCall): Datum {
  if (type.class === 'bytes') return new Uint8Array(type.length).fill(name === 'bit_and' ? 255 : 0);
  return name === 'bit_and' ? 2n ** 64n - 1n : 0;
}

/**
 * Exposes each grouped column under its original uid, which subqueries reference. It is NULL in super-aggregate rows.
 */
function withGroupedColumns(plan: LogicalPlan, groups: readonly GroupByKey[]): LogicalPlan {
  const known = new Map<number, GroupByKey>();
  for (const group of groups) {
    if (group.expression.kind === 'column' && !known.has(group.expression.index))
      known.set(group.expression.index, group);
  }
  const added = [...known].map(([uid, { output }]): PlanColumn => ({ ...output, uid }));
  const values = [...known.values()].map(({ output }) => columnOf(output));
  return project(plan, [...plan.columns, ...added], [...plan.columns.map(columnOf), ...values]);
}

/** Returns the type of a ROLLUP key. It is nullable, and a YEAR loses its zero padding. */
function rollupColumnType(type: FieldType): FieldType {
  return { ...type, nullable: true, zerofill: type.zerofill && type.name !== 'year' };
}
