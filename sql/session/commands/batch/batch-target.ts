/**
 * Finds the column by which BATCH divides a statement, and refuses the statements whose batches could miss a row or
 * process it twice.
 */

import {
  type ColumnInfo,
  isCascading,
  isOrderedIndex,
  type SqlError,
  sqlErrors,
  type TableInfo,
} from '../../../../engine/index.ts';
import type * as ast from '../../../../parser/index.ts';
import { nodesOfKind, plainColumn, treeNodes } from '../../../../parser/index.ts';
import type { CatalogSnapshot } from '../../../schema/catalog/catalog-snapshot.ts';
import { findNamed } from '../../../schema/find-named.ts';
import { JoinedChanges } from './joined-changes.ts';
import {
  baseTables,
  columnWithDependencies,
  hasColumn,
  isSetByTrigger,
  type JoinedTable,
  matchesTableQualifier,
  ROW_ID,
} from './joined-tables.ts';

type Dml = ast.BatchStatement['statement'];

const UNORDERED_TYPES: ReadonlySet<string> = new Set(['enum', 'set', 'bit', 'json']);

/** The clauses that choose the rows, and the offset at which a missing WHERE would go. */
export type RowSelection = Pick<ast.Select, 'from' | 'where' | 'end'>;

export interface BatchTarget {
  readonly selection: RowSelection;
  readonly table: TableInfo;
  /** Undefined for the hidden row id. */
  readonly column: ColumnInfo | undefined;
  readonly reference: ast.ColumnReference;
  /** The statement inserts rows into `table`, and the batch column gets its values from a counter. */
  readonly generatesValues: boolean;
  /** The statement also changes a joined table, whose rows may belong to several batches. */
  readonly changesJoinedTable: boolean;
  /** The statement calls LAST_INSERT_ID(value), whose effect the following rows see. */
  readonly setsLastInsertId: boolean;
  readonly readsProgramVariables: boolean;
}

/** The statement must have passed name resolution. Throws 1052, 1054 and 8200. */
export function batchTarget(
  batch: ast.BatchStatement,
  schema: CatalogSnapshot,
  currentDatabase: string | null,
): BatchTarget {
  const { statement } = batch;
  const databaseOf = (name: ast.TableName): string => name.schema?.name ?? currentDatabase ?? '';
  const lookUp = (name: ast.TableName): TableInfo => {
    const table = schema.table(databaseOf(name), name.name.name);
    if (table !== undefined && table.view === undefined) return table;
    throw sqlErrors.invalidBatch(`supports only base tables, and '${name.name.name}' is not one`);
  };
  const selection = selectionOf(statement);
  const resolve = (reference: ast.BaseTable): JoinedTable => {
    const { table: name, alias = name.name } = reference;
    return { reference, database: databaseOf(name), alias: alias.name, table: lookUp(name) };
  };
  const joined = selection.from.flatMap(baseTables).map(resolve);
  if (statement.kind === 'insert' && hasOuterAggregate(selectOf(statement), joined, resolve))
    throw sqlErrors.invalidBatch('does not support a subquery that aggregates the rows of the outer query');
  const reference = batch.column ?? defaultBatchColumn(joined, batch);
  const [owner, other] = joined.filter((each) => hasColumn(each, reference));
  if (owner === undefined) throw sqlErrors.badField(reference.name.name, 'batch clause');
  if (other !== undefined) throw sqlErrors.nonUniq(reference.name.name, 'batch clause');
  const { table } = owner;
  const column = findNamed(table.columns, reference.name.name);
  if (column !== undefined) checkUsableAsBatchColumn(table, column);

  const targets = changedTables(statement, joined);
  const written = statement.kind === 'insert' ? [lookUp(statement.table)] : targets.map((each) => each.table);
  const reads = nodesOfKind(statement, 'table').map((each) => lookUp(each.table));
  const allowedReads = (each: TableInfo): number => (statement.kind !== 'insert' || each === table ? 1 : 0);
  const reread = written.find((each) => reads.filter((read) => read === each).length > allowedReads(each));
  if (reread !== undefined)
    throw sqlErrors.invalidBatch(
      `cannot both change '${reread.name}' and read it in a subquery or another part of the join`,
    );

  const changedBy = (cause: string): SqlError =>
    sqlErrors.invalidBatch(`cannot change its batch column '${reference.name.name}' (${cause})`);
  const cause =
    column &&
    (whyUpdateChangesColumn(statement, schema, owner, column, written) ??
      whyCascadeChangesColumn(statement, table, column, written));
  if (cause !== undefined) throw changedBy(cause);
  const inserted =
    statement.kind === 'insert' && written.includes(table)
      ? insertedValue(statement, schema, owner, column)
      : undefined;
  if (inserted === 'other') throw changedBy('later batches could read the inserted rows');
  const changes = new JoinedChanges({
    ...selection,
    joined,
    targets,
    assignments: assignmentsOf(statement),
    isChanged: (each, own) => whyUpdateChangesColumn(statement, schema, each, own, written) !== undefined,
  });
  const shared = targets.filter((each) => !changes.determines(each, owner, column));
  const unsafe = shared.find((each) => changes.affectsLaterBatches(each));
  if (unsafe !== undefined)
    throw sqlErrors.invalidBatch(
      `cannot change '${unsafe.alias}', because later batches could read its changed rows; use a batch column of that table`,
    );
  return {
    selection,
    table,
    column,
    reference,
    generatesValues: inserted === 'generated',
    changesJoinedTable: shared.length > 0,
    readsProgramVariables: nodesOfKind(statement, 'parameter').some(({ isVariable }) => isVariable === true),
    setsLastInsertId: nodesOfKind(statement, 'call').some(
      ({ name, args }) => name.toLowerCase() === 'last_insert_id' && args.length > 0,
    ),
  };
}

