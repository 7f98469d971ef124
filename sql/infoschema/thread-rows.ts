/**
 * The performance_schema tables about connections and their statements and transactions. Each connection is a
 * thread with the same id.
 */

import { chain, physicalMsOf, type ValueOrPromise } from '../../base/index.ts';
import { type ProcessEntry, processEntry } from '../session/cluster/gateway-group.ts';
import { INTERNAL_CONNECTION_ID, type Process } from '../session/monitoring/process-list.ts';
import { statementEvent } from '../session/monitoring/statement-events.ts';
import type { FinishedStatement } from '../session/monitoring/statement-history.ts';
import { SESSION_COUNTERS } from '../statement/status-counters.ts';
import { digestOf, picoseconds, workColumns } from './statement-rows.ts';
import { type RowProviders, type VirtualContext, type VirtualRow, visibleProcessFilter } from './virtual-rows.ts';

function threadRow({ id, user, host, database, command, seconds, state, info }: ProcessEntry): VirtualRow {
  return {
    THREAD_ID: id,
    NAME: 'thread/sql/one_connection',
    TYPE: 'FOREGROUND',
    PROCESSLIST_ID: id,
    PROCESSLIST_USER: user,
    PROCESSLIST_HOST: host,
    PROCESSLIST_DB: database,
    PROCESSLIST_COMMAND: command,
    PROCESSLIST_TIME: seconds,
    PROCESSLIST_STATE: state ?? null,
    PROCESSLIST_INFO: info,
    INSTRUMENTED: 'YES',
    HISTORY: 'YES',
    EXECUTION_ENGINE: 'PRIMARY',
  };
}

/** Includes the clients of other gateways, so that the owner of every listed lock has a thread. */
function threads(context: VirtualContext): ValueOrPromise<VirtualRow[]> {
  const { gateways, processes } = context.server;
  const isVisible = visibleProcessFilter(context);
  return chain(gateways.otherProcesses(), (others) => [
    ...processes.all().map((process) => ({
      ...threadRow(processEntry(processes, process)),
      CONNECTION_TYPE: process.tlsDetails() === undefined ? 'TCP/IP' : 'SSL/TLS',
    })),
    ...others.filter((entry) => entry.id !== INTERNAL_CONNECTION_ID && isVisible(entry)).map(threadRow),
  ]);
}

/** Times count from the server's start. As in MySQL, they wrap around after 213 days. */
function timerColumns({ server }: VirtualContext, endMs: number, tookMs: number): VirtualRow {
  const [end, wait] = [picoseconds(endMs - server.status.startedMs), picoseconds(tookMs)];
  return { TIMER_START: BigInt.asUintN(64, end - wait), TIMER_END: BigInt.asUintN(64, end), TIMER_WAIT: wait };
}

function finishedStatementRow(context: VirtualContext, process: Process, statement: FinishedStatement): VirtualRow {
  const { eventId, digest, failure } = statement;
  return {
    THREAD_ID: process.connectionId,
    EVENT_ID: eventId,
    END_EVENT_ID: eventId,
    EVENT_NAME: digest.event,
    ...timerColumns(context, statement.endedMs, statement.tookMs),
    SQL_TEXT: statement.text(),
    DIGEST: context.selected.has('DIGEST') ? digestOf(digest) : null,
    DIGEST_TEXT: digest.text,
    CURRENT_SCHEMA: digest.schema,
    MYSQL_ERRNO: failure?.errno ?? 0,
    RETURNED_SQLSTATE: failure?.sqlState ?? null,
    MESSAGE_TEXT: failure?.message ?? null,
    ERRORS: Number(failure !== undefined),
    WARNINGS: statement.warnings,
    ROWS_AFFECTED: statement.rowsAffected,
    ROWS_SENT: statement.rowsSent,
    ROWS_EXAMINED: statement.rowsExamined,
    NO_INDEX_USED: Number(statement.isFullScan),
    ...workColumns(statement.work),
    NESTING_EVENT_LEVEL: 0,
    EXECUTION_ENGINE: 'PRIMARY',
  };
}

function* statementHistory(context: VirtualContext): Generator<VirtualRow> {
  for (const process of context.server.processes.all().filter(visibleProcessFilter(context)))
    yield* process.history.all().map((statement) => finishedStatementRow(context, process, statement));
}

/** Lists the running statement of each connection, or the last one if the connection is idle. */
function* currentStatements(context: VirtualContext): Generator<VirtualRow> {
  const { env, processes } = context.server;
  const isVisible = visibleProcessFilter(context);
  for (const process of processes.all()) {
    const text = process.info();
    if (text === null) {
      const last = process.history.all().at(-1);
      if (last !== undefined && isVisible(process)) yield finishedStatementRow(context, process, last);
      continue;
    }
    const nowMs = env.clock.monotonicMs();
    yield {
      THREAD_ID: process.connectionId,
      EVENT_ID: process.history.lastEventId + 1,
      EVENT_NAME: statementEvent(text.trimStart()),
      ...timerColumns(context, nowMs, nowMs - process.sinceMs),
      SQL_TEXT: text,
      CURRENT_SCHEMA: process.database(),
      ...workColumns(process.usage.work),
      EXECUTION_ENGINE: 'PRIMARY',
    };
  }
}

/** Lists the open transactions. */
function* currentTransactions({ server }: VirtualContext): Generator<VirtualRow> {
  const nowMs = server.env.clock.nowMs();
  for (const { connectionId, transaction } of server.processes.all()) {
    const { open, mode, inTransaction } = transaction;
    if (open === undefined) continue;
    yield {
      THREAD_ID: connectionId,
      EVENT_ID: 1,
      EVENT_NAME: 'transaction',
      STATE: 'ACTIVE',
      TRX_ID: open.startTs,
      TIMER_WAIT: picoseconds(Math.max(0, nowMs - physicalMsOf(open.startTs))),
      ACCESS_MODE: mode.isReadOnly ? 'READ ONLY' : 'READ WRITE',
      ISOLATION_LEVEL: mode.isolation.replace('-', ' '),
      AUTOCOMMIT: inTransaction ? 'NO' : 'YES',
    };
  }
}

function* connectionAttributeRows(processes: readonly Process[]): Generator<VirtualRow> {
  for (const { connectionId, identity } of processes) {
    let position = 0;
    for (const [name, value] of identity.attributes) {
      yield { PROCESSLIST_ID: connectionId, ATTR_NAME: name, ATTR_VALUE: value, ORDINAL_POSITION: position++ };
    }
  }
}

function* statusByThread({ server }: VirtualContext): Generator<VirtualRow> {
  for (const process of server.processes.all()) {
    const tls = process.tlsDetails();
    const status = {
      ...Object.fromEntries(SESSION_COUNTERS.map((name) => [name, String(process.usage.counters.get(name))])),
      Compression: process.isCompressed() ? 'ON' : 'OFF',
      Ssl_cipher: tls?.cipher ?? '',
      Ssl_sessions_reused: '0',
      Ssl_version: tls?.version ?? '',
    };
    for (const [name, value] of Object.entries(status)) {
      yield { THREAD_ID: process.connectionId, VARIABLE_NAME: name, VARIABLE_VALUE: value };
    }
  }
}

export const threadRows: RowProviders = {
  threads,
  events_statements_current: currentStatements,
  events_statements_history: statementHistory,
  events_transactions_current: currentTransactions,
  session_connect_attrs: ({ server }) => connectionAttributeRows(server.processes.all()),
  session_account_connect_attrs: (context) =>
    connectionAttributeRows(context.server.processes.all().filter(visibleProcessFilter(context))),
  status_by_thread: statusByThread,
};
