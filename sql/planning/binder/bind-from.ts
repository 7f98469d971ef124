/**
 * Binds the FROM clause (tables, views, derived tables, common table expressions and joins) to a plan and a name scope.
 */

import { assertNever, defined, type Steps } from '../../../base/index.ts';
import { type Expression, sqlErrors, type TableInfo } from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import { MAX_JOINED_TABLES, plainColumn } from '../../../parser/index.ts';
import { isTemporaryTable } from '../../metadata/temporary-ids.ts';
import { rejectMergeTable } from '../../schema/catalog/merged-tables.ts';
import type { HistoricalSchema } from '../../schema/catalog/versions/past-schema.ts';
import { missingTable } from '../../schema/catalog/virtual-schema.ts';
import { arrayExpressionText } from '../../schema/table/array-index.ts';
import { mayHaveOutdatedValues } from '../../schema/table/function-revision.ts';
import { type CompatibilityHost, refuseUnlessReplayed } from '../../statement/compatibility.ts';
import { givenOrCurrentDatabase } from '../../statement/default-database.ts';
import { namedPartitions } from '../optimizer/partition-access.ts';
import { columnOf, uidsOf } from '../plan/expressions.ts';
import {
  type CteDefinition,
  type DataSource,
  type IndexHints,
  type LogicalPlan,
  noIndexHints,
  type PlanColumn,
} from '../plan/logical-plan.ts';
import { applyPending, join, lateralJoin, oneRow, type PendingApply, project, select } from '../plan/plan-builders.ts';
import { refersTo } from '../plan/plan-walk.ts';
import { type BindContext, privilegeTargetOf } from './bind-context.ts';
import { ExpressionBinder } from './bind-expression.ts';
import { equivalentExpressions } from './bind-indexed-expression.ts';
import { bindJsonTable } from './bind-json-table.ts';
import {
  type BoundFrom,
  type BoundQuery,
  type CteBinding,
  findCte,
  newBlock,
  type OutputColumn,
  type QueryBlock,
  siblingBlock,
} from './block.ts';
import { bindStoredQuery, isMaterializedQuery } from './materialization.ts';
import { fullOuterJoin, lateralOuterJoin, outerJoin } from './outer-join.ts';
import { originOf, valueType } from './result-columns.ts';
import { checkLockedNames, lockSources, rowLock } from './row-locks.ts';
import { computedColumn, FromScope, type IndexedExpression, type Relation, type ScopeColumn } from './scope.ts';
import { withZonedVirtualColumns } from './stored-copies/virtual-columns.ts';
import { joinConditions } from './where-conditions.ts';

const ROW_ID_NAME = '_tidb_rowid';

/** `locking` applies to the tables that the clause names directly, not to those inside derived tables. */
export function* bindFrom(
  context: BindContext,
  outerBlock: QueryBlock,
  references: readonly ast.TableReference[],
  locking: readonly ast.LockingClause[] = [],
): Steps<BoundFrom> {
  const block = locking.length === 0 ? outerBlock : { ...outerBlock, locking };
  checkTableCount(references);
  let bound: BoundFrom | undefined;
  for (const reference of references) {
    const next = yield* bindTableReference(context, block, reference, bound);
    bound = bound === undefined ? next : context.expansion.join(crossJoin(bound, reference, next));
    if (!context.expansion.isSmall) yield;
  }
  if (bound === undefined) return { plan: oneRow, scope: FromScope.empty };
  checkUniqueAliases(bound.scope.relations);
  checkLockedNames(bound.scope.relations, locking);
  return bound;
}

/** Throws 1116. */
function checkTableCount(references: readonly ast.TableReference[]): void {
  const pending = [...references];
  let count = 0;
  for (let next = pending.pop(); next !== undefined; next = pending.pop()) {
    if (next.kind === 'join') pending.push(next.left, next.right);
    else if (++count > MAX_JOINED_TABLES) throw sqlErrors.tooManyTables(MAX_JOINED_TABLES);
  }
}

function crossJoin(left: BoundFrom, reference: ast.TableReference, right: BoundFrom): BoundFrom {
  const scope = left.scope.join(right.scope);
  if (!isLateral(reference, left.plan, right.plan)) return { plan: join('inner', left.plan, right.plan, []), scope };
  return { plan: lateralCrossJoin(left.plan, right.plan), scope };
}

