/** Registers the Prometheus metrics of the SQL layer and its MySQL port. */

import { type Metrics, type MetricValue, physicalMsOf, sumOfMetricValues } from '../../base/index.ts';
import {
  type BinlogDumpReader,
  type LogBackupStatus,
  type MySqlServer,
  QueryStatistics,
  type SqlLayer,
} from '../../sql/index.ts';
import { exportMetric, exportMetrics } from './metric-definitions.ts';

/** Returns the readers of the metrics that are sums over the SQL threads. */
export function threadMetricsOf({ context, offload }: SqlLayer, server: MySqlServer) {
  const { resources, planCacheCounts, sharedPlans } = context;
  const byGroup = (figure: (group: ReturnType<typeof resources.runtimes>[number]) => number) => () =>
    new Map(resources.runtimes().map((group) => [group.name, figure(group)]));
  return {
    shoal_sql_connections: () => server.connectionCount,
    shoal_sql_connections_accepted: () => server.acceptedCount,
    shoal_sql_query_seconds: () => ({
      bounds: QueryStatistics.boundsSeconds,
      counts: server.figures.counts,
      sum: server.figures.totalMs / 1000,
    }),
    shoal_sql_plan_cache_hits: () => new Map(Object.entries(planCacheCounts.hits)),
    shoal_sql_plan_cache_misses: () => planCacheCounts.misses,
    shoal_sql_plan_cache_bytes: () => sharedPlans.sizeBytes,
    shoal_sql_errors: () => server.figures.errors,
    shoal_resource_group_units: byGroup(({ units }) => units),
    shoal_resource_group_cpu_seconds: byGroup(({ cpuMs }) => cpuMs / 1000),
    shoal_resource_group_waiting: byGroup(({ waiting }) => waiting.length),
    ...(offload && {
      shoal_helper_processes: () => offload.helpers.processIds.length,
      shoal_helper_running: () => offload.helpers.runningQueryCount,
      shoal_helper_queries: () => offload.queries,
      shoal_helper_deaths: () => offload.helpers.deaths,
    }),
  };
}

/** `ofOtherThreads` returns their values of the metrics of `threadMetricsOf`. */
export function registerSqlMetrics(
  metrics: Metrics,
  sql: SqlLayer,
  server: MySqlServer,
  ofOtherThreads?: (name: string) => readonly MetricValue[],
): void {
  const { columnar } = sql;
  const { branches, clockHistory } = sql.context;
  const own = threadMetricsOf(sql, server);
  const summed = Object.entries<() => MetricValue>(own).map(([name, read]) => [
    name,
    () => (ofOtherThreads?.(name) ?? []).reduce(sumOfMetricValues, read()),
  ]);
  exportMetrics(metrics, {
    ...(Object.fromEntries(summed) as typeof own),
    shoal_sql_connection_limit: () => server.connectionLimit,
    shoal_xa_prepared_transactions: () => branches.summary.count,
    shoal_xa_oldest_prepared_seconds: () => branches.summary.oldestSeconds,
  });
  if (columnar !== undefined) {
    exportMetric(metrics, 'shoal_columnar_delay_seconds', () => {
      const { reachedTs } = columnar.replicas;
      return reachedTs === undefined ? 0 : Math.max(0, (clockHistory.skew.nowMs() - physicalMsOf(reachedTs)) / 1000);
    });
    exportMetric(metrics, 'shoal_columnar_copies', () => columnar.replicas.readyCount);
    exportMetric(metrics, 'shoal_columnar_queries', () => columnar.queries.queries);
  }
  registerReaderMetrics(metrics, sql);
  registerBackupMetrics(metrics, sql);
  if (sql.channels !== undefined) registerChannelMetrics(metrics, sql.channels);
  exportMetric(metrics, 'shoal_ttl_rows', () => new Map(Object.entries(sql.expiry.rows)));
}

function registerReaderMetrics(metrics: Metrics, { context, slots }: SqlLayer): void {
  const { binlog, replicas, clockHistory } = context;
  if (binlog === undefined) return;
  exportMetric(metrics, 'shoal_binlog_slot_behind_bytes', () => slots?.behindBytes ?? new Map());
  const readers = (): BinlogDumpReader[] => [...replicas.activeDumps.values()].map(({ reader }) => reader);
  exportMetric(metrics, 'shoal_binlog_readers', () => readers().length);
  exportMetric(metrics, 'shoal_binlog_reader_delay_seconds', () =>
    Math.max(0, ...readers().map((reader) => reader.secondsBehind(binlog, clockHistory.skew.nowMs()))),
  );
}

function registerBackupMetrics(metrics: Metrics, { context: { backups, clockHistory } }: SqlLayer): void {
  exportMetric(metrics, 'shoal_backup_failed', () => Number(backups?.hasLastBackupFailed === true));
  const byTarget = (figure: (status: LogBackupStatus) => number) => (): ReadonlyMap<string, number> => {
    const status = backups?.shipped;
    return new Map(status === undefined ? [] : [[status.target, figure(status)]]);
  };
  const unixSeconds = (ms: number | undefined): number =>
    ms === undefined ? 0 : (ms - clockHistory.skew.largeSkewMs) / 1000;
  exportMetrics(metrics, {
    shoal_backup_last_timestamp_seconds: () => unixSeconds(backups?.lastBackupMs),
    shoal_backup_restorable_timestamp_seconds: byTarget(({ restorableMs }) => unixSeconds(restorableMs)),
    shoal_backup_chain_broken: byTarget(({ gap }) => Number(gap !== undefined)),
    shoal_backup_log_lag_seconds: byTarget(({ lagSeconds }) => lagSeconds),
    shoal_backup_log_behind_bytes: byTarget(({ behindBytes }) => behindBytes),
  });
}

function registerChannelMetrics(metrics: Metrics, channels: NonNullable<SqlLayer['channels']>): void {
  const byChannel = (figure: (status: (typeof channels.statuses)[number]) => number | undefined) => () =>
    new Map(
      channels.statuses.flatMap((status) => {
        const value = figure(status);
        return value === undefined ? [] : [[status.channel.name, value] as const];
      }),
    );
  exportMetrics(metrics, {
    shoal_replication_lag_seconds: byChannel(({ lagSeconds }) => lagSeconds),
    shoal_replication_running: byChannel(({ channel, receiver }) => Number(channel.applies && receiver === 'Yes')),
    shoal_replication_error: byChannel((status) => (status.applierError ?? status.receiverError)?.errno ?? 0),
    shoal_replication_transactions: () => channels.applied,
  });
}
