/**
 * Binds UPDATE and DELETE. The rows to change come from an ordinary query plan, which outputs the columns of each
 * target table (with its hidden row id) and then any other columns that the assignments need. Target rows are locked as
 * they are read.
 */

import { flatMap, type Steps } from '../../../base/index.ts';
import { type Expression, isNumeric, sqlErrors, type TableInfo } from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import { isLiteral } from '../../../parser/index.ts';
import { rejectArchiveTable } from '../../schema/catalog/archive-tables.ts';
import { partitionFunction } from '../../schema/partition/partition-function.ts';
import type { ViewCondition } from '../../schema/table/view-check.ts';
import { requireColumnPrivilege } from '../../statement/required-privileges.ts';
import { ColumnResolver } from '../optimizer/resolve.ts';
import { positionsOf } from '../plan/column-positions.ts';
import { argumentsOf, columnUidsOfAll, isExecutionConstant, readsAnyColumn, uidsOf } from '../plan/expressions.ts';
import type { DataSource, LogicalPlan, PlanColumn, RowLock, SortItem } from '../plan/logical-plan.ts';
import { applyPending, keepColumns, type PendingApply, pinnedSelect, select, sort } from '../plan/plan-builders.ts';
import { mapChildren } from '../plan/plan-walk.ts';
import { bindSortItem } from './bind-aggregate.ts';
import type { BindContext, PlanEnvironment } from './bind-context.ts';
import { ExpressionBinder } from './bind-expression.ts';
import { bindFrom } from './bind-from.ts';
import { defaultAndValuesResolver } from './bind-insert.ts';
import { bindLimit } from './bind-limit.ts';
import { bindLiteralLists } from './bind-literal-lists.ts';
import { bindWith } from './bind-query.ts';
import { type BoundReturning, bindWriteReturning } from './bind-returning.ts';
import { newBlock, type QueryBlock } from './block.ts';
import { isLeadingTable } from './leading-target.ts';
import {
  dependentColumnIds,
  findBaseColumn,
  type MergedView,
  tablesOf,
  viewChecks,
  type WrittenColumn,
} from './merged-view.ts';
import { applyHints } from './optimizer-hints.ts';
import { inferTypeFromColumn } from './parameter-types.ts';
import { newBindContext, type PreparedPlan, planLogical } from './prepare-query.ts';
import { bindUpdateValue } from './row-subquery.ts';
import { checkSafeUpdate } from './safe-updates.ts';
import { displayName, type FromScope, type Relation, type ScopeColumn } from './scope.ts';
import { checkTargetNotRead, findTableReference } from './target-in-subquery.ts';
import { whereConditions } from './where-conditions.ts';

/** A target table, with the positions of its columns in the plan's output. */
export interface BoundTarget {
  readonly database: string;
  readonly table: TableInfo;
  readonly alias: string;
  /** Position of each table column, by offset. */
  readonly positions: readonly number[];
  /** The position of the hidden row id, or -1 if the primary key is the handle. */
  readonly rowIdPosition: number;
  /** The WITH CHECK OPTION conditions of the views that are written through. */
  readonly viewChecks?: readonly ViewCondition[] | undefined;
  /** The partitions named in a PARTITION clause. Rows must belong to one of them. */
  readonly partitions?: readonly number[] | undefined;
}

export interface BoundUpdateAssignment {
  readonly target: number;
  readonly offset: number;
  /** Evaluated on the plan's output row. Undefined means the column's default. */
  readonly value: Expression | undefined;
}

export interface BoundWrite {
  readonly targets: readonly BoundTarget[];
  readonly plan: PreparedPlan;
  readonly ignore: boolean;
  readonly returning: BoundReturning | undefined;
  readonly context: BindContext;
}

/** The targets are in the order of FROM. */
export interface BoundUpdate extends BoundWrite {
  readonly assignments: readonly BoundUpdateAssignment[];
  /** Later assignments see the new values of the first target. See `leading-target.ts`. */
  readonly seesNewValues: boolean;
}

interface WriteRowSource {
  readonly context: BindContext;
  readonly block: QueryBlock;
  readonly plan: LogicalPlan;
  /** The tables that FROM names directly, excluding those inside derived tables. */
  readonly tables: ReadonlyMap<Relation, DataSource>;
  /** The updatable views in FROM. */
  readonly views: ReadonlyMap<Relation, MergedView>;
  readonly binder: ExpressionBinder;
}

