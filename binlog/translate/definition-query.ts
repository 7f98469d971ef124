/**
 * Changes of the schema as consumers read them: mostly the text that was sent, under the variables that its meaning depends
 * on; some statements MySQL writes anew, so that their text says all that it needs.
 */

import type { Ts } from '../../base/index.ts';
import {
  type AlterTable,
  type ColumnDefinition,
  type Expression,
  isLiteralKind,
  parse,
  type Statement,
  type TableName,
} from '../../parser/index.ts';
import {
  type BinlogNote,
  type DdlJob,
  EXACT_FORMAT,
  OWN_TABLES,
  PROGRAM_FORMAT,
  parseSqlMode,
  sqlModeNumber,
  type TextNote,
} from '../../sql/index.ts';
import { EVENT_FLAG } from '../format/event-types.ts';
import type { QueryEvent } from '../format/events.ts';
import { accountOf, definerOf, dropText, filledTableText, type Place, tableText, viewText } from './definition-text.ts';
import { type FollowedSchema, hasTransactions, type TableNames } from './followed-schema.ts';
import { isNothingToMysql, withoutConditions } from './plain-mysql.ts';
import { clientCollation, collationId, sessionParts } from './session-parts.ts';

const NO_FOREIGN_KEY_CHECKS = 1 << 26;

/** What became of the statement does not matter here. */
export type StatementRecord = Pick<DdlJob, 'query' | 'session' | 'connectionId' | 'database' | 'table'>;

/** A statement without a job. */
export function recordOf({ text, database = '', variables = {}, connectionId = 0 }: TextNote): StatementRecord {
  return { query: text, session: { ...variables, database }, connectionId, database, table: '' };
}

export interface ToldDefinition {
  /** Undefined where it is nothing to MySQL. */
  readonly event: QueryEvent | undefined;
  /** The name that ALTER TABLE gives to its table. */
  readonly renaming: { readonly from: TableNames; readonly to: TableNames } | undefined;
}

