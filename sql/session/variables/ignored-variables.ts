/**
 * The system variables that Shoal has but does not act on. Those that could change a result, an access or a retention
 * can only be set to a value that describes what Shoal does. The others tune parts of MySQL that Shoal does not have.
 * docs/reference/compatibility.md lists both kinds.
 */

import { type Datum, type SqlError, sqlErrors } from '../../../engine/index.ts';
import {
  type CompatibilityHost,
  type IgnoredFeature,
  isReplaying,
  refusalOf,
  warnOfIgnored,
} from '../../statement/compatibility.ts';
import { type VariableDefinition, variableText } from './variable-definition.ts';

interface IgnoredVariables {
  readonly names: readonly string[];
  /** What Shoal does whatever the value is. */
  readonly instead: string;
  /** Whether `value` describes what Shoal does. By default only the variable's own default does. */
  holds?(value: Datum, definition: VariableDefinition): boolean;
  /** The error of MySQL 8.0, where it refuses such a value too. */
  refusal?(): SqlError;
  /**
   * When another value only raises a warning: always, because what Shoal does satisfies it too, or in a replay, because
   * a binlog has the variable with its statements.
   */
  readonly accepted?: 'always' | 'replayed';
}

/** For limits that Shoal does not enforce, only a lowered value is refused. */
function isAtLeastDefault(value: Datum, definition: VariableDefinition): boolean {
  return Number(value) >= Number(definition.default);
}

const PAD_CHAR = 'PAD_CHAR_TO_FULL_LENGTH';
const UNENCRYPTED = 'data and logs are stored unencrypted';

