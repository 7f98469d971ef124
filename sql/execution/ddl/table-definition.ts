/**
 * Builds a `TableInfo` from CREATE TABLE. Rows are clustered by primary key, and a single integer key is the row handle
 * itself.
 */

import { type DatabaseId, mapInSteps, type Steps, type TableId } from '../../../base/index.ts';
import {
  type CheckInfo,
  type Collation,
  type ColumnInfo,
  type IndexInfo,
  isClusteredKey,
  sqlErrors,
  type TableInfo,
} from '../../../engine/index.ts';
import type * as ddl from '../../../parser/index.ts';
import { parseStoredExpression } from '../../../parser/index.ts';
import { expressionText } from '../../planning/binder/expression-text.ts';
import { bindRowExpression, bindRowExpressionSql } from '../../planning/binder/table-expression.ts';
import { findNamed } from '../../schema/find-named.ts';
import { hasPrefix, implicitPrimaryKey, type TableWithIndexes } from '../../schema/table/promoted-key.ts';
import { buildColumn, checkColumnName } from './column-definition.ts';
import { ConstraintNames } from './constraint-names.ts';
import { type DdlContext, nowSeconds } from './ddl-context.ts';
import { type CheckConstraintSpec, DeclaredKeys } from './declared-keys.ts';
import { checkExpression } from './expression-rules.ts';
import { buildForeignKey, withoutRedundantIndexes } from './foreign-key.ts';
import { isNullableInMysql } from './functional-index.ts';
import { buildIndex, type IndexRequest } from './index-definition.ts';
import { checkStringRules } from './string-rules.ts';
import { readOptions } from './table-options.ts';
import { MAX_INDEXES } from './table-validation.ts';

export interface NewTableIdentity {
  readonly id: number;
  readonly databaseId: DatabaseId;
  readonly database: string;
  readonly name: string;
  /** The database's collation. */
  readonly collation: Collation;
}

const MAX_COLUMNS = 4096;
/** Bounds the work of building a definition. `table-validation.ts` applies the limit of a table, which is lower. */
const MAX_DECLARED_INDEXES = 1024;
/** The same for indexes and foreign keys together. */
const MAX_DECLARED_KEYS = 4096;

export function* buildTable(
  context: DdlContext,
  definition: ddl.CreateTable,
  place: NewTableIdentity,
): Steps<TableInfo> {
  checkTableName(place.name);
  checkColumnCount(definition.columns.length);
  const options = readOptions(context, definition.options, place.collation, place.name);
  const built = yield* mapInSteps(definition.columns, (column, offset) =>
    buildColumn(context, column, options.collation, { id: offset + 1, offset }),
  );
  const keys = new DeclaredKeys();
  for (const column of built) keys.addColumn(column);
  for (const constraint of definition.constraints) keys.addConstraint(constraint, { isAdded: false });
  const primaryParts = keys.indexes.flatMap(({ type, parts }) => (type === 'primary' ? parts : []));
  const primaryNames = primaryParts.flatMap((part) => (part.kind === 'column' ? part.name : []));
  const columns: ColumnInfo[] = built.map(({ column }) =>
    findNamed(primaryNames, column.name) === undefined ? column : withNotNull(column, definition),
  );
  checkColumns(columns);
  const wereNullable = new Set(built.flatMap(({ column }) => (column.type.nullable ? [column.id] : [])));
  const indexes = sortIndexes(context, buildIndexes(context, keys, columns), columns, wereNullable);
  const keyNames = ConstraintNames.forForeignKeys(place.name, []);
  const checkNames = ConstraintNames.forChecks(place.name, []);
  const table: TableInfo = {
    id: place.id as TableId,
    databaseId: place.databaseId,
    name: place.name,
    charset: options.collation.charset,
    collation: options.collation.name,
    comment: options.comment,
    columns,
    indexes,
    foreignKeys: keys.foreignKeys.map((request) => buildForeignKey(request, place.database, keyNames)),
    checks: yield* mapInSteps(
      keys.checks.toSorted((left, right) => left.definition.expression.start - right.definition.expression.start),
      (request) => buildCheck(context, request, columns, place.name, checkNames),
    ),
    ...rowKeyKind(columns, indexes),
    autoIncrementStart: options.autoIncrement,
    nextColumnId: columns.length + 1,
    nextIndexId: indexes.length + 1,
    createTime: nowSeconds(context),
    updateTs: '0',
    state: 'public',
    options: options.others,
  };
  checkAutoIncrement(table);
  checkImplicitPrimaryKeyVisible(table);
  yield;
  yield* checkColumnExpressions(context, table);
  yield;
  checkRequiredPrimaryKey(context, table);
  return table;
}

