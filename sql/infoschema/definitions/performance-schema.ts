/**
 * Definitions of the performance_schema tables other than the event tables, with MySQL's columns. See `parse-tables.ts`
 * for the format.
 */

import { summaryTables } from './event-tables.ts';
import {
  MEMORY_TOTALS,
  STATEMENT_TOTAL_COLUMNS,
  TABLE_IO_TIMERS,
  timerColumns,
  WAIT_TIMER_COLUMNS,
} from './shared-columns.ts';

const FILE_IO_TOTALS = `${WAIT_TIMER_COLUMNS}
  ${timerColumns('READ')}
  SUM_NUMBER_OF_BYTES_READ bigint NOT NULL
  ${timerColumns('WRITE')}
  SUM_NUMBER_OF_BYTES_WRITE bigint NOT NULL
  ${timerColumns('MISC')}`;

const CONNECTION_TOTALS = `CURRENT_CONNECTIONS bigint NOT NULL
  TOTAL_CONNECTIONS bigint NOT NULL
  MAX_SESSION_CONTROLLED_MEMORY bigint unsigned NOT NULL
  MAX_SESSION_TOTAL_MEMORY bigint unsigned NOT NULL`;

const OBJECT_NAME_COLUMNS = `OBJECT_TYPE varchar(64) COLLATE utf8mb4_0900_ai_ci
  OBJECT_SCHEMA varchar(64) COLLATE utf8mb4_0900_ai_ci
  OBJECT_NAME varchar(64) COLLATE utf8mb4_0900_ai_ci`;

/** Returns the GTID of a replicated transaction, its commit times and the time of each step. */
function transactionColumns(name: string, steps: readonly string[]): string {
  const times = ['ORIGINAL_COMMIT', 'IMMEDIATE_COMMIT', ...steps];
  const timestamps = times.map((time) => `${name}_${time}_TIMESTAMP timestamp(6) NOT NULL`);
  return [`${name} char(90) COLLATE utf8mb4_0900_ai_ci`, ...timestamps].join('\n  ');
}

const VARIABLE_COLUMNS = `VARIABLE_NAME varchar(64) COLLATE utf8mb4_0900_ai_ci NOT NULL
  VARIABLE_VALUE varchar(1024) COLLATE utf8mb4_0900_ai_ci`;

const SOCKET_IO_TOTALS = `${WAIT_TIMER_COLUMNS}
  ${timerColumns('READ')}
  SUM_NUMBER_OF_BYTES_READ bigint unsigned NOT NULL
  ${timerColumns('WRITE')}
  SUM_NUMBER_OF_BYTES_WRITE bigint unsigned NOT NULL
  ${timerColumns('MISC')}`;

