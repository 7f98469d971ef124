/**
 * Binds INSERT, REPLACE and LOAD DATA: assigns an expression to each target column. The expressions reference table
 * columns by offset.
 */

import { findDuplicate, mapInSteps, runToCompletion, type Steps } from '../../../base/index.ts';
import {
  type ColumnInfo,
  type Expression,
  type FieldType,
  type SqlWarning,
  sqlErrors,
  type TableInfo,
} from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import { findNamed } from '../../schema/find-named.ts';
import { columnAt } from '../plan/expressions.ts';
import type { LogicalPlan } from '../plan/logical-plan.ts';
import { oneRow, type PendingApply } from '../plan/plan-builders.ts';
import { hasSideEffects } from '../plan/plan-walk.ts';
import { type BindContext, type PlanEnvironment, privilegeTargetOf } from './bind-context.ts';
import { type DefaultAndValuesResolver, ExpressionBinder } from './bind-expression.ts';
import { bareLiteralTypes } from './bind-literal.ts';
import { bindLiteralLists } from './bind-literal-lists.ts';
import { type BoundReturning, bindInsertReturning } from './bind-returning.ts';
import { newBlock } from './block.ts';
import { columnDefault } from './column-default.ts';
import { type InsertTarget, insertTarget, requireBaseTablePrivileges, type WriteTarget } from './insert-target.ts';
import { inferTypeFromColumn } from './parameter-types.ts';
import { newBindContext, type PreparedPlan, type PreparedQuery, planLogical } from './prepare-query.ts';
import { asRowSubquery } from './row-subquery.ts';
import { displayName, FromScope, type ScopeColumn } from './scope.ts';
import { readsTable } from './subquery-effects.ts';
import { checkTargetNotRead } from './target-in-subquery.ts';
import { appendedColumnsScope, reportAmbiguousNames, upsertSource } from './upsert-source.ts';

const VALUES_DEPRECATED =
  "'VALUES function' is deprecated and will be removed in a future release. Please use an alias (INSERT INTO ... VALUES (...) AS alias) and replace VALUES(col) in the ON DUPLICATE KEY UPDATE clause with alias.col instead";

/** Undefined stands for the column's default. */
export type InsertItem = Expression | undefined;

export interface BoundAssignment {
  readonly offset: number;
  /**
   * For ON DUPLICATE KEY UPDATE, the input is the existing row, then the row that was to be inserted, then the extra
   * output columns of the source query.
   */
  readonly value: InsertItem;
}

/** The leading rows of a long VALUES list that contain only literals. They are bound lazily. */
export interface BoundLiteralRows {
  readonly count: number;
  /** Binds one row. `warn` receives the warnings about its literals. */
  row(at: number, warn: (warning: SqlWarning) => void): readonly InsertItem[];
}

export interface BoundInsert extends WriteTarget, Pick<InsertTarget, 'viewChecks' | 'partitions'> {
  readonly replace: boolean;
  readonly ignore: boolean;
  /** The conditions of the target view. An upsert must not return an existing row that they hide. */
  readonly returnedChecks?: InsertTarget['viewChecks'] | undefined;
  /** The column offset for each item of a row. */
  readonly offsets: readonly number[];
  /** Whether the statement has an explicit column list. */
  readonly namesColumns: boolean;
  /** The number of rows in the statement: `plainRows` plus `rows`. */
  readonly rowCount: number;
  readonly plainRows: BoundLiteralRows | undefined;
  readonly rows: readonly (readonly InsertItem[])[];
  /** The query of INSERT … SELECT. Its output columns correspond to `offsets`. */
  readonly source: PreparedPlan | undefined;
  /** The plan of the same query on columnar replicas. It contains all of the statement's initial subqueries. */
  readonly columnarSource?: PreparedQuery | undefined;
  /** The output columns of `source`, or the fields of a loaded file. */
  readonly sourceItems: readonly InsertItem[];
  /** The assignments of LOAD DATA … SET, evaluated on the row built from the fields. */
  readonly sets: readonly BoundAssignment[];
  readonly onDuplicate: readonly BoundAssignment[];
  /** The slots of the uncorrelated subqueries in `onDuplicate` that run once, when they are first needed. */
  readonly atFirstDuplicate?: readonly number[];
  readonly returning?: BoundReturning | undefined;
  /** The plan that holds the initial subqueries of the row expressions. */
  readonly initial: PreparedPlan;
  readonly context: BindContext;
}

