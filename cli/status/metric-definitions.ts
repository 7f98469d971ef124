/**
 * Every Prometheus metric that Shoal defines, with its type, label, help text and the commands that export it.
 * `npm run docs` generates docs/reference/metrics.md from this table. Values are read when the metrics are scraped.
 */

import type { Metrics } from '../../base/index.ts';
import { SERVER_COMMANDS, type ServerCommand } from '../config.ts';

type Commands = readonly ServerCommand[];

export interface MetricDefinition<Read = never> {
  readonly type: 'gauge' | 'counter' | 'histogram';
  readonly label?: string | readonly string[];
  readonly commands: Commands;
  readonly help: string;
  readonly register: (metrics: Metrics, name: string, read: Read) => void;
}

/** The definition of a metric that this method of the registry adds. */
type PlainDefinition<M extends 'gauge' | 'gaugeSeries' | 'histogramOf'> = MetricDefinition<Parameters<Metrics[M]>[2]>;
type LabeledDefinition<M extends 'gaugesBy' | 'countersBy'> = MetricDefinition<Parameters<Metrics[M]>[3]>;

function gauge(commands: Commands, help: string): PlainDefinition<'gauge'> {
  return { type: 'gauge', commands, help, register: (metrics, name, read) => metrics.gauge(name, help, read) };
}

function gaugeBy(label: string, commands: Commands, help: string): LabeledDefinition<'gaugesBy'> {
  return { type: 'gauge', label, commands, help, register: (to, name, read) => to.gaugesBy(label, name, help, read) };
}

function gaugeSeries(label: readonly string[], commands: Commands, help: string): PlainDefinition<'gaugeSeries'> {
  return { type: 'gauge', label, commands, help, register: (to, name, read) => to.gaugeSeries(name, help, read) };
}

function labeledCounter(label: string, commands: Commands, help: string): LabeledDefinition<'countersBy'> {
  return {
    type: 'counter',
    label,
    commands,
    help,
    register: (to, name, read) => to.countersBy(label, name, help, read),
  };
}

function histogram(commands: Commands, help: string): PlainDefinition<'histogramOf'> {
  return { type: 'histogram', commands, help, register: (to, name, read) => to.histogramOf(name, help, read) };
}

const SQL_COMMANDS: Commands = ['start', 'sql'];
const STORE_COMMANDS: Commands = ['start', 'store'];
const BINLOG_COMMANDS: Commands = ['start', 'binlog'];