function selectionOf(statement: Dml): RowSelection {
  if (statement.returning !== undefined) throw sqlErrors.invalidBatch('does not support RETURNING');
  if (nodesOfKind(statement, 'table').some(({ asOf }) => asOf !== undefined))
    throw sqlErrors.invalidBatch('does not support AS OF TIMESTAMP');
  if (statement.kind === 'insert') return selectOf(statement);
  rejectWithOrderByOrLimit(statement);
  return {
    from: statement.kind === 'update' ? statement.tables : statement.from,
    where: statement.where,
    end: statement.end,
  };
}

function rejectWithOrderByOrLimit(node: Pick<ast.QueryExpression, 'with' | 'orderBy' | 'limit'>): void {
  if (node.orderBy.length > 0 || node.limit !== undefined)
    throw sqlErrors.invalidBatch('does not support ORDER BY or LIMIT in its statement');
  if (node.with !== undefined) throw sqlErrors.invalidBatch('does not support WITH');
}

function selectOf({ source }: ast.Insert): ast.Select {
  const select = source.kind === 'query' ? source.query.body : undefined;
  if (source.kind !== 'query' || select?.kind !== 'select' || select.from.length === 0)
    throw sqlErrors.invalidBatch('supports INSERT and REPLACE only with a single SELECT … FROM');
  rejectWithOrderByOrLimit(source.query);
  const { distinct, groupBy, having, qualify, windows, items } = select;
  const own = treeNodes(items, ({ kind }) => kind !== 'query');
  const combinesRows = own.some(({ kind }) => kind === 'aggregate' || kind === 'window-function');
  if (distinct || combinesRows || windows.length > 0 || (groupBy ?? having ?? qualify) !== undefined)
    throw sqlErrors.invalidBatch('does not support DISTINCT, GROUP BY, HAVING, aggregates or window functions');
  return select;
}

/** An aggregate in a subquery belongs to the outer query if all of its columns do, as in `SELECT (SELECT SUM(t.v)) FROM t`. */
function hasOuterAggregate(
  { items }: ast.Select,
  outer: readonly JoinedTable[],
  resolve: (reference: ast.BaseTable) => JoinedTable,
): boolean {
  return items.some((item) => {
    const inner = nodesOfKind(item, 'table').map(resolve);
    const isOuter = (column: ast.ColumnReference): boolean =>
      outer.some((each) => hasColumn(each, column)) && !inner.some((each) => hasColumn(each, column));
    return nodesOfKind(item, 'aggregate')
      .map((aggregate) => nodesOfKind(aggregate, 'column'))
      .some((columns) => columns.length > 0 && columns.every(isOuter));
  });
}

function defaultBatchColumn([only, other]: readonly JoinedTable[], span: ast.SourceSpan): ast.ColumnReference {
  if (only === undefined || other !== undefined)
    throw sqlErrors.invalidBatch('needs ON column unless its statement reads a single table');
  const { indexes, columns } = only.table;
  const first = columns[indexes.find(({ primary }) => primary)?.columns[0]?.columnOffset ?? -1];
  return plainColumn({ name: first?.name ?? ROW_ID, quoted: true }, span);
}