export const PERFORMANCE_SCHEMA_TABLES = `
accounts
  USER char(32) COLLATE utf8mb4_bin
  HOST char(255) COLLATE ascii_general_ci
  ${CONNECTION_TOTALS}
binary_log_transaction_compression_stats
  LOG_TYPE enum('BINARY','RELAY') COLLATE utf8mb4_0900_ai_ci NOT NULL
  COMPRESSION_TYPE varchar(64) COLLATE utf8mb4_0900_ai_ci NOT NULL
  TRANSACTION_COUNTER bigint unsigned NOT NULL
  COMPRESSED_BYTES_COUNTER bigint unsigned NOT NULL
  UNCOMPRESSED_BYTES_COUNTER bigint unsigned NOT NULL
  COMPRESSION_PERCENTAGE smallint NOT NULL
  FIRST_TRANSACTION_ID text COLLATE utf8mb4_0900_ai_ci
  FIRST_TRANSACTION_COMPRESSED_BYTES bigint unsigned NOT NULL
  FIRST_TRANSACTION_UNCOMPRESSED_BYTES bigint unsigned NOT NULL
  FIRST_TRANSACTION_TIMESTAMP timestamp(6)
  LAST_TRANSACTION_ID text COLLATE utf8mb4_0900_ai_ci
  LAST_TRANSACTION_COMPRESSED_BYTES bigint unsigned NOT NULL
  LAST_TRANSACTION_UNCOMPRESSED_BYTES bigint unsigned NOT NULL
  LAST_TRANSACTION_TIMESTAMP timestamp(6)
cond_instances
  NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  OBJECT_INSTANCE_BEGIN bigint unsigned NOT NULL
data_lock_waits
  ENGINE varchar(32) COLLATE utf8mb4_0900_ai_ci NOT NULL
  REQUESTING_ENGINE_LOCK_ID varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  REQUESTING_ENGINE_TRANSACTION_ID bigint unsigned
  REQUESTING_THREAD_ID bigint unsigned
  REQUESTING_EVENT_ID bigint unsigned
  REQUESTING_OBJECT_INSTANCE_BEGIN bigint unsigned NOT NULL
  BLOCKING_ENGINE_LOCK_ID varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  BLOCKING_ENGINE_TRANSACTION_ID bigint unsigned
  BLOCKING_THREAD_ID bigint unsigned
  BLOCKING_EVENT_ID bigint unsigned
  BLOCKING_OBJECT_INSTANCE_BEGIN bigint unsigned NOT NULL
data_locks
  ENGINE varchar(32) COLLATE utf8mb4_0900_ai_ci NOT NULL
  ENGINE_LOCK_ID varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  ENGINE_TRANSACTION_ID bigint unsigned
  THREAD_ID bigint unsigned
  EVENT_ID bigint unsigned
  OBJECT_SCHEMA varchar(64) COLLATE utf8mb4_0900_ai_ci
  OBJECT_NAME varchar(64) COLLATE utf8mb4_0900_ai_ci
  PARTITION_NAME varchar(64) COLLATE utf8mb4_0900_ai_ci
  SUBPARTITION_NAME varchar(64) COLLATE utf8mb4_0900_ai_ci
  INDEX_NAME varchar(64) COLLATE utf8mb4_0900_ai_ci
  OBJECT_INSTANCE_BEGIN bigint unsigned NOT NULL
  LOCK_TYPE varchar(32) COLLATE utf8mb4_0900_ai_ci NOT NULL
  LOCK_MODE varchar(32) COLLATE utf8mb4_0900_ai_ci NOT NULL
  LOCK_STATUS varchar(32) COLLATE utf8mb4_0900_ai_ci NOT NULL
  LOCK_DATA varchar(8192) COLLATE utf8mb4_0900_ai_ci
error_log
  LOGGED timestamp(6) NOT NULL
  THREAD_ID bigint unsigned
  PRIO enum('System','Error','Warning','Note') COLLATE utf8mb4_0900_ai_ci NOT NULL
  ERROR_CODE varchar(10) COLLATE utf8mb4_0900_ai_ci
  SUBSYSTEM varchar(7) COLLATE utf8mb4_0900_ai_ci
  DATA text COLLATE utf8mb4_0900_ai_ci NOT NULL
file_instances
  FILE_NAME varchar(512) COLLATE utf8mb4_0900_ai_ci NOT NULL
  EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  OPEN_COUNT int unsigned NOT NULL
file_summary_by_event_name
  EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  ${FILE_IO_TOTALS}
file_summary_by_instance
  FILE_NAME varchar(512) COLLATE utf8mb4_0900_ai_ci NOT NULL
  EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  OBJECT_INSTANCE_BEGIN bigint unsigned NOT NULL
  ${FILE_IO_TOTALS}
global_status
  ${VARIABLE_COLUMNS}
global_variables
  ${VARIABLE_COLUMNS}
host_cache
  IP varchar(64) COLLATE utf8mb4_0900_ai_ci NOT NULL
  HOST varchar(255) COLLATE ascii_general_ci
  HOST_VALIDATED enum('YES','NO') COLLATE utf8mb4_0900_ai_ci NOT NULL
  SUM_CONNECT_ERRORS bigint NOT NULL
  COUNT_HOST_BLOCKED_ERRORS bigint NOT NULL
  COUNT_NAMEINFO_TRANSIENT_ERRORS bigint NOT NULL
  COUNT_NAMEINFO_PERMANENT_ERRORS bigint NOT NULL
  COUNT_FORMAT_ERRORS bigint NOT NULL
  COUNT_ADDRINFO_TRANSIENT_ERRORS bigint NOT NULL
  COUNT_ADDRINFO_PERMANENT_ERRORS bigint NOT NULL
  COUNT_FCRDNS_ERRORS bigint NOT NULL
  COUNT_HOST_ACL_ERRORS bigint NOT NULL
  COUNT_NO_AUTH_PLUGIN_ERRORS bigint NOT NULL
  COUNT_AUTH_PLUGIN_ERRORS bigint NOT NULL
  COUNT_HANDSHAKE_ERRORS bigint NOT NULL
  COUNT_PROXY_USER_ERRORS bigint NOT NULL
  COUNT_PROXY_USER_ACL_ERRORS bigint NOT NULL
  COUNT_AUTHENTICATION_ERRORS bigint NOT NULL
  COUNT_SSL_ERRORS bigint NOT NULL
  COUNT_MAX_USER_CONNECTIONS_ERRORS bigint NOT NULL
  COUNT_MAX_USER_CONNECTIONS_PER_HOUR_ERRORS bigint NOT NULL
  COUNT_DEFAULT_DATABASE_ERRORS bigint NOT NULL
  COUNT_INIT_CONNECT_ERRORS bigint NOT NULL
  COUNT_LOCAL_ERRORS bigint NOT NULL
  COUNT_UNKNOWN_ERRORS bigint NOT NULL
  FIRST_SEEN timestamp NOT NULL
  LAST_SEEN timestamp NOT NULL
  FIRST_ERROR_SEEN timestamp
  LAST_ERROR_SEEN timestamp
hosts
  HOST char(255) COLLATE ascii_general_ci
  ${CONNECTION_TOTALS}
innodb_redo_log_files
  FILE_ID bigint NOT NULL
  FILE_NAME varchar(2000) COLLATE utf8mb4_0900_ai_ci NOT NULL
  START_LSN bigint NOT NULL
  END_LSN bigint NOT NULL
  SIZE_IN_BYTES bigint NOT NULL
  IS_FULL tinyint NOT NULL
  CONSUMER_LEVEL int NOT NULL
keyring_component_status
  STATUS_KEY varchar(256) COLLATE utf8mb4_0900_ai_ci NOT NULL
  STATUS_VALUE varchar(1024) COLLATE utf8mb4_0900_ai_ci NOT NULL
keyring_keys
  KEY_ID varchar(255) COLLATE utf8mb4_bin NOT NULL
  KEY_OWNER varchar(255) COLLATE utf8mb4_bin
  BACKEND_KEY_ID varchar(255) COLLATE utf8mb4_bin
log_status
  SERVER_UUID char(36) COLLATE utf8mb4_bin NOT NULL
  LOCAL json NOT NULL
  REPLICATION json NOT NULL
  STORAGE_ENGINES json NOT NULL
${summaryTables('memory', 'event_name', [MEMORY_TOTALS])}
metadata_locks
  OBJECT_TYPE varchar(64) COLLATE utf8mb4_0900_ai_ci NOT NULL
  OBJECT_SCHEMA varchar(64) COLLATE utf8mb4_0900_ai_ci
  OBJECT_NAME varchar(64) COLLATE utf8mb4_0900_ai_ci
  COLUMN_NAME varchar(64) COLLATE utf8mb4_0900_ai_ci
  OBJECT_INSTANCE_BEGIN bigint unsigned NOT NULL
  LOCK_TYPE varchar(32) COLLATE utf8mb4_0900_ai_ci NOT NULL
  LOCK_DURATION varchar(32) COLLATE utf8mb4_0900_ai_ci NOT NULL
  LOCK_STATUS varchar(32) COLLATE utf8mb4_0900_ai_ci NOT NULL
  SOURCE varchar(64) COLLATE utf8mb4_0900_ai_ci
  OWNER_THREAD_ID bigint unsigned
  OWNER_EVENT_ID bigint unsigned
mutex_instances
  NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  OBJECT_INSTANCE_BEGIN bigint unsigned NOT NULL
  LOCKED_BY_THREAD_ID bigint unsigned
objects_summary_global_by_type
  ${OBJECT_NAME_COLUMNS}
  ${WAIT_TIMER_COLUMNS}
performance_timers
  TIMER_NAME enum('CYCLE','NANOSECOND','MICROSECOND','MILLISECOND','THREAD_CPU') COLLATE utf8mb4_0900_ai_ci NOT NULL
  TIMER_FREQUENCY bigint
  TIMER_RESOLUTION bigint
  TIMER_OVERHEAD bigint
persisted_variables
  ${VARIABLE_COLUMNS}
prepared_statements_instances
  OBJECT_INSTANCE_BEGIN bigint unsigned NOT NULL
  STATEMENT_ID bigint unsigned NOT NULL
  STATEMENT_NAME varchar(64) COLLATE utf8mb4_0900_ai_ci
  SQL_TEXT longtext COLLATE utf8mb4_0900_ai_ci NOT NULL
  OWNER_THREAD_ID bigint unsigned NOT NULL
  OWNER_EVENT_ID bigint unsigned NOT NULL
  OWNER_OBJECT_TYPE enum('EVENT','FUNCTION','PROCEDURE','TABLE','TRIGGER') COLLATE utf8mb4_0900_ai_ci
  OWNER_OBJECT_SCHEMA varchar(64) COLLATE utf8mb4_0900_ai_ci
  OWNER_OBJECT_NAME varchar(64) COLLATE utf8mb4_0900_ai_ci
  EXECUTION_ENGINE enum('PRIMARY','SECONDARY') COLLATE utf8mb4_0900_ai_ci
  TIMER_PREPARE bigint unsigned NOT NULL
  COUNT_REPREPARE bigint unsigned NOT NULL
  ${timerColumns('EXECUTE')}
  ${STATEMENT_TOTAL_COLUMNS}
processlist
  ID bigint unsigned NOT NULL
  USER varchar(32) COLLATE utf8mb4_0900_ai_ci
  HOST varchar(261) COLLATE ascii_general_ci
  DB varchar(64) COLLATE utf8mb4_0900_ai_ci
  COMMAND varchar(16) COLLATE utf8mb4_0900_ai_ci
  TIME bigint
  STATE varchar(64) COLLATE utf8mb4_0900_ai_ci
  INFO longtext COLLATE utf8mb4_0900_ai_ci
  EXECUTION_ENGINE enum('PRIMARY','SECONDARY') COLLATE utf8mb4_0900_ai_ci
replication_applier_configuration
  CHANNEL_NAME char(64) COLLATE utf8mb4_0900_ai_ci NOT NULL
  DESIRED_DELAY int NOT NULL
  PRIVILEGE_CHECKS_USER text COLLATE utf8mb3_bin
  REQUIRE_ROW_FORMAT enum('YES','NO') COLLATE utf8mb4_0900_ai_ci NOT NULL
  REQUIRE_TABLE_PRIMARY_KEY_CHECK enum('STREAM','ON','OFF','GENERATE') COLLATE utf8mb4_0900_ai_ci NOT NULL
  ASSIGN_GTIDS_TO_ANONYMOUS_TRANSACTIONS_TYPE enum('OFF','LOCAL','UUID') COLLATE utf8mb4_0900_ai_ci NOT NULL
  ASSIGN_GTIDS_TO_ANONYMOUS_TRANSACTIONS_VALUE text COLLATE utf8mb3_bin
replication_applier_filters
  CHANNEL_NAME char(64) COLLATE utf8mb4_0900_ai_ci NOT NULL
  FILTER_NAME char(64) COLLATE utf8mb4_0900_ai_ci NOT NULL
  FILTER_RULE longtext COLLATE utf8mb4_0900_ai_ci NOT NULL
  CONFIGURED_BY enum('STARTUP_OPTIONS','CHANGE_REPLICATION_FILTER','STARTUP_OPTIONS_FOR_CHANNEL','CHANGE_REPLICATION_FILTER_FOR_CHANNEL') COLLATE utf8mb4_0900_ai_ci NOT NULL
  ACTIVE_SINCE timestamp(6) NOT NULL
  COUNTER bigint unsigned NOT NULL
replication_applier_global_filters
  FILTER_NAME char(64) COLLATE utf8mb4_0900_ai_ci NOT NULL
  FILTER_RULE longtext COLLATE utf8mb4_0900_ai_ci NOT NULL
  CONFIGURED_BY enum('STARTUP_OPTIONS','CHANGE_REPLICATION_FILTER') COLLATE utf8mb4_0900_ai_ci NOT NULL
  ACTIVE_SINCE timestamp(6) NOT NULL
replication_applier_status
  CHANNEL_NAME char(64) COLLATE utf8mb4_0900_ai_ci NOT NULL
  SERVICE_STATE enum('ON','OFF') COLLATE utf8mb4_0900_ai_ci NOT NULL
  REMAINING_DELAY int unsigned
  COUNT_TRANSACTIONS_RETRIES bigint unsigned NOT NULL
replication_applier_status_by_coordinator
  CHANNEL_NAME char(64) COLLATE utf8mb4_0900_ai_ci NOT NULL
  THREAD_ID bigint unsigned
  SERVICE_STATE enum('ON','OFF') COLLATE utf8mb4_0900_ai_ci NOT NULL
  LAST_ERROR_NUMBER int NOT NULL
  LAST_ERROR_MESSAGE varchar(1024) COLLATE utf8mb4_0900_ai_ci NOT NULL
  LAST_ERROR_TIMESTAMP timestamp(6) NOT NULL
  ${transactionColumns('LAST_PROCESSED_TRANSACTION', ['START_BUFFER', 'END_BUFFER'])}
  ${transactionColumns('PROCESSING_TRANSACTION', ['START_BUFFER'])}
replication_applier_status_by_worker
  CHANNEL_NAME char(64) COLLATE utf8mb4_0900_ai_ci NOT NULL
  WORKER_ID bigint unsigned NOT NULL
  THREAD_ID bigint unsigned
  SERVICE_STATE enum('ON','OFF') COLLATE utf8mb4_0900_ai_ci NOT NULL
  LAST_ERROR_NUMBER int NOT NULL
  LAST_ERROR_MESSAGE varchar(1024) COLLATE utf8mb4_0900_ai_ci NOT NULL
  LAST_ERROR_TIMESTAMP timestamp(6) NOT NULL
  ${transactionColumns('LAST_APPLIED_TRANSACTION', ['START_APPLY', 'END_APPLY'])}
  ${transactionColumns('APPLYING_TRANSACTION', ['START_APPLY'])}
  LAST_APPLIED_TRANSACTION_RETRIES_COUNT bigint unsigned NOT NULL
  LAST_APPLIED_TRANSACTION_LAST_TRANSIENT_ERROR_NUMBER int NOT NULL
  LAST_APPLIED_TRANSACTION_LAST_TRANSIENT_ERROR_MESSAGE varchar(1024) COLLATE utf8mb4_0900_ai_ci
  LAST_APPLIED_TRANSACTION_LAST_TRANSIENT_ERROR_TIMESTAMP timestamp(6) NOT NULL
  APPLYING_TRANSACTION_RETRIES_COUNT bigint unsigned NOT NULL
  APPLYING_TRANSACTION_LAST_TRANSIENT_ERROR_NUMBER int NOT NULL
  APPLYING_TRANSACTION_LAST_TRANSIENT_ERROR_MESSAGE varchar(1024) COLLATE utf8mb4_0900_ai_ci
  APPLYING_TRANSACTION_LAST_TRANSIENT_ERROR_TIMESTAMP timestamp(6) NOT NULL
replication_asynchronous_connection_failover
  CHANNEL_NAME char(64) NOT NULL
  HOST char(255) COLLATE ascii_general_ci NOT NULL
  PORT int NOT NULL
  NETWORK_NAMESPACE char(64) COLLATE utf8mb4_0900_ai_ci
  WEIGHT int unsigned NOT NULL
  MANAGED_NAME char(64) NOT NULL
replication_asynchronous_connection_failover_managed
  CHANNEL_NAME char(64) NOT NULL
  MANAGED_NAME char(64) NOT NULL
  MANAGED_TYPE char(64) NOT NULL
  CONFIGURATION json
replication_connection_configuration
  CHANNEL_NAME char(64) COLLATE utf8mb4_0900_ai_ci NOT NULL
  HOST char(255) COLLATE ascii_general_ci NOT NULL
  PORT int NOT NULL
  USER char(32) COLLATE utf8mb4_bin NOT NULL
  NETWORK_INTERFACE char(60) COLLATE utf8mb4_bin NOT NULL
  AUTO_POSITION enum('1','0') COLLATE utf8mb4_0900_ai_ci NOT NULL
  SSL_ALLOWED enum('YES','NO','IGNORED') COLLATE utf8mb4_0900_ai_ci NOT NULL
  SSL_CA_FILE varchar(512) COLLATE utf8mb4_0900_ai_ci NOT NULL
  SSL_CA_PATH varchar(512) COLLATE utf8mb4_0900_ai_ci NOT NULL
  SSL_CERTIFICATE varchar(512) COLLATE utf8mb4_0900_ai_ci NOT NULL
  SSL_CIPHER varchar(512) COLLATE utf8mb4_0900_ai_ci NOT NULL
  SSL_KEY varchar(512) COLLATE utf8mb4_0900_ai_ci NOT NULL
  SSL_VERIFY_SERVER_CERTIFICATE enum('YES','NO') COLLATE utf8mb4_0900_ai_ci NOT NULL
  SSL_CRL_FILE varchar(255) COLLATE utf8mb4_0900_ai_ci NOT NULL
  SSL_CRL_PATH varchar(255) COLLATE utf8mb4_0900_ai_ci NOT NULL
  CONNECTION_RETRY_INTERVAL int NOT NULL
  CONNECTION_RETRY_COUNT bigint unsigned NOT NULL
  HEARTBEAT_INTERVAL double(10,3) NOT NULL
  TLS_VERSION varchar(255) COLLATE utf8mb4_0900_ai_ci NOT NULL
  PUBLIC_KEY_PATH varchar(512) COLLATE utf8mb4_0900_ai_ci NOT NULL
  GET_PUBLIC_KEY enum('YES','NO') COLLATE utf8mb4_0900_ai_ci NOT NULL
  NETWORK_NAMESPACE varchar(64) COLLATE utf8mb4_0900_ai_ci NOT NULL
  COMPRESSION_ALGORITHM char(64) COLLATE utf8mb4_bin NOT NULL
  ZSTD_COMPRESSION_LEVEL int NOT NULL
  TLS_CIPHERSUITES text COLLATE utf8mb3_bin
  SOURCE_CONNECTION_AUTO_FAILOVER enum('1','0') COLLATE utf8mb4_0900_ai_ci NOT NULL
  GTID_ONLY enum('1','0') COLLATE utf8mb4_0900_ai_ci NOT NULL
replication_connection_status
  CHANNEL_NAME char(64) COLLATE utf8mb4_0900_ai_ci NOT NULL
  GROUP_NAME char(36) COLLATE utf8mb4_bin NOT NULL
  SOURCE_UUID char(36) COLLATE utf8mb4_bin NOT NULL
  THREAD_ID bigint unsigned
  SERVICE_STATE enum('ON','OFF','CONNECTING') COLLATE utf8mb4_0900_ai_ci NOT NULL
  COUNT_RECEIVED_HEARTBEATS bigint unsigned NOT NULL
  LAST_HEARTBEAT_TIMESTAMP timestamp(6) NOT NULL
  RECEIVED_TRANSACTION_SET longtext COLLATE utf8mb4_0900_ai_ci NOT NULL
  LAST_ERROR_NUMBER int NOT NULL
  LAST_ERROR_MESSAGE varchar(1024) COLLATE utf8mb4_0900_ai_ci NOT NULL
  LAST_ERROR_TIMESTAMP timestamp(6) NOT NULL
  ${transactionColumns('LAST_QUEUED_TRANSACTION', ['START_QUEUE', 'END_QUEUE'])}
  ${transactionColumns('QUEUEING_TRANSACTION', ['START_QUEUE'])}
replication_group_member_stats
  CHANNEL_NAME char(64) COLLATE utf8mb4_0900_ai_ci NOT NULL
  VIEW_ID char(60) COLLATE utf8mb4_bin NOT NULL
  MEMBER_ID char(36) COLLATE utf8mb4_bin NOT NULL
  COUNT_TRANSACTIONS_IN_QUEUE bigint unsigned NOT NULL
  COUNT_TRANSACTIONS_CHECKED bigint unsigned NOT NULL
  COUNT_CONFLICTS_DETECTED bigint unsigned NOT NULL
  COUNT_TRANSACTIONS_ROWS_VALIDATING bigint unsigned NOT NULL
  TRANSACTIONS_COMMITTED_ALL_MEMBERS longtext COLLATE utf8mb4_0900_ai_ci NOT NULL
  LAST_CONFLICT_FREE_TRANSACTION text COLLATE utf8mb4_0900_ai_ci NOT NULL
  COUNT_TRANSACTIONS_REMOTE_IN_APPLIER_QUEUE bigint unsigned NOT NULL
  COUNT_TRANSACTIONS_REMOTE_APPLIED bigint unsigned NOT NULL
  COUNT_TRANSACTIONS_LOCAL_PROPOSED bigint unsigned NOT NULL
  COUNT_TRANSACTIONS_LOCAL_ROLLBACK bigint unsigned NOT NULL
replication_group_members
  CHANNEL_NAME char(64) COLLATE utf8mb4_0900_ai_ci NOT NULL
  MEMBER_ID char(36) COLLATE utf8mb4_bin NOT NULL
  MEMBER_HOST char(255) COLLATE ascii_general_ci NOT NULL
  MEMBER_PORT int
  MEMBER_STATE char(64) COLLATE utf8mb4_bin NOT NULL
  MEMBER_ROLE char(64) COLLATE utf8mb4_bin NOT NULL
  MEMBER_VERSION char(64) COLLATE utf8mb4_bin NOT NULL
  MEMBER_COMMUNICATION_STACK char(64) COLLATE utf8mb4_bin NOT NULL
rwlock_instances
  NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  OBJECT_INSTANCE_BEGIN bigint unsigned NOT NULL
  WRITE_LOCKED_BY_THREAD_ID bigint unsigned
  READ_LOCKED_BY_COUNT int unsigned NOT NULL
session_account_connect_attrs
  PROCESSLIST_ID bigint unsigned NOT NULL
  ATTR_NAME varchar(32) COLLATE utf8mb4_bin NOT NULL
  ATTR_VALUE varchar(1024) COLLATE utf8mb4_bin
  ORDINAL_POSITION int
session_connect_attrs
  PROCESSLIST_ID bigint unsigned NOT NULL
  ATTR_NAME varchar(32) COLLATE utf8mb4_bin NOT NULL
  ATTR_VALUE varchar(1024) COLLATE utf8mb4_bin
  ORDINAL_POSITION int
session_status
  ${VARIABLE_COLUMNS}
session_variables
  ${VARIABLE_COLUMNS}
setup_actors
  HOST char(255) COLLATE ascii_general_ci NOT NULL
  USER char(32) COLLATE utf8mb4_bin NOT NULL
  ROLE char(32) COLLATE utf8mb4_bin NOT NULL
  ENABLED enum('YES','NO') COLLATE utf8mb4_0900_ai_ci NOT NULL
  HISTORY enum('YES','NO') COLLATE utf8mb4_0900_ai_ci NOT NULL
setup_consumers
  NAME varchar(64) COLLATE utf8mb4_0900_ai_ci NOT NULL
  ENABLED enum('YES','NO') COLLATE utf8mb4_0900_ai_ci NOT NULL
setup_instruments
  NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  ENABLED enum('YES','NO') COLLATE utf8mb4_0900_ai_ci NOT NULL
  TIMED enum('YES','NO') COLLATE utf8mb4_0900_ai_ci
  PROPERTIES set('singleton','progress','user','global_statistics','mutable','controlled_by_default') COLLATE utf8mb4_0900_ai_ci NOT NULL
  FLAGS set('controlled') COLLATE utf8mb4_0900_ai_ci
  VOLATILITY int NOT NULL
  DOCUMENTATION longtext COLLATE utf8mb4_0900_ai_ci
setup_objects
  OBJECT_TYPE enum('EVENT','FUNCTION','PROCEDURE','TABLE','TRIGGER') COLLATE utf8mb4_0900_ai_ci NOT NULL
  OBJECT_SCHEMA varchar(64) COLLATE utf8mb4_0900_ai_ci
  OBJECT_NAME varchar(64) COLLATE utf8mb4_0900_ai_ci NOT NULL
  ENABLED enum('YES','NO') COLLATE utf8mb4_0900_ai_ci NOT NULL
  TIMED enum('YES','NO') COLLATE utf8mb4_0900_ai_ci NOT NULL
setup_threads
  NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  ENABLED enum('YES','NO') COLLATE utf8mb4_0900_ai_ci NOT NULL
  HISTORY enum('YES','NO') COLLATE utf8mb4_0900_ai_ci NOT NULL
  PROPERTIES set('singleton','user') COLLATE utf8mb4_0900_ai_ci NOT NULL
  VOLATILITY int NOT NULL
  DOCUMENTATION longtext COLLATE utf8mb4_0900_ai_ci
socket_instances
  EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  OBJECT_INSTANCE_BEGIN bigint unsigned NOT NULL
  THREAD_ID bigint unsigned
  SOCKET_ID int NOT NULL
  IP varchar(64) COLLATE utf8mb4_0900_ai_ci NOT NULL
  PORT int NOT NULL
  STATE enum('IDLE','ACTIVE') COLLATE utf8mb4_0900_ai_ci NOT NULL
socket_summary_by_event_name
  EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  ${SOCKET_IO_TOTALS}
socket_summary_by_instance
  EVENT_NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  OBJECT_INSTANCE_BEGIN bigint unsigned NOT NULL
  ${SOCKET_IO_TOTALS}
status_by_account
  USER char(32) COLLATE utf8mb4_bin
  HOST char(255) COLLATE ascii_general_ci
  ${VARIABLE_COLUMNS}
status_by_host
  HOST char(255) COLLATE ascii_general_ci
  ${VARIABLE_COLUMNS}
status_by_thread
  THREAD_ID bigint unsigned NOT NULL
  ${VARIABLE_COLUMNS}
status_by_user
  USER char(32) COLLATE utf8mb4_bin
  ${VARIABLE_COLUMNS}
table_handles
  OBJECT_TYPE varchar(64) COLLATE utf8mb4_0900_ai_ci NOT NULL
  OBJECT_SCHEMA varchar(64) COLLATE utf8mb4_0900_ai_ci NOT NULL
  OBJECT_NAME varchar(64) COLLATE utf8mb4_0900_ai_ci NOT NULL
  OBJECT_INSTANCE_BEGIN bigint unsigned NOT NULL
  OWNER_THREAD_ID bigint unsigned
  OWNER_EVENT_ID bigint unsigned
  INTERNAL_LOCK varchar(64) COLLATE utf8mb4_0900_ai_ci
  EXTERNAL_LOCK varchar(64) COLLATE utf8mb4_0900_ai_ci
table_io_waits_summary_by_index_usage
  ${OBJECT_NAME_COLUMNS}
  INDEX_NAME varchar(64) COLLATE utf8mb4_0900_ai_ci
  ${WAIT_TIMER_COLUMNS}
  ${TABLE_IO_TIMERS}
table_io_waits_summary_by_table
  ${OBJECT_NAME_COLUMNS}
  ${WAIT_TIMER_COLUMNS}
  ${TABLE_IO_TIMERS}
table_lock_waits_summary_by_table
  ${OBJECT_NAME_COLUMNS}
  ${WAIT_TIMER_COLUMNS}
  ${timerColumns('READ')}
  ${timerColumns('WRITE')}
  ${timerColumns('READ_NORMAL')}
  ${timerColumns('READ_WITH_SHARED_LOCKS')}
  ${timerColumns('READ_HIGH_PRIORITY')}
  ${timerColumns('READ_NO_INSERT')}
  ${timerColumns('READ_EXTERNAL')}
  ${timerColumns('WRITE_ALLOW_WRITE')}
  ${timerColumns('WRITE_CONCURRENT_INSERT')}
  ${timerColumns('WRITE_LOW_PRIORITY')}
  ${timerColumns('WRITE_NORMAL')}
  ${timerColumns('WRITE_EXTERNAL')}
threads
  THREAD_ID bigint unsigned NOT NULL
  NAME varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  TYPE varchar(10) COLLATE utf8mb4_0900_ai_ci NOT NULL
  PROCESSLIST_ID bigint unsigned
  PROCESSLIST_USER varchar(32) COLLATE utf8mb4_0900_ai_ci
  PROCESSLIST_HOST varchar(255) COLLATE ascii_general_ci
  PROCESSLIST_DB varchar(64) COLLATE utf8mb4_0900_ai_ci
  PROCESSLIST_COMMAND varchar(16) COLLATE utf8mb4_0900_ai_ci
  PROCESSLIST_TIME bigint
  PROCESSLIST_STATE varchar(64) COLLATE utf8mb4_0900_ai_ci
  PROCESSLIST_INFO longtext COLLATE utf8mb4_0900_ai_ci
  PARENT_THREAD_ID bigint unsigned
  ROLE varchar(64) COLLATE utf8mb4_0900_ai_ci
  INSTRUMENTED enum('YES','NO') COLLATE utf8mb4_0900_ai_ci NOT NULL
  HISTORY enum('YES','NO') COLLATE utf8mb4_0900_ai_ci NOT NULL
  CONNECTION_TYPE varchar(16) COLLATE utf8mb4_0900_ai_ci
  THREAD_OS_ID bigint unsigned
  RESOURCE_GROUP varchar(64) COLLATE utf8mb4_0900_ai_ci
  EXECUTION_ENGINE enum('PRIMARY','SECONDARY') COLLATE utf8mb4_0900_ai_ci
  CONTROLLED_MEMORY bigint unsigned NOT NULL
  MAX_CONTROLLED_MEMORY bigint unsigned NOT NULL
  TOTAL_MEMORY bigint unsigned NOT NULL
  MAX_TOTAL_MEMORY bigint unsigned NOT NULL
  TELEMETRY_ACTIVE enum('YES','NO') COLLATE utf8mb4_0900_ai_ci NOT NULL
tls_channel_status
  CHANNEL varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  PROPERTY varchar(128) COLLATE utf8mb4_0900_ai_ci NOT NULL
  VALUE varchar(2048) COLLATE utf8mb4_0900_ai_ci NOT NULL
user_defined_functions
  UDF_NAME varchar(64) COLLATE utf8mb4_0900_ai_ci NOT NULL
  UDF_RETURN_TYPE varchar(20) COLLATE utf8mb4_0900_ai_ci NOT NULL
  UDF_TYPE varchar(20) COLLATE utf8mb4_0900_ai_ci NOT NULL
  UDF_LIBRARY varchar(1024) COLLATE utf8mb4_0900_ai_ci
  UDF_USAGE_COUNT bigint
user_variables_by_thread
  THREAD_ID bigint unsigned NOT NULL
  VARIABLE_NAME varchar(64) COLLATE utf8mb4_0900_ai_ci NOT NULL
  VARIABLE_VALUE longblob
users
  USER char(32) COLLATE utf8mb4_bin
  ${CONNECTION_TOTALS}
variables_by_thread
  THREAD_ID bigint unsigned NOT NULL
  ${VARIABLE_COLUMNS}
variables_info
  VARIABLE_NAME varchar(64) COLLATE utf8mb4_0900_ai_ci NOT NULL
  VARIABLE_SOURCE enum('COMPILED','GLOBAL','SERVER','EXPLICIT','EXTRA','USER','LOGIN','COMMAND_LINE','PERSISTED','DYNAMIC') COLLATE utf8mb4_0900_ai_ci
  VARIABLE_PATH varchar(1024) COLLATE utf8mb4_0900_ai_ci
  MIN_VALUE varchar(64) COLLATE utf8mb4_0900_ai_ci
  MAX_VALUE varchar(64) COLLATE utf8mb4_0900_ai_ci
  SET_TIME timestamp(6)
  SET_USER char(32) COLLATE utf8mb4_bin
  SET_HOST char(255) COLLATE ascii_general_ci
`;