type WriteNode = ast.Update | ast.Delete;

function hasFullJoin(reference: ast.TableReference): boolean {
  return (
    reference.kind === 'join' && (reference.type === 'full' || [reference.left, reference.right].some(hasFullJoin))
  );
}

function* bindSource(environment: PlanEnvironment, node: WriteNode): Steps<WriteRowSource> {
  const [tables, deleted] = node.kind === 'update' ? [node.tables, []] : [node.from, node.targets ?? []];
  if (tables.some(hasFullJoin)) throw sqlErrors.notSupportedYet('FULL OUTER JOIN in UPDATE and DELETE');
  const context = newBindContext(environment);
  context.isWrite = true;
  context.write = node;
  yield* bindLiteralLists(node, context);
  const outer = newBlock(undefined, undefined);
  const ctes = node.with === undefined ? undefined : yield* bindWith(context, node.with, outer);
  const block = newBlock(undefined, ctes);
  const views = new Map<Relation, MergedView>();
  context.mergedViews = views;
  const bound = yield* bindFrom(context, block, tables);
  // A write always reads the row store.
  const hints = node.hints.filter(({ name }) => name !== 'READ_FROM_STORAGE');
  const from = { ...bound, plan: applyHints(bound.plan, { hints }, context) };
  context.mergedViews = undefined;
  block.scope = from.scope;
  for (const target of deleted) context.requireDeletePrivilege(targetRelation(from.scope, target).guarded);
  const written = tablesOf(from.plan, from.scope);
  const applies: PendingApply[] = [];
  const binder = new ExpressionBinder({ context, block, clause: 'where clause', applies });
  let { plan } = from;
  if (node.where !== undefined) {
    yield* binder.bindAhead(node.where);
    const conditions = whereConditions(binder.bind(node.where), block);
    plan = applyWhereConditions(applyPending(plan, applies), conditions, [...written.values()]);
  }
  return { context, block, plan, tables: written, views, binder };
}

/**
 * Builds the WHERE filter. Conversion failures are errors in DML, so the order of conditions matters. As in MySQL,
 * columns are compared with constants first, and in a join, string columns are converted to numbers only for rows that the
 * join produces.
 */
function applyWhereConditions(
  plan: LogicalPlan,
  conditions: readonly Expression[],
  tables: readonly DataSource[],
): LogicalPlan {
  const uids = tables.map((table) => uidsOf(table.columns));
  const isLate = (condition: Expression): boolean =>
    tables.length > 1 &&
    readsTextAsNumber(condition) &&
    uids.filter((own) => readsAnyColumn(condition, own)).length === 1;
  const early = conditions.filter((condition) => !isLate(condition));
  const filtered = select(plan, [...early.filter(isKeyComparison), ...early.filter((item) => !isKeyComparison(item))]);
  return pinnedSelect(filtered, conditions.filter(isLate));
}

function isKeyComparison(condition: Expression): boolean {
  return argumentsOf(condition, '=').filter(({ kind }) => kind === 'column').length === 1;
}

function readsTextAsNumber(expression: Expression): boolean {
  if (expression.kind !== 'call' || isExecutionConstant(expression)) return false;
  const { type, args } = expression;
  const isText = args[0]?.type.class === 'string' || args[0]?.type.class === 'bytes';
  if (isNumeric(type.class) && isText && (expression.name === 'cast' || expression.name === 'to decimal')) return true;
  return args.some(readsTextAsNumber);
}

function withOrder(source: WriteRowSource, node: WriteNode, plan: LogicalPlan): LogicalPlan {
  const applies: PendingApply[] = [];
  const binder = source.binder.with({ clause: 'order clause', applies });
  const items: SortItem[] = node.orderBy.map((item) => bindSortItem(binder, item));
  return bindLimit(source.context, sort(applyPending(plan, applies), items), node.limit);
}

const DELETE_LOCK: RowLock = { kind: 'update', wait: 'wait' };
const UPDATE_LOCK: RowLock = { ...DELETE_LOCK, isSemiConsistent: true };

function lockTargets(plan: LogicalPlan, targets: ReadonlySet<LogicalPlan>, lock: RowLock): LogicalPlan {
  if (plan.kind === 'data-source') return targets.has(plan) ? { ...plan, lock } : plan;
  return mapChildren(plan, (child) => lockTargets(child, targets, lock));
}

/**
 * Plans the query with locked targets. It outputs the target columns for which `isWanted` is true and those that the
 * assignments need, each once.
 */
