/**
 * CREATE TABLE … SELECT. Columns that appear only in the definition come first, followed by the query's columns in
 * order. A column selected from a table inherits its default and comment.
 */

import { type FieldType, MAX_DECIMAL_SCALE, sqlErrors, type TableInfo } from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import type * as ddl from '../../../parser/index.ts';
import { quoteQualified } from '../../../parser/index.ts';
import type { OutputColumn } from '../../planning/binder/block.ts';
import { prepareQuery } from '../../planning/binder/prepare-query.ts';
import { findNamed } from '../../schema/find-named.ts';
import type { WrittenRow } from '../dml/written-rows.ts';
import type { CopyTarget } from './copy-into-table.ts';
import { type DdlContext, qualify, runDdlSteps } from './ddl-context.ts';
import { storedType, withSourceColumnAttributes } from './query-column.ts';
import { checkColumnCount } from './table-definition.ts';
import { createAndPopulateTable, createTable, dropTables, type PopulateTableResult } from './table-statements.ts';
import { writeAndStoreVectorFormats } from './vector-formats.ts';

/** Fills the new table: `INSERT [IGNORE | REPLACE] INTO table (columns) query`, in its own transaction. */
export type RowCopier = (
  table: CopyTarget,
  columns: readonly string[],
  select: ddl.CreateTableSelect,
) => Promise<number>;

export async function createTableAsSelect(
  context: DdlContext,
  node: ddl.CreateTable,
  select: ddl.CreateTableSelect,
  copy: RowCopier,
): Promise<number> {
  const { output } = await runDdlSteps(context, prepareQuery(select.query, context.environment));
  context.statement.access.check([...context.environment.needs]);
  checkColumnCount(output.length);
  const own = new Map(node.columns.map((column) => [column.name.name.toLowerCase(), column]));
  const selected = new Set(output.map(({ name }) => name.toLowerCase()));
  const literals = integerLiteralNames(select.query);
  const columns = [
    ...node.columns.filter(({ name }) => !selected.has(name.name.toLowerCase())),
    ...output.map((item) => own.get(item.name.toLowerCase()) ?? columnDefinition(item, literals.has(item.name))),
  ];
  const copied = output.filter(({ name }) => !own.has(name.toLowerCase()));
  const definition = { ...node, columns, as: undefined };
  const complete = (built: TableInfo): TableInfo => ({
    ...built,
    columns: built.columns.map((column) => {
      const item = findNamed(copied, column.name);
      return item === undefined ? column : withSourceColumnAttributes(context.environment, column, item);
    }),
  });
  const { database } = qualify(context, node.table);
  const names = output.map((item) => item.name);
  if (canPublishWithRows(context, definition)) {
    const { changeNotes } = context.statement;
    const logsRows = changeNotes?.session !== undefined && changeNotes.transaction?.isHidden !== true;
    let rows: readonly WrittenRow[] = [];
    const tell = (written: readonly WrittenRow[]): void => {
      rows = written;
    };
    const fill = async (info: TableInfo): Promise<PopulateTableResult> => {
      // The rows of a partitioned table are read back from storage instead.
      const onWritten = logsRows && info.partitioning === undefined ? tell : undefined;
      const affectedRows = await copy({ database, info, isHidden: true, tell: onWritten }, names, select);
      return { affectedRows, rows };
    };
    return createAndPopulateTable(context, definition, complete, fill);
  }
  const table = await createTable(context, definition, complete);
  if (table === undefined) return 0;
  try {
    const { catalog, statement } = context;
    const target = { database, table: catalog.snapshot().table(database, table.name) ?? table };
    const write = (): Promise<number> => copy({ database, info: table }, names, select);
    return await writeAndStoreVectorFormats(statement, [target], () => catalog, write);
  } catch (error) {
    await dropCreatedTable(context, node, quoteQualified(database, table.name));
    throw error;
  }
}

/** Creates a table atomically with the rows of a file. Throws 1235 if that is not possible. */
export async function createLoadedTable(
  context: DdlContext,
  node: ddl.CreateTable,
  loadRows: NonNullable<DdlContext['loadRows']>,
): Promise<void> {
  if (!canPublishWithRows(context, node))
    throw sqlErrors.notSupportedYet('create_table with foreign keys or partitions');
  const { database } = qualify(context, node.table);
  const fill = async (table: TableInfo): Promise<PopulateTableResult> => {
    await loadRows(database, table);
    return { affectedRows: 0, rows: [] };
  };
  await createAndPopulateTable(context, node, (table) => table, fill);
}

