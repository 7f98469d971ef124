/**
 * Builds the QUERY event of a DDL statement: usually the original SQL text, with the session variables on which its
 * meaning depends. Like MySQL, it regenerates some statements so that their text is self-contained.
 */

import { type Ts, tryOr } from '../../base/index.ts';
import {
  type AlterTable,
  type ColumnDefinition,
  type Expression,
  isLiteralKind,
  parse,
  type Statement,
  type TableName,
  withNewlyReservedNamesQuoted,
} from '../../parser/index.ts';
import {
  type BinlogMetadataRecord,
  type DdlJob,
  parseSqlMode,
  type QueryMetadataRecord,
  READS_TEMPORARY_TABLES_FLAG,
  sqlModeNumber,
} from '../../sql/index.ts';
import { EVENT_FLAG } from '../format/event-types.ts';
import { MYSQL_ROW_COPY_COMMENT, type QueryEvent, STOPWORDS_OFF } from '../format/events.ts';
import { hasOnlyExtensions, withoutIfExistsClauses } from './ddl-extensions.ts';
import {
  accountOf,
  createTableSql,
  type DdlTextContext,
  definerOf,
  dropText,
  populatedTableCreateSql,
  viewText,
} from './ddl-text.ts';
import { hasTransactionalEngine, type TableNames } from './followed-schema.ts';
import { OPTION, statusVariablesOf } from './status-variables.ts';

/** The parts of a DDL job that describe its statement, regardless of the outcome. */
export type StatementRecord = Pick<DdlJob, 'query' | 'session' | 'connectionId' | 'database' | 'table' | 'logged'>;

/** Returns the record of a statement that has no DDL job. */
export function statementRecordOf(note: QueryMetadataRecord): StatementRecord {
  const { text, database = '', variables = {}, connectionId = 0 } = note;
  return { query: text, session: { ...variables, database }, connectionId, database, table: '' };
}

export type MetadataRecord<Kind> = Extract<BinlogMetadataRecord, { readonly kind: Kind }>;

export interface DdlEvent {
  /** Undefined if the statement is not logged because it has no effect in MySQL. */
  readonly event: QueryEvent | undefined;
  /** The old and new names if an ALTER TABLE renames its table. */
  readonly renaming: { readonly from: TableNames; readonly to: TableNames } | undefined;
}

/** The statements that have no XID in MySQL's binlog unless they change the schema. */
const KINDS_WITHOUT_XID: ReadonlySet<Statement['kind']> = new Set([
  'analyze-table',
  'table-maintenance',
  'flush',
  'create-table',
  'create-table-like',
  'create-database',
  'create-view',
  'drop-table',
  'drop-view',
  'drop-database',
  'create-program',
  'drop-program',
]);

export interface DdlEventOptions {
  /** True from event format 9 on. */
  readonly quotesNewKeywords: boolean;
  /** False if the statement had nothing to change. */
  readonly hasChanged: boolean;
  /** True for CREATE TABLE … SELECT, whose rows follow in the same transaction. */
  readonly hasRows?: boolean;
  /** True if the result depends on the session's time zone and on the statement's exact time. */
  readonly usesClock?: boolean | undefined;
  /** The account, as `user@host`, that CURRENT_USER refers to. */
  readonly invoker?: string | undefined;
}

type DdlContext = DdlTextContext & DdlEventOptions & { readonly job: StatementRecord };

/** Returns the QUERY event of a DDL statement. The schema must already include the change. */
export function ddlEvent(context: DdlContext, commitTs: Ts): DdlEvent {
  const { job, database } = context;
  const { session, query: text } = job;
  const sqlMode = String(session['sql_mode'] ?? '');
  // A statement that only a later version can parse is logged unchanged.
  const statement = tryOr(undefined, () => parse(text, { sqlMode: parseSqlMode(sqlMode) }));
  if (statement?.kind === 'alter-table' && hasOnlyExtensions(statement))
    return { event: undefined, renaming: undefined };
  // CREATE TABLE … SELECT on an existing table does nothing and is not logged.
  const isIdle = !context.hasChanged && statement?.kind === 'create-table';
  if (isIdle && statement.as !== undefined) return { event: undefined, renaming: undefined };
  const renamed = statement?.kind === 'alter-table' ? renamingOf(statement, database) : undefined;
  const { collations, defaultCollation } = statusVariablesOf(session, charsetOf(session, text));
  const event: QueryEvent = {
    threadId: job.connectionId % 2 ** 32,
    database,
    text,
    options: session['foreign_key_checks'] === 0 ? OPTION.noForeignKeyChecks : 0,
    sqlMode: sqlModeNumber(sqlMode),
    collations,
    ddlXid: commitTs,
    defaultCollation,
    ...(statement === undefined ? {} : statementSpecificFields(statement, context)),
    ...(context.invoker === undefined ? {} : { invoker: accountOf(context.invoker) }),
    ...(context.usesClock === true && { timeZone: String(session['time_zone']), microseconds: microsecondsOf(job) }),
  };
  const formed = matchMysqlExactly(event, statement, context);
  const quoted = context.quotesNewKeywords
    ? { ...formed, text: tryOr(formed.text, () => withNewlyReservedNamesQuoted(formed.text, parseSqlMode(sqlMode))) }
    : formed;
  return { event: withReplayHints(quoted, statement, job), renaming: renamed };
}

