/**
 * Routes a DDL statement to the catalog that holds its tables: the cluster's, or the session's private catalog for
 * temporary tables. The same DDL code runs on both.
 */

import { sqlErrors } from '../../engine/index.ts';
import { type DropTable, nodesOfKind, quoteQualified, statementSource, type TableName } from '../../parser/index.ts';
import { checkIgnoredClauses } from '../execution/ddl/compatibility/ignored-clauses.ts';
import { withSessionMeaning } from '../execution/ddl/compatibility/session-meaning.ts';
import {
  type CopyTarget,
  copyIntoTable,
  copyWithStatement,
  type SessionStorageAndSchema,
} from '../execution/ddl/copy-into-table.ts';
import type { RowCopier } from '../execution/ddl/create-table-select.ts';
import { type DdlContext, qualify, storedDatabase } from '../execution/ddl/ddl-context.ts';
import { untilAlteredTablesMigrated, withDdlLocks } from '../execution/ddl/ddl-locks.ts';
import { executeDdl, outcomeWithRowCount } from '../execution/ddl/execute-ddl.ts';
import { definerOf, routineInfo } from '../execution/ddl/program-statements.ts';
import { loggedDefinition } from '../execution/ddl/program-text.ts';
import { showTableLike } from '../execution/ddl/show-create.ts';
import { jobRecorderOf } from '../execution/ddl/statement-job.ts';
import { okOutcome } from '../execution/dml/write-outcome.ts';
import { changeKeys } from '../metadata/metadata-transaction.ts';
import { statementLogger } from '../schema/catalog/binlog-records.ts';
import type { Catalog } from '../schema/catalog/catalog.ts';
import { tableInZone } from '../schema/table/zoned-default.ts';
import { RoutedStorage } from '../schema/temporary/routed-storage.ts';
import type { TemporaryTables } from '../schema/temporary/temporary-tables.ts';
import type { StatementOutcome } from '../statement/statement-context.ts';
import type { SchemaChange } from '../statement/traits.ts';

export interface DdlDispatchOptions {
  /** The cluster's catalog. */
  readonly catalog: Catalog;
  readonly temporary: TemporaryTables | undefined;
  /** Creates the storage for the session's first temporary table. */
  openTemporary(): Promise<TemporaryTables>;
  readonly definition: Omit<DdlContext, 'catalog' | 'features'>;
}

export async function dispatchDdl(written: SchemaChange, run: DdlDispatchOptions): Promise<StatementOutcome> {
  const [statement, source] = withSessionMeaning(clusterContext(run), written);
  return await routeDdl(statement, { ...run, definition: { ...run.definition, source } });
}

async function routeDdl(statement: SchemaChange, run: DdlDispatchOptions): Promise<StatementOutcome> {
  const { temporary } = run;
  checkIgnoredClauses(run.definition.statement, statement);
  const isOwn = createsTemporaryTable(statement) || changesTemporaryTable(statement, run);
  if (isOwn) return executeTemporaryTableDdl(statement, temporary ?? (await run.openTemporary()), run);
  const rest = statement.kind === 'drop-table' ? await dropTemporary(statement, run) : statement;
  if (rest === undefined) return okOutcome({});
  const { statement: context } = run.definition;
  const [told, source] = statementToRecord(rest, statement, run);
  const usesTemporary = usesTemporaryTables(statement, run);
  const job = jobRecorderOf(told, { source, statement: context }, run.catalog.gatewayId, usesTemporary);
  await untilAlteredTablesMigrated(rest, run.catalog, context);
  const outcome = await withDdlLocks(rest, run.catalog, context, (held) => {
    const current = { ...clusterContext(run), job, ...held };
    return executeDdl(rest, current, (table, columns, select) => {
      const session = { environment: current.environment, context, view: sessionViewForCopy(table, run) };
      return copyIntoTable(run.catalog, session, table, columns, select);
    });
  });
  // A statement that changed nothing because of IF [NOT] EXISTS is still logged, because it may have an effect on a
  // replica.
  const text = job.job === undefined ? job.text : undefined;
  const tell = text && statementLogger(context.changeNotes, text, context.replicatedStep);
  if (tell !== undefined) await changeKeys(run.catalog.storage, [], tell);
  return outcome;
}

