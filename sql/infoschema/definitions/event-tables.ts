/** Definitions of the event tables and their summaries in performance_schema. See `parse-tables.ts` for the format. */

import {
  ERROR_TOTALS,
  STAGE_EVENT,
  STATEMENT_EVENT,
  STATEMENT_TOTAL_COLUMNS,
  TRANSACTION_DETAILS,
  TRANSACTION_TIMERS,
  WAIT_EVENT,
  WAIT_TIMER_COLUMNS,
} from './shared-columns.ts';

const HISTOGRAM_BUCKET = `BUCKET_NUMBER int unsigned NOT NULL
  BUCKET_TIMER_LOW bigint unsigned NOT NULL
  BUCKET_TIMER_HIGH bigint unsigned NOT NULL
  COUNT_BUCKET bigint unsigned NOT NULL
  COUNT_BUCKET_AND_LOWER bigint unsigned NOT NULL
  BUCKET_QUANTILE double(7,6) NOT NULL`;

const TRANSACTION_EVENT = `THREAD_ID bigint unsigned NOT NULL
  EVENT_ID bigint unsigned NOT NULL
  END_EVENT_ID bigint unsigned
  EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  STATE enum('ACTIVE','COMMITTED','ROLLED BACK') COLLATE utf8mb4_0900_ai_ci
  TRX_ID bigint unsigned`;

const USER = 'USER char(32) COLLATE utf8mb4_bin';
const HOST = 'HOST char(255) COLLATE ascii_general_ci';
const EVENT_NAME = 'EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL';

/** The columns that precede the totals in each summary table. */
const GROUPING_COLUMNS = {
  by_account: [USER, HOST],
  by_host: [HOST],
  by_thread: ['THREAD_ID bigint unsigned NOT NULL'],
  by_user: [USER],
  global: [],
};

/** Defines the five summaries of one kind of event, such as `events_waits_summary_by_host_by_event_name`. */
export function summaryTables(events: string, key: string, totals: readonly string[]): string {
  return Object.entries(GROUPING_COLUMNS)
    .map(([grouping, columns]) => [`${events}_summary_${grouping}_by_${key}`, ...columns, ...totals].join('\n  '))
    .join('\n');
}

export const EVENT_TABLES = `
${summaryTables('events_errors', 'error', [ERROR_TOTALS])}
events_stages_current
  ${STAGE_EVENT}
events_stages_history
  ${STAGE_EVENT}
events_stages_history_long
  ${STAGE_EVENT}
${summaryTables('events_stages', 'event_name', [EVENT_NAME, WAIT_TIMER_COLUMNS])}
events_statements_current
  ${STATEMENT_EVENT}
events_statements_histogram_by_digest
  SCHEMA_NAME varchar(64) COLLATE utf8mb4_0900_ai_ci
  DIGEST varchar(64) COLLATE utf8mb4_0900_ai_ci
  ${HISTOGRAM_BUCKET}
events_statements_histogram_global
  ${HISTOGRAM_BUCKET}
events_statements_history
  ${STATEMENT_EVENT}
events_statements_history_long
  ${STATEMENT_EVENT}
events_statements_summary_by_digest
  SCHEMA_NAME varchar(64) COLLATE utf8mb4_0900_ai_ci
  DIGEST varchar(64) COLLATE utf8mb4_0900_ai_ci
  DIGEST_TEXT longtext COLLATE utf8mb4_0900_ai_ci
  ${WAIT_TIMER_COLUMNS}
  ${STATEMENT_TOTAL_COLUMNS}
  FIRST_SEEN timestamp(6) NOT NULL
  LAST_SEEN timestamp(6) NOT NULL
  QUANTILE_95 bigint unsigned NOT NULL
  QUANTILE_99 bigint unsigned NOT NULL
  QUANTILE_999 bigint unsigned NOT NULL
  QUERY_SAMPLE_TEXT longtext COLLATE utf8mb4_0900_ai_ci
  QUERY_SAMPLE_SEEN timestamp(6) NOT NULL
  QUERY_SAMPLE_TIMER_WAIT bigint unsigned NOT NULL
events_statements_summary_by_program
  OBJECT_TYPE enum('EVENT','FUNCTION','PROCEDURE','TABLE','TRIGGER') COLLATE utf8mb4_0900_ai_ci NOT NULL
  OBJECT_SCHEMA varchar(64) COLLATE utf8mb4_0900_ai_ci NOT NULL
  OBJECT_NAME varchar(64) COLLATE utf8mb4_0900_ai_ci NOT NULL
  ${WAIT_TIMER_COLUMNS}
  COUNT_STATEMENTS bigint unsigned NOT NULL
  SUM_STATEMENTS_WAIT bigint unsigned NOT NULL
  MIN_STATEMENTS_WAIT bigint unsigned NOT NULL
  AVG_STATEMENTS_WAIT bigint unsigned NOT NULL
  MAX_STATEMENTS_WAIT bigint unsigned NOT NULL
  ${STATEMENT_TOTAL_COLUMNS}
${summaryTables('events_statements', 'event_name', [EVENT_NAME, WAIT_TIMER_COLUMNS, STATEMENT_TOTAL_COLUMNS])}
events_transactions_current
  ${TRANSACTION_EVENT}
  GTID varchar(90) COLLATE utf8mb4_0900_ai_ci
  ${TRANSACTION_DETAILS}
events_transactions_history
  ${TRANSACTION_EVENT}
  GTID varchar(64) COLLATE utf8mb4_0900_ai_ci
  ${TRANSACTION_DETAILS}
events_transactions_history_long
  ${TRANSACTION_EVENT}
  GTID varchar(64) COLLATE utf8mb4_0900_ai_ci
  ${TRANSACTION_DETAILS}
${summaryTables('events_transactions', 'event_name', [EVENT_NAME, WAIT_TIMER_COLUMNS, TRANSACTION_TIMERS])}
events_waits_current
  ${WAIT_EVENT}
events_waits_history
  ${WAIT_EVENT}
events_waits_history_long
  ${WAIT_EVENT}
events_waits_summary_by_instance
  EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  OBJECT_INSTANCE_BEGIN bigint unsigned NOT NULL
  ${WAIT_TIMER_COLUMNS}
${summaryTables('events_waits', 'event_name', [EVENT_NAME, WAIT_TIMER_COLUMNS])}
`;