/** Adds what a replica or a restore needs for the same result, beyond what MySQL would log. */
function withReplayHints(
  event: QueryEvent,
  statement: Statement | undefined,
  { session, logged }: StatementRecord,
): QueryEvent {
  const isCopied = logged?.copiesAsMysql === true;
  const indexesStopwords = session['innodb_ft_enable_stopword'] === 0 && addsFullText(statement, event);
  return {
    ...(logged?.prefersUtc === true && { timeZone: '+00:00' }),
    ...event,
    ...(isCopied && { timeZone: String(session['time_zone']) }),
    text: event.text + (isCopied ? MYSQL_ROW_COPY_COMMENT : '') + (indexesStopwords ? STOPWORDS_OFF : ''),
  };
}

function addsFullText(statement: Statement | undefined, { text }: QueryEvent): boolean {
  return /^(create-table|alter-table|create-index)$/.test(statement?.kind ?? '') && /\bfulltext\b/i.test(text);
}

/** Adjusts the event to match MySQL 9.7 exactly. */
function matchMysqlExactly(event: QueryEvent, statement: Statement | undefined, context: DdlContext): QueryEvent {
  const { ddlXid, ...rest } = event;
  const { options = 0, increments, locale } = statusVariablesOf(context.job.session);
  const exact = {
    ...rest,
    ...(context.job.session[READS_TEMPORARY_TABLES_FLAG] === 1 ? { flags: EVENT_FLAG.threadSpecific } : {}),
    options,
    increments,
    locale,
  };
  if (context.hasRows === true && statement?.kind === 'create-table') {
    const { changedDatabases: _, timeZone: __, ...withRows } = exact;
    return { ...withRows, text: populatedTableCreateSql(statement, context) };
  }
  const isNumbered =
    statement === undefined ||
    (context.hasChanged ? isTransactional(statement, context) : !KINDS_WITHOUT_XID.has(statement.kind));
  // Without an XID, store the commit timestamp in a status variable that is irrelevant to the statement.
  return isNumbered ? { ...exact, ddlXid } : { ...exact, changedTables: ddlXid };
}

function isTransactional(statement: Statement, { job, schema }: DdlTextContext): boolean {
  if (statement.kind !== 'create-table') return true;
  const table = schema.tableNamed(job.database, job.table);
  return table === undefined || hasTransactionalEngine(table);
}

function renamingOf({ table, actions }: AlterTable, database: string): DdlEvent['renaming'] {
  const renaming = actions.findLast((action) => action.kind === 'rename-table');
  const namesOf = ({ schema, name }: TableName): TableNames => ({
    database: schema?.name ?? database,
    name: name.name,
  });
  return renaming && { from: namesOf(table), to: namesOf(renaming.to) };
}

/** Returns the equivalent of a 'transaction' note (sql_log_bin and gtid_next) from the session of a DDL job. */
export function transactionMetadataOf({ session, replicated }: DdlJob): MetadataRecord<'transaction'> | undefined {
  const gtid = String(session['gtid_next'] ?? '');
  const hasGtid = gtid.includes(':');
  const isHidden = session['sql_log_bin'] === 0;
  if (replicated !== undefined) {
    return { kind: 'transaction', isHidden, gtid: hasGtid ? gtid : undefined, serverId: replicated.serverId };
  }
  return isHidden || hasGtid ? { kind: 'transaction', isHidden, gtid } : undefined;
}

/** Returns the character set to declare. The text is always UTF-8, regardless of how the client sent it. */
function charsetOf(session: StatementRecord['session'], text: string): string {
  const isAscii = Buffer.byteLength(text) === text.length;
  return isAscii ? String(session['character_set_client']) : 'utf8mb4';
}

