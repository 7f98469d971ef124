/**
 * PD's schedulers together, on a synthetic cluster whose load is spread evenly over a range of keys that one region holds
 * at first. They must spread it with few regions, and then leave the cluster alone. Stores that report their CPU time
 * must also be saturated.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Key } from '../../../base/index.ts';
import { LOAD_SAMPLE_KEY_COUNT, type Region, type RegionTraffic, type StoreActivity } from '../../../pd/index.ts';
import type { ScheduleConfig } from '../../../pd/schedule/config.ts';
import { SimulatedWorld } from '../../simulation/env/index.ts';
import { anActivity } from '../support/fixtures.ts';
import { SyntheticCluster } from '../support/synthetic-cluster.ts';

const KEYS = 100_000;
const MINUTE_MS = 60_000;
const INSTRUCTIONS_PER_MOVE = 4;
/** The CPU time of a follower's part of a region's work, relative to the leader's. */
const FOLLOWER_COST = 0.15;

function keysOf({ range }: Region): readonly [first: number, count: number] {
  const first = Number(range.start);
  return [first, (range.end === undefined ? KEYS : Number(range.end)) - first];
}

/** Each report differs from the true rate by up to `noise`. A transaction has 50 reads, and writes to every region. */
function load(cluster: SyntheticCluster, transactionsPerSecond: number, noise = 0.2): void {
  cluster.flowOf = (region): RegionTraffic => {
    const [first, count] = keysOf(region);
    const transactions = 10 * transactionsPerSecond * (1 + noise * (2 * cluster.world.random.float() - 1));
    const reads = Math.round((50 * transactions * count) / KEYS);
    const keyAt = (at: number): Key =>
      String(first + Math.floor((at * count) / LOAD_SAMPLE_KEY_COUNT)).padStart(8, '0') as Key;
    return {
      regionId: region.regionId,
      ...{ readRequests: reads, keysRead: reads, bytesRead: 100 * reads },
      ...{ writeRequests: Math.round(transactions), keysWritten: reads, bytesWritten: 100 * reads },
      loadKeys: Array.from({ length: LOAD_SAMPLE_KEY_COUNT }, (_, at) => keyAt(at)),
    };
  };
}

async function loaded(stores: number, rate: number, schedule: Partial<ScheduleConfig> = {}): Promise<SyntheticCluster> {
  const cluster = await SyntheticCluster.make(new SimulatedWorld(stores), stores, schedule);
  cluster.spread(1, () => [1, 2, 3]);
  load(cluster, rate);
  return cluster;
}

function busiestToFairShare(cluster: SyntheticCluster, stores: number): number {
  const costs = new Map<number, number>();
  for (const region of cluster.regions) {
    for (const { storeId } of region.peers) {
      const cost = keysOf(region)[1] * (storeId === cluster.leaderOf(region) ? 1 : FOLLOWER_COST);
      costs.set(storeId, (costs.get(storeId) ?? 0) + cost);
    }
  }
  return (Math.max(...costs.values()) * stores) / (KEYS * (1 + 2 * FOLLOWER_COST));
}

for (const stores of [3, 6, 9]) {
  test(`one hot region is split and spread over ${stores} stores, after which no more leaders move`, async () => {
    const cluster = await loaded(stores, 100);
    await cluster.world.run(1.5 * MINUTE_MS);
    assert.ok(busiestToFairShare(cluster, stores) < 1.5, `${busiestToFairShare(cluster, stores)}`);
    await cluster.world.run(3 * MINUTE_MS);
    const leaders = (): number[] => cluster.regions.map((region) => cluster.leaderOf(region));
    const [before, { instructions }] = [leaders(), cluster];
    await cluster.world.run(10 * MINUTE_MS);
    assert.deepEqual(leaders(), before);
    // A store with one follower too many is near the margin, so that follower may move late.
    assert.ok(cluster.instructions - instructions <= INSTRUCTIONS_PER_MOVE);
    assert.ok(cluster.regions.length <= 1.5 * stores, `${cluster.regions.length} regions`);
    assert.ok(busiestToFairShare(cluster, stores) < 1.5, `${busiestToFairShare(cluster, stores)}`);
  });
}

test('a load that fluctuates strongly is balanced with a bounded number of region splits and moves', async () => {
  const cluster = await loaded(9, 100);
  load(cluster, 100, 0.9);
  await cluster.world.run(10 * MINUTE_MS);
  const { instructions } = cluster;
  await cluster.world.run(20 * MINUTE_MS);
  assert.ok(busiestToFairShare(cluster, 9) < 1.5, `${busiestToFairShare(cluster, 9)}`);
  assert.ok(cluster.regions.length <= 10, `${cluster.regions.length} regions`);
  assert.ok(
    cluster.instructions - instructions <= 5 * INSTRUCTIONS_PER_MOVE,
    `${cluster.instructions - instructions} instructions`,
  );
});

test('stores that join a busy cluster receive their share of the load', async () => {
  const cluster = await loaded(3, 100);
  for (const stores of [6, 9]) {
    await cluster.world.run(MINUTE_MS);
    for (let id = stores - 2; id <= stores; id++) await cluster.addStore(id);
    await cluster.world.run(1.5 * MINUTE_MS);
    assert.ok(busiestToFairShare(cluster, stores) < 1.5, `${stores}: ${busiestToFairShare(cluster, stores)}`);
    assert.ok(cluster.regions.length <= 2 * stores, `${cluster.regions.length} regions`);
  }
});

