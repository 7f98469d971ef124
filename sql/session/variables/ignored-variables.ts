/**
 * The system variables that Shoal accepts but ignores. For those that affect security, durability, isolation or
 * results, setting a value that differs from Shoal's actual behavior raises a warning or an error. The others tune
 * parts of MySQL that Shoal does not have. docs/reference/compatibility.md lists both kinds.
 */

import { type Datum, type SqlError, sqlErrors } from '../../../engine/index.ts';
import type { IgnoredFeature } from '../../statement/compatibility.ts';
import { type VariableDefinition, variableText } from './variable-definition.ts';

interface IgnoredVariables {
  readonly names: readonly string[];
  /** What Shoal does whatever the value is. */
  readonly instead: string;
  /** Whether `value` describes what Shoal does. By default only the variable's own default does. */
  holds?(value: Datum, definition: VariableDefinition): boolean;
  /** The error of MySQL 8.0, where it refuses such a value too. */
  refusal?(): SqlError;
}

/** For limits that Shoal does not enforce, only a lowered value is reported. */
function isAtLeastDefault(value: Datum, definition: VariableDefinition): boolean {
  return Number(value) >= Number(definition.default);
}

const UNENCRYPTED = 'data and logs are stored unencrypted';

const IGNORED: readonly IgnoredVariables[] = [
  { names: ['binlog_encryption'], instead: UNENCRYPTED, refusal: () => sqlErrors.binlogEncryptionKeyMissing() },
  {
    names: [
      'default_table_encryption',
      'table_encryption_privilege_check',
      'innodb_redo_log_encrypt',
      'innodb_undo_log_encrypt',
    ],
    instead: UNENCRYPTED,
  },
  {
    names: ['ssl_ca', 'ssl_capath', 'ssl_cert', 'ssl_cipher', 'ssl_crl', 'ssl_crlpath', 'ssl_key', 'tls_ciphersuites'],
    instead: 'the certificate is read from the data directory, and the ciphers are fixed',
  },
  {
    names: [
      'admin_ssl_ca',
      'admin_ssl_capath',
      'admin_ssl_cert',
      'admin_ssl_cipher',
      'admin_ssl_crl',
      'admin_ssl_crlpath',
      'admin_ssl_key',
      'admin_tls_ciphersuites',
      'admin_tls_version',
    ],
    instead: 'there is no administrative port',
  },
  { names: ['authentication_policy'], instead: 'an account has exactly one authentication factor' },
  {
    names: [
      'caching_sha2_password_digest_rounds',
      'caching_sha2_password_enforce_storage_format',
      'caching_sha2_password_storage_format',
    ],
    instead: 'passwords are hashed in the default way',
  },
  {
    names: [
      'check_proxy_users',
      'caching_sha2_password_proxy_users',
      'mysql_native_password_proxy_users',
      'sha256_password_proxy_users',
    ],
    instead: 'there are no proxy users',
  },
  { names: ['partial_revokes'], instead: 'a global privilege cannot be revoked for one database' },
  { names: ['require_row_format'], instead: 'all statements are allowed' },
  {
    names: [
      'connection_memory_limit',
      'global_connection_memory_limit',
      'max_binlog_cache_size',
      'max_binlog_stmt_cache_size',
      'max_connect_errors',
      'max_join_size',
      'max_points_in_geometry',
      'max_prepared_stmt_count',
    ],
    instead: 'this limit is not enforced',
    holds: isAtLeastDefault,
  },
  { names: ['expire_logs_days'], instead: 'binlog_expire_logs_seconds decides when log files expire' },
  { names: ['log_bin_use_v1_row_events'], instead: 'row events have version 2' },
  { names: ['select_into_disk_sync'], instead: 'files of INTO OUTFILE are not synced while they are written' },
  { names: ['slave_type_conversions'], instead: 'replica_type_conversions applies' },
  {
    names: ['slave_max_allowed_packet', 'slave_net_timeout', 'slave_transaction_retries'],
    instead: 'the variable whose name starts with replica_ applies',
  },
  { names: ['init_replica', 'init_slave'], instead: 'nothing runs when a replication channel starts' },
  {
    names: ['transaction_isolation'],
    instead: 'READ UNCOMMITTED runs as READ COMMITTED',
    holds: (value) => value !== 'READ-UNCOMMITTED',
  },
  {
    names: ['session_track_gtids', 'session_track_transaction_info'],
    instead: 'this state is not reported to clients',
  },
  { names: ['show_gipk_in_create_table_and_information_schema'], instead: 'generated primary keys are always shown' },
  { names: ['sql_auto_is_null'], instead: 'IS NULL does not find the last inserted row' },
  { names: ['updatable_views_with_limit'], instead: 'views can be updated with LIMIT' },
  { names: ['enable_cascade_triggers'], instead: 'foreign key actions fire no triggers' },
  {
    names: ['restrict_fk_on_non_standard_key'],
    instead: 'a foreign key may refer to any index',
    holds: (value) => value === 0,
  },
  {
    names: ['ft_boolean_syntax', 'innodb_ft_server_stopword_table', 'innodb_ft_user_stopword_table'],
    instead: 'full-text search uses the default operators and stopwords',
  },
  { names: ['rand_seed1', 'rand_seed2'], instead: 'only the argument of RAND() seeds it' },
  { names: ['lc_messages'], instead: 'messages are in English' },
  { names: ['character_set_filesystem'], instead: 'file names are not converted' },
  { names: ['show_create_table_verbosity'], instead: 'ROW_FORMAT is shown only where it was given' },
];