/** The planner gives this environment to INSERT, and to the CREATE TABLE … SELECT that binds one. */
export interface InsertEnvironment extends PlanEnvironment {
  /** Plans the query on columnar replicas. Returns undefined if its plan `onRowStore` is to be used. */
  readonly planOnReplicas?:
    | ((
        query: ast.QueryExpression,
        onRowStore: PreparedPlan,
        environment: PlanEnvironment,
        target: { readonly dependsOnOrder: boolean },
      ) => Steps<PreparedQuery | undefined>)
    | undefined;
}

export function* bindInsert(node: ast.Insert, environment: InsertEnvironment): Steps<BoundInsert> {
  const context = newBindContext(environment);
  context.isWrite = true;
  context.write = node;
  if (node.onDuplicateKeyUpdate.length > 0 && writesRowsFromOtherServer(context))
    throw sqlErrors.notSupportedYet('ON DUPLICATE KEY UPDATE with shoal_copied_rows');
  if (node.source.kind === 'query') yield* bindLiteralLists(node, context);
  const target = insertTarget(context, node, node.columns, node.replace ? 'REPLACE' : 'INSERT');
  const { database, table, named } = target;
  context.recordTableUse(table, table.name);
  const source = unwrapRowConstructors(node.source);
  const isEmpty =
    source.kind === 'rows' && !hasColumnList(node) && (source.plain?.width ?? source.rows[0]?.length) === 0;
  const offsets = isEmpty ? [] : targetOffsets(node, target);
  requireWritePrivileges(context, named, hasColumnList(node) ? offsets : []);
  if (target.below !== undefined && !node.ignore) checkViewDefaults(environment, target, offsets);
  let logical: LogicalPlan | undefined;
  let query: ast.QueryExpression | undefined;
  let sourceItems: readonly Expression[] = [];
  let read = FromScope.empty;
  if (source.kind === 'query') {
    const isOwn = (reference: ast.ColumnReference): boolean => isTargetOrAliasColumn(node, named.table, reference);
    const { query: own, added } = upsertSource(source.query, node.onDuplicateKeyUpdate, isOwn);
    const bound = yield* context.bindQuery(own, newBlock(undefined, undefined));
    reportAmbiguousNames(environment, own, node.onDuplicateKeyUpdate, isOwn, bound.from ?? FromScope.empty);
    if (bound.output.length !== offsets.length + added.length) throw sqlErrors.wrongValueCountOnRow(1);
    const generated = table.columns.find(
      ({ offset, generated }) => generated !== undefined && offsets.includes(offset),
    );
    if (generated !== undefined) throw sqlErrors.nonDefaultValueForGeneratedColumn(generated.name, table.name);
    const types = bound.output.slice(offsets.length).map(({ column }) => column.type);
    read = appendedColumnsScope(added, types, 2 * table.columns.length);
    sourceItems = bound.output
      .slice(0, offsets.length)
      .map(({ column, origin }, index) => ({ ...columnAt(column, index), isStored: origin !== undefined }));
    logical = bound.plan;
    // Replicas report errors as a statement without IGNORE does, and side effects only at their end.
    if (!node.ignore && !hasSideEffects(logical)) query = own;
  }
  const write = {
    operation: 'INSERT',
    named: { table: node.table, alias: undefined },
    targets: [{ database, table }],
  } as const;
  const expressions = [source.kind === 'rows' ? source.rows : [], node.onDuplicateKeyUpdate, node.returning];
  checkTargetNotRead(expressions, write, environment);
  context.reserveUids(2 * table.columns.length + read.columns.length);
  context.growingTable = table;
  const ownRows = source.kind === 'rows' ? yield* bindRows(context, source, named, offsets) : NO_ROWS;
  context.growingTable = undefined;
  const earlierSubqueries = context.initialSubqueries.length;
  let upsertScope: FromScope | undefined;
  const onDuplicate = yield* mapInSteps(node.onDuplicateKeyUpdate, (assignment) => {
    upsertScope ??= scopeOfUpsert(node, target, read);
    const binder = rowBinder(
      context,
      upsertScope,
      defaultAndValuesResolver(context, named, named.table.columns.length),
    );
    const offset = columnOffset(named.table, assignment.column);
    const bound = { offset, value: bindItem(binder, assignment.value, named.table, offset) };
    const changed = named.table.columns[bound.offset]?.name ?? '';
    context.requireNamedColumnAccess(privilegeTargetOf(named.database, named.table), changed, 'UPDATE');
    return bound;
  });
  const atFirstDuplicate = deferSubqueriesReadingTable(context, earlierSubqueries, table);
  const returning = node.returning && bindInsertReturning(context, node.returning, target);
  requireBaseTablePrivileges(target, offsets, {
    replace: node.replace,
    changed: onDuplicate.map(({ offset }) => offset),
  });
  if (context.initialSubqueries.length > earlierSubqueries) query = undefined;
  // Planning comes last, because it includes the subqueries of the assignments.
  const planned = yield* planLogical(logical ?? oneRow, context);
  const columnarSource =
    query &&
    environment.planOnReplicas &&
    (yield* environment.planOnReplicas(query, planned, environment, {
      dependsOnOrder:
        node.replace ||
        onDuplicate.length > 0 ||
        table.columns.some(({ autoIncrement }) => autoIncrement) ||
        environment.catalog.triggersOf(table).length > 0,
    }));
  return {
    database,
    table,
    replace: node.replace,
    ignore: node.ignore,
    offsets,
    namesColumns: isEmpty || hasColumnList(node),
    ...ownRows,
    source: logical === undefined ? undefined : planned,
    columnarSource,
    sourceItems,
    sets: [],
    onDuplicate,
    atFirstDuplicate,
    returning,
    returnedChecks: returning !== undefined && onDuplicate.length > 0 ? target.viewConditions?.() : undefined,
    viewChecks: target.viewChecks,
    partitions: target.partitions,
    initial: planned,
    context,
  };
}

