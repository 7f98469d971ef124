/** Definitions of the information_schema tables about statements, lock waits and statistics. See `parse-tables.ts`. */

/** The main columns of TiDB's statement summary. Those that Shoal does not measure are NULL. */
const SUMMARY_COLUMNS = `  SUMMARY_BEGIN_TIME timestamp NOT NULL
  SUMMARY_END_TIME timestamp NOT NULL
  STMT_TYPE varchar(64) COLLATE utf8mb4_bin NOT NULL
  SCHEMA_NAME varchar(64) COLLATE utf8mb4_bin
  DIGEST varchar(64) COLLATE utf8mb4_bin
  DIGEST_TEXT text COLLATE utf8mb4_bin NOT NULL
  TABLE_NAMES text COLLATE utf8mb4_bin
  INDEX_NAMES text COLLATE utf8mb4_bin
  SAMPLE_USER varchar(64) COLLATE utf8mb4_bin
  EXEC_COUNT bigint unsigned NOT NULL
  SUM_ERRORS bigint unsigned NOT NULL
  SUM_WARNINGS bigint unsigned NOT NULL
  SUM_LATENCY bigint unsigned NOT NULL
  MAX_LATENCY bigint unsigned NOT NULL
  MIN_LATENCY bigint unsigned NOT NULL
  AVG_LATENCY bigint unsigned NOT NULL
  AVG_PARSE_LATENCY bigint unsigned
  MAX_PARSE_LATENCY bigint unsigned
  AVG_COMPILE_LATENCY bigint unsigned
  MAX_COMPILE_LATENCY bigint unsigned
  SUM_COP_TASK_NUM bigint unsigned
  AVG_PROCESS_TIME bigint unsigned
  MAX_PROCESS_TIME bigint unsigned
  AVG_WAIT_TIME bigint unsigned
  MAX_WAIT_TIME bigint unsigned
  AVG_BACKOFF_TIME bigint unsigned
  MAX_BACKOFF_TIME bigint unsigned
  AVG_TOTAL_KEYS bigint unsigned
  MAX_TOTAL_KEYS bigint unsigned
  AVG_PROCESSED_KEYS bigint unsigned
  MAX_PROCESSED_KEYS bigint unsigned
  AVG_PREWRITE_TIME bigint unsigned
  MAX_PREWRITE_TIME bigint unsigned
  AVG_COMMIT_TIME bigint unsigned
  MAX_COMMIT_TIME bigint unsigned
  AVG_WRITE_KEYS double
  MAX_WRITE_KEYS bigint unsigned
  AVG_MEM bigint unsigned
  MAX_MEM bigint unsigned
  AVG_DISK bigint unsigned
  MAX_DISK bigint unsigned
  MAX_RESULT_ROWS bigint unsigned
  MIN_RESULT_ROWS bigint unsigned
  AVG_RESULT_ROWS bigint unsigned
  PREPARED tinyint(1)
  AVG_AFFECTED_ROWS double NOT NULL
  FIRST_SEEN timestamp NOT NULL
  LAST_SEEN timestamp NOT NULL
  PLAN_IN_CACHE tinyint(1)
  PLAN_CACHE_HITS bigint unsigned
  PLAN_IN_BINDING tinyint(1)
  QUERY_SAMPLE_TEXT text COLLATE utf8mb4_bin
  PREV_SAMPLE_TEXT text COLLATE utf8mb4_bin
  PLAN_DIGEST varchar(64) COLLATE utf8mb4_bin
  PLAN text COLLATE utf8mb4_bin`;

export const MONITORING_TABLES = `
STATEMENTS_SUMMARY
${SUMMARY_COLUMNS}
CLUSTER_STATEMENTS_SUMMARY
  INSTANCE varchar(512) COLLATE utf8mb4_bin
${SUMMARY_COLUMNS}
CLUSTER_LOCK_WAITS
  OBJECT_TYPE varchar(64) COLLATE utf8mb4_bin NOT NULL
  OBJECT_SCHEMA varchar(64) COLLATE utf8mb4_bin
  OBJECT_NAME varchar(64) COLLATE utf8mb4_bin
  WAIT_SECONDS bigint unsigned NOT NULL
  WAITING_INSTANCE varchar(512) COLLATE utf8mb4_bin
  WAITING_PID bigint unsigned NOT NULL
  WAITING_ACCOUNT varchar(512) COLLATE utf8mb4_bin
  WAITING_QUERY text COLLATE utf8mb4_bin
  BLOCKING_INSTANCE varchar(512) COLLATE utf8mb4_bin
  BLOCKING_PID bigint unsigned
  BLOCKING_ACCOUNT varchar(512) COLLATE utf8mb4_bin
  BLOCKING_QUERY text COLLATE utf8mb4_bin
  BLOCKING_TRX_ID bigint unsigned
  BLOCKING_LOCK_TYPE varchar(64) COLLATE utf8mb4_bin
  BLOCKING_LOCK_STATUS varchar(64) COLLATE utf8mb4_bin
STATS_META
  TABLE_SCHEMA varchar(64) COLLATE utf8mb3_bin NOT NULL
  TABLE_NAME varchar(64) COLLATE utf8mb3_bin NOT NULL
  PARTITION_NAME varchar(64) COLLATE utf8mb3_bin NOT NULL
  UPDATE_TIME datetime
  MODIFY_COUNT bigint NOT NULL
  ROW_COUNT bigint
  LAST_ANALYZE_TIME datetime
  HEALTHY bigint NOT NULL
ANALYZE_STATUS
  TABLE_SCHEMA varchar(64) COLLATE utf8mb4_bin
  TABLE_NAME varchar(64) COLLATE utf8mb4_bin
  PARTITION_NAME varchar(64) COLLATE utf8mb4_bin
  JOB_INFO text COLLATE utf8mb4_bin
  PROCESSED_ROWS bigint unsigned
  START_TIME datetime
  END_TIME datetime
  STATE varchar(64) COLLATE utf8mb4_bin
  FAIL_REASON text COLLATE utf8mb4_bin
  INSTANCE varchar(512) COLLATE utf8mb4_bin
  PROCESS_ID bigint unsigned
  REMAINING_SECONDS bigint unsigned
  PROGRESS double
  ESTIMATED_TOTAL_ROWS bigint unsigned
`;