test('no region is split under a light load, or under any load if the split threshold is 0', async () => {
  for (const cluster of [await loaded(3, 10), await loaded(3, 100, { hotRegionSplitLoad: 0 })]) {
    await cluster.world.run(3 * MINUTE_MS);
    assert.equal(cluster.regions.length, 1);
  }
});

test('small regions are not merged while they are under load, and are merged once the load ends', async () => {
  const cluster = await loaded(3, 100, { splitMergeIntervalMs: MINUTE_MS });
  await cluster.world.run(1.5 * MINUTE_MS);
  const { instructions } = cluster;
  await cluster.world.run(5 * MINUTE_MS);
  assert.deepEqual([cluster.regions.length, cluster.instructions], [3, instructions]);
  load(cluster, 5);
  await cluster.world.run(5 * MINUTE_MS);
  assert.equal(cluster.regions.length, 1);
});

const SATURATED = { cpu: { busy: 0.95, idleCores: 2 } };

/** Only a store that leads all regions reports `leading`. */
async function measured(
  leading: Partial<StoreActivity>,
  others: Partial<StoreActivity> = {},
  schedule: Partial<ScheduleConfig> = {},
): Promise<SyntheticCluster> {
  const cluster = await loaded(3, 100, schedule);
  load(cluster, 100, 0);
  cluster.activityOf = (storeId) =>
    anActivity(cluster.leadersOn(storeId) === cluster.regions.length ? leading : others);
  return cluster;
}

for (const [condition, leading, others, reason] of [
  ['its store is not saturated', { cpu: { busy: 0.6, idleCores: 2 } }, {}, /60 % of a core.*hot-region-store-cpu/],
  ['the machine has no idle core', SATURATED, { cpu: { busy: 0.1, idleCores: 0.2 } }, /no other store/],
  ['the other stores are busy too', SATURATED, { cpu: { busy: 0.75, idleCores: 2 } }, /no other store/],
  ['its node is busy with its own SQL', { ...SATURATED, gatewayRequests: 50_000 }, {}, /its own node/],
] as const) {
  test(`a hot region is neither split nor moved if ${condition}`, async () => {
    const cluster = await measured(leading, others);
    await cluster.world.run(2 * MINUTE_MS);
    assert.equal(cluster.instructions, 0);
    assert.match(await cluster.why(), reason);
  });
}

test('with hot-region-store-cpu 0, a hot region of a store that is not saturated is split', async () => {
  const cluster = await measured({}, {}, { hotRegionStoreCpu: 0 });
  await cluster.world.run(MINUTE_MS);
  assert.equal(cluster.regions.length, 3);
});

test('a hot region is not split if the added cross-region commits would outweigh the benefit', async () => {
  const cluster = await measured(SATURATED);
  const flowOf = cluster.flowOf ?? assert.fail();
  cluster.flowOf = (region) => ({ ...flowOf(region), writeRequests: 10_000, spanningWrites: 0.9 });
  await cluster.world.run(2 * MINUTE_MS);
  assert.equal(cluster.instructions, 0);
  assert.match(await cluster.why(), /would cost more/);
});

test('a region split that takes load off a saturated store is not undone', async () => {
  const cluster = await measured(SATURATED);
  await cluster.world.run(5 * MINUTE_MS);
  assert.equal(new Set(cluster.regions.map((region) => cluster.leaderOf(region))).size, 2);
  assert.equal(cluster.instructions, 2);
});

test('a split that lowers the throughput is undone, and tried again only after an hour', async () => {
  const cluster = await measured(SATURATED);
  const reaches = (regions: number, minutes: number) =>
    cluster.world.run(minutes * MINUTE_MS, () => cluster.regions.length === regions);
  assert.ok(await reaches(2, 1));
  load(cluster, 70, 0);
  assert.ok(await reaches(1, 2));
  load(cluster, 100, 0);
  assert.ok(!(await reaches(2, 58)));
  assert.match(await cluster.why(), /did not help/);
  assert.ok(await reaches(2, 4));
});

for (const [nodes, regions] of [
  [1, 1],
  [3, 3],
] as const) {
  test(`three independent tables with clients on ${nodes} of the nodes end in ${regions} regions`, async () => {
    const cluster = await measured({});
    const flowOf = cluster.flowOf ?? assert.fail();
    cluster.flowOf = (region) => ({ ...flowOf(region), boundaries: ['00030000', '00060000'] as Key[] });
    cluster.activityOf = (storeId) => {
      const usedRegions = storeId <= nodes ? cluster.regions.map(({ regionId }) => regionId) : [];
      // Until the split, the leader's own clients are much faster than the others.
      const requests = storeId === 1 && usedRegions.length === 1 ? 100_000 : 10_000;
      return anActivity({ usedRegions, demand: new Map(usedRegions.map((regionId) => [regionId, requests])) });
    };
    await cluster.world.run(2 * MINUTE_MS);
    assert.equal(cluster.regions.length, regions);
    assert.equal(new Set(cluster.regions.map((region) => cluster.leaderOf(region))).size, regions);
  });
}