/** Statements that have no number in MySQL's log, unless they change the schema. */
const UNNUMBERED: ReadonlySet<Statement['kind']> = new Set([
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

export interface Telling {
  /** The format of earlier versions, where numbers stand behind all statements. */
  readonly eventFormat: number;
  /** Otherwise the statement found everything as it wanted it. */
  readonly hasChanged: boolean;
  /** CREATE TABLE … SELECT: the rows follow in the same transaction. */
  readonly hasRows?: boolean;
  /** The result depends on the session's time zone and on the statement's exact time. */
  readonly usesClock?: boolean | undefined;
  /** The account, as `user@host`, that stands for the current user. */
  readonly invoker?: string | undefined;
}

/** `schema` has the change already. */
export function tellDefinition(
  job: StatementRecord,
  commitTs: Ts,
  schema: FollowedSchema,
  telling: Telling,
): ToldDefinition {
  const { session, query: text } = job;
  const sqlMode = String(session['sql_mode'] ?? '');
  const database = String(session['database'] ?? '');
  const statement = readStatement(text, sqlMode);
  if (statement?.kind === 'alter-table' && isNothingToMysql(statement))
    return { event: undefined, renaming: undefined };
  // Where there is a table already it does nothing, and says nothing either.
  const isExact = telling.eventFormat >= EXACT_FORMAT;
  const isIdle = isExact && !telling.hasChanged && statement?.kind === 'create-table';
  if (isIdle && statement.as !== undefined) return { event: undefined, renaming: undefined };
  const renamed = statement?.kind === 'alter-table' ? renamingOf(statement, database) : undefined;
  const event: QueryEvent = {
    threadId: job.connectionId % 2 ** 32,
    database,
    text,
    options: session['foreign_key_checks'] === 0 ? NO_FOREIGN_KEY_CHECKS : 0,
    sqlMode: sqlModeNumber(sqlMode),
    collations: [
      clientCollation(charsetOf(session, text), session),
      collationId(session['collation_connection']),
      collationId(session['collation_server']),
    ],
    ddlXid: commitTs,
    defaultCollation: collationId(session['default_collation_for_utf8mb4']),
    ...(statement === undefined || isUnknown(statement, telling)
      ? {}
      : partsOf(statement, { job, database, schema }, telling)),
    ...(telling.invoker === undefined ? {} : { invoker: accountOf(telling.invoker) }),
    ...(telling.usesClock === true
      ? { timeZone: String(session['time_zone']), microseconds: microsecondsOf(job) }
      : {}),
  };
  if (isExact) return { event: exactly(event, statement, { job, database, schema }, telling), renaming: renamed };
  return { event, renaming: renamed };
}

/** Earlier formats had nothing to say of programs. */
function isUnknown({ kind }: Statement, { eventFormat }: Telling): boolean {
  return eventFormat < PROGRAM_FORMAT && /^(?:create|alter|drop)-program$/.test(kind);
}

/** As MySQL 9.7 has it. */
function exactly(event: QueryEvent, statement: Statement | undefined, place: Place, telling: Telling): QueryEvent {
  const { ddlXid, ...rest } = event;
  const { options = 0, increments, locale } = sessionParts(place.job.session);
  const exact = {
    ...rest,
    ...(place.job.session[OWN_TABLES] === 1 ? { flags: EVENT_FLAG.threadSpecific } : {}),
    options,
    ...(increments === undefined ? {} : { increments }),
    ...(locale === undefined ? {} : { locale }),
  };
  if (telling.hasRows === true && statement?.kind === 'create-table') {
    const { changedDatabases: _, timeZone: __, ...withRows } = exact;
    return { ...withRows, text: filledTableText(statement, place) };
  }
  const isNumbered =
    statement === undefined ||
    isUnknown(statement, telling) ||
    (telling.hasChanged ? isTransactional(statement, place) : !UNNUMBERED.has(statement.kind));
  // Readers of ours find the commit in the place of something that means nothing to the statement.
  return isNumbered ? { ...exact, ddlXid } : { ...exact, changedTables: ddlXid };
}

function isTransactional(statement: Statement, { job, schema }: Place): boolean {
  if (statement.kind !== 'create-table') return true;
  const table = schema.tableNamed(job.database, job.table);
  return table === undefined || hasTransactions(table);
}

function renamingOf({ table, actions }: AlterTable, database: string): ToldDefinition['renaming'] {
  const renaming = actions.findLast((action) => action.kind === 'rename-table');
  const namesOf = ({ schema, name }: TableName): TableNames => ({
    database: schema?.name ?? database,
    name: name.name,
  });
  return renaming && { from: namesOf(table), to: namesOf(renaming.to) };
}

/** The job's session has said of its statement what others say in a note. */
export function noteOf({ session }: DdlJob): Extract<BinlogNote, { readonly kind: 'transaction' }> | undefined {
  const gtid = String(session['gtid_next'] ?? '');
  const isHidden = session['sql_log_bin'] === 0;
  return isHidden || gtid.includes(':') ? { kind: 'transaction', isHidden, gtid } : undefined;
}

/** The text is UTF-8, however it came. */
function charsetOf(session: StatementRecord['session'], text: string): string {
  const isAscii = Buffer.byteLength(text) === text.length;
  return isAscii ? String(session['character_set_client']) : 'utf8mb4';
}

/** A text that only a later version reads goes out as it is. */
function readStatement(text: string, sqlMode: string): Statement | undefined {
  try {
    return parse(text, { sqlMode: parseSqlMode(sqlMode) });
  } catch {
    return undefined;
  }
}

/** What depends on the kind of the statement. */
function partsOf(statement: Statement, place: Place, { hasChanged }: Telling): Partial<QueryEvent> {
  const { job, database } = place;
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
        text: tableText(statement, place),
        ...changed(place, [statement.table]),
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
        ...changed(place, [statement.table]),
        text: withoutConditions(job.query),
        ...(columns.some(isTimestamp) ? { timestampsAreNullable: true } : {}),
        ...(dependsOnTime(statement, place) ? { timeZone } : {}),
        ...(columns.some(isFilledPrecisely) ? { microseconds: microsecondsOf(job) } : {}),
        requiresPrimaryKey: false,
      };
    }
    case 'rename-table':
      return changed(
        place,
        statement.renames.flatMap(({ from, to }) => [from, to]),
      );
    case 'create-index':
    case 'drop-index':
      return { ...changed(place, [statement.table]), text: withoutConditions(job.query) };
    case 'drop-table':
      return {
        ...changed(place, statement.tables),
        text: dropText(statement, database),
        flags: EVENT_FLAG.threadSpecific,
      };
    case 'create-view':
      return {
        ...changed(place, [statement.view]),
        text: viewText(statement, place),
        ...(statement.mode === 'alter' ? {} : { invoker: definerOf(statement, place) }),
      };
    case 'drop-view':
      return changed(place, statement.views);
    case 'create-program':
      // SHOW TRIGGERS tells when one was made, to the hundredth of a second.
      if (statement.type === 'trigger') return hasChanged ? { microseconds: microsecondsOf(job) } : {};
      return statement.type === 'event' ? { timeZone } : {};
    case 'alter-program':
      return 'schedule' in statement.changes && statement.changes.schedule !== undefined ? { timeZone } : {};
    case 'create-user':
    case 'alter-user':
      // The account remembers when it got its password.
      return statement.users.some(({ authenticationString }) => authenticationString !== undefined)
        ? { timeZone, microseconds: microsecondsOf(job) }
        : {};
    case 'flush':
      return statement.targets.includes('privileges') ? { timeZone } : {};
    default:
      return {};
  }
}