/** Throws 3750 for a table without a primary key under sql_require_primary_key. */
export function checkRequiredPrimaryKey({ statement }: DdlContext, table: TableInfo): void {
  if (table.indexes.some(({ primary }) => primary)) return;
  if ([1, 'ON'].includes(statement.variable('sql_require_primary_key').value as number | string)) {
    throw sqlErrors.tableWithoutPrimaryKey();
  }
}

export function checkTableName(name: string): void {
  if (name === '' || name.endsWith(' ')) throw sqlErrors.wrongTableName(name);
  if (name.length > 64) throw sqlErrors.tooLongIdent(name);
}

function withNotNull(column: ColumnInfo, definition: Pick<ddl.CreateTable, 'columns'>): ColumnInfo {
  const options = definition.columns[column.offset]?.options ?? [];
  if (options.some((option) => option.kind === 'null')) throw sqlErrors.primaryCantHaveNull();
  return asKeyColumn(column);
}

/** Returns a column of the primary key, which is NOT NULL and so cannot keep NULL as its default. */
export function asKeyColumn(column: ColumnInfo): ColumnInfo {
  const hasNullDefault = column.default.kind === 'value' && column.default.value === null;
  return { ...column, type: { ...column.type, nullable: false }, ...(hasNullDefault && { default: { kind: 'none' } }) };
}

export function checkColumns(columns: readonly ColumnInfo[]): void {
  if (columns.length === 0) throw sqlErrors.tableMustHaveColumns();
  if (columns.every((column) => column.invisible)) throw sqlErrors.tableWithoutVisibleColumn();
  checkColumnCount(columns.length);
  checkColumnNames(columns.map(({ name }) => name));
}

/** Throws 1117. */
export function checkColumnCount(count: number): void {
  if (count > MAX_COLUMNS) throw sqlErrors.tooManyFields();
}

export function checkColumnNames(names: readonly string[]): void {
  const seen = new Set<string>();
  for (const name of names) {
    checkColumnName(name);
    if (seen.has(name.toLowerCase())) throw sqlErrors.dupFieldName(name);
    seen.add(name.toLowerCase());
  }
}

/* ------------------------------------------------------------------ indexes */

/** Returns the declared indexes, without those of foreign keys that another index serves. Throws 1069. */
export function neededIndexes({ indexes }: DeclaredKeys): readonly IndexRequest[] {
  const needed = indexes.length > MAX_DECLARED_KEYS ? indexes : withoutRedundantIndexes(indexes);
  if (needed.length > MAX_DECLARED_INDEXES) throw sqlErrors.tooManyKeys(MAX_INDEXES);
  return needed;
}

/** Builds the indexes. The hidden columns of functional indexes are appended to `columns`. */
function buildIndexes(context: DdlContext, keys: DeclaredKeys, columns: ColumnInfo[]): IndexInfo[] {
  const needed = neededIndexes(keys);
  const table = { columns, nextColumnId: columns.length + 1 };
  const indexes: IndexInfo[] = [];
  for (const request of needed) indexes.push(buildIndex(request, table, indexes, indexes.length + 1, context));
  return indexes;
}

/**
 * Sorts indexes in MySQL's order: primary, unique NOT NULL, other unique, non-unique, full-text. Among unique indexes
 * of one group, prefix indexes come last. Remaining ties put indexes on virtual columns last. The columns in
 * `wereNullable` still count as nullable in the indexes that precede the primary key, which has made them NOT NULL.
 */