/** If an initial subquery from position `from` on reads the table, makes them all run on demand and returns their slots. */
function deferSubqueriesReadingTable(
  { initialSubqueries }: BindContext,
  from: number,
  table: TableInfo,
): readonly number[] {
  const deferred = initialSubqueries.slice(from).filter(({ inputs }) => inputs === undefined);
  if (!deferred.some(({ plan }) => readsTable(plan, table.id))) return [];
  for (const subquery of deferred)
    initialSubqueries[initialSubqueries.indexOf(subquery)] = { ...subquery, inputs: new Map() };
  return deferred.map(({ slot }) => slot);
}

/** Returns whether a name in ON DUPLICATE KEY UPDATE refers to the target table or to the row alias. */
function isTargetOrAliasColumn(
  { rowAlias }: ast.Insert,
  table: TableInfo,
  { table: qualifier, name }: ast.ColumnReference,
): boolean {
  if (qualifier !== undefined) return qualifier.name === table.name || qualifier.name === rowAlias?.name.name;
  return (findNamed(table.columns, name.name) ?? findNamed(rowAlias?.columns ?? [], name.name)) !== undefined;
}

/** Throws 1423 if a column that the view omits has no default value. */
function checkViewDefaults(
  { sqlMode }: PlanEnvironment,
  { table, named }: InsertTarget,
  offsets: readonly number[],
): void {
  const isLeft = table.columns.some(
    ({ offset, type, autoIncrement, autoRandom, generated, default: given }) =>
      !offsets.includes(offset) &&
      named.table.columns[offset]?.isIndexExpression === true &&
      autoRandom === undefined &&
      !(type.nullable || autoIncrement || generated !== undefined || given.kind !== 'none' || type.class === 'enum'),
  );
  if (sqlMode.strict && isLeft) throw sqlErrors.noDefaultForViewField(named.database, named.table.name);
}

