/**
 * SHOW and DESCRIBE. As in MySQL 8, most are rewritten to a SELECT on information_schema with MySQL's column names.
 * LIKE filters the first column, and WHERE is applied as written.
 */

import { chain, type ValueOrPromise } from '../../../../base/index.ts';
import { sqlErrors } from '../../../../engine/index.ts';
import {
  type DescribeTable,
  quoteIdentifier,
  quoteStringFor,
  type ShowFilter,
  type ShowStatement,
  type ShowTarget,
  type TableName,
} from '../../../../parser/index.ts';
import { ACCOUNT_DUMP_TABLE } from '../../state/locked-tables.ts';
import type { ResultDestination, Session, SessionWith } from '../../state/session.ts';
import { showBackups } from '../backup.ts';
import { showBindings } from '../bindings.ts';
import type { CommandResult } from '../command.ts';
import { requireBackups } from '../require-backups.ts';
import { dumpsSystemDatabase } from './dumped-grant-tables.ts';
import { sendBinlogEvents, showBinlogFiles, showBinlogStatus, showReplicas } from './show-binary-logs.ts';
import { showCreate } from './show-create.ts';
import { showPlacement, showPlacementLabels } from './show-placement.ts';
import { SHOW_QUERIES } from './show-queries.ts';
import { showTableRegions } from './show-regions.ts';
import { showReplicaStatus } from './show-replica-status.ts';

type ShowSession = SessionWith<
  | 'accounts'
  | 'backups'
  | 'bindings'
  | 'binlog'
  | 'channels'
  | 'clockHistory'
  | 'cluster'
  | 'deadlocks'
  | 'gateways'
  | 'processes'
  | 'resources'
>;

export function runShow(session: ShowSession, statement: ShowStatement, source: Buffer): ValueOrPromise<CommandResult> {
  const { what, filter } = statement;
  /** Returns the WHERE clause for the statement's filter. LIKE applies to `firstColumn`. */
  const whereOn = (firstColumn: string): string => {
    if (filter === undefined) return '';
    if (filter.kind === 'like')
      return ` WHERE ${quoteIdentifier(firstColumn)} LIKE ${quoteStringFor(session.state.sqlMode, filter.pattern)}`;
    return ` WHERE ${source.toString('utf8', filter.condition.start, filter.condition.end)}`;
  };
  switch (what.kind) {
    case 'table regions':
      return showTableRegions(session, what, whereOn('REGION_ID'));
    case 'placement labels':
      return showPlacementLabels(session, whereOn('Key'));
    case 'placement':
    case 'placement of database':
    case 'placement of table':
      return showPlacement(session, what, whereOn('Target'));
    case 'bindings':
      return showBindings(session, what.scope, whereOn('Original_sql'));
    case 'backups':
    case 'restores':
    case 'backup logs status':
      return showBackups(
        session,
        requireBackups(session, `SHOW ${what.kind.toUpperCase()}`),
        what.kind,
        whereOn('Destination'),
      );
    case 'master status':
      return showBinlogStatus(session);
    case 'binary logs':
      return showBinlogFiles(session);
    case 'binlog events':
      return (answer) => sendBinlogEvents(session, what, answer);
    case 'replicas':
    case 'slave hosts':
      return showReplicas(session, what.kind);
    case 'replica status':
    case 'slave status':
      return showReplicaStatus(session, what);
    default:
      break;
  }
  const query = queryOf(session, what, filter);
  if (query === undefined) return showCreate(session, what);
  const where = whereOn(query.firstColumn);
  const text = where === '' ? query.text : `SELECT * FROM (${query.text}) AS shown${where}`;
  if (what.kind === 'columns' || what.kind === 'index') return tableMetadataResult(session, what.table, text);
  return (answer) =>
    chain(awaitBinlogIfGtidsShown(session, statement, source), () => session.statements.runCachedText(text, answer));
}

/**
 * Waits for the binlog to catch up, but only if the SHOW VARIABLES statement appears to ask for the executed or purged
 * GTIDs.
 */
function awaitBinlogIfGtidsShown(
  { server, state }: SessionWith<'binlog'>,
  { what, start, end }: ShowStatement,
  source: Buffer,
): ValueOrPromise<void> {
  if (what.kind !== 'variables' || server.binlog === undefined) return undefined;
  if (!/gtid(?!_(?:mode|next|owned))|executed|purged/i.test(source.toString('latin1', start, end))) return undefined;
  const read = (): void => {
    state.hasReadLog = true;
  };
  // If the binlog is unavailable, the other variables can still be shown.
  return server.binlog.status().then(read, read);
}

/**
 * Returns the result of a query about one table. A temporary table is not in information_schema, so the query then runs
 * on the session's temporary catalog.
 */
function tableMetadataResult(session: Session, { schema, name }: TableName, text: string): CommandResult {
  const { temporary } = session.plans;
  const send = (answer: ResultDestination): ValueOrPromise<void> => session.statements.runCachedText(text, answer);
  if (temporary?.has(schema?.name ?? session.state.database ?? '', name.name) !== true) return send;
  return (answer) => session.statements.withDescribedSchema(temporary.catalog.snapshot(), () => send(answer));
}

interface ShowQuery {
  readonly text: string;
  /** The name of the first column, which LIKE filters. */
  readonly firstColumn: string;
}

