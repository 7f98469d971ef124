/**
 * Logs databases, tables and stored programs that a schema change brings back without a CREATE statement. The binlog
 * gets what a dump would contain: a CREATE statement for each object, and the rows of the tables. The change commits
 * only the statements. The binlog reads the rows itself, as of the commit (`binlog/translate/recovered-objects.ts`).
 */

import { defined } from '../../../../base/index.ts';
import {
  type DatabaseInfo,
  findTimeZone,
  generatesIds,
  type SqlError,
  sqlErrors,
  type TableInfo,
} from '../../../../engine/index.ts';
import { quoteIdentifier } from '../../../../parser/index.ts';
import { readStoredValues } from '../../../coordination/ids/stored-counter.ts';
import { viewDatabase } from '../../../planning/binder/bind-view.ts';
import { parserModeFor } from '../../../planning/binder/parsed-program.ts';
import {
  type DdlMetadataRecord,
  putBinlogMetadata,
  type RecoveredRowsRecord,
} from '../../../schema/catalog/binlog-records.ts';
import type { SchemaEdit } from '../../../schema/catalog/catalog.ts';
import type { CatalogSnapshot } from '../../../schema/catalog/catalog-snapshot.ts';
import { tableInZone } from '../../../schema/table/zoned-default.ts';
import type { ProgramInfo } from '../../../statement/program-info.ts';
import { extensionStatements, nonMysqlOptionClauses } from '../compatibility/logged-extensions.ts';
import { programForReplicas } from '../compatibility/logged-program.ts';
import type { DdlContext } from '../ddl-context.ts';
import { triggerTable } from '../program-statements.ts';
import { showCreateProgram } from '../program-text.ts';
import { showCreateDatabase, showCreateTable, showCreateView, ttlText, typeText } from '../show-create.ts';
import { currentViewColumns } from '../view-columns.ts';
import { tablesReadByView } from '../view-references.ts';

/** The objects as they are in the edited schema. */
export interface RecoveredObjects {
  readonly databases?: readonly DatabaseInfo[];
  /** Tables and views. */
  readonly tables?: readonly TableInfo[];
  readonly programs?: readonly ProgramInfo[];
  /** Tables that a replica already has, with the same definition and no rows. */
  readonly refilled?: readonly TableInfo[];
}

type Definition = Omit<DdlMetadataRecord, 'kind' | 'connectionId'>;

const UTC_NAME = '+00:00';
const UTC = defined(findTimeZone(UTC_NAME), 'UTC');

/** Like the settings of a dump, these accept every definition that SHOW CREATE prints, in any order of the tables. */
const DUMP_SETTINGS: DdlMetadataRecord['variables'] = {
  sql_mode: 'NO_AUTO_VALUE_ON_ZERO',
  time_zone: UTC_NAME,
  character_set_client: 'utf8mb4',
  collation_connection: 'utf8mb4_0900_ai_ci',
  collation_server: 'utf8mb4_0900_ai_ci',
  default_collation_for_utf8mb4: 'utf8mb4_0900_ai_ci',
  foreign_key_checks: 0,
};

/**
 * Call it at the end of the change, when `schema` has the objects and their AUTO_INCREMENT counters. The DDL job of the
 * change, if it has one, must log no statements of its own. Returns warnings for the client.
 */
