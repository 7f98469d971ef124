/** TRUNCATE TABLE on performance_schema summary tables, `mysql.slow_log` and `mysql.general_log`. */

import type { Statement } from '../../../parser/index.ts';
import type { ResultDestination, Session } from '../state/session.ts';

const SCHEMA = 'performance_schema';
const DIGESTS = 'events_statements_summary_by_digest';
const STATEMENT_SUMMARY_TABLES = /^events_statements_summary_\w+_by_event_name$/;
/** Matches the summary and history tables. Other performance_schema tables cannot be truncated. */
const SUMMARY_TABLES = /^(events|file|memory|objects|socket|table)_\w*(summary|history)\w*$/;

/** Returns false if the statement is not a TRUNCATE of one of these tables. */
export function truncatesSummary(
  session: Session,
  statement: Statement,
  answer: ResultDestination,
): boolean | Promise<void> {
  if (statement.kind !== 'truncate-table') return false;
  const { schema, name } = statement.table;
  const [database, table] = [schema?.name ?? session.state.database, name.name.toLowerCase()];
  if (database?.toLowerCase() === 'mysql' && (table === 'slow_log' || table === 'general_log')) {
    return truncateLog(session, table, answer);
  }
  if (database?.toLowerCase() !== SCHEMA || !SUMMARY_TABLES.test(table)) return false;
  if (session.planner.schema().virtualTable(SCHEMA, table) === undefined) return false;
  session.access.check([{ kind: 'table', database: SCHEMA, table, privileges: ['DROP'] }]);
  if (table === DIGESTS) session.server.summaries.clear();
  if (STATEMENT_SUMMARY_TABLES.test(table)) session.server.activities.clearStatements();
  session.ok(answer);
  return true;
}

async function truncateLog(
  session: Session,
  table: 'slow_log' | 'general_log',
  answer: ResultDestination,
): Promise<void> {
  session.access.check([{ kind: 'table', database: 'mysql', table, privileges: ['DROP'] }]);
  const { slow, general } = session.server.logs;
  await (table === 'slow_log' ? slow : general).clearTable();
  session.ok(answer);
}
