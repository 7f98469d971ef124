/**
 * Binds GROUP BY: builds the block's Aggregation and rewrites later expressions to use its output. An ungrouped column
 * that is used afterwards becomes ANY_VALUE of the group, if ONLY_FULL_GROUP_BY allows it (`functional-dependency.ts`).
 */

import {
  declaredType,
  type Expression,
  type FieldType,
  fieldTypes,
  resolveAggregate,
  roundedToDeclaredScale,
  sqlErrors,
  withAllDigits,
} from '../../engine/index.ts';
import type * as ast from '../../parser/index.ts';
import { columnOf, forEachColumn, rewrite, sameExpression, uidsOf } from '../plan/expressions.ts';
import { determinedColumns } from '../plan/functional-dependency.ts';
import type { AggregateCall, Expand, LogicalPlan, PlanColumn } from '../plan/logical-plan.ts';
import { type PendingApply, project, sort } from '../plan/plan-builders.ts';
import { mapExpressions, mapMode } from '../plan/plan-walk.ts';
import type { BindContext } from './bind-context.ts';
import { type BlockExpressions, columnsOfApply } from './block-expressions.ts';
import { roundGroupedArguments } from './materialized-digits.ts';
import type { FromScope } from './scope.ts';

export interface Grouping {
  readonly plan: LogicalPlan;
  /** Rewrites an expression to use the aggregation's output. */
  readonly rewrite: (expression: Expression) => Expression;
  /** The block's subqueries, rewritten in the same way. */
  readonly applies: readonly PendingApply[];
}

export interface GroupRequest {
  readonly context: BindContext;
  readonly node: ast.Select;
  readonly child: LogicalPlan;
  readonly groupBy: readonly Expression[];
  readonly aggregates: readonly AggregateCall[];
  readonly scope: FromScope;
  readonly stage: BlockExpressions;
}

interface Group {
  readonly expression: Expression;
  /** The output column that later expressions reference. */
  readonly output: PlanColumn;
}

export function groupBlock(request: GroupRequest): Grouping {
  const rollup = request.node.groupBy?.rollup === true;
  return rollup ? groupWithRollup(request) : groupPlainly(request);
}

function groupPlainly(request: GroupRequest): Grouping {
  const { context, child } = request;
  const groups: Group[] = [];
  const own = uidsOf(child.columns);
  for (const expression of request.groupBy) {
    if (groups.some((group) => sameExpression(group.expression, expression))) continue;
    groups.push({ expression, output: groupColumn(context, own, expression) });
  }
  const rewriteOver = rewriter(context, groups, undefined);
  const applies = appliesOver(request.stage.applies, groups);
  const loose = looseColumns(request, groups, applies, rewriteOver);
  checkFullGroupBy(request, loose, applies, rewriteOver);
  const aggregates = [
    ...roundGroupedArguments(child, request.groupBy, request.aggregates),
    ...anyValues(request, loose),
  ];
  const plan: LogicalPlan = {
    kind: 'aggregation',
    child,
    columns: [...groups.map((group) => group.output), ...aggregates.map(outputOf)],
    groupBy: groups.map((group) => roundedToDeclaredScale(withAllDigits(group.expression))),
    aggregates,
  };
  return { plan, rewrite: rewriteOver, applies };
}

/** A grouped column keeps its uid, so that facts about it hold both below and above the aggregation. */
function groupColumn(context: BindContext, own: ReadonlySet<number>, expression: Expression): PlanColumn {
  const type = declaredType(expression.type);
  if (expression.kind === 'column' && own.has(expression.index))
    return { uid: expression.index, type, name: expression.name };
  return { uid: context.nextUid(), type, name: 'group' };
}

function outputOf(call: AggregateCall): PlanColumn {
  return { uid: call.uid, type: call.descriptor.type, name: call.descriptor.name };
}

function rewriter(
  context: BindContext,
  groups: readonly Group[],
  rolledUp: PlanColumn | undefined,
): (expression: Expression) => Expression {
  const replace = (node: Expression): Expression | undefined => {
    if (node.kind === 'call' && node.name === 'any_value') return node.args[0] && rewrite(node.args[0], replace);
    if (node.kind === 'call' && node.name === 'grouping') return groupingCall(context, groups, rolledUp, node.args);
    // Constants stay constants, except under ROLLUP, where a grouped constant is NULL in super-aggregate rows.
    if (rolledUp === undefined && (node.kind === 'constant' || node.kind === 'parameter')) return node;
    // A group referenced by alias or position is the identical node. Otherwise expressions are compared structurally.
    const group =
      groups.find((candidate) => candidate.expression === node) ??
      groups.find((candidate) => sameExpression(candidate.expression, node));
    return group === undefined ? undefined : columnOf(group.output);
  };
  return (expression) => {
    const over = rewrite(expression, replace);
    return over === expression ? expression : nullableWhereColumnsAre(over);
  };
}

