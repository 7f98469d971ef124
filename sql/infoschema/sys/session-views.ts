/** The sys views about connections, their statements and their lock waits. See `parse-views.ts` for the format. */

/** The columns and source of `processlist`. The `session` view is a subset of it. */
const PROCESSLIST = `
  thd_id bigint unsigned NOT NULL = t.thread_id
  conn_id bigint unsigned = t.processlist_id
  user varchar(288) COLLATE utf8mb4_0900_ai_ci = IF(t.processlist_id IS NULL, SUBSTRING(t.name, 8),
    CONCAT(t.processlist_user, '@', t.processlist_host))
  db varchar(64) COLLATE utf8mb4_0900_ai_ci = t.processlist_db
  command varchar(16) COLLATE utf8mb4_0900_ai_ci = t.processlist_command
  state varchar(64) COLLATE utf8mb4_0900_ai_ci = t.processlist_state
  time bigint = t.processlist_time
  current_statement longtext COLLATE utf8mb4_0900_ai_ci as text = t.processlist_info
  execution_engine enum('PRIMARY','SECONDARY') COLLATE utf8mb4_0900_ai_ci = t.execution_engine
  statement_latency bigint unsigned as time = IF(s.end_event_id IS NULL, s.timer_wait, NULL)
  progress decimal(26,2) = ROUND(g.work_completed / g.work_estimated * 100, 2)
  lock_latency bigint unsigned as time = s.lock_time
  cpu_latency bigint unsigned as time = s.cpu_time
  rows_examined bigint unsigned = s.rows_examined
  rows_sent bigint unsigned = s.rows_sent
  rows_affected bigint unsigned = s.rows_affected
  tmp_tables bigint unsigned = s.created_tmp_tables
  tmp_disk_tables bigint unsigned = s.created_tmp_disk_tables
  full_scan varchar(3) COLLATE utf8mb4_0900_ai_ci NOT NULL = IF(s.no_index_used > 0 OR s.no_good_index_used > 0, 'YES', 'NO')
  last_statement longtext COLLATE utf8mb4_0900_ai_ci as text = IF(s.end_event_id IS NULL, NULL, s.sql_text)
  last_statement_latency bigint unsigned as time = IF(s.end_event_id IS NULL, NULL, s.timer_wait)
  current_memory decimal(41,0) as bytes = m.current_allocated
  last_wait varchar(128) COLLATE utf8mb4_0900_ai_ci = w.event_name
  last_wait_latency varchar(20) COLLATE utf8mb4_0900_ai_ci as time = w.timer_wait
  source varchar(64) COLLATE utf8mb4_0900_ai_ci = w.source
  trx_latency bigint unsigned as time = x.timer_wait
  trx_state enum('ACTIVE','COMMITTED','ROLLED BACK') COLLATE utf8mb4_0900_ai_ci = x.state
  trx_autocommit enum('YES','NO') COLLATE utf8mb4_0900_ai_ci = x.autocommit
  pid varchar(1024) COLLATE utf8mb4_bin = p.attr_value
  program_name varchar(1024) COLLATE utf8mb4_bin = n.attr_value
FROM performance_schema.threads AS t
LEFT JOIN performance_schema.events_statements_current AS s ON s.thread_id = t.thread_id
LEFT JOIN performance_schema.events_stages_current AS g ON g.thread_id = t.thread_id
LEFT JOIN performance_schema.events_waits_current AS w ON w.thread_id = t.thread_id
LEFT JOIN performance_schema.events_transactions_current AS x ON x.thread_id = t.thread_id
LEFT JOIN x$memory_by_thread_by_current_bytes AS m ON m.thread_id = t.thread_id
LEFT JOIN performance_schema.session_connect_attrs AS p ON p.processlist_id = t.processlist_id AND p.attr_name = '_pid'
LEFT JOIN performance_schema.session_connect_attrs AS n ON n.processlist_id = t.processlist_id
    AND n.attr_name = 'program_name'`;