/**
 * Returns the statement as it is recorded in the DDL job and the binlog. Temporary tables are unknown to other
 * sessions, so they are removed from DROP TABLE and expanded in CREATE TABLE … LIKE.
 */
function statementToRecord(
  rest: SchemaChange,
  statement: SchemaChange,
  { definition: { source, statement: context, environment }, temporary, catalog }: DdlDispatchOptions,
): [SchemaChange, Uint8Array] {
  const withText = (sql: string): [SchemaChange, Uint8Array] => {
    const text = Buffer.from(sql);
    return [{ ...rest, start: 0, end: text.length }, text];
  };
  if (rest.kind === 'create-table-like') {
    const [from, to] = [rest.like, rest.table].map(({ schema }) => schema?.name ?? context.currentDatabase() ?? '');
    const like = temporary?.catalog.snapshot().table(from as string, rest.like.name.name);
    if (like !== undefined) {
      const shown = showTableLike(
        tableInZone(like, context.evaluation.timeZone),
        catalog.snapshot().database(to as string)?.info,
      );
      const exists = rest.ifNotExists ? 'IF NOT EXISTS ' : '';
      const name = quoteQualified(rest.table.schema?.name, rest.table.name.name);
      return withText(`CREATE TABLE ${exists}${name} ${shown}`);
    }
  }
  if (rest.kind === 'create-program') {
    const { definition, name } = rest;
    const database = environment.catalog.database(name.schema?.name ?? context.currentDatabase() ?? '');
    const routine =
      definition.kind !== 'routine' || database === undefined
        ? undefined
        : routineInfo(definition, name.name.name, database.info.collation);
    const definer = definerOf(rest.definer, context.evaluation.session.currentUser());
    const written = statementSource(source, rest, context.evaluation.sqlMode);
    return withText(loggedDefinition(rest, definer, written, routine));
  }
  if (rest.kind !== 'drop-table' || rest.tables.length === (statement as DropTable).tables.length)
    return [rest, source];
  const names = rest.tables.map(({ schema, name }) => quoteQualified(schema?.name, name.name));
  return withText(`DROP TABLE ${rest.ifExists ? 'IF EXISTS ' : ''}${names.join(', ')}`);
}

/** Returns whether a new table is created from one of the session's temporary tables. */
function usesTemporaryTables(node: SchemaChange, { temporary, definition }: DdlDispatchOptions): boolean {
  if (temporary === undefined) return false;
  const isOwn = ({ schema, name }: TableName): boolean =>
    temporary.has(schema?.name ?? definition.statement.currentDatabase() ?? '', name.name);
  if (node.kind === 'create-table-like') return isOwn(node.like);
  return node.kind === 'create-table' && nodesOfKind(node.as, 'table').some(({ table }) => isOwn(table));
}

/**
 * The query of a new table reads the temporary tables that its privileges were checked for. If one of them hides the new table
 * itself, the rows are inserted under a name that no table can have.
 */
function sessionViewForCopy(
  { database, info: { name } }: CopyTarget,
  { catalog, temporary }: DdlDispatchOptions,
): SessionStorageAndSchema | undefined {
  if (temporary === undefined) return undefined;
  const storage = new RoutedStorage(catalog.storage, temporary.storage);
  if (!temporary.has(database, name)) return { storage, over: (schema) => temporary.over(schema) };
  const alias = `${name} `;
  return {
    storage,
    targetName: alias,
    over: (schema) => temporary.overlayWithPermanentAlias(schema, { database, name, alias }),
  };
}

/** Returns the DDL context with the latest schema, as the session sees it. */
function clusterContext({ catalog, temporary, definition }: DdlDispatchOptions): DdlContext {
  const stored = catalog.snapshot();
  const environment = { ...definition.environment, catalog: temporary?.over(stored) ?? stored };
  return { ...definition, catalog, features: catalog.features, environment };
}

/** Returns the existing table that the statement changes, if any. */
function changedTable(statement: SchemaChange): TableName | undefined {
  switch (statement.kind) {
    case 'alter-table':
    case 'truncate-table':
    case 'create-index':
    case 'drop-index':
      return statement.table;
    default:
      return undefined;
  }
}