/** Returns whether the table can be published atomically with its rows. Foreign keys resolve tables by name. */
function canPublishWithRows({ job }: DdlContext, node: ddl.CreateTable): boolean {
  const hasForeignKeys =
    node.constraints.some(({ kind }) => kind === 'foreign-key') ||
    node.columns.some(({ options }) => options.some(({ kind }) => kind === 'references'));
  return job !== undefined && !hasForeignKeys && node.partitioning === undefined;
}

/** Drops the table after a failure. Its creation was visible and logged, so the drop is a DDL job too. */
async function dropCreatedTable(context: DdlContext, { table, start, end }: ddl.CreateTable, name: string) {
  const job = context.job?.forFollowUp({ type: 'drop table', query: `DROP TABLE ${name}` });
  const drop: ddl.DropTable = { kind: 'drop-table', tables: [table], temporary: false, ifExists: true, start, end };
  await dropTables({ ...context, job }, drop, { isRecoverable: false });
}

function integerLiteralNames({ body }: ast.QueryExpression): ReadonlySet<string> {
  const items = body.kind === 'select' ? body.items : [];
  return new Set(
    items.flatMap((item) => (item.kind === 'expression' && item.expression.kind === 'integer' ? item.name : [])),
  );
}

/** Returns a column definition for an output column of the query. */
function columnDefinition(item: OutputColumn, isLiteral: boolean): ddl.ColumnDefinition {
  const type = storedType(item);
  return {
    name: { name: item.name, quoted: true },
    type: dataType(type, isLiteral ? MAX_INT_LITERAL_DIGITS : MAX_INT_DIGITS),
    options: type.nullable || type.class === 'null' ? [] : [{ kind: 'not-null' }],
  };
}

/** Computed integers up to this length become INT columns. */
const MAX_INT_DIGITS = 11;
/** The same limit for literals, whose length includes a sign that they do not have. */
const MAX_INT_LITERAL_DIGITS = 9;

const defaultTypeAttributes: Omit<ast.DataType, 'name'> = {
  length: 0,
  scale: undefined,
  unsigned: false,
  zerofill: false,
  charset: undefined,
  collation: undefined,
  binaryCollation: false,
  elements: [],
};

function dataType(type: FieldType, maxIntDigits: number): ast.DataType {
  const isText = type.class === 'string' || type.class === 'enum' || type.class === 'set';
  const isNumber = type.class === 'int' || type.class === 'decimal' || type.class === 'real';
  if (type.name === 'null') return { ...defaultTypeAttributes, name: 'binary' };
  if (type.vector !== undefined) return { ...defaultTypeAttributes, name: 'vector', length: type.vector.dimension };
  if (type.geometry !== undefined) {
    const { kind } = type.geometry;
    return {
      ...defaultTypeAttributes,
      name: (kind === 'geomcollection' ? 'geometrycollection' : kind) as ast.DataType['name'],
    };
  }
  // A literal may have more places than a column.
  if (type.name === 'decimal' && type.scale > MAX_DECIMAL_SCALE) {
    const length = Math.max(type.length - type.scale, 1) + MAX_DECIMAL_SCALE;
    return dataType({ ...type, length, scale: MAX_DECIMAL_SCALE }, maxIntDigits);
  }
  const isShort = type.name === 'bigint' && type.length > 0 && type.length <= maxIntDigits;
  const isFixedReal = type.class === 'real' && type.scale < 31;
  return {
    name: isShort ? 'int' : type.name,
    length: isFixedReal ? type.length : declaredLength(type),
    scale: type.name === 'decimal' || isFixedReal ? type.scale : undefined,
    unsigned: isNumber && type.unsigned && type.name !== 'year' && type.name !== 'bit',
    zerofill: type.zerofill && type.name !== 'year',
    charset: isText ? type.charset.name : undefined,
    collation: isText ? type.collation.name : undefined,
    binaryCollation: false,
    elements: type.elements,
  };
}

/** Returns the number in parentheses after the type's name, if it has one. */
function declaredLength({ name, length, scale }: FieldType): number | undefined {
  if (['char', 'varchar', 'binary', 'varbinary', 'decimal', 'bit'].includes(name)) return Math.max(length, 0);
  return ['datetime', 'timestamp', 'time'].includes(name) && scale > 0 ? scale : undefined;
}