const IGNORED_BY_NAME: ReadonlyMap<string, IgnoredVariables> = new Map(
  IGNORED.flatMap((group) => group.names.map((name) => [name, group] as const)),
);

export const VARIABLES_REPORTED_AS_IGNORED: readonly string[] = [...IGNORED_BY_NAME.keys()];

/** Returns what to report when the variable gets `value`, or undefined if Shoal behaves accordingly. */
export function ignoredSetting(definition: VariableDefinition, value: Datum): IgnoredFeature | undefined {
  const { name } = definition;
  if (name === 'sql_mode' && String(value).includes('PAD_CHAR_TO_FULL_LENGTH'))
    return { what: 'PAD_CHAR_TO_FULL_LENGTH', instead: 'CHAR values are returned without trailing spaces' };
  const group = IGNORED_BY_NAME.get(name);
  if (group === undefined) return undefined;
  const holds = group.holds?.(value, definition) ?? (value ?? '') === definition.default;
  if (holds) return undefined;
  // Omit string values, which may be statements that contain a password.
  const what = definition.type === 'str' ? name : `${name} = ${variableText(definition, value)}`;
  return { what, instead: group.instead, refusal: group.refusal?.() };
}

/** Names of harmless tuning knobs. `*` stands for any text. A variable that Shoal uses or reports may match too. */
export const SAFELY_IGNORED_VARIABLES: readonly string[] = `
  innodb_adaptive_* innodb_api_* innodb_autoextend_increment innodb_buffer_pool_* innodb_change_buffer* innodb_checksum_algorithm
  innodb_cmp_per_index_enabled innodb_commit_concurrency innodb_compression_* innodb_concurrency_tickets innodb_ddl_*
  innodb_deadlock_detect innodb_default_row_format innodb_disable_sort_file_cache innodb_extend_and_initialize innodb_fast_shutdown
  innodb_file_per_table innodb_fill_factor innodb_ft_aux_table innodb_ft_enable_diag_print innodb_ft_num_word_optimize
  innodb_ft_result_cache_limit innodb_idle_flush_pct innodb_io_capacity* innodb_log_* innodb_lru_scan_depth innodb_max_*
  innodb_old_blocks_* innodb_online_alter_log_max_size innodb_optimize_fulltext_only innodb_parallel_read_threads innodb_purge_*
  innodb_random_read_ahead innodb_read_ahead_threshold innodb_redo_log_archive_dirs innodb_redo_log_capacity
  innodb_replication_delay innodb_rollback_segments innodb_segment_reserve_factor innodb_spin_wait_* innodb_stats_*
  innodb_strict_mode innodb_sync_spin_loops innodb_table_locks innodb_thread_sleep_delay innodb_tmpdir innodb_undo_log_truncate
  innodb_undo_tablespaces

  innodb_flush* innodb_doublewrite innodb_fsync_threshold innodb_use_fdatasync sync_* flush flush_time select_into_disk_sync_delay

  default_storage_engine default_tmp_storage_engine internal_tmp_mem_storage_engine myisam_* key_buffer_size key_cache_*
  concurrent_insert delay_key_write delayed_* max_delayed_threads max_insert_delayed_threads low_priority_updates
  max_write_lock_count keep_files_on_create external_table_* *secondary_engine*

  *_buffer_size *_alloc_block_size *_prealloc_size *_definition_cache binlog_cache_size binlog_stmt_cache_size host_cache_size
  thread_cache_size table_open_cache* stored_program_cache temptable_max_mmap big_tables sql_buffer_result net_buffer_length
  net_retry_count connection_memory_chunk_size *connection_memory_status_limit global_connection_memory_tracking
  histogram_generation_max_mem_size information_schema_stats_expiry protocol_compression_algorithms ssl_session_cache_*
  transaction_allow_batching

  optimizer_* eq_range_index_dive_limit range_optimizer_max_mem_size max_seeks_for_key max_length_for_sort_data max_sort_length
  sql_big_selects windowing_use_high_precision old_alter_table avoid_temporal_upgrade new unique_checks

  binlog_direct_non_transactional_updates binlog_error_action binlog_group_commit_* binlog_max_flush_queue_time
  binlog_order_commits binlog_transaction_compression_level_zstd binlog_transaction_dependency_* transaction_write_set_extraction
  gtid_executed_compression_period gtid_owned server_id_bits master_* source_verify_checksum immediate_server_version
  original_commit_timestamp original_server_version pseudo_*

  replica_* slave_* relay_log_* max_relay_log_size rpl_*

  innodb_monitor_* innodb_print_* innodb_status_output* log_error_* log_raw log_slow_extra log_slow_replica_statements
  log_slow_slave_statements log_statements_unsafe_for_binlog log_timestamps performance_schema_* profiling* slow_launch_time
  end_markers_in_json explain_json_format_version print_identified_with_as_hex
  show_old_temporals sql_warnings terminology_use_previous
`
  .trim()
  .split(/\s+/);

const SAFELY_IGNORED_PATTERN = new RegExp(`^(?:${SAFELY_IGNORED_VARIABLES.join('|').replaceAll('*', '.*')})$`);

export function isSafelyIgnoredVariable(name: string): boolean {
  return SAFELY_IGNORED_PATTERN.test(name) && !IGNORED_BY_NAME.has(name);
}
