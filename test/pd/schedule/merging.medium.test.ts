import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SimulatedWorld } from '../../simulation/env/index.ts';
import { SyntheticCluster } from '../support/synthetic-cluster.ts';

const MINUTE_MS = 60_000;
const MEGABYTE = 1 << 20;
const swift = { storeLimitPerMinute: 6000 };

test('small adjacent regions on different stores are merged, but not in the first hour after PD starts', async () => {
  const world = new SimulatedWorld(11);
  const cluster = await SyntheticCluster.make(world, 4, swift);
  cluster.spread(40, (at) => [(at % 4) + 1, ((at + 1) % 4) + 1, ((at + 2) % 4) + 1], MEGABYTE);
  await world.run(55 * MINUTE_MS);
  assert.equal(cluster.regions.length, 40);
  assert.ok(await world.run(60 * MINUTE_MS, () => cluster.regions.length === 1), `${cluster.regions.length} are left`);
});

test('merging stops once the regions reach the size limit', async () => {
  const world = new SimulatedWorld(12);
  const cluster = await SyntheticCluster.make(world, 3, { ...swift, splitMergeIntervalMs: MINUTE_MS });
  cluster.spread(30, () => [1, 2, 3], 20 * MEGABYTE);
  await world.run(30 * MINUTE_MS);
  const { length } = cluster.regions;
  assert.ok(length >= 2 && length <= 10, `${length} regions of 600 MB in all`);
  const { instructions } = cluster;
  await world.run(30 * MINUTE_MS);
  assert.equal(cluster.instructions, instructions, 'then there is peace');
});

test('a region of unknown size is not merged', async () => {
  const world = new SimulatedWorld(13);
  const cluster = await SyntheticCluster.make(world, 3, { ...swift, splitMergeIntervalMs: MINUTE_MS });
  cluster.spread(10, () => [1, 2, 3], 0);
  await world.run(30 * MINUTE_MS);
  assert.equal(cluster.regions.length, 10);
});

test('no scheduling operator remains on a region after its merge has completed', async () => {
  const world = new SimulatedWorld(14);
  const cluster = await SyntheticCluster.make(world, 3, { ...swift, splitMergeIntervalMs: MINUTE_MS });
  cluster.spread(2, () => [1, 2, 3], MEGABYTE);
  assert.ok(await world.run(10 * MINUTE_MS, () => cluster.regions.length === 1));
  await world.run(2 * MINUTE_MS);
  const [left] = cluster.regions;
  assert.ok(left !== undefined);
  assert.equal(cluster.driver.isScheduling(left.regionId), false);
});

test('the regions of dropped data are merged at once, and their neighbours are left alone', async () => {
  const world = new SimulatedWorld(15);
  const cluster = await SyntheticCluster.make(world, 3, swift);
  cluster.spread(40, () => [1, 2, 3], MEGABYTE);
  await world.run(1000);
  const hexOf = (at: number): string => Buffer.from(String(at).padStart(8, '0')).toString('hex');
  const ranges = [{ start: hexOf(10), end: hexOf(30) }];
  await world.settle(cluster.driver.admin.ask({ kind: 'ranges-dropped', ranges }));
  await world.run(3 * MINUTE_MS);
  const starts = cluster.regions.map(({ range }) => Number(range.start)).sort((a, b) => a - b);
  const outside = Array.from({ length: 40 }, (_, at) => at).filter((at) => at < 10 || at >= 30);
  assert.deepEqual(starts, outside);
});