/** Rewrites `a, (j JOIN b)` to `(a, j) JOIN b` if b does not depend on a, so that b is not read for each row of a. */
function lateralCrossJoin(left: LogicalPlan, right: LogicalPlan): LogicalPlan {
  if (right.kind !== 'join' || refersTo(right.right, uidsOf(left.columns))) return lateralJoin(left, right, false);
  return { ...right, left: lateralCrossJoin(left, right.left), columns: [...left.columns, ...right.columns] };
}

/** A join is lateral if one of its tables reads a table before it, as in `a, JSON_TABLE(a.list, …) AS j JOIN b`. */
function isLateral(reference: ast.TableReference, left: LogicalPlan, right: LogicalPlan): boolean {
  if (reference.kind === 'join') return refersTo(right, uidsOf(left.columns));
  return (reference.kind === 'derived-table' && reference.lateral) || reference.kind === 'json-table';
}

function checkUniqueAliases(relations: readonly Relation[]): void {
  const seen = new Set<string>();
  for (const relation of relations) {
    const key = `${relation.database}\0${relation.alias}`;
    if (seen.has(key)) throw sqlErrors.nonUniqTable(relation.alias);
    seen.add(key);
  }
}

/** `left` holds the tables that a LATERAL reference may use. */
function* bindTableReference(
  context: BindContext,
  block: QueryBlock,
  reference: ast.TableReference,
  left: BoundFrom | undefined,
): Steps<BoundFrom> {
  switch (reference.kind) {
    case 'table':
      return yield* bindTable(context, block, reference);
    case 'derived-table':
      return yield* bindDerived(context, block, reference, left);
    case 'join':
      return yield* bindJoin(context, block, reference, left);
    case 'json-table':
      return bindJsonTable(context, block, reference, left?.scope);
    default:
      return assertNever(reference);
  }
}

function* bindTable(context: BindContext, block: QueryBlock, reference: ast.BaseTable): Steps<BoundFrom> {
  const { past, mayReadPast } = context.environment;
  if (reference.asOf !== undefined && past !== undefined)
    return yield* bindHistoricalTable(context, block, reference, past);
  if (reference.asOf !== undefined && mayReadPast !== true) {
    throw sqlErrors.invalidAsOf(
      'as of timestamp is allowed only in a standalone query, in INSERT ... SELECT and in CREATE TABLE ... SELECT.',
    );
  }
  const name = reference.table.name.name;
  const alias = reference.alias?.name ?? name;
  if (reference.sample !== undefined) refuseTableSample(context);
  if (reference.table.schema === undefined) {
    const cte = findCte(block.ctes, name);
    if (cte !== undefined) return bindCteReference(context, cte, alias);
  }
  const database = givenOrCurrentDatabase(reference.table.schema, context.environment.currentDatabase);
  const { catalog } = context.environment;
  const virtual = catalog.virtualTable(database, name);
  if (virtual !== undefined) {
    const relation = { alias, database: database.toLowerCase(), guarded: { database, table: name } };
    context.requireTableAccess(relation.guarded);
    const { columns, offsets, scope } = tableColumns(context, virtual.info, relation, false);
    return { plan: { kind: 'virtual-source', columns, offsets, database, alias, table: virtual }, scope };
  }
  const table = catalog.table(database, name);
  if (table === undefined)
    throw catalog.hasDatabase(database) ? missingTable(database, name) : sqlErrors.badDb(database);
  rejectMergeTable(table);
  if (table.view === undefined) context.recordTableUse(table, alias);
  const relation = { alias, database, guarded: privilegeTargetOf(database, table) };
  const lock = rowLock(alias, block.locking);
  context.requireTableAccess(relation.guarded);
  if (table.view === undefined) context.requireReplacedTableAccess(relation.guarded);
  if (lock?.kind === 'update') context.requireLockPrivilege(relation.guarded);
  const bound =
    table.view === undefined
      ? bindStoredTable(context, table, relation, reference)
      : yield* bindView(context, table, relation);
  return lock === undefined ? bound : { ...bound, plan: lockSources(bound.plan, lock, context.lockingReads) };
}