function changed({ database }: Place, tables: readonly TableName[]): Pick<QueryEvent, 'changedDatabases'> {
  const names = new Set(tables.map(({ schema }) => schema?.name ?? database));
  return { changedDatabases: [...names].sort().reverse() };
}

function isTimestamp({ type }: ColumnDefinition): boolean {
  return type?.name === 'timestamp';
}

/** A time as text, which MySQL reads by the session's time zone, whatever the column is. */
function hasTimeDefault({ type, options }: ColumnDefinition): boolean {
  const isTime = type?.name === 'timestamp' || type?.name === 'datetime';
  return isTime && options.some((option) => option.kind === 'default' && isTimeText(option.value));
}

function isTimeText({ kind }: Expression): boolean {
  return isLiteralKind(kind) && kind !== 'null';
}

function dependsOnTime({ actions, table }: AlterTable, { schema, database }: Place): boolean {
  return actions.some((action) => {
    if (action.kind === 'set-default') {
      const columns = schema.tableNamed(table.schema?.name ?? database, table.name.name)?.columns;
      const column = columns?.find(({ name }) => name.toLowerCase() === action.column.name.toLowerCase());
      return column?.type.class === 'datetime' && column.type.name !== 'date' && isTimeText(action.value);
    }
    if (action.kind === 'add-column') return hasTimeDefault(action.column) || isFilledWithNow(action.column);
    return (action.kind === 'modify-column' || action.kind === 'change-column') && hasTimeDefault(action.column);
  });
}

/** Rows that are there get the time of the statement. */
function isFilledWithNow({ options }: ColumnDefinition): boolean {
  return options.some(
    (option) => option.kind === 'default' && !option.parenthesised && !isLiteralKind(option.value.kind),
  );
}

function isFilledPrecisely(column: ColumnDefinition): boolean {
  return isFilledWithNow(column) && (column.type?.length ?? 0) > 0;
}

/** Behind the second that the event's header has. */
function microsecondsOf({ session }: Pick<DdlJob, 'session'>): number {
  return Math.round((Number(session['timestamp'] ?? 0) % 1) * 1_000_000);
}