const IGNORED: readonly IgnoredVariables[] = [
  { names: ['binlog_encryption'], instead: UNENCRYPTED, refusal: () => sqlErrors.binlogEncryptionKeyMissing() },
  { names: ['default_table_encryption'], instead: UNENCRYPTED, accepted: 'replayed' },
  {
    names: ['table_encryption_privilege_check', 'innodb_redo_log_encrypt', 'innodb_undo_log_encrypt'],
    instead: UNENCRYPTED,
  },
  {
    names: ['ssl_ca', 'ssl_capath', 'ssl_cert', 'ssl_cipher', 'ssl_key', 'tls_ciphersuites'],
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
  { names: ['ssl_session_cache_mode'], instead: 'TLS sessions can be resumed' },
  { names: ['ssl_session_cache_timeout'], instead: 'the lifetime of TLS sessions is fixed', holds: isAtLeastDefault },
  {
    names: ['protocol_compression_algorithms'],
    instead: 'clients choose between zlib and no compression',
    holds: (value) => /^(zlib,uncompressed|uncompressed,zlib)$/i.test(String(value)),
  },
  {
    names: ['authentication_policy'],
    instead: 'an account has exactly one authentication factor, of any method',
    holds: (value) => /^\*(:caching_sha2_password)?,{0,2}$/.test(String(value)),
  },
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
  { names: ['require_row_format'], instead: 'all statements are allowed' },
  {
    names: [
      'connection_memory_limit',
      'global_connection_memory_limit',
      'max_binlog_cache_size',
      'max_binlog_stmt_cache_size',
      'max_connect_errors',
      'max_points_in_geometry',
    ],
    instead: 'this limit is not enforced',
    holds: isAtLeastDefault,
  },
  { names: ['relay_log_purge'], instead: 'the relay log is deleted once it has been applied' },
  { names: ['replica_allow_higher_version_source'], instead: 'a source may have any version' },
  {
    names: ['default_storage_engine', 'default_tmp_storage_engine'],
    instead: 'a table without ENGINE stores its rows, and allows all changes',
    holds: (value) => !/^(blackhole|archive)$/i.test(String(value)),
  },
  { names: ['log_bin_use_v1_row_events'], instead: 'row events have version 2' },
  { names: ['select_into_disk_sync'], instead: 'files of INTO OUTFILE are not synced while they are written' },
  { names: ['init_replica', 'init_slave'], instead: 'nothing runs when a replication channel starts' },
  {
    names: ['transaction_isolation'],
    instead: 'READ UNCOMMITTED runs as READ COMMITTED',
    holds: (value) => value !== 'READ-UNCOMMITTED',
    accepted: 'always',
  },
  {
    names: ['session_track_gtids', 'session_track_transaction_info'],
    instead: 'this state is not reported to clients',
  },
  { names: ['show_gipk_in_create_table_and_information_schema'], instead: 'generated primary keys are always shown' },
  { names: ['sql_auto_is_null'], instead: 'IS NULL does not find the last inserted row', accepted: 'replayed' },
  {
    names: ['sql_mode'],
    instead: 'CHAR values are returned without trailing spaces',
    holds: (value) => !String(value).includes(PAD_CHAR),
    accepted: 'replayed',
  },
  { names: ['updatable_views_with_limit'], instead: 'views can be updated with LIMIT' },
  { names: ['enable_cascade_triggers'], instead: 'foreign key actions fire no triggers' },
  { names: ['restrict_fk_on_non_standard_key'], instead: 'a foreign key may refer to any index' },
  {
    names: ['ft_boolean_syntax', 'innodb_ft_server_stopword_table', 'innodb_ft_user_stopword_table'],
    instead: 'full-text search uses the default operators and stopwords',
  },
  { names: ['rand_seed1', 'rand_seed2'], instead: 'only the argument of RAND() seeds it' },
  { names: ['lc_messages'], instead: 'messages are in English', accepted: 'always' },
  {
    names: ['character_set_filesystem'],
    instead: 'file names are not converted',
    holds: (value) => /^(binary|utf8mb[34])$/.test(String(value)),
  },
  {
    names: ['show_create_table_verbosity'],
    instead: 'ROW_FORMAT is shown only where it was given',
    accepted: 'always',
  },
];

const IGNORED_BY_NAME: ReadonlyMap<string, IgnoredVariables> = new Map(
  IGNORED.flatMap((group) => group.names.map((name) => [name, group] as const)),
);

export const VARIABLES_REPORTED_AS_IGNORED: readonly string[] = [...IGNORED_BY_NAME.keys()];

/** Returns the variable's group, unless Shoal behaves as `value` says. */
function groupThatIgnores(definition: VariableDefinition, value: Datum): IgnoredVariables | undefined {
  const group = IGNORED_BY_NAME.get(definition.name);
  const holds = group?.holds?.(value, definition) ?? (value ?? '') === definition.default;
  return holds ? undefined : group;
}

function settingText(definition: VariableDefinition, value: Datum): string {
  const { name, type } = definition;
  if (name === 'sql_mode') return PAD_CHAR;
  // Omit string values, which may be statements that contain a password.
  return type === 'str' ? name : `${name} = ${variableText(definition, value)}`;
}

/** Refuses a value that Shoal would not honor, or warns about a harmless one. Throws 1235 and 3794. */
export function checkHonored(host: CompatibilityHost, definition: VariableDefinition, value: Datum): void {
  const group = groupThatIgnores(definition, value);
  if (group === undefined) return;
  // A program that an earlier version has stored runs in this mode, and may save and restore it.
  if (definition.name === 'sql_mode' && String(host.variable('sql_mode').value).includes(PAD_CHAR)) return;
  const { instead, accepted } = group;
  const ignored: IgnoredFeature = { what: settingText(definition, value), instead, refusal: group.refusal?.() };
  if (accepted !== 'always' && !(accepted === 'replayed' && isReplaying(host))) throw refusalOf(ignored);
  warnOfIgnored(host, ignored);
}

/** Returns what applies of a global value that an earlier version has accepted, or undefined if nothing does. */
export function honoredPart(definition: VariableDefinition, value: Datum): Datum | undefined {
  const group = groupThatIgnores(definition, value);
  if (group === undefined || group.accepted === 'always') return value;
  if (definition.name !== 'sql_mode') return undefined;
  return String(value)
    .split(',')
    .filter((mode) => mode !== PAD_CHAR)
    .join();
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

  internal_tmp_mem_storage_engine myisam_* key_buffer_size key_cache_*
  concurrent_insert delay_key_write delayed_* max_delayed_threads max_insert_delayed_threads low_priority_updates
  max_write_lock_count keep_files_on_create external_table_* *secondary_engine*

  *_buffer_size *_alloc_block_size *_prealloc_size *_definition_cache binlog_cache_size binlog_stmt_cache_size host_cache_size
  thread_cache_size table_open_cache* stored_program_cache temptable_max_mmap big_tables sql_buffer_result net_buffer_length
  net_retry_count connection_memory_chunk_size *connection_memory_status_limit global_connection_memory_tracking
  histogram_generation_max_mem_size information_schema_stats_expiry transaction_allow_batching

  optimizer_* eq_range_index_dive_limit range_optimizer_max_mem_size max_seeks_for_key max_length_for_sort_data max_sort_length
  windowing_use_high_precision old_alter_table avoid_temporal_upgrade new unique_checks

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
