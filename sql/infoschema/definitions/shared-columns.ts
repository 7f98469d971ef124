/** Groups of columns that several system tables have. See `parse-tables.ts` for the format. */

/** Returns the count and the total, minimum, average and maximum time of each operation. */
export function timerColumns(...operations: readonly string[]): string {
  const prefixes = ['COUNT', 'SUM_TIMER', 'MIN_TIMER', 'AVG_TIMER', 'MAX_TIMER'];
  return operations
    .flatMap((operation) => prefixes.map((prefix) => `${prefix}_${operation} bigint unsigned NOT NULL`))
    .join('\n  ');
}

const TIMED_EVENT = `EVENT_ID bigint unsigned NOT NULL
  END_EVENT_ID bigint unsigned
  EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  SOURCE varchar(64) COLLATE utf8mb4_0900_ai_ci
  TIMER_START bigint unsigned
  TIMER_END bigint unsigned
  TIMER_WAIT bigint unsigned`;

export const STATEMENT_TOTAL_COLUMNS = `SUM_LOCK_TIME bigint unsigned NOT NULL
  SUM_ERRORS bigint unsigned NOT NULL
  SUM_WARNINGS bigint unsigned NOT NULL
  SUM_ROWS_AFFECTED bigint unsigned NOT NULL
  SUM_ROWS_SENT bigint unsigned NOT NULL
  SUM_ROWS_EXAMINED bigint unsigned NOT NULL
  SUM_CREATED_TMP_DISK_TABLES bigint unsigned NOT NULL
  SUM_CREATED_TMP_TABLES bigint unsigned NOT NULL
  SUM_SELECT_FULL_JOIN bigint unsigned NOT NULL
  SUM_SELECT_FULL_RANGE_JOIN bigint unsigned NOT NULL
  SUM_SELECT_RANGE bigint unsigned NOT NULL
  SUM_SELECT_RANGE_CHECK bigint unsigned NOT NULL
  SUM_SELECT_SCAN bigint unsigned NOT NULL
  SUM_SORT_MERGE_PASSES bigint unsigned NOT NULL
  SUM_SORT_RANGE bigint unsigned NOT NULL
  SUM_SORT_ROWS bigint unsigned NOT NULL
  SUM_SORT_SCAN bigint unsigned NOT NULL
  SUM_NO_INDEX_USED bigint unsigned NOT NULL
  SUM_NO_GOOD_INDEX_USED bigint unsigned NOT NULL
  SUM_CPU_TIME bigint unsigned NOT NULL
  MAX_CONTROLLED_MEMORY bigint unsigned NOT NULL
  MAX_TOTAL_MEMORY bigint unsigned NOT NULL
  COUNT_SECONDARY bigint unsigned NOT NULL`;

export const WAIT_TIMER_COLUMNS = `COUNT_STAR bigint unsigned NOT NULL
  SUM_TIMER_WAIT bigint unsigned NOT NULL
  MIN_TIMER_WAIT bigint unsigned NOT NULL
  AVG_TIMER_WAIT bigint unsigned NOT NULL
  MAX_TIMER_WAIT bigint unsigned NOT NULL`;

export const STATEMENT_EVENT = `THREAD_ID bigint unsigned NOT NULL
  ${TIMED_EVENT}
  LOCK_TIME bigint unsigned NOT NULL
  SQL_TEXT longtext COLLATE utf8mb4_0900_ai_ci
  DIGEST varchar(64) COLLATE utf8mb4_0900_ai_ci
  DIGEST_TEXT longtext COLLATE utf8mb4_0900_ai_ci
  CURRENT_SCHEMA varchar(64) COLLATE utf8mb4_0900_ai_ci
  OBJECT_TYPE varchar(64) COLLATE utf8mb4_0900_ai_ci
  OBJECT_SCHEMA varchar(64) COLLATE utf8mb4_0900_ai_ci
  OBJECT_NAME varchar(64) COLLATE utf8mb4_0900_ai_ci
  OBJECT_INSTANCE_BEGIN bigint unsigned
  MYSQL_ERRNO int
  RETURNED_SQLSTATE varchar(5) COLLATE utf8mb4_0900_ai_ci
  MESSAGE_TEXT varchar(128) COLLATE utf8mb4_0900_ai_ci
  ERRORS bigint unsigned NOT NULL
  WARNINGS bigint unsigned NOT NULL
  ROWS_AFFECTED bigint unsigned NOT NULL
  ROWS_SENT bigint unsigned NOT NULL
  ROWS_EXAMINED bigint unsigned NOT NULL
  CREATED_TMP_DISK_TABLES bigint unsigned NOT NULL
  CREATED_TMP_TABLES bigint unsigned NOT NULL
  SELECT_FULL_JOIN bigint unsigned NOT NULL
  SELECT_FULL_RANGE_JOIN bigint unsigned NOT NULL
  SELECT_RANGE bigint unsigned NOT NULL
  SELECT_RANGE_CHECK bigint unsigned NOT NULL
  SELECT_SCAN bigint unsigned NOT NULL
  SORT_MERGE_PASSES bigint unsigned NOT NULL
  SORT_RANGE bigint unsigned NOT NULL
  SORT_ROWS bigint unsigned NOT NULL
  SORT_SCAN bigint unsigned NOT NULL
  NO_INDEX_USED bigint unsigned NOT NULL
  NO_GOOD_INDEX_USED bigint unsigned NOT NULL
  NESTING_EVENT_ID bigint unsigned
  NESTING_EVENT_TYPE enum('TRANSACTION','STATEMENT','STAGE','WAIT') COLLATE utf8mb4_0900_ai_ci
  NESTING_EVENT_LEVEL int
  STATEMENT_ID bigint unsigned
  CPU_TIME bigint unsigned NOT NULL
  MAX_CONTROLLED_MEMORY bigint unsigned NOT NULL
  MAX_TOTAL_MEMORY bigint unsigned NOT NULL
  EXECUTION_ENGINE enum('PRIMARY','SECONDARY') COLLATE utf8mb4_0900_ai_ci`;