function hasColumnList({ columns }: Pick<ast.Insert, 'columns'>): boolean {
  return columns !== undefined && columns.length > 0;
}

/** Rewrites VALUES ROW(…), ROW(…) to the equivalent VALUES (…), (…). */
function unwrapRowConstructors(source: ast.Insert['source']): ast.Insert['source'] {
  if (source.kind !== 'query') return source;
  const { body, orderBy, limit, with: ctes } = source.query;
  const isPlain = orderBy.length === 0 && limit === undefined && ctes === undefined;
  return isPlain && body.kind === 'values' ? { kind: 'rows', plain: undefined, rows: body.rows } : source;
}

export interface LoadOptions {
  /** The type of every field of the file. */
  readonly fieldType: FieldType;
  /** Data errors become warnings, and rows with duplicate keys are skipped. LOCAL without REPLACE implies this. */
  readonly ignore: boolean;
}

/** Binds LOAD DATA. The items of a row are its fields, except those that are read into user variables. */
export function bindLoad(node: ast.LoadData, environment: PlanEnvironment, options: LoadOptions): BoundInsert {
  const context = newBindContext(environment);
  context.write = node;
  const given = node.columns.filter((column) => column.kind === 'column');
  const columns = node.columns.length === 0 ? undefined : given;
  const target = insertTarget(context, node, columns, 'LOAD');
  const { database, table, named } = target;
  const hasOnlyVariables = columns?.length === 0;
  const offsets = hasOnlyVariables ? [] : targetOffsets({ columns }, target);
  if (!hasOnlyVariables) requireWritePrivileges(context, named, columns === undefined ? [] : offsets);
  context.reserveUids(table.columns.length);
  const binder = rowBinder(context, tableScope(named, named.table.name, 0), defaultAndValuesResolver(context, named));
  const sets = node.assignments.map((assignment) => {
    const offset = columnOffset(named.table, assignment.column);
    requireWritePrivileges(context, named, [offset]);
    return { offset, value: bindItem(binder, assignment.value, table, offset) };
  });
  const replace = node.duplicates === 'replace';
  requireBaseTablePrivileges(target, [...offsets, ...sets.map(({ offset }) => offset)], { replace, changed: [] });
  return {
    database,
    table,
    replace,
    ignore: options.ignore,
    offsets,
    namesColumns: node.columns.length > 0,
    ...NO_ROWS,
    source: undefined,
    // The field for a generated column is ignored.
    sourceItems: offsets.map((offset, index) => {
      const column = table.columns[offset];
      if (column === undefined || !acceptsExplicitValue(context, column)) return undefined;
      return { kind: 'column', index, type: options.fieldType, name: column.name };
    }),
    sets,
    onDuplicate: [],
    viewChecks: target.viewChecks,
    partitions: target.partitions,
    initial: runToCompletion(planLogical(oneRow, context)),
    context,
  };
}

/** Requires INSERT on the given columns. An empty `offsets` means all columns. */
function requireWritePrivileges(
  context: BindContext,
  { database, table }: WriteTarget,
  offsets: readonly number[],
): void {
  const isWildcard = offsets.length === 0;
  for (const { name, offset } of table.columns) {
    if (isWildcard || offsets.includes(offset)) {
      context.requireNamedColumnAccess(privilegeTargetOf(database, table), name, 'INSERT', isWildcard);
    }
  }
}

