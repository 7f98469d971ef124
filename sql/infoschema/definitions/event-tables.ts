/** Definitions of the event tables and their summaries in performance_schema. See `parse-tables.ts` for the format. */
export const EVENT_TABLES = `
events_errors_summary_by_account_by_error
  USER char(32) COLLATE utf8mb4_bin
  HOST char(255) COLLATE ascii_general_ci
  ERROR_NUMBER int
  ERROR_NAME varchar(64) COLLATE utf8mb4_0900_ai_ci
  SQL_STATE varchar(5) COLLATE utf8mb4_0900_ai_ci
  SUM_ERROR_RAISED bigint unsigned NOT NULL
  SUM_ERROR_HANDLED bigint unsigned NOT NULL
  FIRST_SEEN timestamp
  LAST_SEEN timestamp
events_errors_summary_by_host_by_error
  HOST char(255) COLLATE ascii_general_ci
  ERROR_NUMBER int
  ERROR_NAME varchar(64) COLLATE utf8mb4_0900_ai_ci
  SQL_STATE varchar(5) COLLATE utf8mb4_0900_ai_ci
  SUM_ERROR_RAISED bigint unsigned NOT NULL
  SUM_ERROR_HANDLED bigint unsigned NOT NULL
  FIRST_SEEN timestamp
  LAST_SEEN timestamp
events_errors_summary_by_thread_by_error
  THREAD_ID bigint unsigned NOT NULL
  ERROR_NUMBER int
  ERROR_NAME varchar(64) COLLATE utf8mb4_0900_ai_ci
  SQL_STATE varchar(5) COLLATE utf8mb4_0900_ai_ci
  SUM_ERROR_RAISED bigint unsigned NOT NULL
  SUM_ERROR_HANDLED bigint unsigned NOT NULL
  FIRST_SEEN timestamp
  LAST_SEEN timestamp
events_errors_summary_by_user_by_error
  USER char(32) COLLATE utf8mb4_bin
  ERROR_NUMBER int
  ERROR_NAME varchar(64) COLLATE utf8mb4_0900_ai_ci
  SQL_STATE varchar(5) COLLATE utf8mb4_0900_ai_ci
  SUM_ERROR_RAISED bigint unsigned NOT NULL
  SUM_ERROR_HANDLED bigint unsigned NOT NULL
  FIRST_SEEN timestamp
  LAST_SEEN timestamp
events_errors_summary_global_by_error
  ERROR_NUMBER int
  ERROR_NAME varchar(64) COLLATE utf8mb4_0900_ai_ci
  SQL_STATE varchar(5) COLLATE utf8mb4_0900_ai_ci
  SUM_ERROR_RAISED bigint unsigned NOT NULL
  SUM_ERROR_HANDLED bigint unsigned NOT NULL
  FIRST_SEEN timestamp
  LAST_SEEN timestamp
events_stages_current
  THREAD_ID bigint unsigned NOT NULL
  EVENT_ID bigint unsigned NOT NULL
  END_EVENT_ID bigint unsigned
  EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  SOURCE varchar(64) COLLATE utf8mb4_0900_ai_ci
  TIMER_START bigint unsigned
  TIMER_END bigint unsigned
  TIMER_WAIT bigint unsigned
  WORK_COMPLETED bigint unsigned
  WORK_ESTIMATED bigint unsigned
  NESTING_EVENT_ID bigint unsigned
  NESTING_EVENT_TYPE enum('TRANSACTION','STATEMENT','STAGE','WAIT') COLLATE utf8mb4_0900_ai_ci
events_stages_history
  THREAD_ID bigint unsigned NOT NULL
  EVENT_ID bigint unsigned NOT NULL
  END_EVENT_ID bigint unsigned
  EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  SOURCE varchar(64) COLLATE utf8mb4_0900_ai_ci
  TIMER_START bigint unsigned
  TIMER_END bigint unsigned
  TIMER_WAIT bigint unsigned
  WORK_COMPLETED bigint unsigned
  WORK_ESTIMATED bigint unsigned
  NESTING_EVENT_ID bigint unsigned
  NESTING_EVENT_TYPE enum('TRANSACTION','STATEMENT','STAGE','WAIT') COLLATE utf8mb4_0900_ai_ci
events_stages_history_long
  THREAD_ID bigint unsigned NOT NULL
  EVENT_ID bigint unsigned NOT NULL
  END_EVENT_ID bigint unsigned
  EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  SOURCE varchar(64) COLLATE utf8mb4_0900_ai_ci
  TIMER_START bigint unsigned
  TIMER_END bigint unsigned
  TIMER_WAIT bigint unsigned
  WORK_COMPLETED bigint unsigned
  WORK_ESTIMATED bigint unsigned
  NESTING_EVENT_ID bigint unsigned
  NESTING_EVENT_TYPE enum('TRANSACTION','STATEMENT','STAGE','WAIT') COLLATE utf8mb4_0900_ai_ci
events_stages_summary_by_account_by_event_name
  USER char(32) COLLATE utf8mb4_bin
  HOST char(255) COLLATE ascii_general_ci
  EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  COUNT_STAR bigint unsigned NOT NULL
  SUM_TIMER_WAIT bigint unsigned NOT NULL
  MIN_TIMER_WAIT bigint unsigned NOT NULL
  AVG_TIMER_WAIT bigint unsigned NOT NULL
  MAX_TIMER_WAIT bigint unsigned NOT NULL
events_stages_summary_by_host_by_event_name
  HOST char(255) COLLATE ascii_general_ci
  EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  COUNT_STAR bigint unsigned NOT NULL
  SUM_TIMER_WAIT bigint unsigned NOT NULL
  MIN_TIMER_WAIT bigint unsigned NOT NULL
  AVG_TIMER_WAIT bigint unsigned NOT NULL
  MAX_TIMER_WAIT bigint unsigned NOT NULL
events_stages_summary_by_thread_by_event_name
  THREAD_ID bigint unsigned NOT NULL
  EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  COUNT_STAR bigint unsigned NOT NULL
  SUM_TIMER_WAIT bigint unsigned NOT NULL
  MIN_TIMER_WAIT bigint unsigned NOT NULL
  AVG_TIMER_WAIT bigint unsigned NOT NULL
  MAX_TIMER_WAIT bigint unsigned NOT NULL
events_stages_summary_by_user_by_event_name
  USER char(32) COLLATE utf8mb4_bin
  EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  COUNT_STAR bigint unsigned NOT NULL
  SUM_TIMER_WAIT bigint unsigned NOT NULL
  MIN_TIMER_WAIT bigint unsigned NOT NULL
  AVG_TIMER_WAIT bigint unsigned NOT NULL
  MAX_TIMER_WAIT bigint unsigned NOT NULL
events_stages_summary_global_by_event_name
  EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  COUNT_STAR bigint unsigned NOT NULL
  SUM_TIMER_WAIT bigint unsigned NOT NULL
  MIN_TIMER_WAIT bigint unsigned NOT NULL
  AVG_TIMER_WAIT bigint unsigned NOT NULL
  MAX_TIMER_WAIT bigint unsigned NOT NULL
events_statements_current
  THREAD_ID bigint unsigned NOT NULL
  EVENT_ID bigint unsigned NOT NULL
  END_EVENT_ID bigint unsigned
  EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  SOURCE varchar(64) COLLATE utf8mb4_0900_ai_ci
  TIMER_START bigint unsigned
  TIMER_END bigint unsigned
  TIMER_WAIT bigint unsigned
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
  EXECUTION_ENGINE enum('PRIMARY','SECONDARY') COLLATE utf8mb4_0900_ai_ci
events_statements_histogram_by_digest
  SCHEMA_NAME varchar(64) COLLATE utf8mb4_0900_ai_ci
  DIGEST varchar(64) COLLATE utf8mb4_0900_ai_ci
  BUCKET_NUMBER int unsigned NOT NULL
  BUCKET_TIMER_LOW bigint unsigned NOT NULL
  BUCKET_TIMER_HIGH bigint unsigned NOT NULL
  COUNT_BUCKET bigint unsigned NOT NULL
  COUNT_BUCKET_AND_LOWER bigint unsigned NOT NULL
  BUCKET_QUANTILE double(7,6) NOT NULL
events_statements_histogram_global
  BUCKET_NUMBER int unsigned NOT NULL
  BUCKET_TIMER_LOW bigint unsigned NOT NULL
  BUCKET_TIMER_HIGH bigint unsigned NOT NULL
  COUNT_BUCKET bigint unsigned NOT NULL
  COUNT_BUCKET_AND_LOWER bigint unsigned NOT NULL
  BUCKET_QUANTILE double(7,6) NOT NULL
events_statements_history
  THREAD_ID bigint unsigned NOT NULL
  EVENT_ID bigint unsigned NOT NULL
  END_EVENT_ID bigint unsigned
  EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  SOURCE varchar(64) COLLATE utf8mb4_0900_ai_ci
  TIMER_START bigint unsigned
  TIMER_END bigint unsigned
  TIMER_WAIT bigint unsigned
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
  EXECUTION_ENGINE enum('PRIMARY','SECONDARY') COLLATE utf8mb4_0900_ai_ci
events_statements_history_long
  THREAD_ID bigint unsigned NOT NULL
  EVENT_ID bigint unsigned NOT NULL
  END_EVENT_ID bigint unsigned
  EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  SOURCE varchar(64) COLLATE utf8mb4_0900_ai_ci
  TIMER_START bigint unsigned
  TIMER_END bigint unsigned
  TIMER_WAIT bigint unsigned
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
  EXECUTION_ENGINE enum('PRIMARY','SECONDARY') COLLATE utf8mb4_0900_ai_ci
events_statements_summary_by_account_by_event_name
  USER char(32) COLLATE utf8mb4_bin
  HOST char(255) COLLATE ascii_general_ci
  EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  COUNT_STAR bigint unsigned NOT NULL
  SUM_TIMER_WAIT bigint unsigned NOT NULL
  MIN_TIMER_WAIT bigint unsigned NOT NULL
  AVG_TIMER_WAIT bigint unsigned NOT NULL
  MAX_TIMER_WAIT bigint unsigned NOT NULL
  SUM_LOCK_TIME bigint unsigned NOT NULL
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
  COUNT_SECONDARY bigint unsigned NOT NULL
events_statements_summary_by_digest
  SCHEMA_NAME varchar(64) COLLATE utf8mb4_0900_ai_ci
  DIGEST varchar(64) COLLATE utf8mb4_0900_ai_ci
  DIGEST_TEXT longtext COLLATE utf8mb4_0900_ai_ci
  COUNT_STAR bigint unsigned NOT NULL
  SUM_TIMER_WAIT bigint unsigned NOT NULL
  MIN_TIMER_WAIT bigint unsigned NOT NULL
  AVG_TIMER_WAIT bigint unsigned NOT NULL
  MAX_TIMER_WAIT bigint unsigned NOT NULL
  SUM_LOCK_TIME bigint unsigned NOT NULL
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
  COUNT_SECONDARY bigint unsigned NOT NULL
  FIRST_SEEN timestamp(6) NOT NULL
  LAST_SEEN timestamp(6) NOT NULL
  QUANTILE_95 bigint unsigned NOT NULL
  QUANTILE_99 bigint unsigned NOT NULL
  QUANTILE_999 bigint unsigned NOT NULL
  QUERY_SAMPLE_TEXT longtext COLLATE utf8mb4_0900_ai_ci
  QUERY_SAMPLE_SEEN timestamp(6) NOT NULL
  QUERY_SAMPLE_TIMER_WAIT bigint unsigned NOT NULL
events_statements_summary_by_host_by_event_name
  HOST char(255) COLLATE ascii_general_ci
  EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  COUNT_STAR bigint unsigned NOT NULL
  SUM_TIMER_WAIT bigint unsigned NOT NULL
  MIN_TIMER_WAIT bigint unsigned NOT NULL
  AVG_TIMER_WAIT bigint unsigned NOT NULL
  MAX_TIMER_WAIT bigint unsigned NOT NULL
  SUM_LOCK_TIME bigint unsigned NOT NULL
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
  COUNT_SECONDARY bigint unsigned NOT NULL
events_statements_summary_by_program
  OBJECT_TYPE enum('EVENT','FUNCTION','PROCEDURE','TABLE','TRIGGER') COLLATE utf8mb4_0900_ai_ci NOT NULL
  OBJECT_SCHEMA varchar(64) COLLATE utf8mb4_0900_ai_ci NOT NULL
  OBJECT_NAME varchar(64) COLLATE utf8mb4_0900_ai_ci NOT NULL
  COUNT_STAR bigint unsigned NOT NULL
  SUM_TIMER_WAIT bigint unsigned NOT NULL
  MIN_TIMER_WAIT bigint unsigned NOT NULL
  AVG_TIMER_WAIT bigint unsigned NOT NULL
  MAX_TIMER_WAIT bigint unsigned NOT NULL
  COUNT_STATEMENTS bigint unsigned NOT NULL
  SUM_STATEMENTS_WAIT bigint unsigned NOT NULL
  MIN_STATEMENTS_WAIT bigint unsigned NOT NULL
  AVG_STATEMENTS_WAIT bigint unsigned NOT NULL
  MAX_STATEMENTS_WAIT bigint unsigned NOT NULL
  SUM_LOCK_TIME bigint unsigned NOT NULL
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
  COUNT_SECONDARY bigint unsigned NOT NULL
events_statements_summary_by_thread_by_event_name
  THREAD_ID bigint unsigned NOT NULL
  EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  COUNT_STAR bigint unsigned NOT NULL
  SUM_TIMER_WAIT bigint unsigned NOT NULL
  MIN_TIMER_WAIT bigint unsigned NOT NULL
  AVG_TIMER_WAIT bigint unsigned NOT NULL
  MAX_TIMER_WAIT bigint unsigned NOT NULL
  SUM_LOCK_TIME bigint unsigned NOT NULL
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
  COUNT_SECONDARY bigint unsigned NOT NULL
events_statements_summary_by_user_by_event_name
  USER char(32) COLLATE utf8mb4_bin
  EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  COUNT_STAR bigint unsigned NOT NULL
  SUM_TIMER_WAIT bigint unsigned NOT NULL
  MIN_TIMER_WAIT bigint unsigned NOT NULL
  AVG_TIMER_WAIT bigint unsigned NOT NULL
  MAX_TIMER_WAIT bigint unsigned NOT NULL
  SUM_LOCK_TIME bigint unsigned NOT NULL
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
  COUNT_SECONDARY bigint unsigned NOT NULL
events_statements_summary_global_by_event_name
  EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  COUNT_STAR bigint unsigned NOT NULL
  SUM_TIMER_WAIT bigint unsigned NOT NULL
  MIN_TIMER_WAIT bigint unsigned NOT NULL
  AVG_TIMER_WAIT bigint unsigned NOT NULL
  MAX_TIMER_WAIT bigint unsigned NOT NULL
  SUM_LOCK_TIME bigint unsigned NOT NULL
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
  COUNT_SECONDARY bigint unsigned NOT NULL
events_transactions_current
  THREAD_ID bigint unsigned NOT NULL
  EVENT_ID bigint unsigned NOT NULL
  END_EVENT_ID bigint unsigned
  EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  STATE enum('ACTIVE','COMMITTED','ROLLED BACK') COLLATE utf8mb4_0900_ai_ci
  TRX_ID bigint unsigned
  GTID varchar(90) COLLATE utf8mb4_0900_ai_ci
  XID_FORMAT_ID int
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
  NESTING_EVENT_TYPE enum('TRANSACTION','STATEMENT','STAGE','WAIT') COLLATE utf8mb4_0900_ai_ci
events_transactions_history
  THREAD_ID bigint unsigned NOT NULL
  EVENT_ID bigint unsigned NOT NULL
  END_EVENT_ID bigint unsigned
  EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  STATE enum('ACTIVE','COMMITTED','ROLLED BACK') COLLATE utf8mb4_0900_ai_ci
  TRX_ID bigint unsigned
  GTID varchar(64) COLLATE utf8mb4_0900_ai_ci
  XID_FORMAT_ID int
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
  NESTING_EVENT_TYPE enum('TRANSACTION','STATEMENT','STAGE','WAIT') COLLATE utf8mb4_0900_ai_ci
events_transactions_history_long
  THREAD_ID bigint unsigned NOT NULL
  EVENT_ID bigint unsigned NOT NULL
  END_EVENT_ID bigint unsigned
  EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  STATE enum('ACTIVE','COMMITTED','ROLLED BACK') COLLATE utf8mb4_0900_ai_ci
  TRX_ID bigint unsigned
  GTID varchar(64) COLLATE utf8mb4_0900_ai_ci
  XID_FORMAT_ID int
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
  NESTING_EVENT_TYPE enum('TRANSACTION','STATEMENT','STAGE','WAIT') COLLATE utf8mb4_0900_ai_ci
events_transactions_summary_by_account_by_event_name
  USER char(32) COLLATE utf8mb4_bin
  HOST char(255) COLLATE ascii_general_ci
  EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  COUNT_STAR bigint unsigned NOT NULL
  SUM_TIMER_WAIT bigint unsigned NOT NULL
  MIN_TIMER_WAIT bigint unsigned NOT NULL
  AVG_TIMER_WAIT bigint unsigned NOT NULL
  MAX_TIMER_WAIT bigint unsigned NOT NULL
  COUNT_READ_WRITE bigint unsigned NOT NULL
  SUM_TIMER_READ_WRITE bigint unsigned NOT NULL
  MIN_TIMER_READ_WRITE bigint unsigned NOT NULL
  AVG_TIMER_READ_WRITE bigint unsigned NOT NULL
  MAX_TIMER_READ_WRITE bigint unsigned NOT NULL
  COUNT_READ_ONLY bigint unsigned NOT NULL
  SUM_TIMER_READ_ONLY bigint unsigned NOT NULL
  MIN_TIMER_READ_ONLY bigint unsigned NOT NULL
  AVG_TIMER_READ_ONLY bigint unsigned NOT NULL
  MAX_TIMER_READ_ONLY bigint unsigned NOT NULL
events_transactions_summary_by_host_by_event_name
  HOST char(255) COLLATE ascii_general_ci
  EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  COUNT_STAR bigint unsigned NOT NULL
  SUM_TIMER_WAIT bigint unsigned NOT NULL
  MIN_TIMER_WAIT bigint unsigned NOT NULL
  AVG_TIMER_WAIT bigint unsigned NOT NULL
  MAX_TIMER_WAIT bigint unsigned NOT NULL
  COUNT_READ_WRITE bigint unsigned NOT NULL
  SUM_TIMER_READ_WRITE bigint unsigned NOT NULL
  MIN_TIMER_READ_WRITE bigint unsigned NOT NULL
  AVG_TIMER_READ_WRITE bigint unsigned NOT NULL
  MAX_TIMER_READ_WRITE bigint unsigned NOT NULL
  COUNT_READ_ONLY bigint unsigned NOT NULL
  SUM_TIMER_READ_ONLY bigint unsigned NOT NULL
  MIN_TIMER_READ_ONLY bigint unsigned NOT NULL
  AVG_TIMER_READ_ONLY bigint unsigned NOT NULL
  MAX_TIMER_READ_ONLY bigint unsigned NOT NULL
events_transactions_summary_by_thread_by_event_name
  THREAD_ID bigint unsigned NOT NULL
  EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  COUNT_STAR bigint unsigned NOT NULL
  SUM_TIMER_WAIT bigint unsigned NOT NULL
  MIN_TIMER_WAIT bigint unsigned NOT NULL
  AVG_TIMER_WAIT bigint unsigned NOT NULL
  MAX_TIMER_WAIT bigint unsigned NOT NULL
  COUNT_READ_WRITE bigint unsigned NOT NULL
  SUM_TIMER_READ_WRITE bigint unsigned NOT NULL
  MIN_TIMER_READ_WRITE bigint unsigned NOT NULL
  AVG_TIMER_READ_WRITE bigint unsigned NOT NULL
  MAX_TIMER_READ_WRITE bigint unsigned NOT NULL
  COUNT_READ_ONLY bigint unsigned NOT NULL
  SUM_TIMER_READ_ONLY bigint unsigned NOT NULL
  MIN_TIMER_READ_ONLY bigint unsigned NOT NULL
  AVG_TIMER_READ_ONLY bigint unsigned NOT NULL
  MAX_TIMER_READ_ONLY bigint unsigned NOT NULL
events_transactions_summary_by_user_by_event_name
  USER char(32) COLLATE utf8mb4_bin
  EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  COUNT_STAR bigint unsigned NOT NULL
  SUM_TIMER_WAIT bigint unsigned NOT NULL
  MIN_TIMER_WAIT bigint unsigned NOT NULL
  AVG_TIMER_WAIT bigint unsigned NOT NULL
  MAX_TIMER_WAIT bigint unsigned NOT NULL
  COUNT_READ_WRITE bigint unsigned NOT NULL
  SUM_TIMER_READ_WRITE bigint unsigned NOT NULL
  MIN_TIMER_READ_WRITE bigint unsigned NOT NULL
  AVG_TIMER_READ_WRITE bigint unsigned NOT NULL
  MAX_TIMER_READ_WRITE bigint unsigned NOT NULL
  COUNT_READ_ONLY bigint unsigned NOT NULL
  SUM_TIMER_READ_ONLY bigint unsigned NOT NULL
  MIN_TIMER_READ_ONLY bigint unsigned NOT NULL
  AVG_TIMER_READ_ONLY bigint unsigned NOT NULL
  MAX_TIMER_READ_ONLY bigint unsigned NOT NULL
events_transactions_summary_global_by_event_name
  EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  COUNT_STAR bigint unsigned NOT NULL
  SUM_TIMER_WAIT bigint unsigned NOT NULL
  MIN_TIMER_WAIT bigint unsigned NOT NULL
  AVG_TIMER_WAIT bigint unsigned NOT NULL
  MAX_TIMER_WAIT bigint unsigned NOT NULL
  COUNT_READ_WRITE bigint unsigned NOT NULL
  SUM_TIMER_READ_WRITE bigint unsigned NOT NULL
  MIN_TIMER_READ_WRITE bigint unsigned NOT NULL
  AVG_TIMER_READ_WRITE bigint unsigned NOT NULL
  MAX_TIMER_READ_WRITE bigint unsigned NOT NULL
  COUNT_READ_ONLY bigint unsigned NOT NULL
  SUM_TIMER_READ_ONLY bigint unsigned NOT NULL
  MIN_TIMER_READ_ONLY bigint unsigned NOT NULL
  AVG_TIMER_READ_ONLY bigint unsigned NOT NULL
  MAX_TIMER_READ_ONLY bigint unsigned NOT NULL
events_waits_current
  THREAD_ID bigint unsigned NOT NULL
  EVENT_ID bigint unsigned NOT NULL
  END_EVENT_ID bigint unsigned
  EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  SOURCE varchar(64) COLLATE utf8mb4_0900_ai_ci
  TIMER_START bigint unsigned
  TIMER_END bigint unsigned
  TIMER_WAIT bigint unsigned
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
  FLAGS int unsigned
events_waits_history
  THREAD_ID bigint unsigned NOT NULL
  EVENT_ID bigint unsigned NOT NULL
  END_EVENT_ID bigint unsigned
  EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  SOURCE varchar(64) COLLATE utf8mb4_0900_ai_ci
  TIMER_START bigint unsigned
  TIMER_END bigint unsigned
  TIMER_WAIT bigint unsigned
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
  FLAGS int unsigned
events_waits_history_long
  THREAD_ID bigint unsigned NOT NULL
  EVENT_ID bigint unsigned NOT NULL
  END_EVENT_ID bigint unsigned
  EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  SOURCE varchar(64) COLLATE utf8mb4_0900_ai_ci
  TIMER_START bigint unsigned
  TIMER_END bigint unsigned
  TIMER_WAIT bigint unsigned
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
  FLAGS int unsigned
events_waits_summary_by_account_by_event_name
  USER char(32) COLLATE utf8mb4_bin
  HOST char(255) COLLATE ascii_general_ci
  EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  COUNT_STAR bigint unsigned NOT NULL
  SUM_TIMER_WAIT bigint unsigned NOT NULL
  MIN_TIMER_WAIT bigint unsigned NOT NULL
  AVG_TIMER_WAIT bigint unsigned NOT NULL
  MAX_TIMER_WAIT bigint unsigned NOT NULL
events_waits_summary_by_host_by_event_name
  HOST char(255) COLLATE ascii_general_ci
  EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  COUNT_STAR bigint unsigned NOT NULL
  SUM_TIMER_WAIT bigint unsigned NOT NULL
  MIN_TIMER_WAIT bigint unsigned NOT NULL
  AVG_TIMER_WAIT bigint unsigned NOT NULL
  MAX_TIMER_WAIT bigint unsigned NOT NULL
events_waits_summary_by_instance
  EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  OBJECT_INSTANCE_BEGIN bigint unsigned NOT NULL
  COUNT_STAR bigint unsigned NOT NULL
  SUM_TIMER_WAIT bigint unsigned NOT NULL
  MIN_TIMER_WAIT bigint unsigned NOT NULL
  AVG_TIMER_WAIT bigint unsigned NOT NULL
  MAX_TIMER_WAIT bigint unsigned NOT NULL
events_waits_summary_by_thread_by_event_name
  THREAD_ID bigint unsigned NOT NULL
  EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  COUNT_STAR bigint unsigned NOT NULL
  SUM_TIMER_WAIT bigint unsigned NOT NULL
  MIN_TIMER_WAIT bigint unsigned NOT NULL
  AVG_TIMER_WAIT bigint unsigned NOT NULL
  MAX_TIMER_WAIT bigint unsigned NOT NULL
events_waits_summary_by_user_by_event_name
  USER char(32) COLLATE utf8mb4_bin
  EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  COUNT_STAR bigint unsigned NOT NULL
  SUM_TIMER_WAIT bigint unsigned NOT NULL
  MIN_TIMER_WAIT bigint unsigned NOT NULL
  AVG_TIMER_WAIT bigint unsigned NOT NULL
  MAX_TIMER_WAIT bigint unsigned NOT NULL
events_waits_summary_global_by_event_name
  EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  COUNT_STAR bigint unsigned NOT NULL
  SUM_TIMER_WAIT bigint unsigned NOT NULL
  MIN_TIMER_WAIT bigint unsigned NOT NULL
  AVG_TIMER_WAIT bigint unsigned NOT NULL
  MAX_TIMER_WAIT bigint unsigned NOT NULL
`;
