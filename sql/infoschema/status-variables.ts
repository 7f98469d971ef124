/**
 * The variables of SHOW STATUS. Some report this server's counters and state. The others exist only because MySQL tools
 * expect them, and are always 0 or empty.
 */

import { LISTED_COMMAND_COUNTERS } from '../session/monitoring/command-counters.ts';
import { isoMicros } from '../session/monitoring/logs/logged-session.ts';
import { type StatusTotals, statusTotals } from '../session/monitoring/thread-totals.ts';
import {
  type CounterName,
  SERVER_COUNTERS,
  SESSION_COUNTERS,
  type StatusCounters,
} from '../statement/status-counters.ts';
import { applyFilters } from './name-index.ts';
import type { VirtualContext, VirtualRow } from './virtual-rows.ts';

const PLACEHOLDER_NAMES: readonly string[] = (
  'Acl_cache_items_count Binlog_cache_disk_use Binlog_cache_use Binlog_stmt_cache_disk_use Binlog_stmt_cache_use ' +
  'Caching_sha2_password_rsa_public_key Connection_errors_accept Connection_errors_internal ' +
  'Connection_errors_peer_address Connection_errors_select Connection_errors_tcpwrap ' +
  'Count_hit_query_past_connection_memory_status_limit Count_hit_query_past_global_connection_memory_status_limit ' +
  'Count_hit_tmp_table_size Current_tls_ca Current_tls_capath Current_tls_cert Current_tls_cipher ' +
  'Current_tls_ciphersuites Current_tls_crl Current_tls_crlpath Current_tls_key Current_tls_version ' +
  'Delayed_errors Delayed_insert_threads Delayed_writes Deprecated_use_fk_on_non_standard_key_count ' +
  'Deprecated_use_fk_on_non_standard_key_last_timestamp Deprecated_use_i_s_processlist_count ' +
  'Deprecated_use_i_s_processlist_last_timestamp Error_log_buffered_bytes Error_log_buffered_events ' +
  'Error_log_expired_events Error_log_latest_write Handler_discover Handler_external_lock Handler_mrr_init ' +
  'Handler_read_first Handler_read_last Handler_read_prev Handler_read_rnd Innodb_buffer_pool_pages_data ' +
  'Innodb_buffer_pool_pages_dirty Innodb_buffer_pool_pages_free Innodb_buffer_pool_pages_total ' +
  'Innodb_buffer_pool_read_requests Innodb_buffer_pool_reads Innodb_data_reads Innodb_data_writes ' +
  'Key_blocks_not_flushed Key_blocks_unused Key_blocks_used Key_read_requests Key_reads Key_write_requests ' +
  'Key_writes Locked_connects Max_execution_time_set_failed Not_flushed_delayed_rows ' +
  'Ongoing_anonymous_transaction_count Open_files Open_streams Open_table_definitions Open_tables Opened_files ' +
  'Opened_table_definitions Opened_tables Replica_open_temp_tables Rsa_public_key ' +
  'Secondary_engine_execution_count Select_full_range_join Select_range_check Slave_open_temp_tables ' +
  'Slow_launch_threads Sort_range Ssl_accept_renegotiates Ssl_callback_cache_hits Ssl_cipher_list ' +
  'Ssl_client_connects Ssl_connect_renegotiates Ssl_ctx_verify_depth Ssl_ctx_verify_mode Ssl_default_timeout ' +
  'Ssl_finished_connects Ssl_server_not_after Ssl_server_not_before Ssl_session_cache_hits ' +
  'Ssl_session_cache_misses Ssl_session_cache_mode Ssl_session_cache_overflows Ssl_session_cache_size ' +
  'Ssl_session_cache_timeout Ssl_session_cache_timeouts Ssl_sessions_reused Ssl_used_session_cache_entries ' +
  'Ssl_verify_depth Ssl_verify_mode Table_locks_immediate Table_locks_waited Table_open_cache_hits ' +
  'Table_open_cache_misses Table_open_cache_overflows Table_open_cache_triggers_hits ' +
  'Table_open_cache_triggers_misses Table_open_cache_triggers_overflows Tc_log_max_pages_used Tc_log_page_size ' +
  'Tc_log_page_waits TempTable_count_hit_max_ram Threads_cached Threads_created Tls_library_version'
).split(' ');

const BINLOG_SNAPSHOT_NAMES = ['Binlog_snapshot_file', 'Binlog_snapshot_gtid_executed', 'Binlog_snapshot_position'];

/** The placeholder variables whose value is text; every other one is a number. */
const STRING_VALUED_VARIABLES: ReadonlySet<string> = new Set([
  'Caching_sha2_password_rsa_public_key',
  'Current_tls_ca',
  'Current_tls_capath',
  'Current_tls_cert',
  'Current_tls_cipher',
  'Current_tls_ciphersuites',
  'Current_tls_crl',
  'Current_tls_crlpath',
  'Current_tls_key',
  'Rsa_public_key',
  'Ssl_cipher_list',
  'Ssl_server_not_after',
  'Ssl_server_not_before',
  'Ssl_session_cache_mode',
  'Tls_library_version',
]);

/**
 * Returns the binlog position in Percona Server's status variables. Inside a transaction, it is the position of the
 * snapshot, so a dump needs no lock. Otherwise, it is the end of the binlog.
 */
