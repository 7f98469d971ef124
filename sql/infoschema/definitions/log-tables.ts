/** Logs and resource groups as tables of information_schema, in the format of `table-lines.ts`. */

/** Those of TiDB. What is not measured here is NULL. */
const SLOW_QUERY_COLUMNS = `  Time timestamp(6)!
  Txn_start_ts bigint unsigned
  User varchar(64)~4
  Host varchar(64)~4
  Conn_ID bigint unsigned
  Session_alias varchar(64)~4
  Exec_retry_count bigint unsigned
  Exec_retry_time double
  Query_time double
  Parse_time double
  Compile_time double
  Rewrite_time double
  Preproc_subqueries bigint unsigned
  Preproc_subqueries_time double
  Optimize_time double
  Wait_TS double
  Prewrite_time double
  Wait_prewrite_binlog_time double
  Commit_time double
  Get_commit_ts_time double
  Commit_backoff_time double
  Backoff_types varchar(64)~4
  Resolve_lock_time double
  Local_latch_wait_time double
  Write_keys bigint
  Write_size bigint
  Prewrite_region bigint
  Txn_retry bigint
  Cop_time double
  Process_time double
  Wait_time double
  Backoff_time double
  LockKeys_time double
  Request_count bigint unsigned
  Total_keys bigint unsigned
  Process_keys bigint unsigned
  Rocksdb_delete_skipped_count bigint unsigned
  Rocksdb_key_skipped_count bigint unsigned
  Rocksdb_block_cache_hit_count bigint unsigned
  Rocksdb_block_read_count bigint unsigned
  Rocksdb_block_read_byte bigint unsigned
  DB varchar(64)~4
  Index_names varchar(100)~4
  Is_internal tinyint(1)
  Digest varchar(64)~4
  Stats varchar(512)~4
  Cop_proc_avg double
  Cop_proc_p90 double
  Cop_proc_max double
  Cop_proc_addr varchar(64)~4
  Cop_wait_avg double
  Cop_wait_p90 double
  Cop_wait_max double
  Cop_wait_addr varchar(64)~4
  Mem_max bigint
  Disk_max bigint
  KV_total double
  PD_total double
  Backoff_total double
  Write_sql_response_total double
  Result_rows bigint
  Warnings longtext~4
  Backoff_Detail varchar(4096)~4
  Prepared tinyint(1)
  Succ tinyint(1)
  IsExplicitTxn tinyint(1)
  IsWriteCacheTable tinyint(1)
  Plan_from_cache tinyint(1)
  Plan_from_binding tinyint(1)
  Has_more_results tinyint(1)
  Resource_group varchar(64)~4
  Request_unit_read double
  Request_unit_write double
  Time_queued_by_rc double
  Plan longtext~4
  Plan_digest varchar(128)~4
  Binary_plan longtext~4
  Prev_stmt longtext~4
  Query longtext~4`;

export const LOG_LINES = `SLOW_QUERY
${SLOW_QUERY_COLUMNS}
CLUSTER_SLOW_QUERY
  INSTANCE varchar(64)~4
${SLOW_QUERY_COLUMNS}
AUDIT_LOG
  TIMESTAMP datetime!
  ID int unsigned!
  CLASS varchar(32)~4
  EVENT varchar(32)~4
  CONNECTION_ID bigint unsigned
  USER varchar(32)~b
  HOST varchar(255)~a
  CLIENT_HOST varchar(255)~a
  DB varchar(64)~b
  COMMAND varchar(64)~4
  STATUS int unsigned
  QUERY longtext~4
RESOURCE_USE
  RESOURCE_GROUP_NAME varchar(64)!~4
  REQUEST_UNITS double!
  CPU_SECONDS double!
  WAITING bigint unsigned!
RUNAWAY_WATCHES
  ID bigint!
  RESOURCE_GROUP_NAME varchar(32)!~4
  START_TIME varchar(32)!~4
  END_TIME varchar(32)~4
  WATCH varchar(12)!~4
  WATCH_TEXT text!~4
  SOURCE varchar(128)!~4
  ACTION varchar(42)!~4`;