export async function logRecoveredObjects(
  schema: SchemaEdit,
  context: DdlContext,
  objects: RecoveredObjects,
): Promise<readonly SqlError[]> {
  const { changeNotes, evaluation } = context.statement;
  if (changeNotes === undefined || changeNotes.transaction?.isHidden === true) return [];
  const { transaction } = schema;
  const catalog = schema.edited();
  const { databases = [], tables = [], programs = [], refilled = [] } = objects;
  const connectionId = evaluation.session.connectionId();
  let order = 0;
  const add = (note: DdlMetadataRecord | RecoveredRowsRecord): void => putBinlogMetadata(transaction, ++order, note);
  const define = (definition: Definition): void => add({ kind: 'definition', connectionId, ...definition });
  const nextId = async (table: TableInfo): Promise<bigint> =>
    table.columns.some(generatesIds) ? (await readStoredValues(transaction, table)).autoIncrement + 1n : 1n;

  if (changeNotes.transaction !== undefined) putBinlogMetadata(transaction, 0, changeNotes.transaction);
  for (const info of databases)
    define({ text: showCreateDatabase(info, false), database: info.name, variables: DUMP_SETTINGS });
  const stored = tables.filter(({ view }) => view === undefined);
  for (const table of stored) {
    const database = databaseOf(catalog, table);
    const text = createTableSql(database, tableInZone(table, UTC), await nextId(table));
    const extensions = extensionStatements({ database, name: table.name }, table, nonMysqlOptionClauses(table));
    const indexesStopwords = table.indexes.some(({ hasStopwords }) => hasStopwords === true);
    const variables = indexesStopwords ? { ...DUMP_SETTINGS, innodb_ft_enable_stopword: 0 } : DUMP_SETTINGS;
    for (const each of [text, ...extensions]) define({ text: each, database, table: table.name, variables });
  }
  for (const table of refilled.filter(({ columns }) => columns.some(({ autoIncrement }) => autoIncrement))) {
    const text = `ALTER TABLE ${quoteIdentifier(table.name)} AUTO_INCREMENT=${await nextId(table)}`;
    define({ text, database: databaseOf(catalog, table), table: table.name, variables: DUMP_SETTINGS });
  }
  for (const table of refilled) {
    const database = databaseOf(catalog, table);
    for (const text of extensionStatements({ database, name: table.name }, table, ttlText(table)))
      define({ text, database, table: table.name, variables: DUMP_SETTINGS });
  }
  // Rows come before the triggers, so that a consumer that applies them as statements does not fire those.
  for (const { id } of [...stored, ...refilled]) add({ kind: 'rows', tableId: id });
  for (const program of programs.toSorted((a, b) => (a.trigger?.order ?? 0) - (b.trigger?.order ?? 0)))
    define(programDefinition(catalog, program));
  const warnings: SqlError[] = [];
  for (const view of inDependencyOrder(catalog, tables)) {
    // MySQL refuses to create a view that refers to a missing table, column or function.
    const isValid = (await currentViewColumns(context, catalog, databaseOf(catalog, view), view)) !== undefined;
    if (!isValid) warnings.push(sqlErrors.viewLoggedAsPlaceholder(databaseOf(catalog, view), view.name));
    define(viewDefinition(catalog, view, isValid));
  }
  return warnings;
}

function databaseOf(catalog: CatalogSnapshot, table: TableInfo): string {
  return defined(catalog.databaseOf(table), 'a recovered table is in a database').info.name;
}

/** A column that inherits the table's collation must not name it, or the replica would show another definition. */
function createTableSql(database: string, table: TableInfo, nextId: bigint): string {
  let text = showCreateTable(database, table, nextId);
  for (const { name, type, namesCollation } of table.columns) {
    if (namesCollation === true || type.collation.name !== table.collation) continue;
    const head = `\n  ${quoteIdentifier(name)} ${typeText(type)}`;
    text = text.replace(`${head} COLLATE ${table.collation}`, () => head);
  }
  return text;
}

function programDefinition(catalog: CatalogSnapshot, program: ProgramInfo): Definition {
  const { database, event } = program;
  const table = triggerTable(catalog, program);
  const zone = event && findTimeZone(event.timeZone);
  const variables = {
    ...DUMP_SETTINGS,
    sql_mode: program.sqlMode,
    time_zone: event !== undefined && zone !== undefined ? event.timeZone : UTC_NAME,
    character_set_client: program.characterSetClient,
    collation_connection: program.collationConnection,
  };
  const text = programForReplicas(showCreateProgram(program, table?.name, zone ?? UTC), parserModeFor(program.sqlMode));
  return { text, database, variables };
}

/** Returns the views among `tables`, each after the views that it reads. */
function inDependencyOrder(catalog: CatalogSnapshot, tables: readonly TableInfo[]): readonly TableInfo[] {
  const unvisited = new Map(tables.filter(({ view }) => view !== undefined).map((view) => [view.id, view]));
  const ordered: TableInfo[] = [];
  const nextRead = (view: TableInfo): TableInfo | undefined =>
    tablesReadByView(view, databaseOf(catalog, view))
      .map(({ database, name }) => catalog.table(database, name))
      .find((read) => read !== undefined && unvisited.has(read.id));
  for (const root of unvisited.values()) {
    const path = [root];
    for (let view = path.at(-1); view !== undefined; view = path.at(-1)) {
      unvisited.delete(view.id);
      const read = nextRead(view);
      if (read === undefined) ordered.push(...path.splice(-1));
      else path.push(read);
    }
  }
  return ordered;
}

/** An invalid view is logged as a placeholder with its columns, so that later statements about it apply. */
function viewDefinition(catalog: CatalogSnapshot, table: TableInfo, isValid: boolean): Definition {
  const view = defined(table.view, 'the table is a view');
  const home = databaseOf(catalog, table);
  const columns = table.columns.map(({ name }) => `NULL AS ${quoteIdentifier(name)}`);
  const logged = isValid
    ? view
    : ({ ...view, select: `select ${columns.join(',')}`, checkOption: 'NONE', hasColumnList: false } as const);
  const { characterSetClient = 'utf8mb4', collationConnection = 'utf8mb4_0900_ai_ci' } = view;
  const current = viewDatabase(table, home);
  return {
    text: showCreateView(table.name, logged, home),
    database: catalog.databases.has(current) ? current : home,
    variables: {
      ...DUMP_SETTINGS,
      character_set_client: characterSetClient,
      collation_connection: collationConnection,
    },
  };
}