async function binlogSnapshotVariables({
  server,
  statement,
}: VirtualContext): Promise<Readonly<Record<string, string | number>>> {
  const { binlog, processes } = server;
  if (binlog === undefined) return {};
  const viewTs = processes.find(statement.evaluation.session.connectionId())?.transaction.viewTs;
  const { file, position, executed } = viewTs === undefined ? binlog.written : await binlog.status(viewTs);
  return {
    Binlog_snapshot_file: file,
    Binlog_snapshot_gtid_executed: executed.toString(),
    Binlog_snapshot_position: position,
  };
}

type StatusValues = Readonly<Record<string, string | number>>;

function valuesOf(counters: StatusCounters, names: readonly CounterName[]): StatusValues {
  return Object.fromEntries(names.map((name) => [name, counters.get(name)]));
}

function rowLockValues({
  counters,
  rowLockWaits,
  longestRowLockWaitMs,
}: StatusTotals): Readonly<Record<string, number>> {
  const ended = counters.get('Innodb_row_lock_waits');
  const totalMs = counters.get('Innodb_row_lock_time');
  return {
    Innodb_row_lock_current_waits: rowLockWaits,
    Innodb_row_lock_time: Math.round(totalMs),
    Innodb_row_lock_time_avg: Math.round(totalMs / Math.max(1, ended)),
    Innodb_row_lock_time_max: Math.round(longestRowLockWaitMs),
    Innodb_row_lock_waits: ended,
  };
}

function serverValues({ server, statement }: VirtualContext, totals: StatusTotals): StatusValues {
  const { status } = server;
  const { counters, maxUsedConnectionsAtMs: atMs } = totals;
  const localMs = atMs + statement.evaluation.timeZone.offsetSecondsAt(atMs * 1000) * 1000;
  return {
    ...valuesOf(counters, SERVER_COUNTERS),
    ...rowLockValues(totals),
    Audit_log_events_lost: server.logs.audit.droppedCount,
    Flush_commands: counters.get('Com_flush'),
    Innodb_page_size: 16_384,
    Innodb_rows_deleted: counters.get('Handler_delete'),
    Innodb_rows_inserted: counters.get('Handler_write'),
    Innodb_rows_updated: counters.get('Handler_update'),
    Max_used_connections: totals.maxUsedConnections,
    Max_used_connections_time: isoMicros(Math.floor(localMs) * 1000)
      .slice(0, 19)
      .replace('T', ' '),
    Prepared_stmt_count: totals.preparedStatements,
    Threads_connected: totals.connected,
    Threads_running: totals.running,
    Time_zone_data: server.env.host.timeZoneData ?? '',
    Uptime: status.uptimeSeconds(),
    Uptime_since_flush_status: status.secondsSinceFlush(),
  };
}

/** Returns the variables that exist for both scopes. */
function scopedValues({ server, statement }: VirtualContext, totals: StatusTotals, isSession: boolean): StatusValues {
  const process = isSession ? server.processes.find(statement.evaluation.session.connectionId()) : undefined;
  const { counters } = isSession ? statement.usage : totals;
  const commands = totals.counters.names().filter((name) => name.startsWith('Com_'));
  const tls = process?.tlsDetails();
  return {
    ...valuesOf(counters, [...SESSION_COUNTERS, ...LISTED_COMMAND_COUNTERS, ...commands]),
    Com_stmt_close: counters.get('Com_stmt_close') + counters.get('Com_dealloc_sql'),
    Compression: process?.isCompressed() === true ? 'ON' : 'OFF',
    Handler_prepare: counters.get('Com_xa_prepare'),
    Handler_savepoint: counters.get('Com_savepoint'),
    Handler_savepoint_rollback: counters.get('Com_rollback_to_savepoint'),
    Ssl_cipher: tls?.cipher ?? '',
    Ssl_version: tls?.version ?? '',
  };
}

/** Returns the status variables that pass the filters, with their values as text, in the order of their names. */
export async function statusVariables(context: VirtualContext, isSession: boolean): Promise<VirtualRow[]> {
  const totals = await statusTotals(context.server);
  const known = { ...serverValues(context, totals), ...scopedValues(context, totals, isSession) };
  const binlogNames = context.server.binlog === undefined ? [] : BINLOG_SNAPSHOT_NAMES;
  const all = [...PLACEHOLDER_NAMES, ...binlogNames, ...Object.keys(known)].sort().map((name) => ({ name }));
  const names = applyFilters(all, context.filters('VARIABLE_NAME')).map(({ name }) => name);
  if (names.some((name) => binlogNames.includes(name))) Object.assign(known, await binlogSnapshotVariables(context));
  return names.map((name) => ({
    VARIABLE_NAME: name,
    VARIABLE_VALUE: String(known[name] ?? (STRING_VALUED_VARIABLES.has(name) ? '' : 0)),
  }));
}

/** Returns the rows of information_schema.INNODB_METRICS, whose names begin with their subsystem. */
export async function innodbMetrics({ server }: VirtualContext): Promise<VirtualRow[]> {
  const totals = await statusTotals(server);
  const { counters, deadlocks, rowLockTimeouts } = totals;
  const counts = {
    dml_reads: counters.get('Innodb_rows_read'),
    dml_inserts: counters.get('Handler_write'),
    dml_deletes: counters.get('Handler_delete'),
    dml_updates: counters.get('Handler_update'),
    lock_deadlocks: deadlocks,
    lock_timeouts: rowLockTimeouts,
    ...rowLockValues(totals),
  };
  return Object.entries(counts).map(([key, count]) => {
    const name = key.replace('Innodb', 'lock');
    const subsystem = name.slice(0, name.indexOf('_'));
    return { NAME: name, SUBSYSTEM: subsystem, COUNT: count, COUNT_RESET: count, STATUS: 'enabled', TYPE: 'counter' };
  });
}
