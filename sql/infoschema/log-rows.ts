/** The server's logs as tables: those of the mysql schema, TiDB's slow_query, and the audit log. */

import { DateTime, sqlErrors } from '../../engine/index.ts';
import type { AuditEvent } from '../session/monitoring/logs/audit-log.ts';
import { userHost, userOf } from '../session/monitoring/logs/logged-session.ts';
import type { SlowStatement } from '../session/monitoring/logs/slow-log.ts';
import {
  type RowProviders,
  type VirtualContext,
  type VirtualRow,
  visibleProcessFilter,
  zonedTime,
} from './virtual-rows.ts';

function serverId({ server }: VirtualContext): number {
  return server.globals.number('server_id');
}

async function slowLog(context: VirtualContext): Promise<VirtualRow[]> {
  const statements = await context.server.logs.slow.statements();
  return statements
    .filter(({ isForTable }) => isForTable)
    .map((entry) => ({
      start_time: zonedTime(entry.at, context.statement.evaluation.timeZone),
      user_host: userHost(entry),
      query_time: Math.round(entry.tookMs * 1000),
      lock_time: Math.round((entry.lockMs ?? 0) * 1000),
      rows_sent: entry.rowsSent,
      rows_examined: entry.rowsExamined,
      db: entry.database ?? '',
      last_insert_id: entry.lastInsertId,
      insert_id: 0,
      server_id: serverId(context),
      sql_text: entry.text,
      thread_id: entry.connectionId,
    }));
}

async function generalLog(context: VirtualContext): Promise<VirtualRow[]> {
  return (await context.server.logs.general.entries()).map((entry) => ({
    event_time: zonedTime(entry.at, context.statement.evaluation.timeZone),
    user_host: userHost(entry),
    thread_id: entry.connectionId,
    server_id: serverId(context),
    command_type: entry.command,
    argument: entry.text,
  }));
}

function slowQueryRow(entry: SlowStatement, context: VirtualContext): VirtualRow {
  return {
    Time: zonedTime(entry.at, context.statement.evaluation.timeZone),
    User: userOf(entry.account),
    Host: entry.host,
    Conn_ID: entry.connectionId,
    Query_time: entry.tookMs / 1000,
    Process_keys: entry.rowsExamined,
    DB: entry.database ?? '',
    Is_internal: 0,
    Digest: entry.digestHash,
    Result_rows: entry.rowsSent,
    Prepared: entry.isPrepared ? 1 : 0,
    Succ: entry.errno === 0 ? 1 : 0,
    Query: `${entry.text};`,
  };
}

/** Users see their own statements, or all statements with the PROCESS privilege. */
async function slowQueries(context: VirtualContext): Promise<VirtualRow[]> {
  const statements = await context.server.logs.slow.statements();
  return statements.filter(visibleProcessFilter(context)).map((entry) => slowQueryRow(entry, context));
}

async function clusterSlowQueries(context: VirtualContext): Promise<VirtualRow[]> {
  const all = await context.server.gateways.slowStatements();
  return all
    .filter(visibleProcessFilter(context))
    .map(({ instance, ...entry }) => ({ INSTANCE: instance, ...slowQueryRow(entry, context) }));
}

/** Throws 1227. */
async function auditLog({ server, statement }: VirtualContext): Promise<VirtualRow[]> {
  if (!statement.access.hasGlobalPrivilege('AUDIT_ADMIN')) throw sqlErrors.specificAccessDenied('AUDIT_ADMIN');
  return (await server.logs.audit.events()).map(auditRow);
}

function auditRow(event: AuditEvent): VirtualRow {
  const { account, login, connection_data: connection, general_data: general, settings_data: settings } = event;
  return {
    TIMESTAMP: DateTime.fromEpochMicros(Date.parse(`${event.timestamp.replace(' ', 'T')}Z`) * 1000) ?? null,
    ID: event.id,
    CLASS: event.class,
    EVENT: event.event,
    CONNECTION_ID: event.connection_id ?? null,
    USER: account?.user ?? null,
    HOST: account?.host ?? null,
    CLIENT_HOST: login === undefined ? null : login.ip === '' ? 'localhost' : login.ip,
    DB: general?.db ?? connection?.db ?? null,
    COMMAND: general?.sql_command ?? null,
    STATUS: general?.status ?? connection?.status ?? null,
    QUERY: general?.query ?? (settings === undefined ? null : JSON.stringify(settings)),
  };
}

export const mysqlLogRowProviders: RowProviders = { slow_log: slowLog, general_log: generalLog };

export const logRows: RowProviders = {
  slow_query: slowQueries,
  cluster_slow_query: clusterSlowQueries,
  audit_log: auditLog,
};
