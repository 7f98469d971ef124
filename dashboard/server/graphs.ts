/** Combines the samples of all members into the series of the dashboard's graphs. */

import { sum } from '../../base/index.ts';
import { QueryStatistics } from '../../sql/index.ts';
import type { History, Load, Series } from '../reports/api.ts';
import { type EngineSample, type GaugeName, SAMPLE_INTERVAL_MS, type Sample } from '../reports/samples.ts';

/** The newest point is shown only when every member has had this long to record it. */
const NEWEST_SAMPLE_DELAY_MS = 1500;

export interface NamedSamples {
  readonly name: string;
  /** Whether the process keeps data on its disk. */
  readonly hasData: boolean;
  readonly samples: readonly Sample[];
}

/** Estimates a quantile from the histogram, with linear interpolation inside a bucket. */
function quantileMs(counts: readonly number[], share: number): number | null {
  const bounds = QueryStatistics.boundsSeconds;
  let missing = sum(counts) * share;
  for (const [at, count] of counts.entries()) {
    if (missing <= count && count > 0) {
      const from = bounds[at - 1] ?? 0;
      return 1000 * (from + ((bounds[at] ?? from) - from) * (missing / count));
    }
    missing -= count;
  }
  return null;
}

/** Returns the queries per second in each latency bucket. */
function histogramOf(samples: readonly Sample[]): readonly number[] {
  return Array.from({ length: QueryStatistics.boundsSeconds.length + 1 }, (_, at) =>
    sum(samples.map(({ queries, intervalMs }) => (1000 * (queries?.[at] ?? 0)) / intervalMs)),
  );
}

/** Returns the load of the cluster, given one sample of each member. */
export function loadOf(samples: readonly Sample[]): Load {
  const histogram = histogramOf(samples);
  return {
    queriesPerSecond: sum(histogram),
    errorsPerSecond: sum(samples.map(({ errors = 0, intervalMs }) => (1000 * errors) / intervalMs)),
    p50Ms: quantileMs(histogram, 0.5),
    p99Ms: quantileMs(histogram, 0.99),
    connections: sum(samples.map(({ connections = 0 }) => connections)),
  };
}

/** Returns the sample for each time. A sample that was delayed also stands for the times that it skipped. */
function alignSamplesToTimes(samples: readonly Sample[], timesMs: readonly number[]): readonly (Sample | undefined)[] {
  const byTime = new Map<number, Sample>();
  for (const sample of samples) {
    const last = Math.round(sample.atMs / SAMPLE_INTERVAL_MS);
    const skipped = Math.max(0, last - Math.round((sample.atMs - sample.intervalMs) / SAMPLE_INTERVAL_MS) - 1);
    for (let back = Math.min(skipped, timesMs.length); back >= 0; back--)
      byTime.set((last - back) * SAMPLE_INTERVAL_MS, sample);
  }
  return timesMs.map((timeMs) => byTime.get(timeMs));
}

type ValueAccessor<Point> = (point: Point) => number | null | undefined;

/** Returns no series if no point has a value. */
function series<Point>(name: string, points: readonly Point[], figure: ValueAccessor<Point>): readonly Series[] {
  const plain = points.map(figure).map((value) => (typeof value === 'number' ? Number(value.toPrecision(4)) : null));
  return plain.some((value) => value !== null) ? [{ name, values: plain }] : [];
}

/** Returns the total size of each level over all stores, down to the deepest level that has had data. */
function levelSeries(byTime: readonly (readonly Sample[])[]): readonly Series[] {
  const points = byTime.map((samples) => samples.flatMap(({ engine }) => engine ?? []));
  const deepest = points.flat().reduce((most, { levelBytes }) => Math.max(most, levelBytes.findLastIndex(Boolean)), 0);
  return Array.from({ length: deepest + 1 }, (_, level) =>
    series(`level ${level}`, points, (engines) =>
      engines.length === 0 ? null : sum(engines.map(({ levelBytes }) => levelBytes[level] ?? 0)),
    ),
  ).flat();
}

export function historyOf(members: readonly NamedSamples[], nowMs: number, spanMs: number): History {
  const endMs = Math.floor((nowMs - NEWEST_SAMPLE_DELAY_MS) / SAMPLE_INTERVAL_MS) * SAMPLE_INTERVAL_MS;
  const points = spanMs / SAMPLE_INTERVAL_MS;
  const timesMs = Array.from({ length: points }, (_, at) => endMs - (points - 1 - at) * SAMPLE_INTERVAL_MS);
  const lines = members.map((member) => ({ ...member, samples: alignSamplesToTimes(member.samples, timesMs) }));
  const byTime = timesMs.map((_, at) => lines.flatMap(({ samples }) => samples[at] ?? []));

  const ofGateways = (name: string, figure: ValueAccessor<readonly Sample[]>): readonly Series[] =>
    series(name, byTime, (samples) => (samples.some(({ queries }) => queries !== undefined) ? figure(samples) : null));
  const quantile = (percent: number): readonly Series[] =>
    ofGateways(`p${percent}`, (samples) => quantileMs(histogramOf(samples), percent / 100));
  const perMember = (field: GaugeName | 'cpuCores' | 'memoryBytes' | 'elections', some = lines): readonly Series[] =>
    some.flatMap(({ name, samples }) => series(name, samples, (sample) => sample?.[field]));
  const highest = (name: string, field: GaugeName): readonly Series[] => {
    const values = byTime.map((samples) => samples.flatMap((sample) => sample[field] ?? []));
    return series(name, values, (some) => (some.length === 0 ? null : Math.max(...some)));
  };
  const perEngine = (field: Exclude<keyof EngineSample, 'levelBytes'>, suffix = ''): readonly Series[] =>
    lines.flatMap(({ name, samples }) => series(name + suffix, samples, (sample) => sample?.engine?.[field]));
  const queriesPerGateway = lines.flatMap(({ name, samples }) =>
    series(name, samples, (sample) => sample?.queries && loadOf([sample]).queriesPerSecond),
  );

  return {
    timesMs,
    graphs: {
      queries: [
        ...ofGateways('total', (samples) => loadOf(samples).queriesPerSecond),
        ...(queriesPerGateway.length > 1 ? queriesPerGateway : []),
      ],
      latency: [50, 95, 99].flatMap(quantile),
      errors: ofGateways('errors', (samples) => loadOf(samples).errorsPerSecond),
      connections: ofGateways('connections', (samples) => loadOf(samples).connections),
      cpu: perMember('cpuCores'),
      memory: perMember('memoryBytes'),
      disk: perMember(
        'diskFreeBytes',
        lines.filter(({ hasData }) => hasData),
      ),
      lag: [
        ...highest('binlog', 'binlogLagSeconds'),
        ...highest('binlog readers', 'readerLagSeconds'),
        ...highest('columnar replicas', 'columnarLagSeconds'),
        ...highest('replication source', 'sourceLagSeconds'),
      ],
      elections: perMember('elections'),
      sync: perMember('syncSeconds'),
      levels: levelSeries(byTime),
      debt: perMember('compactionDebt'),
      stalls: perEngine('delayedShare'),
      reads: perEngine('readSeconds'),
      hits: [...perEngine('rangeHitShare', ' rows'), ...perEngine('blockHitShare', ' blocks')],
      replicas: [
        ...highest('no quorum', 'regionsWithoutMajority'),
        ...highest('replica down', 'regionsWithDownReplica'),
        ...highest('replica missing', 'regionsWithMissingReplica'),
        ...highest('replica lagging', 'regionsWithLaggingReplica'),
      ],
    },
  };
}