function* finishWritePlan(
  source: WriteRowSource,
  plan: LogicalPlan,
  targets: readonly DataSource[],
  isWanted: (target: DataSource, offset: number) => boolean,
  reads: readonly number[],
  lock: RowLock,
): Steps<PreparedPlan> {
  const available = new Map(plan.columns.map((column) => [column.uid, column]));
  const wanted = uidsOf(
    flatMap(targets, (target) => target.columns.filter((_, i) => isWanted(target, target.offsets[i] ?? -1))),
  );
  for (const uid of reads) wanted.add(uid);
  const columns = flatMap([...wanted], (uid) => available.get(uid) ?? []);
  const locked = lockTargets(plan, new Set<LogicalPlan>(targets), lock);
  return yield* planLogical(keepColumns(locked, columns), source.context);
}

function targetOf(target: DataSource, columns: readonly PlanColumn[]): BoundTarget {
  const positions = positionsOf(columns);
  const at = (uid = -1): number => positions.get(uid) ?? -1;
  const uidOf = new Map(target.offsets.map((offset, i) => [offset, target.columns[i]?.uid]));
  return {
    database: target.database,
    table: target.table,
    alias: target.alias,
    positions: target.table.columns.map((column) => at(uidOf.get(column.offset))),
    rowIdPosition: at(uidOf.get(-1)),
    partitions: target.partitions,
  };
}

/* ------------------------------------------------------------------ UPDATE */

const ASSIGNMENTS_PER_STEP = 16;

export function* bindUpdate(node: ast.Update, environment: PlanEnvironment): Steps<BoundUpdate> {
  const isSingle = node.tables.length === 1 && node.tables[0]?.kind === 'table';
  if (!isSingle && node.limit !== undefined) throw sqlErrors.wrongUsage('UPDATE', 'LIMIT');
  if (!isSingle && node.orderBy.length > 0) throw sqlErrors.wrongUsage('UPDATE', 'ORDER BY');
  if (!isSingle && node.returning !== undefined) throw sqlErrors.wrongUsage('multiple-table UPDATE', 'RETURNING');
  const source = yield* bindSource(environment, node);
  const targets: DataSource[] = [];
  const tableIds = sourceTables(source).map(({ table }) => table.id);
  const assigned = new Set<number>();
  const reads: number[] = [];
  const subqueries: PendingApply[] = [];
  const assignments: { target: DataSource; offset: number; value: Expression | undefined }[] = [];
  for (const assignment of node.assignments) {
    const column = source.block.scope.find(assignment.column, 'field list');
    if (column === undefined) throw sqlErrors.badField(displayName(assignment.column), 'field list');
    source.context.requireColumnAccess(column, 'UPDATE');
    const { target, offset } = writtenColumn(source, column);
    // The hidden row id can only be read.
    if (offset < 0) throw sqlErrors.nonUpdatableColumn(column.name);
    if (!targets.includes(target)) targets.push(target);
    const info = target.table.columns[offset];
    const isDefault = assignment.value.kind === 'default' && assignment.value.column === undefined;
    if (info?.generated !== undefined && !isDefault) {
      throw sqlErrors.nonDefaultValueForGeneratedColumn(info.name, target.table.name);
    }
    const applies: PendingApply[] = [];
    const binder = source.binder.with({
      clause: 'field list',
      special: defaultAndValuesResolver(source.context, target),
      applies,
    });
    // DEFAULT, literals and placeholders have a meaning of their own here.
    if (!isLiteral(assignment.value) && !['default', 'parameter'].includes(assignment.value.kind))
      yield* binder.bindAhead(assignment.value);
    const given = isDefault
      ? undefined
      : inferTypeFromColumn(source.context, info?.type, binder.bindValue(assignment.value));
    if (given !== undefined && info?.type.class === 'bytes')
      source.context.strings.requireExact(given, info.type.collation);
    const bound = given && bindUpdateValue(source.context, given, applies, assigned, tableIds);
    subqueries.push(...(bound?.applies ?? []));
    reads.push(...(bound?.reads ?? []));
    if (isSingle) assigned.add(column.uid);
    if (assignments.push({ target, offset, value: bound?.value }) % ASSIGNMENTS_PER_STEP === 0) yield;
  }
  checkSelfJoinKeyUpdate(targets, assignments);
  checkJoinViews(source, targets);
  const order = sourceTables(source);
  targets.sort((a, b) => order.indexOf(a) - order.indexOf(b));
  const read = [node.where, node.assignments, node.orderBy, node.returning];
  checkTargetNotRead(read, { operation: 'UPDATE', named: findTableReference(node.tables), targets }, environment);
  for (const { table } of targets) rejectArchiveTable(table);
  checkSafeUpdate(source.context, source.plan, targets, node.limit !== undefined);
  const plan = withOrder(source, node, applyPending(source.plan, subqueries));
  const returning = node.returning && bindWriteReturning(source, node.returning, targets[0] as DataSource);
  const prepared = yield* finishWritePlan(source, plan, targets, () => true, reads, UPDATE_LOCK);
  const resolver = new ColumnResolver(prepared.plan.columns, new Map());
  return {
    targets: targets.map((target) => ({
      ...targetOf(target, prepared.plan.columns),
      viewChecks: viewChecksOf(source, target, assignments),
    })),
    plan: prepared,
    seesNewValues: isLeadingTable(source.plan, targets),
    ignore: node.ignore,
    returning,
    context: source.context,
    assignments: assignments.map(({ target, offset, value }) => ({
      target: targets.indexOf(target),
      offset,
      value: value === undefined ? undefined : resolver.expression(value),
    })),
  };
}