/** Recomputes nullability, because super-aggregate rows and empty groups have NULLs where the input has none. */
function nullableWhereColumnsAre(expression: Expression): Expression {
  if (expression.kind !== 'call') return expression;
  const args = expression.args.map(nullableWhereColumnsAre);
  const nullable = expression.type.nullable || args.some((arg) => arg.type.nullable);
  return { ...expression, args, type: nullable ? { ...expression.type, nullable } : expression.type };
}

/** Rewrites subqueries that reference a grouped expression through its alias. */
function appliesOver(applies: readonly PendingApply[], groups: readonly Group[]): readonly PendingApply[] {
  const computed = groups.filter(({ expression }) => expression.kind === 'call');
  if (computed.length === 0) return applies;
  const over = (expression: Expression): Expression =>
    rewrite(expression, (node) => {
      const group = computed.find((candidate) => sameExpression(candidate.expression, node));
      return group === undefined ? undefined : columnOf(group.output);
    });
  return applies.map(({ mode, plan, output }) => ({
    mode: mapMode(mode, over),
    plan: mapExpressions(plan, over),
    output,
  }));
}

/** Builds GROUPING(a, b): one bit per argument, set if the row is a super-aggregate over that argument. */
function groupingCall(
  context: BindContext,
  groups: readonly Group[],
  rolledUp: PlanColumn | undefined,
  args: readonly Expression[],
): Expression {
  const int = (value: number): Expression => ({ kind: 'constant', value, type: fieldTypes.bigint() });
  let bits: Expression = int(0);
  args.forEach((arg, i) => {
    const index = groups.findIndex((group) => sameExpression(group.expression, arg));
    if (arg.kind === 'constant' && arg.type.class === 'int') throw sqlErrors.wrongArguments('GROUPING function');
    if (index < 0) throw sqlErrors.fieldInGroupingNotGroupBy(i + 1);
    if (rolledUp === undefined) return;
    const bit = context.call('>', [columnOf(rolledUp), int(groups.length - 1 - index)]);
    bits = i === 0 ? bit : context.call('+', [context.call('*', [bits, int(2)]), bit]);
  });
  return bits;
}

/** Columns used after grouping that are neither grouped nor aggregate results. */
function looseColumns(
  request: GroupRequest,
  groups: readonly Group[],
  applies: readonly PendingApply[],
  rewriteOver: (expression: Expression) => Expression,
): PlanColumn[] {
  const known = new Set<number>([
    ...groups.map((group) => group.output.uid),
    ...groups.flatMap(({ expression }) => (expression.kind === 'column' ? [expression.index] : [])),
    ...request.aggregates.map((call) => call.uid),
    ...request.stage.applies.flatMap((apply) => apply.output.map((column) => column.uid)),
    ...request.stage.windows.windows.flatMap((window) => window.calls.map((call) => call.uid)),
  ]);
  const available = new Map(request.child.columns.map((column) => [column.uid, column]));
  const loose = new Map<number, PlanColumn>();
  const use = (uid: number): void => {
    const column = available.get(uid);
    if (!known.has(uid) && column !== undefined) loose.set(uid, column);
  };
  for (const expression of stageExpressions(request.stage)) {
    forEachColumn(rewriteOver(expression), (column) => use(column.index));
  }
  for (const apply of applies) for (const uid of columnsOfApply(apply)) use(uid);
  return [...loose.values()];
}

function stageExpressions(stage: BlockExpressions): readonly Expression[] {
  return [
    ...stage.items.map((item) => item.expression),
    ...stage.having,
    ...stage.sorts.map(({ item }) => item.expression),
    ...stage.windows.windows.flatMap((window) => [
      ...window.partitionBy,
      ...window.orderBy.map((item) => item.expression),
      ...window.calls.flatMap((call) => call.descriptor.args),
    ]),
  ];
}

function anyValues(request: GroupRequest, loose: readonly PlanColumn[]): AggregateCall[] {
  return loose.map((column) => {
    const args = [columnOf(column)];
    return { uid: column.uid, descriptor: resolveAggregate('any_value', args, {}, request.context.resolveOptions) };
  });
}

/* ------------------------------------------------------------------ ONLY_FULL_GROUP_BY */

