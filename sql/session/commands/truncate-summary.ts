/** TRUNCATE TABLE on performance_schema summary tables, `mysql.slow_log` and `mysql.general_log`. */

import type { Statement } from '../../../parser/index.ts';
import { clearFigures } from '../monitoring/thread-totals.ts';
import type { SessionWith } from '../state/session.ts';

type SummarySession = SessionWith<'activities' | 'logs' | 'processes' | 'status' | 'summaries' | 'threads'>;

const SCHEMA = 'performance_schema';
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
  const { logs } = session.server;
  if (isLog) return (table === 'slow_log' ? logs.slow : logs.general).clearTable();
  return clearFigures(session.server, table);
}
