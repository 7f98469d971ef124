/** The samples of its metrics that each process records, and reports under the topic `metrics`. */

import type { RegionFault } from '../../pd/index.ts';
import type { MigrationStatus } from '../../sql/index.ts';

export const SAMPLE_INTERVAL_MS = 10_000;

export const HISTORY_RETENTION_MS = 3_600_000;

/** The recorded gauges. Of a gauge with a label, the largest value is recorded. */
export const SAMPLED_GAUGES = {
  connections: 'shoal_sql_connections',
  diskFreeBytes: 'shoal_disk_free_bytes',
  diskCapacityBytes: 'shoal_disk_capacity_bytes',
  binlogLagSeconds: 'shoal_binlog_delay_seconds',
  binlogHistoryLost: 'shoal_binlog_history_lost',
  binlogDiffers: 'shoal_binlog_differs',
  readerLagSeconds: 'shoal_binlog_reader_delay_seconds',
  sourceLagSeconds: 'shoal_replication_lag_seconds',
  replicationErrno: 'shoal_replication_error',
  columnarLagSeconds: 'shoal_columnar_delay_seconds',
  clockSkewSeconds: 'shoal_clock_skew_seconds',
  hasBackupFailed: 'shoal_backup_failed',
  isPdLeader: 'shoal_pd_leader',
  isPdDiskFull: 'shoal_pd_disk_full',
  isPdDiskSlow: 'shoal_pd_disk_slow',
  regionsWithoutMajority: 'shoal_pd_regions_without_majority',
  compactionDebt: 'shoal_engine_compaction_debt',
  syncSeconds: 'shoal_raft_log_sync_seconds',
} as const;

/** The recorded values of `shoal_pd_region_faults`. */
export const REGION_FAULT_LABELS = {
  regionsWithDownReplica: 'down-peer',
  regionsWithLaggingReplica: 'pending-peer',
  regionsWithMissingReplica: 'miss-peer',
} as const satisfies Record<string, RegionFault>;

export type GaugeName = keyof typeof SAMPLED_GAUGES | keyof typeof REGION_FAULT_LABELS;

/** The activity of a process during the `intervalMs` before `atMs`. It lacks the metrics that its role does not have. */
export interface Sample extends Readonly<Partial<Record<GaugeName, number>>> {
  readonly atMs: number;
  readonly intervalMs: number;
  readonly cpuCores?: number;
  readonly memoryBytes?: number;
  /** The number of queries in each bucket of `shoal_sql_query_seconds`. */
  readonly queries?: readonly number[] | undefined;
  readonly errors?: number | undefined;
  readonly elections?: number | undefined;
  readonly foreignRequests?: number | undefined;
  readonly engine?: EngineSample | undefined;
}

/** The activity of a storage engine. A ratio is absent if nothing was counted. */
export interface EngineSample {
  readonly levelBytes: readonly number[];
  /** The share of the interval during which writes were throttled or stalled. */
  readonly delayedShare: number;
  readonly readSeconds?: number | undefined;
  readonly rangeHitShare?: number | undefined;
  readonly blockHitShare?: number | undefined;
}

export interface MetricReport {
  /** Oldest first. */
  readonly samples: readonly Sample[];
  /** The last 5 to 15 seconds, up to the request. */
  readonly current: Sample;
  /** The reason why the health check of the process fails, if it does. Gateways do not report it. */
  readonly failure?: string | undefined;
  /** The stores that this gateway needs and cannot connect to. */
  readonly unreachableStores?: readonly number[] | undefined;
  /** Is 1 if the process has refused the current files of its cluster certificate. */
  readonly certificateReloadFailed?: number | undefined;
  /** Gateways report it. */
  readonly migration?: MigrationStatus | undefined;
  /** The release of the time zone database that the process uses. */
  readonly timeZoneData?: string | undefined;
  /** The seconds until each TLS certificate of the process expires, by its use. */
  readonly certificateSeconds?: Readonly<Record<string, number>> | undefined;
}