export const SESSION_VIEWS = `
processlist x$${PROCESSLIST}
ORDER BY t.processlist_time DESC, w.timer_wait DESC

session x$${PROCESSLIST}
WHERE t.processlist_id IS NOT NULL AND t.processlist_command <> 'Daemon'
ORDER BY t.processlist_time DESC, w.timer_wait DESC

session_ssl_status
  thread_id bigint unsigned NOT NULL = version.thread_id
  ssl_version varchar(1024) COLLATE utf8mb4_0900_ai_ci = version.variable_value
  ssl_cipher varchar(1024) COLLATE utf8mb4_0900_ai_ci = cipher.variable_value
  ssl_sessions_reused varchar(1024) COLLATE utf8mb4_0900_ai_ci = reused.variable_value
FROM performance_schema.status_by_thread AS version
LEFT JOIN performance_schema.status_by_thread AS cipher
    ON cipher.thread_id = version.thread_id AND cipher.variable_name = 'Ssl_cipher'
LEFT JOIN performance_schema.status_by_thread AS reused
    ON reused.thread_id = version.thread_id AND reused.variable_name = 'Ssl_sessions_reused'
WHERE version.variable_name = 'Ssl_version'

innodb_lock_waits x$
  wait_started datetime = waiting.trx_wait_started
  wait_age time = TIMEDIFF(NOW(), waiting.trx_wait_started)
  wait_age_secs bigint = TIMESTAMPDIFF(SECOND, waiting.trx_wait_started, NOW())
  locked_table mediumtext COLLATE utf8mb4_0900_ai_ci = CONCAT(quote_identifier(l.object_schema), '.', quote_identifier(l.object_name))
  locked_table_schema varchar(64) COLLATE utf8mb4_0900_ai_ci = l.object_schema
  locked_table_name varchar(64) COLLATE utf8mb4_0900_ai_ci = l.object_name
  locked_table_partition varchar(64) COLLATE utf8mb4_0900_ai_ci = l.partition_name
  locked_table_subpartition varchar(64) COLLATE utf8mb4_0900_ai_ci = l.subpartition_name
  locked_index varchar(64) COLLATE utf8mb4_0900_ai_ci = l.index_name
  locked_type varchar(32) COLLATE utf8mb4_0900_ai_ci NOT NULL = l.lock_type
  waiting_trx_id bigint unsigned NOT NULL = waiting.trx_id
  waiting_trx_started datetime NOT NULL = waiting.trx_started
  waiting_trx_age time = TIMEDIFF(NOW(), waiting.trx_started)
  waiting_trx_rows_locked bigint unsigned NOT NULL = waiting.trx_rows_locked
  waiting_trx_rows_modified bigint unsigned NOT NULL = waiting.trx_rows_modified
  waiting_pid bigint unsigned NOT NULL = waiting.trx_mysql_thread_id
  waiting_query varchar(1024) as text = waiting.trx_query
  waiting_lock_id varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL = w.requesting_engine_lock_id
  waiting_lock_mode varchar(32) COLLATE utf8mb4_0900_ai_ci NOT NULL = l.lock_mode
  blocking_trx_id bigint unsigned NOT NULL = w.blocking_engine_transaction_id
  blocking_pid bigint unsigned NOT NULL = blocking.trx_mysql_thread_id
  blocking_query varchar(1024) as text = blocking.trx_query
  blocking_lock_id varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL = w.blocking_engine_lock_id
  blocking_lock_mode varchar(32) COLLATE utf8mb4_0900_ai_ci NOT NULL = b.lock_mode
  blocking_trx_started datetime NOT NULL = blocking.trx_started
  blocking_trx_age time = TIMEDIFF(NOW(), blocking.trx_started)
  blocking_trx_rows_locked bigint unsigned NOT NULL = blocking.trx_rows_locked
  blocking_trx_rows_modified bigint unsigned NOT NULL = blocking.trx_rows_modified
  sql_kill_blocking_query varchar(33) COLLATE utf8mb4_0900_ai_ci NOT NULL = CONCAT('KILL QUERY ', blocking.trx_mysql_thread_id)
  sql_kill_blocking_connection varchar(27) COLLATE utf8mb4_0900_ai_ci NOT NULL = CONCAT('KILL ', blocking.trx_mysql_thread_id)
FROM performance_schema.data_lock_waits AS w
JOIN information_schema.innodb_trx AS waiting ON waiting.trx_id = w.requesting_engine_transaction_id
JOIN performance_schema.data_locks AS l
    ON l.engine_lock_id = w.requesting_engine_lock_id AND l.lock_status = 'WAITING'
LEFT JOIN information_schema.innodb_trx AS blocking ON blocking.trx_id = w.blocking_engine_transaction_id
LEFT JOIN performance_schema.data_locks AS b
    ON b.engine_lock_id = w.blocking_engine_lock_id AND b.engine_transaction_id = w.blocking_engine_transaction_id
ORDER BY waiting.trx_wait_started

schema_table_lock_waits x$
  object_schema varchar(64) COLLATE utf8mb4_0900_ai_ci = w.object_schema
  object_name varchar(64) COLLATE utf8mb4_0900_ai_ci = w.object_name
  waiting_thread_id bigint unsigned NOT NULL = w.owner_thread_id
  waiting_pid bigint unsigned = wt.processlist_id
  waiting_account text COLLATE utf8mb4_0900_ai_ci = CONCAT(wt.processlist_user, '@', wt.processlist_host)
  waiting_lock_type varchar(32) COLLATE utf8mb4_0900_ai_ci NOT NULL = w.lock_type
  waiting_lock_duration varchar(32) COLLATE utf8mb4_0900_ai_ci NOT NULL = w.lock_duration
  waiting_query longtext COLLATE utf8mb4_0900_ai_ci as text = wt.processlist_info
  waiting_query_secs bigint = wt.processlist_time
  waiting_query_rows_affected bigint unsigned = ws.rows_affected
  waiting_query_rows_examined bigint unsigned = ws.rows_examined
  blocking_thread_id bigint unsigned NOT NULL = b.owner_thread_id
  blocking_pid bigint unsigned = bt.processlist_id
  blocking_account text COLLATE utf8mb4_0900_ai_ci = CONCAT(bt.processlist_user, '@', bt.processlist_host)
  blocking_lock_type varchar(32) COLLATE utf8mb4_0900_ai_ci NOT NULL = b.lock_type
  blocking_lock_duration varchar(32) COLLATE utf8mb4_0900_ai_ci NOT NULL = b.lock_duration
  sql_kill_blocking_query varchar(31) COLLATE utf8mb4_0900_ai_ci = CONCAT('KILL QUERY ', bt.processlist_id)
  sql_kill_blocking_connection varchar(25) COLLATE utf8mb4_0900_ai_ci = CONCAT('KILL ', bt.processlist_id)
FROM performance_schema.metadata_locks AS w
JOIN performance_schema.metadata_locks AS b
    ON b.object_type = w.object_type AND b.object_schema = w.object_schema AND b.object_name = w.object_name
    AND b.lock_status = 'GRANTED' AND b.owner_thread_id <> w.owner_thread_id
JOIN performance_schema.threads AS wt ON wt.thread_id = w.owner_thread_id
JOIN performance_schema.threads AS bt ON bt.thread_id = b.owner_thread_id
LEFT JOIN performance_schema.events_statements_current AS ws ON ws.thread_id = w.owner_thread_id
WHERE w.object_type = 'TABLE' AND w.lock_status = 'PENDING'
`;
