/** Definitions of the information_schema tables for logs and resource groups. See `parse-tables.ts` for the format. */

/** The columns of TiDB's slow query table. Those that Shoal does not measure are NULL. */
const SLOW_QUERY_COLUMNS = `  Time timestamp(6) NOT NULL
  Txn_start_ts bigint unsigned
  User varchar(64) COLLATE utf8mb4_bin
  Host varchar(64) COLLATE utf8mb4_bin
  Conn_ID bigint unsigned
  Session_alias varchar(64) COLLATE utf8mb4_bin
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
  Backoff_types varchar(64) COLLATE utf8mb4_bin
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
  DB varchar(64) COLLATE utf8mb4_bin
  Index_names varchar(100) COLLATE utf8mb4_bin
  Is_internal tinyint(1)
  Digest varchar(64) COLLATE utf8mb4_bin
  Stats varchar(512) COLLATE utf8mb4_bin
  Cop_proc_avg double
  Cop_proc_p90 double
  Cop_proc_max double
  Cop_proc_addr varchar(64) COLLATE utf8mb4_bin
  Cop_wait_avg double
  Cop_wait_p90 double
  Cop_wait_max double
  Cop_wait_addr varchar(64) COLLATE utf8mb4_bin
  Mem_max bigint
  Disk_max bigint
  KV_total double
  PD_total double
  Backoff_total double
  Write_sql_response_total double
  Result_rows bigint
  Warnings longtext COLLATE utf8mb4_bin
  Backoff_Detail varchar(4096) COLLATE utf8mb4_bin
  Prepared tinyint(1)
  Succ tinyint(1)
  IsExplicitTxn tinyint(1)
  IsWriteCacheTable tinyint(1)
  Plan_from_cache tinyint(1)
  Plan_from_binding tinyint(1)
  Has_more_results tinyint(1)
  Resource_group varchar(64) COLLATE utf8mb4_bin
  Request_unit_read double
  Request_unit_write double
  Time_queued_by_rc double
  Plan longtext COLLATE utf8mb4_bin
  Plan_digest varchar(128) COLLATE utf8mb4_bin
  Binary_plan longtext COLLATE utf8mb4_bin
  Prev_stmt longtext COLLATE utf8mb4_bin
  Query longtext COLLATE utf8mb4_bin`;

export const LOG_TABLES = `SLOW_QUERY
${SLOW_QUERY_COLUMNS}
CLUSTER_SLOW_QUERY
  INSTANCE varchar(64) COLLATE utf8mb4_bin
${SLOW_QUERY_COLUMNS}
AUDIT_LOG
  TIMESTAMP datetime NOT NULL
  ID int unsigned NOT NULL
  CLASS varchar(32) COLLATE utf8mb4_bin
  EVENT varchar(32) COLLATE utf8mb4_bin
  CONNECTION_ID bigint unsigned
  USER varchar(32) COLLATE utf8mb3_bin
  HOST varchar(255) COLLATE ascii_general_ci
  CLIENT_HOST varchar(255) COLLATE ascii_general_ci
  DB varchar(64) COLLATE utf8mb3_bin
  COMMAND varchar(64) COLLATE utf8mb4_bin
  STATUS int unsigned
  QUERY longtext COLLATE utf8mb4_bin
RESOURCE_USE
  RESOURCE_GROUP_NAME varchar(64) COLLATE utf8mb4_bin NOT NULL
  REQUEST_UNITS double NOT NULL
  CPU_SECONDS double NOT NULL
  WAITING bigint unsigned NOT NULL
RUNAWAY_WATCHES
  ID bigint NOT NULL
  RESOURCE_GROUP_NAME varchar(32) COLLATE utf8mb4_bin NOT NULL
  START_TIME varchar(32) COLLATE utf8mb4_bin NOT NULL
  END_TIME varchar(32) COLLATE utf8mb4_bin
  WATCH varchar(12) COLLATE utf8mb4_bin NOT NULL
  WATCH_TEXT text COLLATE utf8mb4_bin NOT NULL
  SOURCE varchar(128) COLLATE utf8mb4_bin NOT NULL
  ACTION varchar(42) COLLATE utf8mb4_bin NOT NULL`;