/** Returns the tables that FROM names, directly or through updatable views. */
function sourceTables({ tables, views }: WriteRowSource): readonly DataSource[] {
  return [...tables.values(), ...flatMap([...views.values()], (view) => view.tables)];
}

/**
 * Resolves an assigned column to its base table. Throws 1288 if the target is not updatable, and 1348 for a computed
 * view column.
 */
function writtenColumn({ tables, views }: WriteRowSource, column: ScopeColumn): WrittenColumn {
  const table = tables.get(column.relation);
  const direct = table && findBaseColumn([table], column.storedUid ?? column.uid);
  if (direct !== undefined) return direct;
  const view = views.get(column.relation);
  if (view === undefined) throw sqlErrors.nonUpdatableTable(column.relation.alias, 'UPDATE');
  const found = findBaseColumn(view.tables, column.storedUid ?? column.uid);
  if (view.tables.length === 0) throw sqlErrors.nonUpdatableTable(column.relation.alias, 'UPDATE');
  if (found === undefined) throw sqlErrors.nonUpdatableColumn(column.name);
  const { database, table: base } = found.target;
  requireColumnPrivilege(view.needs, 'UPDATE', { database, table: base.name }, base.columns[found.offset]?.name ?? '');
  return found;
}

/** Throws 1393 if the statement changes more than one table of a join view. */
function checkJoinViews({ views }: WriteRowSource, targets: readonly DataSource[]): void {
  for (const { database, view, tables } of views.values()) {
    if (tables.filter((table) => targets.includes(table)).length > 1)
      throw sqlErrors.viewMultiupdate(database, view.name);
  }
}

/** Returns the WITH CHECK OPTION conditions that the changed rows of a table must satisfy. */
function viewChecksOf(
  source: WriteRowSource,
  target: DataSource,
  written: readonly WrittenColumn[],
): readonly ViewCondition[] {
  return [...source.views.values()].flatMap((view) => {
    if (!view.tables.includes(target) || view.checked.length === 0) return [];
    return viewChecks(view, target, dependentColumnIds(source.plan, changedColumnIds(source, written)));
  });
}

/**
 * Returns the assigned columns, and those that may change with them: generated columns, ON UPDATE columns, and any
 * column of a table with triggers.
 */
function changedColumnIds({ context }: WriteRowSource, written: readonly WrittenColumn[]): Set<number> {
  const uids = new Set<number>();
  for (const { target, offset } of written) {
    const hasTriggers = context.environment.catalog.triggersOf(target.table).length > 0;
    for (const [i, { uid }] of target.columns.entries()) {
      const column = target.table.columns[target.offsets[i] ?? -1];
      if (hasTriggers || column?.offset === offset || column?.generated || column?.onUpdateNow) uids.add(uid);
    }
  }
  return uids;
}

