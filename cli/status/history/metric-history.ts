/**
 * Records some of the process's metrics every ten seconds, and keeps the last hour in memory. The samples leave the
 * process only when a dashboard asks for them.
 */

import { type Env, type Metrics, type MetricValue, PeriodicTask } from '../../../base/index.ts';
import type { MetricName } from '../metric-definitions.ts';

export const SAMPLE_INTERVAL_MS = 10_000;
export const HISTORY_MS = 3_600_000;
/** A rate over a shorter time is mostly noise. */
const MIN_INTERVAL_MS = 1000;

/** The recorded gauges. Of a gauge with a label, the largest value is recorded. */
const GAUGES = {
  connections: 'shoal_sql_connections',
  diskFreeBytes: 'shoal_disk_free_bytes',
  diskCapacityBytes: 'shoal_disk_capacity_bytes',
  binlogLagSeconds: 'shoal_binlog_delay_seconds',
  binlogHistoryLost: 'shoal_binlog_history_lost',
  readerLagSeconds: 'shoal_binlog_reader_delay_seconds',
  sourceLagSeconds: 'shoal_replication_lag_seconds',
  replicationErrno: 'shoal_replication_error',
  columnarLagSeconds: 'shoal_columnar_delay_seconds',
  isPdLeader: 'shoal_pd_leader',
  regionsWithoutMajority: 'shoal_pd_regions_without_majority',
} as const satisfies Record<string, MetricName>;

export type GaugeName = keyof typeof GAUGES;

/** The activity of a process during the `intervalMs` before `atMs`. It lacks the metrics that its role does not have. */
export interface Sample extends Readonly<Partial<Record<GaugeName, number>>> {
  readonly atMs: number;
  readonly intervalMs: number;
  readonly cpuCores: number;
  readonly memoryBytes: number;
  /** The number of queries in each bucket of `shoal_sql_query_seconds`. */
  readonly queries?: readonly number[] | undefined;
  readonly errors?: number | undefined;
}

export interface MetricReport {
  /** Oldest first. */
  readonly samples: readonly Sample[];
  /** The last 5 to 15 seconds, up to the request. */
  readonly current: Sample;
}

/** The values of the counters at one moment. */
interface Counters {
  readonly monotonicMs: number;
  readonly cpuMs: number;
  readonly queries: readonly number[] | undefined;
  readonly errors: number | undefined;
}

export function sum(values: Iterable<number>): number {
  let total = 0;
  for (const value of values) total += value;
  return total;
}

function rounded(value: number): number {
  return Math.round(value * 1000) / 1000;
}

function gaugeValue(value: MetricValue | undefined): number | undefined {
  if (value === undefined) return undefined;
  if (typeof value === 'number') return Number.isFinite(value) ? rounded(value) : undefined;
  return 'size' in value && value.size > 0 ? rounded(Math.max(...value.values())) : undefined;
}

export class MetricHistory {
  readonly #env: Pick<Env, 'clock' | 'timers'>;
  readonly #task: PeriodicTask;
  readonly #samples: Sample[] = [];
  #metrics: Metrics | undefined;
  /** The counters at the latest sample, and at the one before it. */
  #latest: Counters;
  #previous: Counters;

  constructor(env: Pick<Env, 'clock' | 'timers'>) {
    this.#env = env;
    this.#latest = { monotonicMs: env.clock.monotonicMs(), cpuMs: cpuMs(), queries: undefined, errors: undefined };
    this.#previous = this.#latest;
    this.#task = new PeriodicTask({
      timers: env.timers,
      intervalMs: () => this.#delayMs(),
      round: () => this.record(),
    });
  }

  start(metrics: Metrics): void {
    this.#metrics = metrics;
    this.#task.start();
  }

  close(): void {
    this.#task.close();
  }

  /** All processes sample at the same multiples of the interval, so that their samples can be added. */
  #delayMs(): number {
    const earliestMs = this.#env.clock.nowMs() + MIN_INTERVAL_MS;
    return MIN_INTERVAL_MS + SAMPLE_INTERVAL_MS - (earliestMs % SAMPLE_INTERVAL_MS);
  }

  /** Takes one sample. */
  async record(): Promise<void> {
    const counters = await this.#counters();
    this.#samples.push(await this.#sample(this.#latest, counters));
    if (this.#samples.length > HISTORY_MS / SAMPLE_INTERVAL_MS) this.#samples.shift();
    this.#previous = this.#latest;
    this.#latest = counters;
  }

  async report(sinceMs: number): Promise<MetricReport> {
    const counters = await this.#counters();
    const from =
      counters.monotonicMs - this.#latest.monotonicMs < SAMPLE_INTERVAL_MS / 2 ? this.#previous : this.#latest;
    const current = await this.#sample(from, counters);
    return { samples: this.#samples.filter(({ atMs }) => atMs > sinceMs), current };
  }

  async #read(name: MetricName): Promise<MetricValue | undefined> {
    return this.#metrics?.read(name);
  }

  async #counters(): Promise<Counters> {
    const [latency, errors] = [await this.#read('shoal_sql_query_seconds'), await this.#read('shoal_sql_errors')];
    return {
      monotonicMs: this.#env.clock.monotonicMs(),
      cpuMs: cpuMs(),
      queries: typeof latency === 'object' && 'counts' in latency ? [...latency.counts] : undefined,
      errors: typeof errors === 'object' && 'size' in errors ? sum(errors.values()) : undefined,
    };
  }

  async #sample(from: Counters, to: Counters): Promise<Sample> {
    const atMs = this.#env.clock.nowMs();
    const intervalMs = Math.max(1, Math.round(to.monotonicMs - from.monotonicMs));
    const gauges: Partial<Record<GaugeName, number>> = {};
    for (const [field, name] of Object.entries(GAUGES) as [GaugeName, MetricName][]) {
      const value = gaugeValue(await this.#read(name));
      if (value !== undefined) gauges[field] = value;
    }
    return {
      atMs,
      intervalMs,
      cpuCores: rounded((to.cpuMs - from.cpuMs) / intervalMs),
      memoryBytes: process.memoryUsage.rss(),
      queries: to.queries?.map((count, at) => count - (from.queries?.[at] ?? 0)),
      errors: to.errors === undefined ? undefined : to.errors - (from.errors ?? 0),
      ...gauges,
    };
  }
}

function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}
