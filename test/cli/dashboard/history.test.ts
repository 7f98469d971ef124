/** Tests the recording of metrics, and how the dashboard combines those of several members. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Metrics, sum } from '../../../base/index.ts';
import { exportMetric, exportMetrics } from '../../../cli/status/metric-definitions.ts';
import { MetricHistory } from '../../../cli/status/metric-history.ts';
import { HISTORY_RETENTION_MS, type Sample } from '../../../dashboard/index.ts';
import { historyOf } from '../../../dashboard/server/graphs.ts';
import { MemberHistories } from '../../../dashboard/server/member-reports.ts';
import { type MemberReport, QueryStatistics } from '../../../sql/index.ts';
import { SimulatedWorld } from '../../simulation/env/simulated-world.ts';

const MINUTE_MS = 60_000;

test('one hour of metrics is recorded even if the dashboard is not open', async () => {
  const world = new SimulatedWorld(1);
  const [metrics, queries, history] = [
    new Metrics(),
    new QueryStatistics(),
    new MetricHistory(world.machine('server')),
  ];
  exportMetric(metrics, 'shoal_sql_query_seconds', () => ({ bounds: [], counts: queries.counts, sum: 0 }));
  exportMetric(metrics, 'shoal_replication_lag_seconds', () => new Map(Object.entries({ a: 3, b: 7 })));
  history.start(metrics);
  for (let minute = 0; minute < 62; minute++) {
    queries.recordLatency(2);
    await world.run(MINUTE_MS);
  }
  const { samples } = await history.report(0);
  history.close();
  assert.equal(samples.length, 360);
  assert.equal(sum(samples.flatMap((sample) => sample.queries ?? [])), 60);
  assert.deepEqual([samples[0]?.sourceLagSeconds, samples[0]?.connections], [7, undefined]);
  assert.equal((await history.report(samples.at(-3)?.atMs ?? 0)).samples.length, 2);
});

test('the graphs of the storage engine show the ratios of each interval', async () => {
  const world = new SimulatedWorld(1);
  const [metrics, history] = [new Metrics(), new MetricHistory(world.machine('server'))];
  let reads = 100;
  exportMetrics(metrics, {
    shoal_engine_level_bytes: () => new Map(Object.entries([0, 5, 0])),
    shoal_engine_write_delay_seconds: () => new Map([['throttled', reads / 5]]),
    shoal_engine_reads: () => reads,
    shoal_engine_read_seconds: () => 9 + reads / 500,
    shoal_engine_cache_hits: () => new Map([['block', 3 * reads + 1000]]),
    shoal_engine_cache_misses: () => new Map([['block', reads]]),
  });
  history.start(metrics);
  await world.run(25_000);
  reads += 10;
  await world.run(10_000);
  const { samples } = await history.report(0);
  history.close();
  const { graphs } = historyOf([{ name: 's', samples, hasData: true }], samples.at(-1)!.atMs + 5000, 10_000);
  assert.deepEqual(
    [graphs.levels, graphs.stalls, graphs.reads, graphs.hits].flat().map(({ name, values }) => `${name}: ${values}`),
    ['level 0: 0', 'level 1: 5', 's: 0.2', 's: 0.002', 's blocks: 0.75'],
  );
});

function gatewaySample(atMs: number, bucket: number, count: number, intervalMs = 10_000): Sample {
  const queries = Array.from({ length: 17 }, (_, at) => (at === bucket ? count : 0));
  return { atMs, intervalMs, cpuCores: 0, memoryBytes: 0, queries, errors: 0 };
}

test('dashboard rates are summed over all SQL servers, and percentiles come from their combined histogram', () => {
  const fast = [gatewaySample(20_003, 2, 900), gatewaySample(40_100, 2, 1809, 20_100)];
  const slow = [gatewaySample(19_998, 8, 100)];
  const members = Object.entries({ fast, slow }).map(([name, samples]) => ({ name, samples, hasData: false }));
  const { timesMs, graphs } = historyOf(members, 42_000, 40_000);
  assert.deepEqual(timesMs, [10_000, 20_000, 30_000, 40_000]);
  assert.deepEqual(graphs.queries[0], { name: 'total', values: [null, 100, 90, 90] });
  assert.deepEqual(
    graphs.latency.map(({ values }) => values[1]),
    [0.7778, 75, 95],
  );
  assert.deepEqual(graphs.lag, []);
});

test('the dashboard keeps the metrics of a dead process for an hour, and fetches the whole history of a new process', async () => {
  const histories = new MemberHistories<{ atMs: number }>();
  const update = (nowMs: number, instances: readonly string[]) => {
    const entries = Array.from({ length: nowMs / MINUTE_MS }, (_, at) => ({ atMs: (at + 1) * MINUTE_MS }));
    const collect = async (sinceMs: number) =>
      instances.map(
        (instance) => ({ instance, details: entries.filter(({ atMs }) => atMs > sinceMs) }) as MemberReport,
      );
    return histories.update(nowMs, collect, (details) => details as typeof entries);
  };
  const counts = () => histories.members.map(({ instance, entries }) => `${instance} ${entries.length}`);
  await update(3 * MINUTE_MS, ['a']);
  await update(5 * MINUTE_MS, ['b']);
  assert.deepEqual(counts(), ['a 3', 'b 5']);
  await update(HISTORY_RETENTION_MS + 5 * MINUTE_MS, ['b']);
  assert.deepEqual(counts(), ['b 60']);
});