/** Returns the fields of the event that depend on the kind of statement. */
function statementSpecificFields(statement: Statement, context: DdlContext): Partial<QueryEvent> {
  const { job, database, hasChanged } = context;
  const timeZone = String(job.session['time_zone'] ?? 'SYSTEM');
  switch (statement.kind) {
    case 'create-database':
    case 'alter-database':
    case 'drop-database': {
      const name = statement.name?.name ?? database;
      const isNew = statement.kind === 'create-database';
      const named = { database: name, changedDatabases: [name], flags: EVENT_FLAG.suppressUse };
      return isNew ? { ...named, encryptsByDefault: false } : named;
    }
    case 'create-table':
      return {
        text: createTableSql(statement, context),
        ...changedDatabasesOf(context, [statement.table]),
        ...(statement.columns.some(isTimestamp) ? { timestampsAreNullable: true } : {}),
        ...(statement.columns.some(hasTimeDefault) ? { timeZone } : {}),
        requiresPrimaryKey: false,
      };
    case 'create-table-like':
      return { requiresPrimaryKey: false };
    case 'alter-table': {
      const columns = statement.actions.flatMap((action) =>
        action.kind === 'add-column' || action.kind === 'modify-column' || action.kind === 'change-column'
          ? [action.column]
          : [],
      );
      return {
        ...changedDatabasesOf(context, [statement.table]),
        text: withoutIfExistsClauses(job.query),
        ...(columns.some(isTimestamp) ? { timestampsAreNullable: true } : {}),
        ...(dependsOnTime(statement, context) ? { timeZone } : {}),
        ...(columns.some(defaultsToFractionalNow) ? { microseconds: microsecondsOf(job) } : {}),
        requiresPrimaryKey: false,
      };
    }
    case 'rename-table':
      return changedDatabasesOf(
        context,
        statement.renames.flatMap(({ from, to }) => [from, to]),
      );
    case 'create-index':
    case 'drop-index':
      return { ...changedDatabasesOf(context, [statement.table]), text: withoutIfExistsClauses(job.query) };
    case 'drop-table':
      return {
        ...changedDatabasesOf(context, statement.tables),
        text: dropText(statement, database),
        flags: EVENT_FLAG.threadSpecific,
      };
    case 'create-view':
      return {
        ...changedDatabasesOf(context, [statement.view]),
        text: viewText(statement, context),
        ...(statement.mode === 'alter' ? {} : { invoker: definerOf(statement, context) }),
      };
    case 'drop-view':
      return changedDatabasesOf(context, statement.views);
    case 'create-program':
      // SHOW TRIGGERS displays the creation time to a hundredth of a second.
      if (statement.type === 'trigger') return hasChanged ? { microseconds: microsecondsOf(job) } : {};
      return statement.type === 'event' ? { timeZone } : {};
    case 'alter-program':
      return 'schedule' in statement.changes && statement.changes.schedule !== undefined ? { timeZone } : {};
    case 'create-user':
    case 'alter-user':
      // The account stores the time of its password change.
      return statement.users.some(({ authenticationString }) => authenticationString !== undefined)
        ? { timeZone, microseconds: microsecondsOf(job) }
        : {};
    case 'flush':
      return statement.targets.includes('privileges') ? { timeZone } : {};
    default:
      return {};
  }
}

function changedDatabasesOf({ database }: DdlTextContext, tables: readonly TableName[]): Partial<QueryEvent> {
  const names = new Set(tables.map(({ schema }) => schema?.name ?? database));
  return { changedDatabases: [...names].sort().reverse() };
}

function isTimestamp({ type }: ColumnDefinition): boolean {
  return type?.name === 'timestamp';
}

/**
 * Returns whether a DATETIME or TIMESTAMP column has a literal default, which MySQL reads in the session's time zone
 * for either type.
 */
function hasTimeDefault({ type, options }: ColumnDefinition): boolean {
  const isTime = type?.name === 'timestamp' || type?.name === 'datetime';
  return isTime && options.some((option) => option.kind === 'default' && isNonNullLiteral(option.value));
}

function isNonNullLiteral({ kind }: Expression): boolean {
  return isLiteralKind(kind) && kind !== 'null';
}

function dependsOnTime({ actions, table }: AlterTable, { schema, database }: DdlTextContext): boolean {
  return actions.some((action) => {
    if (action.kind === 'set-default') {
      const columns = schema.tableNamed(table.schema?.name ?? database, table.name.name)?.columns;
      const column = columns?.find(({ name }) => name.toLowerCase() === action.column.name.toLowerCase());
      return column?.type.class === 'datetime' && column.type.name !== 'date' && isNonNullLiteral(action.value);
    }
    if (action.kind === 'add-column') return hasTimeDefault(action.column) || defaultsToNow(action.column);
    return (action.kind === 'modify-column' || action.kind === 'change-column') && hasTimeDefault(action.column);
  });
}

/** Returns whether existing rows receive the statement's time as the new column's value. */
function defaultsToNow({ options }: ColumnDefinition): boolean {
  return options.some(
    (option) => option.kind === 'default' && !option.parenthesised && !isLiteralKind(option.value.kind),
  );
}

function defaultsToFractionalNow(column: ColumnDefinition): boolean {
  return defaultsToNow(column) && (column.type?.length ?? 0) > 0;
}

/** Returns the microseconds of the statement's time. The event header has the seconds. */
function microsecondsOf({ session }: Pick<DdlJob, 'session'>): number {
  return Math.round((Number(session['timestamp'] ?? 0) % 1) * 1_000_000);
}
