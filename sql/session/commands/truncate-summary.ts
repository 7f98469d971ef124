/** TRUNCATE TABLE on performance_schema summary tables, `mysql.slow_log` and `mysql.general_log`. */

import type { Statement } from '../../../parser/index.ts';
import { clearSummaries } from '../monitoring/thread-totals.ts';
import type { SessionWith } from '../state/session.ts';

type SummarySession = SessionWith<'activities' | 'logs' | 'processes' | 'status' | 'summaries' | 'threads'>;

const SCHEMA = 'performance_schema';
const DIGESTS = 'events_statements_summary_by_digest';
const STATEMENT_SUMMARY_TABLES = /^events_statements_summary_\w+_by_event_name$/;
/** Matches the summary and history tables. Other performance_schema tables cannot be truncated. */
const SUMMARY_TABLES = /^(events|file|memory|objects|socket|table)_\w*(summary|history)\w*$/;

/** Returns false if the statement is not a TRUNCATE of one of these tables. */
export function tryTruncateSummary(session: SummarySession, statement: Statement): boolean | Promise<void> {
  if (statement.kind !== 'truncate-table') return false;
  const { schema, name } = statement.table;
  const [database, table] = [(schema?.name ?? session.state.database)?.toLowerCase(), name.name.toLowerCase()];
  const isLog = database === 'mysql' && (table === 'slow_log' || table === 'general_log');
  const isSummary = database === SCHEMA && SUMMARY_TABLES.test(table);
  if (!(isLog || isSummary) || session.planner.schema().virtualTable(database, table) === undefined) return false;
  session.access.check([{ kind: 'table', database, table, privileges: ['DROP'] }]);
  const { activities, logs, processes, status } = session.server;
  if (isLog) return (table === 'slow_log' ? logs.slow : logs.general).clearTable();
  if (table === DIGESTS) return clearSummaries(session.server) ?? true;
  if (STATEMENT_SUMMARY_TABLES.test(table)) activities.clearStatements();
  if (table === 'events_statements_history') for (const { history } of processes.all()) history.clear();
  if (table === 'events_errors_summary_global_by_error') status.errors.clear();
  if (table.startsWith('table_io_waits_')) status.tables.clear();
  return true;
}
