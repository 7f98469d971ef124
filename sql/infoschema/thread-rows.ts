/**
 * The performance_schema tables about connections and their current statement and transaction. Each connection is a
 * thread with the same id. Only current events are tracked, one of each kind.
 */

import { physicalMsOf } from '../../base/index.ts';
import type { Process } from '../session/monitoring/process-list.ts';
import { statementEvent } from '../session/monitoring/statement-events.ts';
import { picoseconds } from './statement-rows.ts';
import { type RowProviders, type VirtualContext, type VirtualRow, visibleProcessFilter } from './virtual-rows.ts';

function* threads({ server }: VirtualContext): Generator<VirtualRow> {
  for (const process of server.processes.all()) {
    yield {
      THREAD_ID: process.connectionId,
      NAME: 'thread/sql/one_connection',
      TYPE: 'FOREGROUND',
      PROCESSLIST_ID: process.connectionId,
      PROCESSLIST_USER: process.user,
      PROCESSLIST_HOST: process.host,
      PROCESSLIST_DB: process.database(),
      PROCESSLIST_COMMAND: process.command(),
      PROCESSLIST_TIME: server.processes.seconds(process),
      PROCESSLIST_STATE: process.stage(),
      PROCESSLIST_INFO: process.info(),
      INSTRUMENTED: 'YES',
      HISTORY: 'YES',
      CONNECTION_TYPE: process.tlsDetails() === undefined ? 'TCP/IP' : 'SSL/TLS',
      EXECUTION_ENGINE: 'PRIMARY',
    };
  }
}

/** Lists the running statements. */
function* currentStatements({ server }: VirtualContext): Generator<VirtualRow> {
  const nowMs = server.env.clock.monotonicMs();
  for (const process of server.processes.all()) {
    const text = process.info();
    if (text === null) continue;
    yield {
      THREAD_ID: process.connectionId,
      EVENT_ID: 1,
      EVENT_NAME: statementEvent(text.trimStart()),
      TIMER_WAIT: picoseconds(nowMs - process.sinceMs),
      SQL_TEXT: text,
      CURRENT_SCHEMA: process.database(),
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
  events_transactions_current: currentTransactions,
  session_connect_attrs: ({ server }) => connectionAttributeRows(server.processes.all()),
  session_account_connect_attrs: (context) =>
    connectionAttributeRows(context.server.processes.all().filter(visibleProcessFilter(context))),
  status_by_thread: statusByThread,
};