export const METRICS = {
  shoal_health_problems: gaugeSeries(
    ['condition', 'store'],
    ['start', 'pd'],
    'The problems of stores and regions that the PD leader sees, as in `shoal ctl health`. `store` is empty for a problem of regions.',
  ),

  shoal_sql_connections: gauge(SQL_COMMANDS, 'Open client connections.'),
  shoal_sql_connection_limit: gauge(SQL_COMMANDS, 'The maximum number of client connections.'),
  shoal_xa_prepared_transactions: gauge(SQL_COMMANDS, 'Prepared XA transactions in the cluster.'),
  shoal_xa_oldest_prepared_seconds: gauge(
    SQL_COMMANDS,
    'The age of the oldest prepared XA transaction, or 0 if there is none.',
  ),
  shoal_sql_connections_accepted: gauge(SQL_COMMANDS, 'Client connections accepted since the process started.'),
  shoal_sql_query_seconds: histogram(SQL_COMMANDS, 'Query latency, from receiving a query to sending its result.'),
  shoal_sql_plan_cache_hits: labeledCounter(
    'form',
    SQL_COMMANDS,
    'Statements that ran with a cached plan, by form: `text` or `prepared`.',
  ),
  shoal_sql_plan_cache_misses: labeledCounter(
    'reason',
    SQL_COMMANDS,
    'Statements that were planned, by reason: `new`, `literals`, `selectivity`, `statistics`, `schema` or `uncacheable`.',
  ),
  shoal_sql_plan_cache_bytes: gauge(SQL_COMMANDS, 'The estimated size of the cached plans of text statements.'),
  shoal_sql_errors: labeledCounter('errno', SQL_COMMANDS, 'Errors returned to clients, by MySQL error number.'),
  shoal_txn_locks: gauge(['start'], 'Locks currently held by transactions.'),
  shoal_txn_waiting: gauge(['start'], 'Transactions that are waiting for a lock.'),

  shoal_resource_group_units: gaugeBy(
    'resource_group',
    SQL_COMMANDS,
    'Request units that the group has used since the process started.',
  ),
  shoal_resource_group_cpu_seconds: gaugeBy(
    'resource_group',
    SQL_COMMANDS,
    'Event loop time that the group has used since the process started.',
  ),
  shoal_resource_group_waiting: gaugeBy(
    'resource_group',
    SQL_COMMANDS,
    'Statements of the group that are waiting to be scheduled.',
  ),

  shoal_helper_processes: gauge(SQL_COMMANDS, 'Running helper processes, which execute expensive queries.'),
  shoal_helper_running: gauge(SQL_COMMANDS, 'Queries currently running in helper processes.'),
  shoal_helper_queries: gauge(SQL_COMMANDS, 'Queries sent to helper processes since the process started.'),
  shoal_helper_deaths: gauge(SQL_COMMANDS, 'Helper processes that have exited unexpectedly.'),

  shoal_columnar_copies: gauge([...SQL_COMMANDS, 'columnar'], 'Tables whose columnar replica is ready for queries.'),
  shoal_columnar_delay_seconds: gauge(SQL_COMMANDS, 'The replication lag of the slowest columnar replica.'),
  shoal_columnar_queries: gauge(SQL_COMMANDS, 'Queries served from columnar replicas since the process started.'),

  shoal_binlog_transactions: gauge(BINLOG_COMMANDS, 'Transactions written to the binlog.'),
  shoal_binlog_delay_seconds: gauge(
    BINLOG_COMMANDS,
    'The lag of the binlog: all commits older than this have been written to it.',
  ),
  shoal_binlog_held_up_by: gauge(
    BINLOG_COMMANDS,
    'The id of the region that the binlog is waiting for, or 0 if there is none.',
  ),
  shoal_binlog_history_lost: gauge(
    BINLOG_COMMANDS,
    '1 while the binlog is stopped because changes that it needs were garbage collected.',
  ),
  shoal_binlog_differs: gauge(
    BINLOG_COMMANDS,
    '1 while a binlog node does not serve its files, because they differ from those of other nodes.',
  ),
  shoal_binlog_readers: gauge(
    SQL_COMMANDS,
    'Replicas and CDC clients that are reading the binlog through this server.',
  ),
  shoal_binlog_reader_delay_seconds: gauge(SQL_COMMANDS, 'The lag of the slowest binlog reader of this server.'),
  shoal_binlog_slot_behind_bytes: gaugeBy(
    'slot',
    SQL_COMMANDS,
    "Binlog bytes that the slot's reader has not read yet.",
  ),

  shoal_replication_lag_seconds: gaugeBy(
    'channel',
    SQL_COMMANDS,
    'Seconds_Behind_Source of each channel that this server runs.',
  ),
  shoal_replication_running: gaugeBy(
    'channel',
    SQL_COMMANDS,
    '1 if the channel is connected to its source and applies its changes.',
  ),
  shoal_replication_error: gaugeBy('channel', SQL_COMMANDS, "The number of the channel's current error, or 0."),
  shoal_replication_transactions: labeledCounter(
    'channel',
    SQL_COMMANDS,
    'Source transactions that this server has applied.',
  ),

  shoal_ttl_rows: labeledCounter(
    'result',
    SQL_COMMANDS,
    'Rows that the row expiry jobs of this server have `scanned` or `deleted`, or `failed` to delete.',
  ),

  shoal_backup_failed: gauge(
    SQL_COMMANDS,
    '1 if the last backup of the cluster failed, was killed or could not start.',
  ),
  shoal_backup_last_timestamp_seconds: gauge(
    SQL_COMMANDS,
    'The Unix time of the newest whole backup that this server knows of, or 0.',
  ),
  shoal_backup_restorable_timestamp_seconds: gaugeBy(
    'target',
    SQL_COMMANDS,
    'The Unix time of the newest moment that the binlog backup can restore, or 0.',
  ),
  shoal_backup_chain_broken: gaugeBy(
    'target',
    SQL_COMMANDS,
    '1 if the latest commits cannot be restored until a new backup is taken.',
  ),
  shoal_backup_log_lag_seconds: gaugeBy(
    'target',
    SQL_COMMANDS,
    'The lag of the binlog backup: all commits older than this are in the backup.',
  ),
  shoal_backup_log_behind_bytes: gaugeBy(
    'target',
    SQL_COMMANDS,
    'Binlog bytes that have not been copied to the backup yet.',
  ),

  shoal_store_regions: gauge(STORE_COMMANDS, 'Region replicas on the store.'),
  shoal_store_leaders: gauge(['store'], 'Regions whose Raft leader is on the store.'),
  shoal_consistency_checks: labeledCounter(
    'result',
    ['store'],
    'Comparisons of replicas that the store has led, by result.',
  ),
  shoal_store_proposal_bytes: gauge(STORE_COMMANDS, 'The total size of Raft proposals in flight.'),
  shoal_store_refused_proposals: gauge(
    STORE_COMMANDS,
    'Raft proposals rejected by backpressure since the process started.',
  ),
  shoal_store_pending_bytes: gauge(
    STORE_COMMANDS,
    'Bytes that have been applied but not yet written to the storage engine.',
  ),
  shoal_engine_level_files: gaugeBy('level', STORE_COMMANDS, 'Data files in each level of the storage engine.'),
  shoal_engine_level_bytes: gaugeBy('level', STORE_COMMANDS, 'The size of each level of the storage engine.'),
  shoal_engine_compaction_debt: gauge(
    STORE_COMMANDS,
    'How far compactions lag. Writes are throttled above 0, and nearly stop at 1.',
  ),
  shoal_engine_written_bytes: labeledCounter(
    'cause',
    STORE_COMMANDS,
    'The size of the data files written by `flush` and by `compaction`.',
  ),
  shoal_engine_write_delay_seconds: labeledCounter(
    'state',
    STORE_COMMANDS,
    'The time during which writes were `throttled`, or `stalled` completely.',
  ),
  shoal_engine_reads: gauge(STORE_COMMANDS, 'Reads of data files for queries since the process started.'),
  shoal_engine_read_seconds: gauge(
    STORE_COMMANDS,
    'The total time of the reads of data files, including their time in the read queue.',
  ),
  shoal_engine_cache_hits: labeledCounter('cache', STORE_COMMANDS, 'Hits of the `range` cache and the `block` cache.'),
  shoal_engine_cache_misses: labeledCounter(
    'cache',
    STORE_COMMANDS,
    'Misses of the `range` cache and the `block` cache.',
  ),
  shoal_store_slow_score: gauge(STORE_COMMANDS, 'The slow score of the disk, from 1 (healthy) to 100.'),
  shoal_store_unreachable: gaugeBy('store', ['sql'], "1 while the gateway's circuit breaker for the store is open."),
  shoal_store_reconnecting: gaugeBy(
    'store',
    ['sql'],
    '1 while the gateway needs the store and tries to connect to it again. The circuit breaker also stays open for a store that is not needed.',
  ),
  shoal_store_calls_refused: gaugeBy(
    'store',
    ['sql'],
    'Requests to the store that failed immediately because the circuit breaker was open.',
  ),
  shoal_node_requests: labeledCounter(
    'store',
    ['start'],
    "The requests of a node's gateway to its own store (`local`) and to other stores (`remote`). On a single server, those that SQL threads serve themselves (`local`) and send to the store's thread (`remote`).",
  ),
  shoal_coprocessor_requests: labeledCounter(
    'result',
    ['sql'],
    'Pushed-down requests that a store has `evaluated`, or for which the gateway has read the rows as a `fallback`.',
  ),
  shoal_raft_log_bytes: gauge(STORE_COMMANDS, 'The size of the Raft log on disk.'),
  shoal_raft_log_writes: gauge(STORE_COMMANDS, 'Synced writes to the Raft log since the process started.'),
  shoal_raft_log_sync_seconds: gauge(
    [...STORE_COMMANDS, 'pd'],
    'The median duration of the recent syncs of the Raft log, or NaN if there were none.',
  ),
  shoal_raft_elections: gauge(
    ['pd', 'store'],
    'Raft elections that this process has won since it started, including leader transfers and excluding new regions.',
  ),
  shoal_raft_applied_entries: gauge(STORE_COMMANDS, 'Raft entries applied since the process started.'),

  shoal_pd_leader: gauge(['pd'], '1 if this PD member is the leader.'),
  shoal_pd_disk_full: gauge(['pd'], '1 while this PD member avoids the leadership because its disk is full.'),
  shoal_pd_disk_slow: gauge(['pd'], '1 while this PD member avoids the leadership because its disk is slow.'),
  shoal_pd_members: gauge(['pd'], 'PD members in the cluster.'),
  shoal_pd_stores: gauge(['pd'], 'Stores that are not tombstones. Followers report 0.'),
  shoal_pd_store_states: gaugeBy('state', ['pd'], 'Stores in each state. Only the leader counts them.'),
  shoal_pd_regions: gauge(['pd'], 'Regions in the cluster. Followers report 0.'),
  shoal_pd_regions_without_majority: gauge(
    ['pd'],
    'Regions that cannot elect a leader because most of their replicas are unreachable. Followers report 0.',
  ),
  shoal_pd_region_faults: gaugeBy(
    'fault',
    ['pd'],
    'Regions with each fault of `shoal ctl regions --fault`, such as `down-peer`, `pending-peer` and `miss-peer`. Followers report 0.',
  ),

  shoal_foreign_cluster_requests: gauge(
    ['pd', 'store', 'binlog', 'columnar'],
    'Requests from processes of another cluster that were refused since the process started.',
  ),
  shoal_clock_skew_seconds: gauge(
    [...SQL_COMMANDS, 'binlog'],
    "How far PD's timestamps are ahead of this process's clock. The value is negative if they are behind.",
  ),
  shoal_memory_budget_bytes: gauge(SERVER_COMMANDS, 'The memory budget of the process and its children.'),
  shoal_memory_used_bytes: gaugeBy(
    'part',
    SERVER_COMMANDS,
    'The memory that each part of the budget uses. The parts do not overlap.',
  ),
  shoal_memory_limit_bytes: gaugeBy('part', SERVER_COMMANDS, 'The share of the memory budget that each part has.'),
  shoal_disk_free_bytes: gauge(SERVER_COMMANDS, 'Free space on the file system of the data directory.'),
  shoal_disk_capacity_bytes: gauge(SERVER_COMMANDS, 'The size of the file system of the data directory.'),
  shoal_certificate_reload_failed: gauge(
    SERVER_COMMANDS,
    'Is 1 while the files of the cluster certificate cannot be used, so that the process keeps the previous ones.',
  ),
  shoal_certificate_expires_seconds: gaugeBy(
    'use',
    SERVER_COMMANDS,
    'The expiry time of each TLS certificate (`clients`, `cluster` and `ca`), as a Unix timestamp.',
  ),
} satisfies Record<`shoal_${string}`, MetricDefinition>;

export type MetricName = keyof typeof METRICS;
type MetricReaderOf<Name extends MetricName> = Parameters<(typeof METRICS)[Name]['register']>[2];

/** Adds the metric to the registry. `read` is called at every scrape. */
export function exportMetric<Name extends MetricName>(metrics: Metrics, name: Name, read: MetricReaderOf<Name>): void {
  (METRICS[name] as MetricDefinition<MetricReaderOf<Name>>).register(metrics, name, read);
}

/** Calls `exportMetric` for each entry. */
export function exportMetrics(metrics: Metrics, readers: { [Name in MetricName]?: MetricReaderOf<Name> }): void {
  for (const [name, read] of Object.entries(readers)) exportMetric(metrics, name as MetricName, read);
}
