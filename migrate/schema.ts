/** Reads the definitions of databases, tables, views and stored programs from a server. */

import { appendTo, withCleanup } from '../base/index.ts';
import { quoteString } from '../parser/index.ts';
import { type Selection, selectsDatabase, selectsObject } from '../sql/index.ts';
import type { Connection, RawRow } from './connection.ts';
import { ERRNO, hasErrno, ignoreErrnos, ServerError } from './errors.ts';
import { plainName, type QualifiedName, replaceInBytes, sqlName } from './sql-text.ts';

export type ObjectKind = 'TABLE' | 'FUNCTION' | 'PROCEDURE' | 'VIEW' | 'TRIGGER' | 'EVENT';

export interface ObjectName extends QualifiedName {
  readonly kind: ObjectKind;
}

export interface Database {
  readonly name: string;
  readonly collation: string;
}

export interface Column {
  readonly name: string;
  /** DATA_TYPE in information_schema. */
  readonly type: string;
  readonly charset: string | undefined;
  readonly isVirtual: boolean;
}

export interface Table extends ObjectName {
  /** CREATE TABLE without the AUTO_INCREMENT counter, which changes with the rows. */
  readonly definition: Buffer;
  /** The same statement in the server's own dialect. */
  readonly shownDefinition: Buffer;
  readonly nextId: bigint | undefined;
  /** Tells a table from another one of the same name and definition. */
  readonly createTime: string | undefined;
  readonly columns: readonly Column[];
  /** The columns of the primary key. It is empty unless that key has the order of `ORDER BY` on them. */
  readonly key: readonly Column[];
  readonly isTransactional: boolean;
  readonly isPartitioned: boolean;
  readonly estimatedRows: number;
}

/** A view or stored program. */
export interface StoredProgramOrView extends ObjectName {
  /** The CREATE statement, in the character set of the client that sent it. */
  readonly definition: Buffer;
  /** The assignments for SET that restore the session in which it was created. */
  readonly settings: string;
}

export interface Schema {
  readonly databases: readonly Database[];
  readonly tables: readonly Table[];
  /** Routines come first, then views, triggers in the order in which they fire, and events. */
  readonly programs: readonly StoredProgramOrView[];
  /** The objects whose definitions the server refused to show, or that MySQL's dialect cannot express. */
  readonly unreadable: readonly MigrationProblem[];
  /** What the translation from another dialect has changed, as far as the user may notice it. */
  readonly changes: readonly string[];
}

export interface MigrationProblem {
  /** The name for `--exclude`, if that is a remedy. */
  readonly excludable?: string;
  readonly text: string;
}

export function problemWith(object: ObjectName, reason: string): MigrationProblem {
  return { excludable: plainName(object), text: `${object.kind.toLowerCase()} ${plainName(object)}: ${reason}` };
}

export function sqlModeOf(object: Table | StoredProgramOrView): string | undefined {
  return 'settings' in object ? /sql_mode = '(.*?),?'/.exec(object.settings)?.[1] : undefined;
}