/** Throws 1706 if a table is updated under two aliases and its primary key or partition key is assigned. */
function checkSelfJoinKeyUpdate(targets: readonly DataSource[], assignments: readonly WrittenColumn[]): void {
  for (const [i, target] of targets.entries()) {
    const twin = targets.slice(i + 1).find((other) => other.table.id === target.table.id);
    const key = target.table.indexes.find((index) => index.primary)?.columns.map((part) => part.columnOffset);
    const deciding = target.table.partitioning === undefined ? [] : partitionFunction(target.table).offsets;
    const isMoved = assignments.some(
      ({ target: { table }, offset }) =>
        table.id === target.table.id && (key?.includes(offset) === true || deciding.includes(offset)),
    );
    if (twin !== undefined && isMoved) throw sqlErrors.multiUpdateKeyConflict(target.alias, twin.alias);
  }
}

/* ------------------------------------------------------------------ DELETE */

export function* bindDelete(node: ast.Delete, environment: PlanEnvironment): Steps<BoundWrite> {
  if (node.targets !== undefined && node.returning !== undefined)
    throw sqlErrors.wrongUsage('multiple-table DELETE', 'RETURNING');
  const source = yield* bindSource(environment, node);
  const targets = node.targets === undefined ? [singleDeleteTarget(source, node)] : namedTargets(source, node.targets);
  const named = findTableReference(node.from, node.targets?.[0]?.name.name);
  checkTargetNotRead([node.where, node.orderBy, node.returning], { operation: 'DELETE', named, targets }, environment);
  for (const { table } of targets) rejectArchiveTable(table);
  checkSafeUpdate(source.context, source.plan, targets, node.limit !== undefined);
  const plan = withOrder(source, node, source.plan);
  const returning = node.returning && bindWriteReturning(source, node.returning, targets[0] as DataSource);
  const returned = columnUidsOfAll(returning?.inputs ?? []);
  // Triggers see the whole row.
  const isNeeded: typeof isKeyColumn = (target, offset) =>
    isKeyColumn(target, offset) ||
    returned.has(offset) ||
    environment.catalog.triggersOf(target.table).some(({ trigger }) => trigger?.event === 'DELETE');
  const prepared = yield* finishWritePlan(source, plan, targets, isNeeded, [], DELETE_LOCK);
  return {
    targets: targets.map((target) => targetOf(target, prepared.plan.columns)),
    plan: prepared,
    ignore: node.ignore,
    returning,
    context: source.context,
  };
}

/** Returns whether deleting a row needs the column: for its handle, its partition or its index entries. */
function isKeyColumn({ table }: DataSource, offset: number): boolean {
  if (table.partitioning !== undefined && partitionFunction(table).offsets.includes(offset)) return true;
  return offset < 0 || table.indexes.some(({ columns }) => columns.some((part) => part.columnOffset === offset));
}

function singleDeleteTarget({ tables, views }: WriteRowSource, node: ast.Delete): DataSource {
  const [target] = tables.values();
  if (target !== undefined) return target;
  // The first view of the map is the innermost.
  const view = [...views.values()].at(-1);
  if (view !== undefined) return tableOfView(view);
  const [reference] = node.from;
  const alias = reference?.kind === 'table' ? (reference.alias?.name ?? reference.table.name.name) : '';
  throw sqlErrors.nonUpdatableTable(alias, 'DELETE');
}

/** Returns the base table of a view. Throws 1395 for a join view. */
function tableOfView({ database, view, tables, isJoin, needs }: MergedView): DataSource {
  const [table] = tables;
  if (isJoin || tables.length > 1) throw sqlErrors.viewDeleteMergeView(database, view.name);
  if (table === undefined) throw sqlErrors.nonUpdatableTable(view.name, 'DELETE');
  needs.push({ kind: 'table', database: table.database, table: table.table.name, privileges: ['DELETE'] });
  return table;
}

/** Throws 1109. */
function targetRelation({ relations }: FromScope, { name, schema }: ast.TableName): Relation {
  const relation = relations.find(
    ({ alias, database }) => alias === name.name && (schema === undefined || schema.name === database),
  );
  if (relation === undefined) throw sqlErrors.unknownTable(name.name, 'MULTI DELETE');
  return relation;
}

function namedTargets(
  { tables, views, block }: WriteRowSource,
  names: readonly ast.TableName[],
): readonly DataSource[] {
  const targets: DataSource[] = [];
  for (const reference of names) {
    const { name } = reference;
    const relation = targetRelation(block.scope, reference);
    const view = views.get(relation);
    const target = view === undefined ? tables.get(relation) : tableOfView(view);
    if (target === undefined) throw sqlErrors.nonUpdatableTable(name.name, 'DELETE');
    if (targets.includes(target)) throw sqlErrors.nonUniqTable(name.name);
    targets.push(target);
  }
  return targets;
}