export const MEMORY_TOTALS = `EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  COUNT_ALLOC bigint unsigned NOT NULL
  COUNT_FREE bigint unsigned NOT NULL
  SUM_NUMBER_OF_BYTES_ALLOC bigint unsigned NOT NULL
  SUM_NUMBER_OF_BYTES_FREE bigint unsigned NOT NULL
  LOW_COUNT_USED bigint NOT NULL
  CURRENT_COUNT_USED bigint NOT NULL
  HIGH_COUNT_USED bigint NOT NULL
  LOW_NUMBER_OF_BYTES_USED bigint NOT NULL
  CURRENT_NUMBER_OF_BYTES_USED bigint NOT NULL
  HIGH_NUMBER_OF_BYTES_USED bigint NOT NULL`;

export const WAIT_EVENT = `THREAD_ID bigint unsigned NOT NULL
  ${TIMED_EVENT}
  SPINS int unsigned
  OBJECT_SCHEMA varchar(64) COLLATE utf8mb4_0900_ai_ci
  OBJECT_NAME varchar(512) COLLATE utf8mb4_0900_ai_ci
  INDEX_NAME varchar(64) COLLATE utf8mb4_0900_ai_ci
  OBJECT_TYPE varchar(64) COLLATE utf8mb4_0900_ai_ci
  OBJECT_INSTANCE_BEGIN bigint unsigned NOT NULL
  NESTING_EVENT_ID bigint unsigned
  NESTING_EVENT_TYPE enum('TRANSACTION','STATEMENT','STAGE','WAIT') COLLATE utf8mb4_0900_ai_ci
  OPERATION varchar(32) COLLATE utf8mb4_0900_ai_ci NOT NULL
  NUMBER_OF_BYTES bigint
  FLAGS int unsigned`;

export const TRANSACTION_TIMERS = timerColumns('READ_WRITE', 'READ_ONLY');

export const TRANSACTION_DETAILS = `XID_FORMAT_ID int
  XID_GTRID varchar(130) COLLATE utf8mb4_0900_ai_ci
  XID_BQUAL varchar(130) COLLATE utf8mb4_0900_ai_ci
  XA_STATE varchar(64) COLLATE utf8mb4_0900_ai_ci
  SOURCE varchar(64) COLLATE utf8mb4_0900_ai_ci
  TIMER_START bigint unsigned
  TIMER_END bigint unsigned
  TIMER_WAIT bigint unsigned
  ACCESS_MODE enum('READ ONLY','READ WRITE') COLLATE utf8mb4_0900_ai_ci
  ISOLATION_LEVEL varchar(64) COLLATE utf8mb4_0900_ai_ci
  AUTOCOMMIT enum('YES','NO') COLLATE utf8mb4_0900_ai_ci NOT NULL
  NUMBER_OF_SAVEPOINTS bigint unsigned
  NUMBER_OF_ROLLBACK_TO_SAVEPOINT bigint unsigned
  NUMBER_OF_RELEASE_SAVEPOINT bigint unsigned
  OBJECT_INSTANCE_BEGIN bigint unsigned
  NESTING_EVENT_ID bigint unsigned
  NESTING_EVENT_TYPE enum('TRANSACTION','STATEMENT','STAGE','WAIT') COLLATE utf8mb4_0900_ai_ci`;

export const TABLE_IO_TIMERS = timerColumns('READ', 'WRITE', 'FETCH', 'INSERT', 'UPDATE', 'DELETE');

export const ERROR_TOTALS = `ERROR_NUMBER int
  ERROR_NAME varchar(64) COLLATE utf8mb4_0900_ai_ci
  SQL_STATE varchar(5) COLLATE utf8mb4_0900_ai_ci
  SUM_ERROR_RAISED bigint unsigned NOT NULL
  SUM_ERROR_HANDLED bigint unsigned NOT NULL
  FIRST_SEEN timestamp
  LAST_SEEN timestamp`;

export const STAGE_EVENT = `THREAD_ID bigint unsigned NOT NULL
  ${TIMED_EVENT}
  WORK_COMPLETED bigint unsigned
  WORK_ESTIMATED bigint unsigned
  NESTING_EVENT_ID bigint unsigned
  NESTING_EVENT_TYPE enum('TRANSACTION','STATEMENT','STAGE','WAIT') COLLATE utf8mb4_0900_ai_ci`;