export function sortIndexes(
  context: DdlContext,
  indexes: readonly IndexInfo[],
  columns: readonly ColumnInfo[],
  wereNullable: ReadonlySet<number>,
): IndexInfo[] {
  const primaryAt = indexes.findIndex(({ primary }) => primary);
  const rank = (index: IndexInfo, at: number): number => {
    if (index.primary) return 0;
    if (index.kind === 'fulltext') return 6;
    if (!index.unique) return 5;
    const mayBeNull = index.columns.some(({ columnOffset }) => {
      const column = columns[columnOffset];
      if (column === undefined) return false;
      return (at < primaryAt && wereNullable.has(column.id)) || isNullableInMysql(context, column, columns);
    });
    return (mayBeNull ? 3 : 1) + (hasPrefix(index) ? 1 : 0);
  };
  const virtual = (index: IndexInfo): number =>
    Number(index.columns.some((part) => columns[part.columnOffset]?.generated?.stored === false));
  return indexes
    .map((index, at) => ({ index, order: 2 * rank(index, at) + virtual(index) }))
    .sort((left, right) => left.order - right.order)
    .map(({ index }) => index);
}

export function checkImplicitPrimaryKeyVisible(table: TableWithIndexes): void {
  if (implicitPrimaryKey(table)?.invisible === true) throw sqlErrors.pkIndexCantBeInvisible();
}

export function rowKeyKind(
  columns: readonly ColumnInfo[],
  indexes: readonly IndexInfo[],
): Pick<TableInfo, 'pkIsHandle' | 'isCommonHandle'> {
  const primary = indexes.find(isClusteredKey);
  if (primary === undefined) return { pkIsHandle: false, isCommonHandle: false };
  const [only] = primary.columns;
  const type = only === undefined ? undefined : columns[only.columnOffset]?.type;
  const isInt = type?.class === 'int' && type.name !== 'bit' && type.name !== 'year';
  const pkIsHandle = primary.columns.length === 1 && isInt;
  return { pkIsHandle, isCommonHandle: !pkIsHandle };
}

export function checkAutoIncrement(table: TableWithIndexes): void {
  const automatic = table.columns.filter((column) => column.autoIncrement);
  const [only] = automatic;
  if (only === undefined) return;
  const isKey = table.indexes.some(({ kind, columns }) => kind !== 'array' && columns[0]?.columnOffset === only.offset);
  if (automatic.length > 1 || !isKey) throw sqlErrors.wrongAutoKey();
}

/* ------------------------------------------------------------------ constraints */

export function buildCheck(
  context: DdlContext,
  { definition, column, isAdded }: CheckConstraintSpec,
  columns: readonly ColumnInfo[],
  table: string,
  names: ConstraintNames,
): CheckInfo {
  const { expression, enforced } = definition;
  const name = definition.name?.name ?? names.next();
  checkExpression({ kind: 'check', name, column, isAdded }, expression, columns);
  bindRowExpression(expression, table, columns, context.environment);
  return { name, text: expressionText(expression, columns), enforced };
}

/**
 * Validates generated columns and expression defaults. Expressions that `before` already had are not fully checked
 * again.
 */
export function* checkColumnExpressions(context: DdlContext, table: TableInfo, before?: TableInfo): Steps<void> {
  const oldColumns = new Map(before?.columns.map((column) => [column.id, column]));
  for (const column of table.columns) {
    const old = oldColumns.get(column.id);
    if (column.isIndexExpression === true) continue;
    const { generated, default: given, name } = column;
    if (generated !== undefined || given.kind === 'expression') yield;
    if (generated !== undefined) {
      const owner = { kind: 'generated column', name, column } as const;
      if (old?.generated?.text !== generated.text) {
        checkExpression(owner, parseStoredExpression(generated.text), table.columns);
      }
      bindRowExpressionSql(generated.text, table.name, table.columns, context.environment);
    }
    if (given.kind !== 'expression' || !given.text.startsWith('(')) continue;
    if (old?.default.kind === 'expression' && old.default.text === given.text) continue;
    checkExpression({ kind: 'default', name, column }, parseStoredExpression(given.text), table.columns);
    bindRowExpressionSql(given.text, table.name, table.columns, context.environment);
  }
  yield* checkStringRules(context, table, before);
}