function checkFullGroupBy(
  request: GroupRequest,
  loose: readonly PlanColumn[],
  applies: readonly PendingApply[],
  rewriteOver: (expression: Expression) => Expression,
): void {
  if (loose.length === 0 || !request.context.environment.sqlMode.onlyFullGroupBy) return;
  const determined = determinedColumns(request.child, request.groupBy);
  const windowCalls = request.stage.windows.windows.flatMap(({ calls }) => calls);
  const checkColumn = (uid: number, position: number, where: string): void => {
    const call = windowCalls.find((candidate) => candidate.uid === uid);
    for (const arg of call?.descriptor.args ?? []) check(arg, position, where);
    const apply = applies.find(({ output }) => output.some((column) => column.uid === uid));
    if (apply !== undefined) for (const used of columnsOfApply(apply)) checkColumn(used, position, where);
    const isLoose = loose.some((candidate) => candidate.uid === uid);
    if (!isLoose || determined.has(uid)) return;
    const name = qualifiedName(request.scope, uid);
    if (request.node.groupBy === undefined) throw sqlErrors.mixOfGroupFuncAndFieldsV2(position, where, name);
    throw sqlErrors.wrongFieldWithGroupV2(position, where, name);
  };
  const check = (expression: Expression, position: number, where: string): void => {
    forEachColumn(rewriteOutsideAnyValue(expression, rewriteOver), ({ index }) => checkColumn(index, position, where));
  };
  request.stage.items.forEach((item, i) => {
    check(item.expression, i + 1, 'SELECT list');
  });
  request.stage.having.forEach((expression, i) => {
    check(expression, i + 1, 'HAVING clause');
  });
  request.stage.sorts.forEach(({ item }, i) => {
    check(item.expression, i + 1, 'ORDER BY clause');
  });
  for (const { name, partitionBy, orderBy } of request.stage.windows.windows) {
    const place = `PARTITION BY or ORDER BY clause of window '${name}'`;
    [...partitionBy, ...orderBy.map(({ expression }) => expression)].forEach((expression, i) => {
      check(expression, i + 1, place);
    });
  }
}

function rewriteOutsideAnyValue(
  expression: Expression,
  rewriteOver: (expression: Expression) => Expression,
): Expression {
  const nothing: Expression = { kind: 'constant', value: null, type: fieldTypes.null() };
  const stripped = rewrite(expression, (node) =>
    node.kind === 'call' && node.name === 'any_value' ? nothing : undefined,
  );
  return rewriteOver(stripped);
}

export function qualifiedName(scope: FromScope, uid: number): string {
  const column = scope.columns.find((candidate) => candidate.uid === uid);
  if (column === undefined) return '';
  const parts = [column.relation.database, column.relation.alias, column.name];
  return parts.filter((part) => part !== '').join('.');
}

/* ------------------------------------------------------------------ WITH ROLLUP */

/**
 * Builds GROUP BY … WITH ROLLUP. An Expand operator repeats each row once per prefix of the group list. The result is
 * grouped by the expanded keys and the level, and sorted so that each super-aggregate row follows its group, as in
 * MySQL.
 */
function groupWithRollup(request: GroupRequest): Grouping {
  const { context, child } = request;
  const groups = request.groupBy.map(
    (expression): Group => ({
      expression,
      output: { uid: context.nextUid(), type: ofLevel(declaredType(expression.type)), name: 'group' },
    }),
  );
  const level: PlanColumn = { uid: context.nextUid(), type: fieldTypes.bigint(), name: 'level' };
  const outputs = groups.map((group) => group.output);
  const expand: Expand = {
    kind: 'expand',
    child,
    columns: [...child.columns, ...outputs, level],
    groups: groups.map((group) => roundedToDeclaredScale(group.expression)),
  };
  const rewriteOver = rewriter(context, groups, level);
  const applies = appliesOver(request.stage.applies, groups);
  const loose = looseColumns(request, groups, applies, rewriteOver);
  checkFullGroupBy(request, loose, applies, rewriteOver);
  const aggregates = [...request.aggregates, ...anyValues(request, loose)];
  const keys = [...outputs, level];
  const aggregation: LogicalPlan = {
    kind: 'aggregation',
    child: expand,
    columns: [...keys, ...aggregates.map(outputOf)],
    groupBy: keys.map(columnOf),
    aggregates,
  };
  const items = outputs.flatMap((output, i) => [
    {
      expression: context.call('>', [
        columnOf(level),
        { kind: 'constant', value: outputs.length - 1 - i, type: fieldTypes.bigint() },
      ]),
      descending: false,
    },
    { expression: columnOf(output), descending: false },
  ]);
  return { plan: withGroupedColumns(sort(aggregation, items), groups), rewrite: rewriteOver, applies };
}

/**
 * Exposes each grouped column under its original uid, which subqueries reference. It is NULL in super-aggregate rows.
 */
function withGroupedColumns(plan: LogicalPlan, groups: readonly Group[]): LogicalPlan {
  const known = new Map<number, Group>();
  for (const group of groups) {
    if (group.expression.kind === 'column' && !known.has(group.expression.index))
      known.set(group.expression.index, group);
  }
  const added = [...known].map(([uid, { output }]): PlanColumn => ({ ...output, uid }));
  const values = [...known.values()].map(({ output }) => columnOf(output));
  return project(plan, [...plan.columns, ...added], [...plan.columns.map(columnOf), ...values]);
}

/** Returns the type of a ROLLUP key. It is nullable, and a YEAR loses its zero padding. */
function ofLevel(type: FieldType): FieldType {
  return { ...type, nullable: true, zerofill: type.zerofill && type.name !== 'year' };
}