const AUTO_INCREMENT_OPTION = /(\n\)[^\n']*?) AUTO_INCREMENT=(\d+)/;
const NOT_FOUND_ERRNOS = [
  ERRNO.badDatabase,
  ERRNO.noSuchTable,
  ERRNO.noSuchRoutine,
  ERRNO.noSuchTrigger,
  ERRNO.noSuchEvent,
];

type ShownSettings = Readonly<Record<string, number> & { character_set_client: number }>;

/** The result columns of SHOW CREATE: the statement, and the session variables that belong to it. */
const SHOW_CREATE_COLUMNS: Readonly<Record<string, { readonly statement: number; readonly settings: ShownSettings }>> =
  {
    VIEW: { statement: 1, settings: { character_set_client: 2, collation_connection: 3 } },
    EVENT: { statement: 3, settings: { sql_mode: 1, time_zone: 2, character_set_client: 4, collation_connection: 5 } },
  };
const SHOW_ROUTINE_COLUMNS = {
  statement: 2,
  settings: { sql_mode: 1, character_set_client: 3, collation_connection: 4 },
};
/** Modes of MySQL 5.7 and MariaDB that MySQL 8.0 always obeys, and refuses by name. */
const REMOVED_MODES = /\bNO_AUTO_CREATE_USER\b,?/;

export async function listDatabases(server: Connection): Promise<readonly Database[]> {
  const rows = await server.rows(
    'SELECT SCHEMA_NAME, DEFAULT_COLLATION_NAME FROM information_schema.SCHEMATA ORDER BY 1',
  );
  return rows.map(([name = '', collation = '']) => ({ name, collation }));
}

function sqlInList(databases: readonly string[]): string {
  return `IN (${['', ...databases].map(quoteString).join(', ')})`;
}

/** Lists the objects of the databases, in an order in which their kinds can be created. */
export async function listObjects(server: Connection, databases: readonly string[]): Promise<readonly ObjectName[]> {
  const from = (table: string, column: string): string =>
    `FROM information_schema.${table} WHERE ${column} ${sqlInList(databases)}`;
  const queries = [
    `SELECT 'TABLE', TABLE_SCHEMA, TABLE_NAME ${from('TABLES', 'TABLE_SCHEMA')} AND TABLE_TYPE <> 'VIEW' ORDER BY 2, 3`,
    `SELECT ROUTINE_TYPE, ROUTINE_SCHEMA, ROUTINE_NAME ${from('ROUTINES', 'ROUTINE_SCHEMA')} ORDER BY 2, 3`,
    `SELECT 'VIEW', TABLE_SCHEMA, TABLE_NAME ${from('TABLES', 'TABLE_SCHEMA')} AND TABLE_TYPE = 'VIEW' ORDER BY 2, 3`,
    `SELECT 'TRIGGER', TRIGGER_SCHEMA, TRIGGER_NAME ${from('TRIGGERS', 'TRIGGER_SCHEMA')} ORDER BY 2, ACTION_ORDER, 3`,
    `SELECT 'EVENT', EVENT_SCHEMA, EVENT_NAME ${from('EVENTS', 'EVENT_SCHEMA')} ORDER BY 2, 3`,
  ];
  const rows = (await Promise.all(queries.map((query) => server.rows(query)))).flat();
  const objects = rows.map(([kind, database = '', name = '']) => ({ kind: kind as ObjectKind, database, name }));
  // The comparison in information_schema may ignore case.
  return objects.filter(({ database }) => databases.includes(database));
}

export async function showCreateTable(
  server: Connection,
  table: QualifiedName,
): Promise<Pick<Table, 'definition' | 'shownDefinition' | 'nextId'>> {
  const [row] = await server.rawRows(`SHOW CREATE TABLE ${sqlName(table)}`);
  const text = row?.[1] ?? Buffer.alloc(0);
  const counter = AUTO_INCREMENT_OPTION.exec(text.toString('latin1'))?.[2];
  const definition = replaceInBytes(text, AUTO_INCREMENT_OPTION, '$1');
  return {
    definition,
    shownDefinition: definition,
    nextId: counter === undefined ? undefined : BigInt(counter),
  };
}

async function readColumns(server: Connection, databases: readonly string[]): Promise<Map<string, Column[]>> {
  const rows = await server.rows(`SELECT TABLE_SCHEMA, TABLE_NAME, COLUMN_NAME, DATA_TYPE, CHARACTER_SET_NAME, EXTRA
    FROM information_schema.COLUMNS WHERE TABLE_SCHEMA ${sqlInList(databases)} ORDER BY ORDINAL_POSITION`);
  const tables = new Map<string, Column[]>();
  for (const [database = '', table = '', name = '', type = '', charset, extra = ''] of rows) {
    const key = sqlName({ database, name: table });
    appendTo(tables, key, { name, type: type.toLowerCase(), charset, isVirtual: extra.includes('VIRTUAL GENERATED') });
  }
  return tables;
}

/** Returns the column names of each primary key. A prefix or a descending part is undefined. */
async function readPrimaryKeys(
  server: Connection,
  databases: readonly string[],
): Promise<Map<string, (string | undefined)[]>> {
  const rows = await server.rows(`SELECT TABLE_SCHEMA, TABLE_NAME, COLUMN_NAME, SUB_PART, COLLATION
    FROM information_schema.STATISTICS WHERE TABLE_SCHEMA ${sqlInList(databases)} AND INDEX_NAME = 'PRIMARY'
    ORDER BY SEQ_IN_INDEX`);
  const keys = new Map<string, (string | undefined)[]>();
  for (const [database = '', name = '', column, prefix, order] of rows)
    appendTo(keys, sqlName({ database, name }), prefix === undefined && order === 'A' ? column : undefined);
  return keys;
}

type TableMetadata = Omit<Table, keyof ObjectName | 'definition' | 'shownDefinition' | 'nextId'> & {
  readonly type: string | undefined;
};

async function readTableFacts(server: Connection, databases: readonly string[]): Promise<Map<string, TableMetadata>> {
  const columns = await readColumns(server, databases);
  const primaryKeys = await readPrimaryKeys(server, databases);
  const rows =
    await server.rows(`SELECT TABLE_SCHEMA, TABLE_NAME, TABLE_TYPE, ENGINE, CREATE_TIME, CREATE_OPTIONS, TABLE_ROWS
    FROM information_schema.TABLES WHERE TABLE_SCHEMA ${sqlInList(databases)} AND TABLE_TYPE <> 'VIEW'`);
  // Shoal keeps the name of the engine that a table was given, but all its tables have transactions.
  const isShoal = await server.isShoal();
  const facts = new Map<string, TableMetadata>();
  for (const [database = '', name = '', type, engine, createTime, options = '', count = '0'] of rows) {
    const key = sqlName({ database, name });
    const own = columns.get(key) ?? [];
    const parts = primaryKeys.get(key)?.map((part) => own.find((column) => column.name === part)) ?? [];
    facts.set(key, {
      type,
      createTime,
      columns: own,
      key: parts.every((part) => part !== undefined) ? parts : [],
      isTransactional: isShoal || engine === 'InnoDB',
      isPartitioned: options.includes('partitioned'),
      estimatedRows: Number(count),
    });
  }
  return facts;
}

/** Returns the first row of a result, converted to a character set. */
async function queryRowInCharset(server: Connection, charset: string, sql: string): Promise<RawRow> {
  await server.run(`SET character_set_results = ${quoteString(charset)}`);
  const [row = []] = await withCleanup(server.rawRows(sql), () => server.run('SET character_set_results = binary'));
  return row;
}

export async function readProgram(server: Connection, object: ObjectName): Promise<StoredProgramOrView | undefined> {
  const show = `SHOW CREATE ${object.kind} ${sqlName(object)}`;
  const [row = []] = await server.rawRows(show);
  const shown = SHOW_CREATE_COLUMNS[object.kind] ?? SHOW_ROUTINE_COLUMNS;
  const charset = String(row[shown.settings.character_set_client] ?? 'utf8mb4');
  // Unless it is asked for a character set, Shoal before 0.10.0 returns the statement in UTF-8, not as the client sent it.
  const isRecoded = !charset.startsWith('utf8') && (await server.isShoal());
  const definition = (isRecoded ? await queryRowInCharset(server, charset, show) : row)[shown.statement];
  const settings = Object.entries(shown.settings).map(
    ([name, column]) => `${name} = ${quoteString(String(row[column]).replace(REMOVED_MODES, ''))}`,
  );
  return definition ? { ...object, definition, settings: settings.join(', ') } : undefined;
}

/** Returns the names of the triggers that belong to tables which are not migrated. */
async function orphanTriggers(
  server: Connection,
  selection: Selection,
  databases: readonly string[],
): Promise<Set<string>> {
  const rows =
    await server.rows(`SELECT TRIGGER_SCHEMA, EVENT_OBJECT_TABLE, TRIGGER_NAME FROM information_schema.TRIGGERS
    WHERE TRIGGER_SCHEMA ${sqlInList(databases)}`);
  const orphans = rows.filter(([database = '', name = '']) => !selectsObject(selection, { database, name }));
  return new Set(orphans.map(([database = '', , name = '']) => plainName({ database, name })));
}

/** The result is consistent only if the caller blocks DDL. Otherwise, objects that vanish meanwhile are left out. */
export async function readSchema(server: Connection, selection: Selection): Promise<Schema> {
  const databases = (await listDatabases(server)).filter(({ name }) => selectsDatabase(selection, name));
  const names = databases.map(({ name }) => name);
  const objects = (await listObjects(server, names)).filter((object) => selectsObject(selection, object));
  const facts = await readTableFacts(server, names);
  const orphans = await orphanTriggers(server, selection, names);
  const schema = {
    databases,
    tables: [] as Table[],
    programs: [] as StoredProgramOrView[],
    unreadable: [] as MigrationProblem[],
    changes: [],
  };
  const read = async (object: ObjectName): Promise<void> => {
    if (object.kind === 'TRIGGER' && orphans.has(plainName(object))) return;
    if (object.kind !== 'TABLE') {
      const program = await readProgram(server, object);
      if (program === undefined) schema.unreadable.push(problemWith(object, 'the account may not read its definition'));
      else schema.programs.push(program);
      return;
    }
    const table = facts.get(sqlName(object));
    if (table === undefined) return;
    if (table.type === 'BASE TABLE')
      schema.tables.push({ ...table, ...object, ...(await showCreateTable(server, object)) });
    else schema.unreadable.push(problemWith(object, `Shoal has no tables of the type ${table.type}`));
  };
  for (const object of objects) {
    await read(object).catch((error: unknown) => {
      if (!(error instanceof ServerError)) throw error;
      if (!hasErrno(error, ...NOT_FOUND_ERRNOS)) schema.unreadable.push(problemWith(object, error.message));
    });
  }
  return schema;
}

/** Returns whether the table still has the identity and the definition that it had when it was read. */
export async function isUnchanged(server: Connection, table: Table): Promise<boolean> {
  const now = await ignoreErrnos(showCreateTable(server, table), ...NOT_FOUND_ERRNOS);
  const createTime = await server.value(`SELECT CREATE_TIME FROM information_schema.TABLES
    WHERE TABLE_SCHEMA = ${quoteString(table.database)} AND TABLE_NAME = ${quoteString(table.name)}`);
  return now?.definition.equals(table.shownDefinition) === true && createTime === table.createTime;
}

/** Returns whether a selected table has another engine than InnoDB. */
export async function hasNonInnoDbTables(server: Connection, selection: Selection): Promise<boolean> {
  if (await server.isShoal()) return false;
  const rows = await server.rows(`SELECT TABLE_SCHEMA, TABLE_NAME FROM information_schema.TABLES
    WHERE TABLE_SCHEMA NOT IN ('information_schema', 'performance_schema') AND ENGINE <> 'InnoDB'`);
  return rows.some(([database = '', name = '']) => selectsObject(selection, { database, name }));
}