function queryOf(session: Session, what: ShowTarget, filter: ShowFilter | undefined): ShowQuery | undefined {
  switch (what.kind) {
    case 'databases': {
      const title = titleWithPattern('Database', filter);
      return {
        firstColumn: title,
        text: `SELECT SCHEMA_NAME AS ${quoteIdentifier(title)} FROM information_schema.SCHEMATA`,
      };
    }
    case 'tables': {
      const query = tablesQuery(session, what, filter);
      const isDump = filter === undefined && dumpsSystemDatabase(session, what.database?.name);
      return isDump ? { ...query, text: `${query.text} AND TABLE_NAME = '${ACCOUNT_DUMP_TABLE}'` } : query;
    }
    case 'columns':
      return columnsQuery(session, what.table, what.full);
    case 'index':
      return { firstColumn: 'Table', text: `${SHOW_QUERIES.index.text} WHERE ${tableCondition(session, what.table)}` };
    case 'table status':
    case 'triggers':
    case 'events': {
      const database = quoteStringFor(session.state.sqlMode, requireDatabase(session, what.database?.name));
      const { text, firstColumn, schemaColumn } = SHOW_QUERIES[what.kind];
      return { firstColumn, text: `${text} WHERE ${schemaColumn} = ${database}` };
    }
    case 'variables':
    case 'status': {
      const scope = what.scope === 'global' ? 'global' : 'session';
      return {
        firstColumn: 'Variable_name',
        text: `SELECT VARIABLE_NAME AS Variable_name, VARIABLE_VALUE AS Value FROM performance_schema.${scope}_${what.kind}`,
      };
    }
    case 'processlist':
      return processListQuery(what.full);
    case 'character set':
    case 'collation':
    case 'engines':
    case 'plugins':
    case 'config':
    case 'stats_meta':
    case 'stats_healthy':
    case 'analyze status':
    case 'procedure status':
    case 'function status':
      return SHOW_QUERIES[what.kind];
    default:
      return undefined;
  }
}

/** As in MySQL, a LIKE pattern becomes part of the column name. */
function titleWithPattern(title: string, filter: ShowFilter | undefined): string {
  return filter?.kind === 'like' ? `${title} (${filter.pattern})` : title;
}

function requireDatabase(session: Session, given: string | undefined): string {
  const name = given ?? session.state.database;
  if (name === null) throw sqlErrors.noDb();
  if (!session.planner.hasDatabase(name)) throw sqlErrors.badDb(name);
  return name;
}

function tablesQuery(
  session: Session,
  what: ShowTarget & { readonly kind: 'tables' },
  filter: ShowFilter | undefined,
): ShowQuery {
  const database = requireDatabase(session, what.database?.name);
  const title = titleWithPattern(`Tables_in_${database}`, filter);
  const type = what.full ? ', TABLE_TYPE AS Table_type' : '';
  return {
    firstColumn: title,
    text:
      `SELECT TABLE_NAME AS ${quoteIdentifier(title)}${type} FROM information_schema.TABLES ` +
      `WHERE TABLE_SCHEMA = ${quoteStringFor(session.state.sqlMode, database)}`,
  };
}

/** Returns the condition that selects a table's rows in information_schema. Throws 1146 for a missing table. */
function tableCondition(session: Session, { schema, name }: TableName): string {
  const database = requireDatabase(session, schema?.name);
  session.planner.fieldList(database, name.name);
  const { sqlMode } = session.state;
  return `TABLE_SCHEMA = ${quoteStringFor(sqlMode, database)} AND TABLE_NAME = ${quoteStringFor(sqlMode, name.name)}`;
}

function columnsQuery(session: Session, table: TableName, full: boolean): ShowQuery {
  const collation = full ? 'COLLATION_NAME AS `Collation`, ' : '';
  const rest = full ? ', PRIVILEGES AS `Privileges`, COLUMN_COMMENT AS `Comment`' : '';
  return {
    firstColumn: 'Field',
    text:
      `SELECT COLUMN_NAME AS \`Field\`, COLUMN_TYPE AS \`Type\`, ${collation}IS_NULLABLE AS \`Null\`, ` +
      `COLUMN_KEY AS \`Key\`, COLUMN_DEFAULT AS \`Default\`, EXTRA AS \`Extra\`${rest} ` +
      `FROM information_schema.COLUMNS WHERE ${tableCondition(session, table)}`,
  };
}

function processListQuery(full: boolean): ShowQuery {
  const info = full ? 'INFO' : 'LEFT(INFO, 100)';
  return {
    firstColumn: 'Id',
    text:
      'SELECT ID AS `Id`, USER AS `User`, HOST AS `Host`, DB AS `db`, COMMAND AS `Command`, TIME AS `Time`, ' +
      `STATE AS \`State\`, ${info} AS \`Info\` FROM information_schema.PROCESSLIST`,
  };
}

export function runDescribe(session: Session, statement: DescribeTable): CommandResult {
  const { text } = columnsQuery(session, statement.table, false);
  const { column } = statement;
  const like = column === undefined ? '' : ` AND COLUMN_NAME LIKE ${quoteStringFor(session.state.sqlMode, column)}`;
  return tableMetadataResult(session, statement.table, `${text}${like}`);
}
