/**
 * The SQL queries behind the status page. They read only system tables, so users can run the same queries themselves.
 */

import { openInternalSession, type ResultRow, resultOf, type SqlLayer } from '../../../sql/index.ts';

/** The query for each section of the page. */
const QUERIES = {
  running: `SELECT ID, USER, HOST, DB, TIME, STATE, LEFT(INFO, 400) AS QUERY FROM information_schema.CLUSTER_PROCESSLIST
    WHERE COMMAND NOT IN ('Sleep', 'Binlog Dump', 'Binlog Dump GTID') AND ID <> 0 ORDER BY TIME DESC, ID LIMIT 30`,
  waits: `SELECT r.trx_mysql_thread_id AS WAITING, b.trx_mysql_thread_id AS HOLDER, LEFT(r.trx_query, 400) AS QUERY,
    TIMESTAMPDIFF(SECOND, r.trx_wait_started, NOW()) AS SECONDS
    FROM performance_schema.data_lock_waits w
    JOIN information_schema.INNODB_TRX r ON r.trx_id = w.REQUESTING_ENGINE_TRANSACTION_ID
    JOIN information_schema.INNODB_TRX b ON b.trx_id = w.BLOCKING_ENGINE_TRANSACTION_ID
    ORDER BY SECONDS DESC LIMIT 30`,
  slowest: `SELECT SCHEMA_NAME, LEFT(DIGEST_TEXT, 400) AS QUERY, COUNT_STAR AS TIMES, SUM_TIMER_WAIT / 1e12 AS SECONDS,
    AVG_TIMER_WAIT / 1e9 AS MEAN_MS, QUANTILE_99 / 1e9 AS SLOWEST_MS
    FROM performance_schema.events_statements_summary_by_digest ORDER BY SUM_TIMER_WAIT DESC LIMIT 10`,
  failed: `SELECT SCHEMA_NAME, LEFT(COALESCE(QUERY_SAMPLE_TEXT, DIGEST_TEXT), 400) AS QUERY, SUM_ERRORS AS TIMES, LAST_ERRNO,
    LAST_MESSAGE FROM information_schema.STATEMENT_ERRORS ORDER BY LAST_SEEN DESC LIMIT 10`,
  tables: `SELECT TABLE_SCHEMA, TABLE_NAME, TABLE_ROWS, DATA_LENGTH + INDEX_LENGTH AS BYTES FROM information_schema.TABLES
    WHERE TABLE_TYPE = 'BASE TABLE' AND TABLE_SCHEMA NOT IN ('mysql', 'sys', 'performance_schema') ORDER BY BYTES DESC, 1, 2 LIMIT 20`,
  readers: `SELECT ID, USER, HOST, FILE, POSITION, BEHIND_BYTES, BEHIND_SECONDS FROM information_schema.BINLOG_READERS
    ORDER BY BEHIND_SECONDS DESC LIMIT 30`,
  channels: `SELECT CHANNEL_NAME, CONCAT(HOST, ':', PORT) AS SOURCE,
    CAST(r.SERVICE_STATE AS CHAR) AS RECEIVER, CAST(a.SERVICE_STATE AS CHAR) AS APPLIER,
    IF(YEAR(APPLYING_TRANSACTION_IMMEDIATE_COMMIT_TIMESTAMP) > 0,
      TIMESTAMPDIFF(SECOND, APPLYING_TRANSACTION_IMMEDIATE_COMMIT_TIMESTAMP, NOW()),
      IF(r.SERVICE_STATE = 'ON' AND a.SERVICE_STATE = 'ON', 0, NULL)) AS BEHIND_SECONDS,
    CONCAT_WS(' ', NULLIF(a.LAST_ERROR_MESSAGE, ''), NULLIF(r.LAST_ERROR_MESSAGE, '')) AS ERROR
    FROM performance_schema.replication_connection_configuration
    JOIN performance_schema.replication_connection_status r USING (CHANNEL_NAME)
    JOIN performance_schema.replication_applier_status_by_worker a USING (CHANNEL_NAME) ORDER BY CHANNEL_NAME`,
  stores: `SELECT s.STORE_ID, s.ADDRESS, s.STORE_STATE_NAME, COUNT(p.REGION_ID) AS REGIONS, COALESCE(SUM(p.IS_LEADER), 0) AS LEADERS,
    s.CAPACITY, s.AVAILABLE
    FROM information_schema.TIKV_STORE_STATUS s LEFT JOIN information_schema.TIKV_REGION_PEERS p ON p.STORE_ID = s.STORE_ID
    GROUP BY s.STORE_ID, s.ADDRESS, s.STORE_STATE_NAME, s.CAPACITY, s.AVAILABLE ORDER BY s.STORE_ID LIMIT 100`,
} as const;

export type Part = keyof typeof QUERIES;

/** The rows of a query, or its error message. */
export type Answer = readonly ResultRow[] | string;

export type ServerView = Readonly<Record<Part, Answer>>;

/** Runs the queries in sequence on an internal session. A query that fails yields its error message. */
export async function viewServer({ sessions }: Pick<SqlLayer, 'sessions'>): Promise<ServerView> {
  const session = openInternalSession(sessions);
  try {
    const view: Partial<Record<Part, Answer>> = {};
    for (const [part, question] of Object.entries(QUERIES) as [Part, string][]) {
      view[part] = await resultOf(session, question).catch((error: unknown) =>
        error instanceof Error ? error.message : String(error),
      );
    }
    return view as ServerView;
  } finally {
    await session.close();
  }
}