function targetOffsets(node: Pick<ast.Insert, 'columns'>, { named, order }: InsertTarget): readonly number[] {
  if (node.columns === undefined || !hasColumnList(node)) return order;
  const offsets: number[] = [];
  for (const reference of node.columns) {
    if (reference.table !== undefined && reference.table.name !== named.table.name) {
      throw sqlErrors.badField(displayName(reference), 'field list');
    }
    const offset = columnOffset(named.table, reference);
    if (offsets.includes(offset)) throw sqlErrors.fieldSpecifiedTwice(reference.name.name);
    offsets.push(offset);
  }
  return offsets;
}

export function columnOffset(table: TableInfo, reference: ast.ColumnReference): number {
  const column = findNamed(table.columns, reference.name.name);
  if (column === undefined || column.state !== 'public' || column.isIndexExpression === true) {
    throw sqlErrors.badField(reference.name.name, 'field list');
  }
  return column.offset;
}

type ValuesRows = Pick<BoundInsert, 'rowCount' | 'plainRows' | 'rows'>;

const NO_ROWS: ValuesRows = { rowCount: 0, plainRows: undefined, rows: [] };

function* bindRows(
  context: BindContext,
  { plain, rows }: Extract<ast.InsertSource, { kind: 'rows' }>,
  target: WriteTarget,
  offsets: readonly number[],
): Steps<ValuesRows> {
  const { table } = target;
  const binder = rowBinder(context, tableScope(target, table.name, 0), defaultAndValuesResolver(context, target));
  const bindRow = (row: readonly ast.Expression[], at: number): InsertItem[] => {
    if (row.length !== offsets.length) throw sqlErrors.wrongValueCountOnRow(at + 1);
    return row.map((item, k) => bindItem(binder, item, table, offsets[k] ?? -1));
  };
  const takesBare =
    plain?.width === offsets.length && offsets.every((at) => table.columns[at]?.generated === undefined);
  const { integer, text } = bareLiteralTypes(context);
  const bindValues = (values: readonly ast.PlainValue[]): InsertItem[] =>
    values.map((value, k) =>
      typeof value === 'object'
        ? bindItem(binder, value, table, offsets[k] ?? -1)
        : { kind: 'constant', value, type: typeof value === 'number' ? integer : text },
    );
  const plainRows: BoundLiteralRows | undefined = plain && {
    count: plain.count,
    row(at, warn) {
      const { warnings } = context;
      const known = warnings.length;
      const items = takesBare ? bindValues(plain.values(at)) : bindRow(plain.row(at), at);
      if (warnings.length > known) for (const warning of warnings.splice(known)) warn(warning);
      return items;
    },
  };
  // Rows are usually alike, so binding the first one reports most errors before execution starts.
  plainRows?.row(0, () => undefined);
  const before = plain?.count ?? 0;
  const bound = yield* mapInSteps(rows, (row, i) => bindRow(row, before + i));
  return { rowCount: before + rows.length, plainRows, rows: bound };
}

/** Returns whether the statement writes rows that another server has stored. See `computeAndCheckCopiedRow`. */
export function writesRowsFromOtherServer({ environment }: BindContext): boolean {
  return environment.variable('session', 'shoal_copied_rows').value === 1;
}

/** A generated column takes only DEFAULT, unless it is stored and the rows are copied. */
function acceptsExplicitValue(context: BindContext, { generated }: ColumnInfo): boolean {
  return generated === undefined || (generated.stored && writesRowsFromOtherServer(context));
}

function bindItem(binder: ValueBinder, item: ast.Expression, table: TableInfo, offset: number): InsertItem {
  const column = table.columns[offset];
  const isDefault = item.kind === 'default' && item.column === undefined;
  if (column?.generated !== undefined && isDefault === acceptsExplicitValue(binder.context, column)) {
    throw sqlErrors.nonDefaultValueForGeneratedColumn(column.name, table.name);
  }
  if (isDefault) return undefined;
  const value = inferTypeFromColumn(binder.context, column?.type, binder.bindValue(item));
  if (column?.type.class === 'bytes') binder.context.strings.requireExact(value, column.type.collation);
  return value;
}

/** Binds values over one row. */
type ValueBinder = Pick<ExpressionBinder, 'context' | 'bindValue'>;