/** A view that an earlier version has stored stays readable, because dumps and system tables need its columns. */
function refuseTableSample(context: BindContext): void {
  if (context.isInView) return;
  const host: CompatibilityHost = {
    variable: (name) => context.environment.variable('session', name),
    warn: (warning) => context.warnings.push(warning),
  };
  const what = 'TABLESAMPLE';
  const ignored = { what, instead: 'all rows are read', refusal: sqlErrors.syntaxOfShoalOnly(what) };
  refuseUnlessReplayed(host, ignored);
}

/** Binds a table or view that a write reads AS OF a timestamp. A locking clause does not apply to it. */
function* bindHistoricalTable(
  context: BindContext,
  block: QueryBlock,
  reference: ast.BaseTable,
  past: HistoricalSchema,
): Steps<BoundFrom> {
  const { schema, name } = reference.table;
  const { catalog, currentDatabase } = context.environment;
  const notStored = (): Error =>
    sqlErrors.invalidAsOf(`'${name.name}' has no history: it is not a permanent table or a view.`);
  const current = catalog.table(schema?.name ?? currentDatabase ?? '', name.name);
  if (current !== undefined && isTemporaryTable(current)) throw notStored();
  const bound = yield* context.withHistoricalSchema(
    past,
    bindTable(context, { ...block, locking: [] }, { ...reference, asOf: undefined }),
  );
  if (bound.plan.kind === 'virtual-source' || bound.plan.kind === 'cte-reference') throw notStored();
  return bound;
}

/** Binds a table as a DataSource with all its public columns and the hidden row id. */
function bindStoredTable(
  context: BindContext,
  table: TableInfo,
  relation: Relation,
  reference: ast.BaseTable,
): BoundFrom {
  const { columns, offsets, scope } = tableColumns(context, table, relation, true);
  const figures = context.environment.figures(table);
  const partitions = namedPartitions(table, reference.partitions);
  const plan: DataSource = {
    kind: 'data-source',
    columns,
    offsets,
    database: relation.database,
    alias: relation.alias,
    table,
    conditions: [],
    estimatedRows: figures.rows,
    figures,
    indexHints: indexHints(context, table, reference.indexHints),
    lock: undefined,
    ...(partitions === undefined ? {} : { partitions }),
    ...(context.environment.isColumnar?.(table) === true ? { isColumnar: true } : {}),
  };
  return withZonedVirtualColumns(context, plan, scope);
}

type TableColumns = Pick<DataSource, 'columns' | 'offsets'> & Pick<BoundFrom, 'scope'>;

function tableColumns(context: BindContext, table: TableInfo, relation: Relation, stored: boolean): TableColumns {
  const columns: PlanColumn[] = [];
  const offsets: number[] = [];
  const scopeColumns: ScopeColumn[] = [];
  const indexed: IndexedExpression[] = [];
  for (const column of table.columns) {
    if (column.state !== 'public') continue;
    const uid = context.nextUid();
    const { name, invisible: hidden } = column;
    const type = valueType(column.type);
    columns.push({ uid, type, name });
    offsets.push(column.offset);
    const origin = originOf(relation.database, table, column);
    const scopeColumn = { uid, type, name, relation, origin, hidden };
    if (column.isIndexExpression !== true) scopeColumns.push(scopeColumn);
    if (mayHaveOutdatedValues(column)) continue;
    if (column.elementType !== undefined)
      indexed.push({ text: arrayExpressionText(column), column: scopeColumn, arrayOffset: column.offset });
    else if (column.isIndexExpression === true)
      indexed.push({ text: column.generated?.text ?? '', column: scopeColumn });
    indexed.push(...equivalentExpressions(table, column, scopeColumn));
  }
  if (stored && !table.pkIsHandle && !table.isCommonHandle) {
    const uid = context.nextUid();
    const type = context.rowIdType;
    columns.push({ uid, type, name: ROW_ID_NAME });
    offsets.push(-1);
    scopeColumns.push({ uid, type, name: ROW_ID_NAME, relation, origin: undefined, hidden: true });
  }
  return { columns, offsets, scope: FromScope.of(scopeColumns, relation, indexed) };
}