function createsTemporaryTable(statement: SchemaChange): boolean {
  return (statement.kind === 'create-table' || statement.kind === 'create-table-like') && statement.temporary;
}

function changesTemporaryTable(statement: SchemaChange, { temporary, definition }: DdlDispatchOptions): boolean {
  const name = changedTable(statement);
  if (name === undefined || temporary === undefined) return false;
  const database = name.schema?.name ?? definition.statement.currentDatabase();
  return database !== null && temporary.has(database, name.name.name);
}

async function executeTemporaryTableDdl(
  statement: SchemaChange,
  tables: TemporaryTables,
  { catalog, definition }: DdlDispatchOptions,
): Promise<StatementOutcome> {
  const stored = catalog.snapshot();
  const context = (): DdlContext => ({
    ...definition,
    catalog: tables.catalog,
    features: tables.catalog.features,
    environment: { ...definition.environment, catalog: tables.over(stored) },
  });
  if (statement.kind === 'create-table' || statement.kind === 'create-table-like') {
    const { database } = qualify(context(), statement.table);
    await tables.addDatabase(storedDatabase({ snapshot: stored }, context(), database).info);
  }
  const copied = copiedTemporaryRowCount(statement, tables, context());
  const copy: RowCopier = (table, columns, select) => {
    const { environment, statement: own } = context();
    // The query reads the permanent table that the new one hides, so the rows are inserted under a name that no table can have.
    const { database, info } = table;
    const alias = `${info.name} `;
    const catalog = tables.overlayWithTemporaryAlias(stored, { database, name: info.name, alias });
    const session = { environment: { ...environment, catalog }, context: own };
    return copyWithStatement(tables.catalog, session, table, columns, select, alias);
  };
  try {
    const outcome = await executeDdl(statement, context(), copy);
    if (createsTemporaryTable(statement)) definition.statement.transaction.noteTemporaryTable?.('created');
    return copied === 0 ? outcome : outcomeWithRowCount(definition.statement, copied);
  } finally {
    await tables.freeDroppedTables();
  }
}

/** MySQL copies a temporary table for any ALTER TABLE, and reports its rows as affected. */
function copiedTemporaryRowCount(statement: SchemaChange, tables: TemporaryTables, context: DdlContext): number {
  const altered = statement.kind === 'truncate-table' ? undefined : changedTable(statement);
  if (altered === undefined) return 0;
  const { database, name } = qualify(context, altered);
  return tables.countRows(database, name);
}

/**
 * Drops the named temporary tables, which take precedence over permanent ones. Returns the statement for the remaining
 * tables, or undefined if there are none or it is DROP TEMPORARY TABLE.
 */
async function dropTemporary(statement: DropTable, run: DdlDispatchOptions): Promise<DropTable | undefined> {
  const { temporary } = run;
  if (temporary === undefined && !statement.temporary) return statement;
  const context = clusterContext(run);
  const names = statement.tables.map((table) => ({ table, ...qualify(context, table) }));
  const isOwn = ({ database, name }: (typeof names)[number]): boolean => temporary?.has(database, name) === true;
  const others = names.filter((name) => !isOwn(name));
  if (statement.temporary && others.length > 0) {
    const missing = others.map(({ database, name }) => `${database}.${name}`);
    if (!statement.ifExists) throw sqlErrors.badTable(missing.join(','));
    for (const name of missing) {
      const { errno, message } = sqlErrors.badTable(name);
      context.statement.warn({ level: 'Note', errno, message });
    }
  }
  const own = names.filter(isOwn).map(({ table }) => table);
  if (temporary !== undefined && own.length > 0) {
    await executeDdl({ ...statement, tables: own }, { ...context, catalog: temporary.catalog }, noCopier);
    await temporary.freeDroppedTables();
    context.statement.transaction.noteTemporaryTable?.('dropped');
  }
  if (statement.temporary || others.length === 0) return undefined;
  return { ...statement, tables: others.map(({ table }) => table) };
}

const noCopier: RowCopier = () => Promise.reject(new Error('unexpected request to copy rows during DROP TABLE'));