/** Returns a binder for row values. A value with calls or subqueries that depend on the row is a query of its own. */
function rowBinder(context: BindContext, scope: FromScope, special: DefaultAndValuesResolver): ValueBinder {
  const applies: PendingApply[] = [];
  const block = newBlock(undefined, undefined, scope);
  const binder = new ExpressionBinder({ context, block, clause: 'field list', applies, special, callsOnce: true });
  const bindValue = (item: ast.Expression): Expression => {
    const value = binder.bindValue(item);
    return applies.length === 0 ? value : asRowSubquery(context, value, applies.splice(0)).value;
  };
  return { context, bindValue };
}

/** Returns a scope with the table's columns under `alias`. Column i has uid `base + i`. */
function tableScope(
  { database, table }: WriteTarget,
  alias: string,
  base: number,
  names?: readonly string[],
): FromScope {
  const guarded = names === undefined ? privilegeTargetOf(database, table) : undefined;
  const relation = { alias, database: '', guarded };
  const columns = table.columns.flatMap((column, i): ScopeColumn[] => {
    if (column.isIndexExpression === true) return [];
    const name = names?.[i] ?? column.name;
    return [
      { uid: base + column.offset, type: column.type, name, relation, origin: undefined, hidden: column.invisible },
    ];
  });
  return FromScope.of(columns, relation);
}

/**
 * Resolves DEFAULT(c) to the column's default. VALUES(c) is meaningful only in ON DUPLICATE KEY UPDATE and is NULL
 * elsewhere.
 */
export function defaultAndValuesResolver(
  context: BindContext,
  { database, table }: WriteTarget,
  insertedBase?: number,
): DefaultAndValuesResolver {
  const reads = (reference: ast.ColumnReference): number => {
    const offset = columnOffset(table, reference);
    context.requireNamedColumnAccess(privilegeTargetOf(database, table), table.columns[offset]?.name ?? '', 'SELECT');
    return offset;
  };
  return {
    defaultOf: (reference) => {
      if (reference === undefined) throw sqlErrors.badField('DEFAULT', 'field list');
      return columnDefault(table.columns[reads(reference)], reference.name.name, context.environment);
    },
    insertedValue: (reference) => {
      const offset = reads(reference);
      const type = table.columns[offset]?.type ?? context.rowIdType;
      if (insertedBase === undefined) return { kind: 'constant', value: null, type: { ...type, nullable: true } };
      context.warnings.push({ level: 'Warning', errno: 1287, message: VALUES_DEPRECATED });
      return { kind: 'column', index: insertedBase + offset, type, name: reference.name.name };
    },
  };
}

/** Returns the columns that ON DUPLICATE KEY UPDATE can read. */
function scopeOfUpsert(node: ast.Insert, target: InsertTarget, read: FromScope): FromScope {
  const { named } = target;
  const { table } = named;
  const base = table.columns.length;
  let scope = tableScope(named, table.name, 0).join(read);
  if (node.rowAlias !== undefined) {
    if (node.rowAlias.name.name === table.name) throw sqlErrors.nonUniqTable(table.name);
    const names = rowAliasColumnNames(node, target, node.rowAlias.columns);
    scope = scope.join(tableScope(named, node.rowAlias.name.name, base, names));
  }
  return scope;
}

function rowAliasColumnNames(
  node: ast.Insert,
  target: InsertTarget,
  columns: readonly ast.Identifier[],
): readonly string[] | undefined {
  if (columns.length === 0) return undefined;
  const twice = findDuplicate(columns, ({ name }) => name);
  if (twice !== undefined) throw sqlErrors.dupFieldName(twice.name);
  const offsets = targetOffsets(node, target);
  if (columns.length !== offsets.length) throw sqlErrors.viewWrongList();
  const aliases = new Map(offsets.map((offset, i) => [offset, columns[i]?.name]));
  return target.named.table.columns.map(({ name }, offset) => aliases.get(offset) ?? name);
}
