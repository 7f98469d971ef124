/**
 * The Prometheus metrics registry, based on prom-client. There is one per process, and metrics are named
 * `shoal_<folder>_<what>_<unit>`.
 */

import { collectDefaultMetrics, type Gauge, type Metric, Registry } from 'prom-client';
import { monitorEventLoopDelay } from './env/real/event-loop-delay.ts';
import type { ValueOrPromise } from './value-or-promise.ts';

export interface HistogramData {
  /** The upper bounds of the buckets, in ascending order. */
  readonly bounds: readonly number[];
  /** One count per bound, followed by the count of values above the last bound. */
  readonly counts: ArrayLike<number> & Iterable<number>;
  readonly sum: number;
}

/** A metric with a label has one number for each value of the label. */
export type MetricValue = number | ReadonlyMap<string | number, number> | HistogramData;

/** Both must be values of the same metric. */
export function sumOfMetricValues(one: MetricValue, other: MetricValue): MetricValue {
  if (typeof one === 'number') return one + (other as number);
  if ('bounds' in one) {
    const { counts, sum } = other as HistogramData;
    return {
      bounds: one.bounds,
      counts: Array.from(one.counts, (count, at) => count + counts[at]!),
      sum: one.sum + sum,
    };
  }
  const sums = new Map(one);
  for (const [label, value] of other as typeof one) sums.set(label, (sums.get(label) ?? 0) + value);
  return sums;
}

export interface LabelledValue {
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

/** The longest interval that a timer accepts. */
const MAX_TIMER_DELAY_MS = 2 ** 31 - 1;
const NANOSECONDS_PER_SECOND = 1e9;

export class Metrics {
  readonly #registry = new Registry();
  readonly #readers = new Map<string, () => ValueOrPromise<MetricValue>>();

  /** Returns the present value of a metric that has a `read` function, or undefined if there is no such metric. */
  read(name: string): ValueOrPromise<MetricValue | undefined> {
    return this.#readers.get(name)?.();
  }

  /** Adds the standard process metrics: CPU, memory, event loop delay and garbage collection. */
  collectProcessMetrics(): void {
    collectDefaultMetrics({
      register: this.#registry,
      prefix: 'shoal_',
      eventLoopMonitoringPrecision: MAX_TIMER_DELAY_MS,
    });
    this.#replaceEventLoopDelay();
  }

  /** prom-client's monitor cannot be switched off. It is told not to sample, and its gauges get other values. */
  #replaceEventLoopDelay(): void {
    const delays = monitorEventLoopDelay();
    const statistics: Readonly<Record<string, () => number>> = {
      min: () => delays.min,
      max: () => delays.max,
      mean: () => delays.mean,
      stddev: () => delays.stddev,
      p50: () => delays.percentile(50),
      p90: () => delays.percentile(90),
      p99: () => delays.percentile(99),
    };
    const gaugeOf = (name: string): Gauge => this.#registry.getSingleMetric(`shoal_nodejs_eventloop_${name}`) as Gauge;
    const lag = gaugeOf('lag_seconds') as Gauge & { collect(): void };
    const collectLag = lag.collect.bind(lag);
    lag.collect = () => {
      collectLag();
      for (const [name, read] of Object.entries(statistics))
        gaugeOf(`lag_${name}_seconds`).set(delays.count === 0 ? 0 : read() / NANOSECONDS_PER_SECOND);
      delays.reset();
    };
  }

  /** `read` is called when the metrics are scraped, so that counting costs nothing on hot paths. */
  gauge(name: string, help: string, read: () => ValueOrPromise<number>): void {
    this.#readers.set(name, read);
    this.#add(name, help, 'gauge', async () => [{ value: await read(), labels: {} }]);
  }

  /** Registers a counter with one label. `read` is called when the metrics are scraped. */
  countersBy(label: string, name: string, help: string, read: () => ReadonlyMap<string | number, number>): void {
    this.#readers.set(name, read);
    this.#add(name, help, 'counter', () =>
      Array.from(read(), ([value, count]) => ({ value: count, labels: { [label]: value } })),
    );
  }

  /** Like `countersBy`, but for a gauge. */
  gaugesBy(label: string, name: string, help: string, read: () => ValueOrPromise<ReadonlyMap<string, number>>): void {
    this.#readers.set(name, read);
    this.#add(name, help, 'gauge', async () =>
      Array.from(await read(), ([value, level]) => ({ value: level, labels: { [label]: value } })),
    );
  }

  /** Registers a gauge with several labels. `read` is called when the metrics are scraped. */
  gaugeSeries(name: string, help: string, read: () => ValueOrPromise<readonly LabelledValue[]>): void {
    this.#add(name, help, 'gauge', read);
  }

  /** Registers a histogram whose data the caller maintains. `read` is called when the metrics are scraped. */
  histogramOf(name: string, help: string, read: () => HistogramData): void {
    this.#readers.set(name, read);
    this.#add(name, help, 'histogram', () => {
      const { bounds, counts, sum } = read();
      let total = 0;
      const buckets = Array.from(counts, (count, at) => ({
        metricName: `${name}_bucket`,
        value: (total += count),
        labels: { le: bounds[at] ?? '+Inf' },
      }));
      return [
        ...buckets,
        { metricName: `${name}_sum`, value: sum, labels: {} },
        { metricName: `${name}_count`, value: total, labels: {} },
      ];
    });
  }

  #add(name: string, help: string, type: string, values: () => ValueOrPromise<readonly object[]>): void {
    const metric = {
      name,
      help,
      get: async () => ({ name, help, type, aggregator: 'sum', values: await values() }),
    };
    this.#registry.registerMetric(metric as unknown as Metric);
  }

  /** Also renders the metrics that `other` has now, except those whose names are taken. */
  include(other: Metrics): void {
    for (const { name } of other.#registry.getMetricsAsArray()) {
      const isTaken = this.#registry.getSingleMetric(name) !== undefined;
      if (!isTaken) this.#registry.registerMetric(other.#registry.getSingleMetric(name) as Metric);
    }
  }

  /** Undoes `include`. */
  exclude(other: Metrics): void {
    for (const { name } of other.#registry.getMetricsAsArray()) {
      const isIncluded = this.#registry.getSingleMetric(name) === other.#registry.getSingleMetric(name);
      if (isIncluded) this.#registry.removeSingleMetric(name);
    }
  }

  /** Renders all metrics in the Prometheus text format. */
  render(): Promise<string> {
    return this.#registry.metrics();
  }

  get contentType(): string {
    return this.#registry.contentType;
  }
}