/** Throws 1176 if a hint of any kind names an invisible index. */
function rejectInvisibleIndexHints(
  { environment }: BindContext,
  table: TableInfo,
  hints: readonly ast.IndexHint[],
): void {
  for (const { name } of hints.flatMap((hint) => hint.indexes)) {
    if (!table.indexes.some((index) => index.invisible && index.name.toLowerCase() === name.toLowerCase())) continue;
    const switches = String(environment.variable('session', 'optimizer_switch').value);
    if (!switches.includes('use_invisible_indexes=on')) throw sqlErrors.keyDoesNotExist(name, table.name);
  }
}

function indexHints(context: BindContext, table: TableInfo, hints: readonly ast.IndexHint[]): IndexHints {
  if (hints.length === 0) return noIndexHints;
  rejectInvisibleIndexHints(context, table, hints);
  const names = (action: ast.IndexHint['action']): string[] | undefined => {
    const chosen = hints.filter((hint) => hint.action === action && (hint.scope ?? 'join') === 'join');
    if (chosen.length === 0) return undefined;
    for (const hint of chosen) context.environment.obeyedHints?.add(hint);
    return chosen.flatMap((hint) => hint.indexes.map((index) => checkIndexName(table, index.name, action)));
  };
  return { use: names('use'), force: names('force'), ignore: names('ignore') ?? [] };
}

function checkIndexName(table: TableInfo, name: string, action: ast.IndexHint['action']): string {
  const wanted = name.toLowerCase();
  const found = table.indexes.find((index) => index.name.toLowerCase() === wanted);
  if (found === undefined && !(wanted === 'primary' && table.pkIsHandle)) {
    throw sqlErrors.keyDoesNotExist(name, table.name);
  }
  // The index exists now, but did not when the transaction took its snapshot.
  if (found?.state === 'none' && action === 'force') throw sqlErrors.tableDefChanged();
  return wanted;
}

function* bindView(context: BindContext, view: TableInfo, relation: Relation): Steps<BoundFrom> {
  const merged = yield* context.bindMergedView(view, relation);
  if (merged !== undefined) return merged;
  const bound = yield* context.bindView(view, relation.database);
  const names = view.view?.columns ?? [];
  const invalid = sqlErrors.viewInvalid(relation.database, view.name);
  if (names.length > 0 && names.length !== bound.output.length) throw invalid;
  // The column metadata sent to clients names the view as the column's table.
  const output = bound.output.map((item, i): OutputColumn => {
    const column = names[i] ?? item.name;
    if (item.origin === undefined) return item;
    const stored = item.origin.stored ?? item.origin;
    return { ...item, origin: { ...item.origin, table: view.name, column, stored } };
  });
  return asRelation({ ...bound, output }, names, relation);
}

function* bindDerived(
  context: BindContext,
  block: QueryBlock,
  reference: ast.DerivedTable,
  left: BoundFrom | undefined,
): Steps<BoundFrom> {
  const inner = reference.lateral
    ? newBlock({ ...block, scope: left?.scope ?? FromScope.empty }, block.ctes)
    : siblingBlock(block, block.ctes);
  const query = yield* bindStoredQuery(context, reference.query, inner);
  const bound = materializeIfNeeded(context, reference, query);
  for (const uid of inner.correlated) block.correlated.add(uid);
  if (left !== undefined) for (const column of left.scope.columns) block.correlated.delete(column.uid);
  const relation = { alias: reference.alias.name, database: '' };
  const names = reference.columns.map((column) => column.name);
  if (names.length > 0 && names.length !== bound.output.length) throw sqlErrors.viewWrongList();
  return asRelation(bound, names, relation);
}

function materializeIfNeeded(context: BindContext, { query, alias }: ast.DerivedTable, bound: BoundQuery): BoundQuery {
  if (!isMaterializedQuery(query, bound)) return bound;
  const definition: CteDefinition = { name: alias.name, plan: bound.plan, references: 1, isKept: true };
  return readCte(context, { definition, output: bound.output }, alias.name);
}

/** Returns a reference with its own column uids. */
function readCte(context: BindContext, cte: CteBinding, alias: string): BoundQuery {
  const output = cte.output.map((item) => ({ ...item, column: { ...item.column, uid: context.nextUid() } }));
  const columns = output.map((item) => item.column);
  for (const [i, { column }] of cte.output.entries())
    context.strings.addSources(columnOf(columns[i] as PlanColumn), [columnOf(column)]);
  return { plan: { kind: 'cte-reference', definition: cte.definition, alias, columns }, output };
}

