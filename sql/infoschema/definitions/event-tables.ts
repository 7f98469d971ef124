/** The tables of performance_schema about events and what is counted of them; the format is that of `table-lines.ts`. */
export const EVENT_LINES = `
events_errors_summary_by_account_by_error
  USER char(32)~4
  HOST char(255)~a
  ERROR_NUMBER int
  ERROR_NAME varchar(64)~n
  SQL_STATE varchar(5)~n
  SUM_ERROR_RAISED bigint unsigned!
  SUM_ERROR_HANDLED bigint unsigned!
  FIRST_SEEN timestamp
  LAST_SEEN timestamp
events_errors_summary_by_host_by_error
  HOST char(255)~a
  ERROR_NUMBER int
  ERROR_NAME varchar(64)~n
  SQL_STATE varchar(5)~n
  SUM_ERROR_RAISED bigint unsigned!
  SUM_ERROR_HANDLED bigint unsigned!
  FIRST_SEEN timestamp
  LAST_SEEN timestamp
events_errors_summary_by_thread_by_error
  THREAD_ID bigint unsigned!
  ERROR_NUMBER int
  ERROR_NAME varchar(64)~n
  SQL_STATE varchar(5)~n
  SUM_ERROR_RAISED bigint unsigned!
  SUM_ERROR_HANDLED bigint unsigned!
  FIRST_SEEN timestamp
  LAST_SEEN timestamp
events_errors_summary_by_user_by_error
  USER char(32)~4
  ERROR_NUMBER int
  ERROR_NAME varchar(64)~n
  SQL_STATE varchar(5)~n
  SUM_ERROR_RAISED bigint unsigned!
  SUM_ERROR_HANDLED bigint unsigned!
  FIRST_SEEN timestamp
  LAST_SEEN timestamp
events_errors_summary_global_by_error
  ERROR_NUMBER int
  ERROR_NAME varchar(64)~n
  SQL_STATE varchar(5)~n
  SUM_ERROR_RAISED bigint unsigned!
  SUM_ERROR_HANDLED bigint unsigned!
  FIRST_SEEN timestamp
  LAST_SEEN timestamp
events_stages_current
  THREAD_ID bigint unsigned!
  EVENT_ID bigint unsigned!
  END_EVENT_ID bigint unsigned
  EVENT_NAME varchar(128)!~n
  SOURCE varchar(64)~n
  TIMER_START bigint unsigned
  TIMER_END bigint unsigned
  TIMER_WAIT bigint unsigned
  WORK_COMPLETED bigint unsigned
  WORK_ESTIMATED bigint unsigned
  NESTING_EVENT_ID bigint unsigned
  NESTING_EVENT_TYPE enum('TRANSACTION','STATEMENT','STAGE','WAIT')~n
events_stages_history
  THREAD_ID bigint unsigned!
  EVENT_ID bigint unsigned!
  END_EVENT_ID bigint unsigned
  EVENT_NAME varchar(128)!~n
  SOURCE varchar(64)~n
  TIMER_START bigint unsigned
  TIMER_END bigint unsigned
  TIMER_WAIT bigint unsigned
  WORK_COMPLETED bigint unsigned
  WORK_ESTIMATED bigint unsigned
  NESTING_EVENT_ID bigint unsigned
  NESTING_EVENT_TYPE enum('TRANSACTION','STATEMENT','STAGE','WAIT')~n
events_stages_history_long
  THREAD_ID bigint unsigned!
  EVENT_ID bigint unsigned!
  END_EVENT_ID bigint unsigned
  EVENT_NAME varchar(128)!~n
  SOURCE varchar(64)~n
  TIMER_START bigint unsigned
  TIMER_END bigint unsigned
  TIMER_WAIT bigint unsigned
  WORK_COMPLETED bigint unsigned
  WORK_ESTIMATED bigint unsigned
  NESTING_EVENT_ID bigint unsigned
  NESTING_EVENT_TYPE enum('TRANSACTION','STATEMENT','STAGE','WAIT')~n
events_stages_summary_by_account_by_event_name
  USER char(32)~4
  HOST char(255)~a
  EVENT_NAME varchar(128)!~n
  COUNT_STAR bigint unsigned!
  SUM_TIMER_WAIT bigint unsigned!
  MIN_TIMER_WAIT bigint unsigned!
  AVG_TIMER_WAIT bigint unsigned!
  MAX_TIMER_WAIT bigint unsigned!
events_stages_summary_by_host_by_event_name
  HOST char(255)~a
  EVENT_NAME varchar(128)!~n
  COUNT_STAR bigint unsigned!
  SUM_TIMER_WAIT bigint unsigned!
  MIN_TIMER_WAIT bigint unsigned!
  AVG_TIMER_WAIT bigint unsigned!
  MAX_TIMER_WAIT bigint unsigned!
events_stages_summary_by_thread_by_event_name
  THREAD_ID bigint unsigned!
  EVENT_NAME varchar(128)!~n
  COUNT_STAR bigint unsigned!
  SUM_TIMER_WAIT bigint unsigned!
  MIN_TIMER_WAIT bigint unsigned!
  AVG_TIMER_WAIT bigint unsigned!
  MAX_TIMER_WAIT bigint unsigned!
events_stages_summary_by_user_by_event_name
  USER char(32)~4
  EVENT_NAME varchar(128)!~n
  COUNT_STAR bigint unsigned!
  SUM_TIMER_WAIT bigint unsigned!
  MIN_TIMER_WAIT bigint unsigned!
  AVG_TIMER_WAIT bigint unsigned!
  MAX_TIMER_WAIT bigint unsigned!
events_stages_summary_global_by_event_name
  EVENT_NAME varchar(128)!~n
  COUNT_STAR bigint unsigned!
  SUM_TIMER_WAIT bigint unsigned!
  MIN_TIMER_WAIT bigint unsigned!
  AVG_TIMER_WAIT bigint unsigned!
  MAX_TIMER_WAIT bigint unsigned!
events_statements_current
  THREAD_ID bigint unsigned!
  EVENT_ID bigint unsigned!
  END_EVENT_ID bigint unsigned
  EVENT_NAME varchar(128)!~n
  SOURCE varchar(64)~n
  TIMER_START bigint unsigned
  TIMER_END bigint unsigned
  TIMER_WAIT bigint unsigned
  LOCK_TIME bigint unsigned!
  SQL_TEXT longtext~n
  DIGEST varchar(64)~n
  DIGEST_TEXT longtext~n
  CURRENT_SCHEMA varchar(64)~n
  OBJECT_TYPE varchar(64)~n
  OBJECT_SCHEMA varchar(64)~n
  OBJECT_NAME varchar(64)~n
  OBJECT_INSTANCE_BEGIN bigint unsigned
  MYSQL_ERRNO int
  RETURNED_SQLSTATE varchar(5)~n
  MESSAGE_TEXT varchar(128)~n
  ERRORS bigint unsigned!
  WARNINGS bigint unsigned!
  ROWS_AFFECTED bigint unsigned!
  ROWS_SENT bigint unsigned!
  ROWS_EXAMINED bigint unsigned!
  CREATED_TMP_DISK_TABLES bigint unsigned!
  CREATED_TMP_TABLES bigint unsigned!
  SELECT_FULL_JOIN bigint unsigned!
  SELECT_FULL_RANGE_JOIN bigint unsigned!
  SELECT_RANGE bigint unsigned!
  SELECT_RANGE_CHECK bigint unsigned!
  SELECT_SCAN bigint unsigned!
  SORT_MERGE_PASSES bigint unsigned!
  SORT_RANGE bigint unsigned!
  SORT_ROWS bigint unsigned!
  SORT_SCAN bigint unsigned!
  NO_INDEX_USED bigint unsigned!
  NO_GOOD_INDEX_USED bigint unsigned!
  NESTING_EVENT_ID bigint unsigned
  NESTING_EVENT_TYPE enum('TRANSACTION','STATEMENT','STAGE','WAIT')~n
  NESTING_EVENT_LEVEL int
  STATEMENT_ID bigint unsigned
  CPU_TIME bigint unsigned!
  MAX_CONTROLLED_MEMORY bigint unsigned!
  MAX_TOTAL_MEMORY bigint unsigned!
  EXECUTION_ENGINE enum('PRIMARY','SECONDARY')~n
events_statements_histogram_by_digest
  SCHEMA_NAME varchar(64)~n
  DIGEST varchar(64)~n
  BUCKET_NUMBER int unsigned!
  BUCKET_TIMER_LOW bigint unsigned!
  BUCKET_TIMER_HIGH bigint unsigned!
  COUNT_BUCKET bigint unsigned!
  COUNT_BUCKET_AND_LOWER bigint unsigned!
  BUCKET_QUANTILE double(7,6)!
events_statements_histogram_global
  BUCKET_NUMBER int unsigned!
  BUCKET_TIMER_LOW bigint unsigned!
  BUCKET_TIMER_HIGH bigint unsigned!
  COUNT_BUCKET bigint unsigned!
  COUNT_BUCKET_AND_LOWER bigint unsigned!
  BUCKET_QUANTILE double(7,6)!
events_statements_history
  THREAD_ID bigint unsigned!
  EVENT_ID bigint unsigned!
  END_EVENT_ID bigint unsigned
  EVENT_NAME varchar(128)!~n
  SOURCE varchar(64)~n
  TIMER_START bigint unsigned
  TIMER_END bigint unsigned
  TIMER_WAIT bigint unsigned
  LOCK_TIME bigint unsigned!
  SQL_TEXT longtext~n
  DIGEST varchar(64)~n
  DIGEST_TEXT longtext~n
  CURRENT_SCHEMA varchar(64)~n
  OBJECT_TYPE varchar(64)~n
  OBJECT_SCHEMA varchar(64)~n
  OBJECT_NAME varchar(64)~n
  OBJECT_INSTANCE_BEGIN bigint unsigned
  MYSQL_ERRNO int
  RETURNED_SQLSTATE varchar(5)~n
  MESSAGE_TEXT varchar(128)~n
  ERRORS bigint unsigned!
  WARNINGS bigint unsigned!
  ROWS_AFFECTED bigint unsigned!
  ROWS_SENT bigint unsigned!
  ROWS_EXAMINED bigint unsigned!
  CREATED_TMP_DISK_TABLES bigint unsigned!
  CREATED_TMP_TABLES bigint unsigned!
  SELECT_FULL_JOIN bigint unsigned!
  SELECT_FULL_RANGE_JOIN bigint unsigned!
  SELECT_RANGE bigint unsigned!
  SELECT_RANGE_CHECK bigint unsigned!
  SELECT_SCAN bigint unsigned!
  SORT_MERGE_PASSES bigint unsigned!
  SORT_RANGE bigint unsigned!
  SORT_ROWS bigint unsigned!
  SORT_SCAN bigint unsigned!
  NO_INDEX_USED bigint unsigned!
  NO_GOOD_INDEX_USED bigint unsigned!
  NESTING_EVENT_ID bigint unsigned
  NESTING_EVENT_TYPE enum('TRANSACTION','STATEMENT','STAGE','WAIT')~n
  NESTING_EVENT_LEVEL int
  STATEMENT_ID bigint unsigned
  CPU_TIME bigint unsigned!
  MAX_CONTROLLED_MEMORY bigint unsigned!
  MAX_TOTAL_MEMORY bigint unsigned!
  EXECUTION_ENGINE enum('PRIMARY','SECONDARY')~n
events_statements_history_long
  THREAD_ID bigint unsigned!
  EVENT_ID bigint unsigned!
  END_EVENT_ID bigint unsigned
  EVENT_NAME varchar(128)!~n
  SOURCE varchar(64)~n
  TIMER_START bigint unsigned
  TIMER_END bigint unsigned
  TIMER_WAIT bigint unsigned
  LOCK_TIME bigint unsigned!
  SQL_TEXT longtext~n
  DIGEST varchar(64)~n
  DIGEST_TEXT longtext~n
  CURRENT_SCHEMA varchar(64)~n
  OBJECT_TYPE varchar(64)~n
  OBJECT_SCHEMA varchar(64)~n
  OBJECT_NAME varchar(64)~n
  OBJECT_INSTANCE_BEGIN bigint unsigned
  MYSQL_ERRNO int
  RETURNED_SQLSTATE varchar(5)~n
  MESSAGE_TEXT varchar(128)~n
  ERRORS bigint unsigned!
  WARNINGS bigint unsigned!
  ROWS_AFFECTED bigint unsigned!
  ROWS_SENT bigint unsigned!
  ROWS_EXAMINED bigint unsigned!
  CREATED_TMP_DISK_TABLES bigint unsigned!
  CREATED_TMP_TABLES bigint unsigned!
  SELECT_FULL_JOIN bigint unsigned!
  SELECT_FULL_RANGE_JOIN bigint unsigned!
  SELECT_RANGE bigint unsigned!
  SELECT_RANGE_CHECK bigint unsigned!
  SELECT_SCAN bigint unsigned!
  SORT_MERGE_PASSES bigint unsigned!
  SORT_RANGE bigint unsigned!
  SORT_ROWS bigint unsigned!
  SORT_SCAN bigint unsigned!
  NO_INDEX_USED bigint unsigned!
  NO_GOOD_INDEX_USED bigint unsigned!
  NESTING_EVENT_ID bigint unsigned
  NESTING_EVENT_TYPE enum('TRANSACTION','STATEMENT','STAGE','WAIT')~n
  NESTING_EVENT_LEVEL int
  STATEMENT_ID bigint unsigned
  CPU_TIME bigint unsigned!
  MAX_CONTROLLED_MEMORY bigint unsigned!
  MAX_TOTAL_MEMORY bigint unsigned!
  EXECUTION_ENGINE enum('PRIMARY','SECONDARY')~n
events_statements_summary_by_account_by_event_name
  USER char(32)~4
  HOST char(255)~a
  EVENT_NAME varchar(128)!~n
  COUNT_STAR bigint unsigned!
  SUM_TIMER_WAIT bigint unsigned!
  MIN_TIMER_WAIT bigint unsigned!
  AVG_TIMER_WAIT bigint unsigned!
  MAX_TIMER_WAIT bigint unsigned!
  SUM_LOCK_TIME bigint unsigned!
  SUM_ERRORS bigint unsigned!
  SUM_WARNINGS bigint unsigned!
  SUM_ROWS_AFFECTED bigint unsigned!
  SUM_ROWS_SENT bigint unsigned!
  SUM_ROWS_EXAMINED bigint unsigned!
  SUM_CREATED_TMP_DISK_TABLES bigint unsigned!
  SUM_CREATED_TMP_TABLES bigint unsigned!
  SUM_SELECT_FULL_JOIN bigint unsigned!
  SUM_SELECT_FULL_RANGE_JOIN bigint unsigned!
  SUM_SELECT_RANGE bigint unsigned!
  SUM_SELECT_RANGE_CHECK bigint unsigned!
  SUM_SELECT_SCAN bigint unsigned!
  SUM_SORT_MERGE_PASSES bigint unsigned!
  SUM_SORT_RANGE bigint unsigned!
  SUM_SORT_ROWS bigint unsigned!
  SUM_SORT_SCAN bigint unsigned!
  SUM_NO_INDEX_USED bigint unsigned!
  SUM_NO_GOOD_INDEX_USED bigint unsigned!
  SUM_CPU_TIME bigint unsigned!
  MAX_CONTROLLED_MEMORY bigint unsigned!
  MAX_TOTAL_MEMORY bigint unsigned!
  COUNT_SECONDARY bigint unsigned!
events_statements_summary_by_digest
  SCHEMA_NAME varchar(64)~n
  DIGEST varchar(64)~n
  DIGEST_TEXT longtext~n
  COUNT_STAR bigint unsigned!
  SUM_TIMER_WAIT bigint unsigned!
  MIN_TIMER_WAIT bigint unsigned!
  AVG_TIMER_WAIT bigint unsigned!
  MAX_TIMER_WAIT bigint unsigned!
  SUM_LOCK_TIME bigint unsigned!
  SUM_ERRORS bigint unsigned!
  SUM_WARNINGS bigint unsigned!
  SUM_ROWS_AFFECTED bigint unsigned!
  SUM_ROWS_SENT bigint unsigned!
  SUM_ROWS_EXAMINED bigint unsigned!
  SUM_CREATED_TMP_DISK_TABLES bigint unsigned!
  SUM_CREATED_TMP_TABLES bigint unsigned!
  SUM_SELECT_FULL_JOIN bigint unsigned!
  SUM_SELECT_FULL_RANGE_JOIN bigint unsigned!
  SUM_SELECT_RANGE bigint unsigned!
  SUM_SELECT_RANGE_CHECK bigint unsigned!
  SUM_SELECT_SCAN bigint unsigned!
  SUM_SORT_MERGE_PASSES bigint unsigned!
  SUM_SORT_RANGE bigint unsigned!
  SUM_SORT_ROWS bigint unsigned!
  SUM_SORT_SCAN bigint unsigned!
  SUM_NO_INDEX_USED bigint unsigned!
  SUM_NO_GOOD_INDEX_USED bigint unsigned!
  SUM_CPU_TIME bigint unsigned!
  MAX_CONTROLLED_MEMORY bigint unsigned!
  MAX_TOTAL_MEMORY bigint unsigned!
  COUNT_SECONDARY bigint unsigned!
  FIRST_SEEN timestamp(6)!
  LAST_SEEN timestamp(6)!
  QUANTILE_95 bigint unsigned!
  QUANTILE_99 bigint unsigned!
  QUANTILE_999 bigint unsigned!
  QUERY_SAMPLE_TEXT longtext~n
  QUERY_SAMPLE_SEEN timestamp(6)!
  QUERY_SAMPLE_TIMER_WAIT bigint unsigned!
events_statements_summary_by_host_by_event_name
  HOST char(255)~a
  EVENT_NAME varchar(128)!~n
  COUNT_STAR bigint unsigned!
  SUM_TIMER_WAIT bigint unsigned!
  MIN_TIMER_WAIT bigint unsigned!
  AVG_TIMER_WAIT bigint unsigned!
  MAX_TIMER_WAIT bigint unsigned!
  SUM_LOCK_TIME bigint unsigned!
  SUM_ERRORS bigint unsigned!
  SUM_WARNINGS bigint unsigned!
  SUM_ROWS_AFFECTED bigint unsigned!
  SUM_ROWS_SENT bigint unsigned!
  SUM_ROWS_EXAMINED bigint unsigned!
  SUM_CREATED_TMP_DISK_TABLES bigint unsigned!
  SUM_CREATED_TMP_TABLES bigint unsigned!
  SUM_SELECT_FULL_JOIN bigint unsigned!
  SUM_SELECT_FULL_RANGE_JOIN bigint unsigned!
  SUM_SELECT_RANGE bigint unsigned!
  SUM_SELECT_RANGE_CHECK bigint unsigned!
  SUM_SELECT_SCAN bigint unsigned!
  SUM_SORT_MERGE_PASSES bigint unsigned!
  SUM_SORT_RANGE bigint unsigned!
  SUM_SORT_ROWS bigint unsigned!
  SUM_SORT_SCAN bigint unsigned!
  SUM_NO_INDEX_USED bigint unsigned!
  SUM_NO_GOOD_INDEX_USED bigint unsigned!
  SUM_CPU_TIME bigint unsigned!
  MAX_CONTROLLED_MEMORY bigint unsigned!
  MAX_TOTAL_MEMORY bigint unsigned!
  COUNT_SECONDARY bigint unsigned!
events_statements_summary_by_program
  OBJECT_TYPE enum('EVENT','FUNCTION','PROCEDURE','TABLE','TRIGGER')!~n
  OBJECT_SCHEMA varchar(64)!~n
  OBJECT_NAME varchar(64)!~n
  COUNT_STAR bigint unsigned!
  SUM_TIMER_WAIT bigint unsigned!
  MIN_TIMER_WAIT bigint unsigned!
  AVG_TIMER_WAIT bigint unsigned!
  MAX_TIMER_WAIT bigint unsigned!
  COUNT_STATEMENTS bigint unsigned!
  SUM_STATEMENTS_WAIT bigint unsigned!
  MIN_STATEMENTS_WAIT bigint unsigned!
  AVG_STATEMENTS_WAIT bigint unsigned!
  MAX_STATEMENTS_WAIT bigint unsigned!
  SUM_LOCK_TIME bigint unsigned!
  SUM_ERRORS bigint unsigned!
  SUM_WARNINGS bigint unsigned!
  SUM_ROWS_AFFECTED bigint unsigned!
  SUM_ROWS_SENT bigint unsigned!
  SUM_ROWS_EXAMINED bigint unsigned!
  SUM_CREATED_TMP_DISK_TABLES bigint unsigned!
  SUM_CREATED_TMP_TABLES bigint unsigned!
  SUM_SELECT_FULL_JOIN bigint unsigned!
  SUM_SELECT_FULL_RANGE_JOIN bigint unsigned!
  SUM_SELECT_RANGE bigint unsigned!
  SUM_SELECT_RANGE_CHECK bigint unsigned!
  SUM_SELECT_SCAN bigint unsigned!
  SUM_SORT_MERGE_PASSES bigint unsigned!
  SUM_SORT_RANGE bigint unsigned!
  SUM_SORT_ROWS bigint unsigned!
  SUM_SORT_SCAN bigint unsigned!
  SUM_NO_INDEX_USED bigint unsigned!
  SUM_NO_GOOD_INDEX_USED bigint unsigned!
  SUM_CPU_TIME bigint unsigned!
  MAX_CONTROLLED_MEMORY bigint unsigned!
  MAX_TOTAL_MEMORY bigint unsigned!
  COUNT_SECONDARY bigint unsigned!
events_statements_summary_by_thread_by_event_name
  THREAD_ID bigint unsigned!
  EVENT_NAME varchar(128)!~n
  COUNT_STAR bigint unsigned!
  SUM_TIMER_WAIT bigint unsigned!
  MIN_TIMER_WAIT bigint unsigned!
  AVG_TIMER_WAIT bigint unsigned!
  MAX_TIMER_WAIT bigint unsigned!
  SUM_LOCK_TIME bigint unsigned!
  SUM_ERRORS bigint unsigned!
  SUM_WARNINGS bigint unsigned!
  SUM_ROWS_AFFECTED bigint unsigned!
  SUM_ROWS_SENT bigint unsigned!
  SUM_ROWS_EXAMINED bigint unsigned!
  SUM_CREATED_TMP_DISK_TABLES bigint unsigned!
  SUM_CREATED_TMP_TABLES bigint unsigned!
  SUM_SELECT_FULL_JOIN bigint unsigned!
  SUM_SELECT_FULL_RANGE_JOIN bigint unsigned!
  SUM_SELECT_RANGE bigint unsigned!
  SUM_SELECT_RANGE_CHECK bigint unsigned!
  SUM_SELECT_SCAN bigint unsigned!
  SUM_SORT_MERGE_PASSES bigint unsigned!
  SUM_SORT_RANGE bigint unsigned!
  SUM_SORT_ROWS bigint unsigned!
  SUM_SORT_SCAN bigint unsigned!
  SUM_NO_INDEX_USED bigint unsigned!
  SUM_NO_GOOD_INDEX_USED bigint unsigned!
  SUM_CPU_TIME bigint unsigned!
  MAX_CONTROLLED_MEMORY bigint unsigned!
  MAX_TOTAL_MEMORY bigint unsigned!
  COUNT_SECONDARY bigint unsigned!
events_statements_summary_by_user_by_event_name
  USER char(32)~4
  EVENT_NAME varchar(128)!~n
  COUNT_STAR bigint unsigned!
  SUM_TIMER_WAIT bigint unsigned!
  MIN_TIMER_WAIT bigint unsigned!
  AVG_TIMER_WAIT bigint unsigned!
  MAX_TIMER_WAIT bigint unsigned!
  SUM_LOCK_TIME bigint unsigned!
  SUM_ERRORS bigint unsigned!
  SUM_WARNINGS bigint unsigned!
  SUM_ROWS_AFFECTED bigint unsigned!
  SUM_ROWS_SENT bigint unsigned!
  SUM_ROWS_EXAMINED bigint unsigned!
  SUM_CREATED_TMP_DISK_TABLES bigint unsigned!
  SUM_CREATED_TMP_TABLES bigint unsigned!
  SUM_SELECT_FULL_JOIN bigint unsigned!
  SUM_SELECT_FULL_RANGE_JOIN bigint unsigned!
  SUM_SELECT_RANGE bigint unsigned!
  SUM_SELECT_RANGE_CHECK bigint unsigned!
  SUM_SELECT_SCAN bigint unsigned!
  SUM_SORT_MERGE_PASSES bigint unsigned!
  SUM_SORT_RANGE bigint unsigned!
  SUM_SORT_ROWS bigint unsigned!
  SUM_SORT_SCAN bigint unsigned!
  SUM_NO_INDEX_USED bigint unsigned!
  SUM_NO_GOOD_INDEX_USED bigint unsigned!
  SUM_CPU_TIME bigint unsigned!
  MAX_CONTROLLED_MEMORY bigint unsigned!
  MAX_TOTAL_MEMORY bigint unsigned!
  COUNT_SECONDARY bigint unsigned!
events_statements_summary_global_by_event_name
  EVENT_NAME varchar(128)!~n
  COUNT_STAR bigint unsigned!
  SUM_TIMER_WAIT bigint unsigned!
  MIN_TIMER_WAIT bigint unsigned!
  AVG_TIMER_WAIT bigint unsigned!
  MAX_TIMER_WAIT bigint unsigned!
  SUM_LOCK_TIME bigint unsigned!
  SUM_ERRORS bigint unsigned!
  SUM_WARNINGS bigint unsigned!
  SUM_ROWS_AFFECTED bigint unsigned!
  SUM_ROWS_SENT bigint unsigned!
  SUM_ROWS_EXAMINED bigint unsigned!
  SUM_CREATED_TMP_DISK_TABLES bigint unsigned!
  SUM_CREATED_TMP_TABLES bigint unsigned!
  SUM_SELECT_FULL_JOIN bigint unsigned!
  SUM_SELECT_FULL_RANGE_JOIN bigint unsigned!
  SUM_SELECT_RANGE bigint unsigned!
  SUM_SELECT_RANGE_CHECK bigint unsigned!
  SUM_SELECT_SCAN bigint unsigned!
  SUM_SORT_MERGE_PASSES bigint unsigned!
  SUM_SORT_RANGE bigint unsigned!
  SUM_SORT_ROWS bigint unsigned!
  SUM_SORT_SCAN bigint unsigned!
  SUM_NO_INDEX_USED bigint unsigned!
  SUM_NO_GOOD_INDEX_USED bigint unsigned!
  SUM_CPU_TIME bigint unsigned!
  MAX_CONTROLLED_MEMORY bigint unsigned!
  MAX_TOTAL_MEMORY bigint unsigned!
  COUNT_SECONDARY bigint unsigned!
events_transactions_current
  THREAD_ID bigint unsigned!
  EVENT_ID bigint unsigned!
  END_EVENT_ID bigint unsigned
  EVENT_NAME varchar(128)!~n
  STATE enum('ACTIVE','COMMITTED','ROLLED BACK')~n
  TRX_ID bigint unsigned
  GTID varchar(90)~n
  XID_FORMAT_ID int
  XID_GTRID varchar(130)~n
  XID_BQUAL varchar(130)~n
  XA_STATE varchar(64)~n
  SOURCE varchar(64)~n
  TIMER_START bigint unsigned
  TIMER_END bigint unsigned
  TIMER_WAIT bigint unsigned
  ACCESS_MODE enum('READ ONLY','READ WRITE')~n
  ISOLATION_LEVEL varchar(64)~n
  AUTOCOMMIT enum('YES','NO')!~n
  NUMBER_OF_SAVEPOINTS bigint unsigned
  NUMBER_OF_ROLLBACK_TO_SAVEPOINT bigint unsigned
  NUMBER_OF_RELEASE_SAVEPOINT bigint unsigned
  OBJECT_INSTANCE_BEGIN bigint unsigned
  NESTING_EVENT_ID bigint unsigned
  NESTING_EVENT_TYPE enum('TRANSACTION','STATEMENT','STAGE','WAIT')~n
events_transactions_history
  THREAD_ID bigint unsigned!
  EVENT_ID bigint unsigned!
  END_EVENT_ID bigint unsigned
  EVENT_NAME varchar(128)!~n
  STATE enum('ACTIVE','COMMITTED','ROLLED BACK')~n
  TRX_ID bigint unsigned
  GTID varchar(64)~n
  XID_FORMAT_ID int
  XID_GTRID varchar(130)~n
  XID_BQUAL varchar(130)~n
  XA_STATE varchar(64)~n
  SOURCE varchar(64)~n
  TIMER_START bigint unsigned
  TIMER_END bigint unsigned
  TIMER_WAIT bigint unsigned
  ACCESS_MODE enum('READ ONLY','READ WRITE')~n
  ISOLATION_LEVEL varchar(64)~n
  AUTOCOMMIT enum('YES','NO')!~n
  NUMBER_OF_SAVEPOINTS bigint unsigned
  NUMBER_OF_ROLLBACK_TO_SAVEPOINT bigint unsigned
  NUMBER_OF_RELEASE_SAVEPOINT bigint unsigned
  OBJECT_INSTANCE_BEGIN bigint unsigned
  NESTING_EVENT_ID bigint unsigned
  NESTING_EVENT_TYPE enum('TRANSACTION','STATEMENT','STAGE','WAIT')~n
events_transactions_history_long
  THREAD_ID bigint unsigned!
  EVENT_ID bigint unsigned!
  END_EVENT_ID bigint unsigned
  EVENT_NAME varchar(128)!~n
  STATE enum('ACTIVE','COMMITTED','ROLLED BACK')~n
  TRX_ID bigint unsigned
  GTID varchar(64)~n
  XID_FORMAT_ID int
  XID_GTRID varchar(130)~n
  XID_BQUAL varchar(130)~n
  XA_STATE varchar(64)~n
  SOURCE varchar(64)~n
  TIMER_START bigint unsigned
  TIMER_END bigint unsigned
  TIMER_WAIT bigint unsigned
  ACCESS_MODE enum('READ ONLY','READ WRITE')~n
  ISOLATION_LEVEL varchar(64)~n
  AUTOCOMMIT enum('YES','NO')!~n
  NUMBER_OF_SAVEPOINTS bigint unsigned
  NUMBER_OF_ROLLBACK_TO_SAVEPOINT bigint unsigned
  NUMBER_OF_RELEASE_SAVEPOINT bigint unsigned
  OBJECT_INSTANCE_BEGIN bigint unsigned
  NESTING_EVENT_ID bigint unsigned
  NESTING_EVENT_TYPE enum('TRANSACTION','STATEMENT','STAGE','WAIT')~n
events_transactions_summary_by_account_by_event_name
  USER char(32)~4
  HOST char(255)~a
  EVENT_NAME varchar(128)!~n
  COUNT_STAR bigint unsigned!
  SUM_TIMER_WAIT bigint unsigned!
  MIN_TIMER_WAIT bigint unsigned!
  AVG_TIMER_WAIT bigint unsigned!
  MAX_TIMER_WAIT bigint unsigned!
  COUNT_READ_WRITE bigint unsigned!
  SUM_TIMER_READ_WRITE bigint unsigned!
  MIN_TIMER_READ_WRITE bigint unsigned!
  AVG_TIMER_READ_WRITE bigint unsigned!
  MAX_TIMER_READ_WRITE bigint unsigned!
  COUNT_READ_ONLY bigint unsigned!
  SUM_TIMER_READ_ONLY bigint unsigned!
  MIN_TIMER_READ_ONLY bigint unsigned!
  AVG_TIMER_READ_ONLY bigint unsigned!
  MAX_TIMER_READ_ONLY bigint unsigned!
events_transactions_summary_by_host_by_event_name
  HOST char(255)~a
  EVENT_NAME varchar(128)!~n
  COUNT_STAR bigint unsigned!
  SUM_TIMER_WAIT bigint unsigned!
  MIN_TIMER_WAIT bigint unsigned!
  AVG_TIMER_WAIT bigint unsigned!
  MAX_TIMER_WAIT bigint unsigned!
  COUNT_READ_WRITE bigint unsigned!
  SUM_TIMER_READ_WRITE bigint unsigned!
  MIN_TIMER_READ_WRITE bigint unsigned!
  AVG_TIMER_READ_WRITE bigint unsigned!
  MAX_TIMER_READ_WRITE bigint unsigned!
  COUNT_READ_ONLY bigint unsigned!
  SUM_TIMER_READ_ONLY bigint unsigned!
  MIN_TIMER_READ_ONLY bigint unsigned!
  AVG_TIMER_READ_ONLY bigint unsigned!
  MAX_TIMER_READ_ONLY bigint unsigned!
events_transactions_summary_by_thread_by_event_name
  THREAD_ID bigint unsigned!
  EVENT_NAME varchar(128)!~n
  COUNT_STAR bigint unsigned!
  SUM_TIMER_WAIT bigint unsigned!
  MIN_TIMER_WAIT bigint unsigned!
  AVG_TIMER_WAIT bigint unsigned!
  MAX_TIMER_WAIT bigint unsigned!
  COUNT_READ_WRITE bigint unsigned!
  SUM_TIMER_READ_WRITE bigint unsigned!
  MIN_TIMER_READ_WRITE bigint unsigned!
  AVG_TIMER_READ_WRITE bigint unsigned!
  MAX_TIMER_READ_WRITE bigint unsigned!
  COUNT_READ_ONLY bigint unsigned!
  SUM_TIMER_READ_ONLY bigint unsigned!
  MIN_TIMER_READ_ONLY bigint unsigned!
  AVG_TIMER_READ_ONLY bigint unsigned!
  MAX_TIMER_READ_ONLY bigint unsigned!
events_transactions_summary_by_user_by_event_name
  USER char(32)~4
  EVENT_NAME varchar(128)!~n
  COUNT_STAR bigint unsigned!
  SUM_TIMER_WAIT bigint unsigned!
  MIN_TIMER_WAIT bigint unsigned!
  AVG_TIMER_WAIT bigint unsigned!
  MAX_TIMER_WAIT bigint unsigned!
  COUNT_READ_WRITE bigint unsigned!
  SUM_TIMER_READ_WRITE bigint unsigned!
  MIN_TIMER_READ_WRITE bigint unsigned!
  AVG_TIMER_READ_WRITE bigint unsigned!
  MAX_TIMER_READ_WRITE bigint unsigned!
  COUNT_READ_ONLY bigint unsigned!
  SUM_TIMER_READ_ONLY bigint unsigned!
  MIN_TIMER_READ_ONLY bigint unsigned!
  AVG_TIMER_READ_ONLY bigint unsigned!
  MAX_TIMER_READ_ONLY bigint unsigned!
events_transactions_summary_global_by_event_name
  EVENT_NAME varchar(128)!~n
  COUNT_STAR bigint unsigned!
  SUM_TIMER_WAIT bigint unsigned!
  MIN_TIMER_WAIT bigint unsigned!
  AVG_TIMER_WAIT bigint unsigned!
  MAX_TIMER_WAIT bigint unsigned!
  COUNT_READ_WRITE bigint unsigned!
  SUM_TIMER_READ_WRITE bigint unsigned!
  MIN_TIMER_READ_WRITE bigint unsigned!
  AVG_TIMER_READ_WRITE bigint unsigned!
  MAX_TIMER_READ_WRITE bigint unsigned!
  COUNT_READ_ONLY bigint unsigned!
  SUM_TIMER_READ_ONLY bigint unsigned!
  MIN_TIMER_READ_ONLY bigint unsigned!
  AVG_TIMER_READ_ONLY bigint unsigned!
  MAX_TIMER_READ_ONLY bigint unsigned!
events_waits_current
  THREAD_ID bigint unsigned!
  EVENT_ID bigint unsigned!
  END_EVENT_ID bigint unsigned
  EVENT_NAME varchar(128)!~n
  SOURCE varchar(64)~n
  TIMER_START bigint unsigned
  TIMER_END bigint unsigned
  TIMER_WAIT bigint unsigned
  SPINS int unsigned
  OBJECT_SCHEMA varchar(64)~n
  OBJECT_NAME varchar(512)~n
  INDEX_NAME varchar(64)~n
  OBJECT_TYPE varchar(64)~n
  OBJECT_INSTANCE_BEGIN bigint unsigned!
  NESTING_EVENT_ID bigint unsigned
  NESTING_EVENT_TYPE enum('TRANSACTION','STATEMENT','STAGE','WAIT')~n
  OPERATION varchar(32)!~n
  NUMBER_OF_BYTES bigint
  FLAGS int unsigned
events_waits_history
  THREAD_ID bigint unsigned!
  EVENT_ID bigint unsigned!
  END_EVENT_ID bigint unsigned
  EVENT_NAME varchar(128)!~n
  SOURCE varchar(64)~n
  TIMER_START bigint unsigned
  TIMER_END bigint unsigned
  TIMER_WAIT bigint unsigned
  SPINS int unsigned
  OBJECT_SCHEMA varchar(64)~n
  OBJECT_NAME varchar(512)~n
  INDEX_NAME varchar(64)~n
  OBJECT_TYPE varchar(64)~n
  OBJECT_INSTANCE_BEGIN bigint unsigned!
  NESTING_EVENT_ID bigint unsigned
  NESTING_EVENT_TYPE enum('TRANSACTION','STATEMENT','STAGE','WAIT')~n
  OPERATION varchar(32)!~n
  NUMBER_OF_BYTES bigint
  FLAGS int unsigned
events_waits_history_long
  THREAD_ID bigint unsigned!
  EVENT_ID bigint unsigned!
  END_EVENT_ID bigint unsigned
  EVENT_NAME varchar(128)!~n
  SOURCE varchar(64)~n
  TIMER_START bigint unsigned
  TIMER_END bigint unsigned
  TIMER_WAIT bigint unsigned
  SPINS int unsigned
  OBJECT_SCHEMA varchar(64)~n
  OBJECT_NAME varchar(512)~n
  INDEX_NAME varchar(64)~n
  OBJECT_TYPE varchar(64)~n
  OBJECT_INSTANCE_BEGIN bigint unsigned!
  NESTING_EVENT_ID bigint unsigned
  NESTING_EVENT_TYPE enum('TRANSACTION','STATEMENT','STAGE','WAIT')~n
  OPERATION varchar(32)!~n
  NUMBER_OF_BYTES bigint
  FLAGS int unsigned
events_waits_summary_by_account_by_event_name
  USER char(32)~4
  HOST char(255)~a
  EVENT_NAME varchar(128)!~n
  COUNT_STAR bigint unsigned!
  SUM_TIMER_WAIT bigint unsigned!
  MIN_TIMER_WAIT bigint unsigned!
  AVG_TIMER_WAIT bigint unsigned!
  MAX_TIMER_WAIT bigint unsigned!
events_waits_summary_by_host_by_event_name
  HOST char(255)~a
  EVENT_NAME varchar(128)!~n
  COUNT_STAR bigint unsigned!
  SUM_TIMER_WAIT bigint unsigned!
  MIN_TIMER_WAIT bigint unsigned!
  AVG_TIMER_WAIT bigint unsigned!
  MAX_TIMER_WAIT bigint unsigned!
events_waits_summary_by_instance
  EVENT_NAME varchar(128)!~n
  OBJECT_INSTANCE_BEGIN bigint unsigned!
  COUNT_STAR bigint unsigned!
  SUM_TIMER_WAIT bigint unsigned!
  MIN_TIMER_WAIT bigint unsigned!
  AVG_TIMER_WAIT bigint unsigned!
  MAX_TIMER_WAIT bigint unsigned!
events_waits_summary_by_thread_by_event_name
  THREAD_ID bigint unsigned!
  EVENT_NAME varchar(128)!~n
  COUNT_STAR bigint unsigned!
  SUM_TIMER_WAIT bigint unsigned!
  MIN_TIMER_WAIT bigint unsigned!
  AVG_TIMER_WAIT bigint unsigned!
  MAX_TIMER_WAIT bigint unsigned!
events_waits_summary_by_user_by_event_name
  USER char(32)~4
  EVENT_NAME varchar(128)!~n
  COUNT_STAR bigint unsigned!
  SUM_TIMER_WAIT bigint unsigned!
  MIN_TIMER_WAIT bigint unsigned!
  AVG_TIMER_WAIT bigint unsigned!
  MAX_TIMER_WAIT bigint unsigned!
events_waits_summary_global_by_event_name
  EVENT_NAME varchar(128)!~n
  COUNT_STAR bigint unsigned!
  SUM_TIMER_WAIT bigint unsigned!
  MIN_TIMER_WAIT bigint unsigned!
  AVG_TIMER_WAIT bigint unsigned!
  MAX_TIMER_WAIT bigint unsigned!
`;
