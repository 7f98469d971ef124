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
import type { ResultDestination, Session } from '../../state/session.ts';
import { showBackups } from '../backup.ts';
import { showBindings } from '../bindings.ts';
import { showBinaryLogs } from './show-binary-logs.ts';
import { showCreate } from './show-create.ts';
import { isPlacement, showPlacement } from './show-placement.ts';
import { SHOW_QUERIES } from './show-queries.ts';
import { showTableRegions } from './show-regions.ts';

/** Returns the WHERE clause for the statement's filter. LIKE applies to `firstColumn`. */
function showFilterCondition(
  session: Session,
  filter: ShowFilter | undefined,
  firstColumn: string,
  source: Buffer,
): string {
  if (filter === undefined) return '';
  if (filter.kind === 'like')
    return ` WHERE ${quoteIdentifier(firstColumn)} LIKE ${quoteStringFor(session.state.sqlMode, filter.pattern)}`;
  return ` WHERE ${source.toString('utf8', filter.condition.start, filter.condition.end)}`;
}

export function runShow(
  session: Session,
  statement: ShowStatement,
  answer: ResultDestination,
  source: Buffer,
): ValueOrPromise<void> {
  const { what, filter } = statement;
  const whereOn = (firstColumn: string): string => showFilterCondition(session, filter, firstColumn, source);
  if (what.kind === 'table regions') return showTableRegions(session, what, whereOn('REGION_ID'), answer);
  if (isPlacement(what)) {
    return showPlacement(session, what, whereOn(what.kind === 'placement labels' ? 'Key' : 'Target'), answer);
  }
  if (what.kind === 'bindings') return showBindings(session, what.scope, whereOn('Original_sql'), answer);
  if (what.kind === 'backups' || what.kind === 'restores' || what.kind === 'backup logs status') {
    return showBackups(session, what.kind, whereOn('Destination'), answer);
  }
  const query = queryOf(session, what, filter);
  if (query === undefined) return showBinaryLogs(session, what, answer) ?? showCreate(session, what, answer);
  const where = whereOn(query.firstColumn);
  const text = where === '' ? query.text : `SELECT * FROM (${query.text}) AS shown${where}`;
  return what.kind === 'columns' || what.kind === 'index'
    ? runTableMetadataQuery(session, what.table, text, answer)
    : chain(readsBinlog(session, statement, source), () => session.statements.runCachedText(text, answer));
}

/**
 * Waits for the binlog to catch up, but only if the SHOW VARIABLES statement appears to ask for the executed or purged
 * GTIDs.
 */
function readsBinlog(
  { server, state }: Session,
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
 * Runs a query about one table. A temporary table is not in information_schema, so the query then runs on the session's
 * temporary catalog.
 */
function runTableMetadataQuery(
  session: Session,
  { schema, name }: TableName,
  text: string,
  answer: ResultDestination,
): ValueOrPromise<void> {
  const { temporary } = session.plans;
  const isTemporary = temporary?.has(schema?.name ?? session.state.database ?? '', name.name) === true;
  return isTemporary
    ? session.statements.describing(temporary.catalog.snapshot(), () => session.statements.runCachedText(text, answer))
    : session.statements.runCachedText(text, answer);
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
    case 'tables':
      return tablesQuery(session, what, filter);
    case 'columns':
      return columnsQuery(session, what.table, what.full);
    case 'index':
      return { firstColumn: 'Table', text: `${SHOW_QUERIES.index.text} WHERE ${tableCondition(session, what.table)}` };
    case 'table status':
    case 'triggers':
    case 'events':
      return databaseObjectsQuery(session, what.database?.name, what.kind);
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

function databaseObjectsQuery(
  session: Session,
  given: string | undefined,
  kind: 'table status' | 'triggers' | 'events',
): ShowQuery {
  const database = requireDatabase(session, given);
  const { text, firstColumn, schemaColumn } = SHOW_QUERIES[kind];
  return { firstColumn, text: `${text} WHERE ${schemaColumn} = ${quoteStringFor(session.state.sqlMode, database)}` };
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

export function runDescribe(
  session: Session,
  statement: DescribeTable,
  answer: ResultDestination,
): ValueOrPromise<void> {
  const { text } = columnsQuery(session, statement.table, false);
  const { column } = statement;
  const like = column === undefined ? '' : ` AND COLUMN_NAME LIKE ${quoteStringFor(session.state.sqlMode, column)}`;
  return runTableMetadataQuery(session, statement.table, `${text}${like}`, answer);
}
