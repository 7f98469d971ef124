/**
 * Records some of the process's metrics every ten seconds, and keeps the last hour in memory. The samples leave the
 * process only when a dashboard asks for them.
 */

import { type Env, type Metrics, type MetricValue, PeriodicTask, realEnv, reportIfBug, sum } from '../../base/index.ts';
import {
  type GaugeName,
  HISTORY_RETENTION_MS,
  type MetricReport,
  REGION_FAULT_LABELS,
  SAMPLE_INTERVAL_MS,
  SAMPLED_GAUGES,
  type Sample,
} from '../../dashboard/index.ts';
import type { RegionFault } from '../../pd/index.ts';
import { type EngineCounters, engineSample, readEngineCounters } from './engine-sample.ts';
import type { MetricName } from './metric-definitions.ts';

/** A rate over a shorter time is mostly noise. */
const MIN_INTERVAL_MS = 1000;

/** The values of the counters at one moment. */
interface Counters extends Pick<Sample, 'queries' | 'errors' | 'elections' | 'foreignRequests'> {
  readonly monotonicMs: number;
  readonly cpuMs: number;
  readonly engine?: EngineCounters;
}

function rounded(value: number): number {
  return Number(value.toFixed(6));
}

function gaugeValue(value: MetricValue | undefined): number | undefined {
  if (value === undefined) return undefined;
  if (typeof value === 'number') return Number.isFinite(value) ? rounded(value) : undefined;
  return 'size' in value && value.size > 0 ? rounded(Math.max(...value.values())) : undefined;
}

function increase(from: number | undefined, to: number | undefined): number | undefined {
  return to === undefined ? undefined : to - (from ?? 0);
}

function labelledValues(value: MetricValue | undefined): ReadonlyMap<string | number, number> {
  return typeof value === 'object' && 'size' in value ? value : new Map();
}

export class MetricHistory {
  readonly #env: Pick<Env, 'clock' | 'timers'>;
  readonly #omitsCpuAndMemory: boolean;
  readonly #task: PeriodicTask;
  readonly #samples: Sample[] = [];
  #metrics: Metrics | undefined;
  #readHealthFailure: (() => Promise<string | undefined>) | undefined;
  /** The counters at the latest sample, and at the one before it. */
  #latest: Counters;
  #previous: Counters;

  /** With `sharesProcess`, CPU and memory are left out, because another role of the process records them. */
  constructor(env: Pick<Env, 'clock' | 'timers'>, { sharesProcess = false } = {}) {
    this.#omitsCpuAndMemory = sharesProcess;
    this.#env = env;
    this.#latest = { monotonicMs: env.clock.monotonicMs(), cpuMs: cpuMs() };
    this.#previous = this.#latest;
    this.#task = new PeriodicTask({
      timers: env.timers,
      intervalMs: () => this.#delayMs(),
      round: () => this.record(),
    });
  }

  start(metrics: Metrics, failure?: () => Promise<string | undefined>): void {
    this.#metrics = metrics;
    this.#readHealthFailure = failure;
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
    if (this.#samples.length > HISTORY_RETENTION_MS / SAMPLE_INTERVAL_MS) this.#samples.shift();
    this.#previous = this.#latest;
    this.#latest = counters;
  }

  async report(sinceMs: number): Promise<MetricReport> {
    // The check comes first, because it may find what a gauge then shows.
    const failure = await this.#readHealthFailure?.();
    const counters = await this.#counters();
    const from =
      counters.monotonicMs - this.#latest.monotonicMs < SAMPLE_INTERVAL_MS / 2 ? this.#previous : this.#latest;
    const current = await this.#sample(from, counters);
    const links = [...labelledValues(await this.#read('shoal_store_reconnecting'))];
    // A certificate that cannot be read, such as on a failed disk, must not cost the whole report.
    const expiries = [...labelledValues(await this.#read('shoal_certificate_expires_seconds').catch(reportIfBug))];
    return {
      certificateSeconds: Object.fromEntries(expiries.map(([use, at]) => [use, Math.round(at - current.atMs / 1000)])),
      certificateReloadFailed: Number((await this.#read('shoal_certificate_reload_failed')) === 1),
      samples: this.#samples.filter(({ atMs }) => atMs > sinceMs),
      current,
      failure,
      timeZoneData: realEnv.host.timeZoneData,
      unreachableStores: links.flatMap(([storeId, isBroken]) => (isBroken === 1 ? [Number(storeId)] : [])),
    };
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
      engine: await readEngineCounters(this.#metrics),
      elections: gaugeValue(await this.#read('shoal_raft_elections')),
      foreignRequests: gaugeValue(await this.#read('shoal_foreign_cluster_requests')),
    };
  }

  async #sample(from: Counters, to: Counters): Promise<Sample> {
    const atMs = this.#env.clock.nowMs();
    const intervalMs = Math.max(1, Math.round(to.monotonicMs - from.monotonicMs));
    const gauges: Partial<Record<GaugeName, number>> = {};
    for (const [field, name] of Object.entries<MetricName>(SAMPLED_GAUGES) as [GaugeName, MetricName][]) {
      const value = gaugeValue(await this.#read(name));
      if (value !== undefined) gauges[field] = value;
    }
    const faults = labelledValues(await this.#read('shoal_pd_region_faults'));
    for (const [field, fault] of Object.entries(REGION_FAULT_LABELS) as [GaugeName, RegionFault][]) {
      const value = faults.get(fault);
      if (value !== undefined) gauges[field] = value;
    }
    return {
      atMs,
      intervalMs,
      ...(!this.#omitsCpuAndMemory && {
        cpuCores: rounded((to.cpuMs - from.cpuMs) / intervalMs),
        memoryBytes: process.memoryUsage.rss(),
      }),
      queries: to.queries?.map((count, at) => count - (from.queries?.[at] ?? 0)),
      errors: increase(from.errors, to.errors),
      elections: increase(from.elections, to.elections),
      foreignRequests: increase(from.foreignRequests, to.foreignRequests),
      engine: engineSample(from.engine, to.engine, intervalMs),
      ...gauges,
    };
  }
}

function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}
