/**
 * Computes recent throughput and latency percentiles for the status page, from differences between samples of the
 * server's counters.
 */

import { QueryStatistics } from '../../../sql/index.ts';

/** The number of samples to keep. At most one is taken per second. */
const MAX_SAMPLES = 120;
const LEAST_INTERVAL_MS = 1_000;
/** Rates and percentiles are computed over this window. */
const WINDOW_MS = 15_000;

interface Sample {
  readonly atMs: number;
  readonly counts: readonly number[];
  readonly errors: number;
}

export interface Load {
  readonly queriesPerSecond: number;
  readonly errorsPerSecond: number;
  /** Undefined if there were no queries in the window. */
  readonly medianMs: number | undefined;
  readonly slowestMs: number | undefined;
  /** Queries per second between consecutive samples, oldest first. */
  readonly course: readonly number[];
}

function sum(values: Iterable<number>): number {
  let total = 0;
  for (const value of values) total += value;
  return total;
}

export class LoadHistory {
  readonly #figures: QueryStatistics;
  readonly #samples: Sample[] = [];

  constructor(figures: QueryStatistics) {
    this.#figures = figures;
  }

  /** Takes a sample at the monotonic time `atMs` and returns the recent load. */
  sample(atMs: number): Load {
    const samples = this.#samples;
    const last = samples.at(-1);
    if (last === undefined || atMs - last.atMs >= LEAST_INTERVAL_MS) {
      samples.push({ atMs, counts: [...this.#figures.counts], errors: sum(this.#figures.errors.values()) });
      if (samples.length > MAX_SAMPLES) samples.shift();
    }
    const newest = samples.at(-1)!;
    const before = samples.find((sample) => newest.atMs - sample.atMs <= WINDOW_MS) ?? newest;
    const seconds = Math.max(0.001, (newest.atMs - before.atMs) / 1000);
    const counts = newest.counts.map((count, at) => count - before.counts[at]!);
    return {
      queriesPerSecond: sum(counts) / seconds,
      errorsPerSecond: (newest.errors - before.errors) / seconds,
      medianMs: quantileMs(counts, 0.5),
      slowestMs: quantileMs(counts, 0.99),
      course: samples.slice(1).map((sample, at) => {
        const earlier = samples[at]!;
        return ((sum(sample.counts) - sum(earlier.counts)) * 1000) / (sample.atMs - earlier.atMs);
      }),
    };
  }
}

/** Estimates a quantile from the histogram, with linear interpolation inside a bucket. */
function quantileMs(counts: readonly number[], share: number): number | undefined {
  const total = sum(counts);
  if (total === 0) return undefined;
  const bounds = QueryStatistics.boundsSeconds;
  let missing = total * share;
  for (const [at, count] of counts.entries()) {
    if (missing <= count && count > 0) {
      const from = bounds[at - 1] ?? 0;
      return 1000 * (from + ((bounds[at] ?? from) - from) * (missing / count));
    }
    missing -= count;
  }
  return undefined;
}