/** Makes the result of a query a table of the FROM clause. */
function asRelation({ plan, output, passed }: BoundQuery, names: readonly string[], relation: Relation): BoundFrom {
  const seen = new Set<string>();
  const columns = output.map(({ column, name, origin }, i): ScopeColumn => {
    const shown = names[i] ?? name;
    if (seen.has(shown.toLowerCase())) throw sqlErrors.dupFieldName(shown);
    seen.add(shown.toLowerCase());
    const { uid, type, coercibility } = column;
    const inner = passed?.columns[i];
    return { uid, type, coercibility, name: shown, relation, origin, hidden: false, base: inner?.base ?? inner };
  });
  const indexed = passed?.indexed.flatMap((expression) => {
    const column = columns[passed.columns.indexOf(expression.column)];
    return column === undefined ? [] : [{ ...expression, column }];
  });
  return { plan, scope: FromScope.of(columns, relation, indexed) };
}

function bindCteReference(context: BindContext, named: CteBinding, alias: string): BoundFrom {
  context.expansion.name(named.queries ?? 1, { isRepeated: named.definition.references > 0 });
  const cte = named.definition.references === 0 ? named : (named.another?.() ?? named);
  cte.definition.references++;
  return asRelation(readCte(context, cte, alias), [], { alias, database: '' });
}

/* ------------------------------------------------------------------ joins */

function* bindJoin(
  context: BindContext,
  block: QueryBlock,
  reference: ast.Join,
  outerLeft: BoundFrom | undefined,
): Steps<BoundFrom> {
  const left = yield* bindTableReference(context, block, reference.left, outerLeft);
  const visibleLeft = outerLeft === undefined ? left : { ...left, scope: outerLeft.scope.join(left.scope) };
  // The right table of a RIGHT or FULL JOIN is read by itself, so it cannot reference the left side.
  const isFirst = reference.type === 'right' || reference.type === 'full';
  warnOfFullAsAlias(context, reference);
  const right = yield* bindTableReference(context, block, reference.right, isFirst ? outerLeft : visibleLeft);
  const leftScope = reference.type === 'right' ? nullableScope(left.scope) : left.scope;
  const rightScope = reference.type === 'left' ? nullableScope(right.scope) : right.scope;
  // ON may reference the columns of both sides.
  const both = leftScope.join(rightScope);
  const names = commonColumnNames(reference, left.scope, right.scope);
  const pairs = names.map((name) => [left, right].map((side) => columnOf(columnNamed(side.scope, name))));
  const isCoalesced = names.length > 0 || (reference.natural && reference.type === 'right');
  const scope = isCoalesced ? coalescedScope(reference, leftScope, rightScope, names) : both;
  const applies: PendingApply[] = [];
  let conditions = pairs.map((pair) => context.call('=', pair));
  if (reference.on !== undefined) {
    const onBlock: QueryBlock = { ...block, scope: both };
    const binder = new ExpressionBinder({ context, block: onBlock, clause: 'on clause', applies });
    yield* binder.bindAhead(reference.on);
    conditions = conditions.concat(joinConditions(binder.bind(reference.on), both));
  }
  const plan = joinPlans(context, reference, left.plan, right.plan, conditions, applies);
  if (!context.expansion.isSmall) yield;
  return context.expansion.join(
    reference.type === 'full' ? withFullJoinScope(context, reference, plan, left, right) : { plan, scope },
  );
}

/** `a FULL JOIN b USING (…)` is an inner join in MySQL, with FULL as an alias, which is rarely what was meant. */
function warnOfFullAsAlias(context: BindContext, { left }: ast.Join): void {
  const table = left.kind === 'join' ? left.right : left;
  if (table.kind === 'join' || table.alias?.quoted !== false || table.alias.name.toLowerCase() !== 'full') return;
  const { errno, message } = sqlErrors.fullAsIdentifier();
  context.warnings.push({ level: 'Warning', errno, message });
}