/** Without an index, each batch would scan and lock the whole table. */
function checkUsableAsBatchColumn({ indexes }: TableInfo, { name, type, declaredType, offset }: ColumnInfo): void {
  if (UNORDERED_TYPES.has(type.name) || declaredType !== undefined)
    throw sqlErrors.invalidBatch(
      `cannot use '${name}' of type ${(declaredType ?? type.name).toUpperCase()} as its batch column`,
    );
  const usable = indexes.filter((index) => isOrderedIndex(index) && index.state === 'public' && !index.invisible);
  if (!usable.some(({ columns }) => columns[0]?.columnOffset === offset))
    throw sqlErrors.invalidBatch(`needs an index that starts with its batch column '${name}'`);
}

function changedTables(statement: Dml, joined: readonly JoinedTable[]): readonly JoinedTable[] {
  if (statement.kind === 'insert') return [];
  return joined.filter((each) =>
    statement.kind === 'update'
      ? statement.assignments.some(({ column }) => hasColumn(each, column))
      : (statement.targets?.some(({ schema, name }) => matchesTableQualifier(each, schema, name)) ?? true),
  );
}

/** Returns why updating a row of `owner` may change the column, or undefined if it cannot. */
function whyUpdateChangesColumn(
  statement: Dml,
  schema: CatalogSnapshot,
  owner: JoinedTable,
  column: ColumnInfo,
  written: readonly TableInfo[],
): string | undefined {
  if (!written.includes(owner.table)) return undefined;
  const assignments = assignmentsOf(statement).filter(
    (each) => statement.kind === 'insert' || hasColumn(owner, each.column),
  );
  if (assignments.length === 0) return undefined;
  const inputs = columnWithDependencies(owner.table, column);
  const assigned = assignments.find((each) => findNamed(inputs, each.column.name.name) !== undefined);
  if (assigned !== undefined) return `the statement assigns '${assigned.column.name.name}'`;
  if (inputs.some(({ onUpdateNow }) => onUpdateNow)) return 'ON UPDATE CURRENT_TIMESTAMP sets it';
  return isSetByTrigger(schema, owner.table, 'UPDATE', inputs) ? 'a trigger may set it' : undefined;
}

function assignmentsOf(statement: Dml): ast.Update['assignments'] {
  if (statement.kind === 'delete') return [];
  return statement.kind === 'update' ? statement.assignments : statement.onDuplicateKeyUpdate;
}

function whyCascadeChangesColumn(
  statement: Dml,
  table: TableInfo,
  column: ColumnInfo,
  written: readonly TableInfo[],
): string | undefined {
  const inputs = columnWithDependencies(table, column);
  const deletes = statement.kind === 'delete' || (statement.kind === 'insert' && statement.replace);
  const assigned = assignmentsOf(statement).map((each) => each.column.name);
  const key = table.foreignKeys.find(({ columns, referencedTable, referencedColumns, onDelete, onUpdate }) => {
    if (!written.some(({ name }) => name === referencedTable)) return false;
    if (!columns.some((name) => findNamed(inputs, name) !== undefined)) return false;
    return deletes
      ? onDelete === 'SET NULL'
      : isCascading(onUpdate) && referencedColumns.some((name) => findNamed(assigned, name) !== undefined);
  });
  return key && `the foreign key '${key.name}' cascades to it`;
}

/** Returns where the batch column gets its value from, in a row that is inserted into the table that is being read. */
function insertedValue(
  insert: ast.Insert,
  schema: CatalogSnapshot,
  owner: JoinedTable,
  column: ColumnInfo | undefined,
): 'copied' | 'generated' | 'other' {
  const { table } = owner;
  if (column === undefined) return table.shardRowIdBits === undefined ? 'generated' : 'other';
  if (isSetByTrigger(schema, table, 'INSERT', [column])) return 'other';
  const visible = table.columns.filter(({ invisible }) => !invisible);
  const listed = insert.columns?.map(({ name }) => findNamed(table.columns, name.name)) ?? [];
  const at = (listed.length === 0 ? visible : listed).indexOf(column);
  if (at < 0) return column.autoIncrement ? 'generated' : 'other';
  const { items, from } = selectOf(insert);
  const values: ast.Expression[] = [];
  for (const item of items) {
    if (item.kind === 'expression') values.push(item.expression);
    else if (
      item.table === undefined
        ? from.every((each) => each === owner.reference)
        : matchesTableQualifier(owner, item.schema, item.table)
    )
      values.push(...visible.map(({ name }) => plainColumn({ name, quoted: true }, insert)));
    else break;
  }
  const value = values[at];
  if (value?.kind === 'null' && column.autoIncrement) return 'generated';
  const isCopied =
    value?.kind === 'column' && hasColumn(owner, value) && findNamed([column], value.name.name) !== undefined;
  return isCopied ? 'copied' : 'other';
}