/** Names the columns of a full outer join. A common column of USING or NATURAL has the value of either side. */
function withFullJoinScope(
  context: BindContext,
  reference: ast.Join,
  plan: LogicalPlan,
  left: BoundFrom,
  right: BoundFrom,
): BoundFrom {
  const outputs = new Map(
    [...left.plan.columns, ...right.plan.columns].map(({ uid }, i) => [uid, plan.columns[i]?.uid]),
  );
  const [one, other] = [left, right].map(({ scope }) =>
    nullableScope(scope, (uid) => defined(outputs.get(uid), 'a column in scope is in the plan')),
  ) as [FromScope, FromScope];
  const both = one.join(other);
  const names = commonColumnNames(reference, one, other);
  if (names.length === 0) return { plan, scope: both };
  const sources = names.map((name) => [one, other].map((side) => columnNamed(side, name)));
  for (const column of sources.flat()) context.requireColumnAccess(column);
  const values = sources.map((pair) => context.call('coalesce', pair.map(columnOf)));
  const common = values.map(({ type }, i) =>
    computedColumn({ uid: context.nextUid(), type, name: sources[i]?.[0]?.name ?? '' }, { alias: '', database: '' }),
  );
  const merged = new Set(sources.flat());
  const rest = both.visible.filter((column) => !merged.has(column));
  const columns = [...plan.columns, ...common.map(({ uid, type, name }) => ({ uid, type, name }))];
  return {
    plan: project(plan, columns, [...plan.columns.map(columnOf), ...values]),
    scope: new FromScope([...both.columns, ...common], [...common, ...rest], both.relations),
  };
}

function joinPlans(
  context: BindContext,
  reference: ast.Join,
  left: LogicalPlan,
  right: LogicalPlan,
  conditions: readonly Expression[],
  applies: readonly PendingApply[],
): LogicalPlan {
  const { type } = reference;
  if (type === 'full') return fullOuterJoin(context, left, right, conditions, applies);
  if (type === 'right') return outerJoin(context, right, left, conditions, applies);
  if (type === 'left' && isLateral(reference.right, left, right))
    return lateralOuterJoin(left, right, conditions, applies);
  if (type === 'left') return outerJoin(context, left, right, conditions, applies);
  if (isLateral(reference.right, left, right))
    return select(applyPending(lateralJoin(left, right, false), applies), conditions);
  if (applies.length > 0) return select(applyPending(join('inner', left, right, []), applies), conditions);
  return join('inner', left, right, conditions, type === 'straight');
}

function nullableScope(scope: FromScope, uidOf = (uid: number): number => uid): FromScope {
  const byColumn = new Map<ScopeColumn, ScopeColumn>();
  for (const column of scope.columns)
    byColumn.set(column, {
      ...column,
      uid: uidOf(column.uid),
      type: { ...column.type, nullable: true },
      isNullOnlyByJoin: column.isNullOnlyByJoin ?? !column.type.nullable,
    });
  const mapped = (column: ScopeColumn): ScopeColumn => byColumn.get(column) ?? column;
  return new FromScope(scope.columns.map(mapped), scope.visible.map(mapped), scope.relations);
}

function commonColumnNames(reference: ast.Join, left: FromScope, right: FromScope): readonly string[] {
  if (!reference.natural) return reference.using.map((column) => column.name);
  const onRight = new Set(right.visible.filter((column) => !column.hidden).map((column) => column.name.toLowerCase()));
  return left.visible
    .filter((column) => !column.hidden && onRight.has(column.name.toLowerCase()))
    .map((column) => column.name);
}

function columnNamed(scope: FromScope, name: string): ScopeColumn {
  const found = scope.find(plainColumn({ name, quoted: false }, { start: 0, end: 0 }), 'from clause');
  if (found === undefined) throw sqlErrors.badField(name, 'from clause');
  return found;
}

/**
 * Returns the scope of a NATURAL or USING join: first the common columns, taken from the side that is never
 * NULL-extended, then the remaining columns of both sides.
 */
function coalescedScope(reference: ast.Join, left: FromScope, right: FromScope, names: readonly string[]): FromScope {
  const lower = new Set(names.map((name) => name.toLowerCase()));
  const isCommon = (column: ScopeColumn): boolean => lower.has(column.name.toLowerCase());
  const kept = reference.type === 'right' ? right : left;
  const common = kept.visible.filter(isCommon).map((column) => columnNamed(kept, column.name));
  const second = reference.type === 'right' ? left : right;
  const rest = [...kept.visible, ...second.visible].filter((column) => !isCommon(column));
  const { columns, relations } = left.join(right);
  return new FromScope(columns, [...common, ...rest], relations);
}
