import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Key, RegionId } from '../../../../base/index.ts';
import type { RegionAdmin, SplitLimits } from '../../../../tikv-lite/index.ts';
import { regionKeyOf } from '../../../../tikv-lite/raftstore/region-keys.ts';
import { SplitChecker } from '../../../../tikv-lite/raftstore/split-checker.ts';
import { midpointKey } from '../../../../tikv-lite/raftstore/split-keys.ts';
import { fc } from '../../../support/fast-check.ts';
import { Cluster, FIRST_REGION } from '../cluster.ts';

const LIMITS: SplitLimits = {
  splitBytes: 20_000,
  splitsBySize: true,
  splitKeys: 1e9,
  secondsPerSizeCheck: 10,
};

/** A store whose regions are split by a checker, with ids of the test's cluster. */
async function checked(seed: number, limits: Partial<SplitLimits>): Promise<Cluster> {
  const cluster = await Cluster.start({ seed, stores: 1 });
  const { machine, store } = cluster.node(1);
  const checker = new SplitChecker({ timers: machine.timers, limits: { ...LIMITS, ...limits } });
  checker.start(store, {
    requestSplit: async (region, keys) => {
      const splits = keys.map((splitKey) => ({ splitKey, ...cluster.splitIds(region) }));
      await store.region(region.regionId)?.admin.split(splits);
    },
  });
  return cluster;
}

function rowKey(i: number): Key {
  return `row${String(i).padStart(6, '0')}` as Key;
}

/** Writes rows of about 100 bytes through whichever regions hold them. */
async function writeRows(cluster: Cluster, from: number, to: number): Promise<void> {
  const { store } = cluster.node(1);
  for (let i = from; i < to; i++) {
    const region = store.regionOf(rowKey(i));
    assert.ok(region !== undefined);
    const value = Buffer.alloc(90, i);
    await cluster.world.settle(region.propose([{ kind: 'put', key: `d${rowKey(i)}` as Key, value }]));
  }
}

/** How many rows each region holds; asserts that every row is where the store looks for it. */
async function rowsPerRegion(cluster: Cluster): Promise<readonly number[]> {
  const { store } = cluster.node(1);
  const counts: number[] = [];
  for (const region of store.regions) {
    const { start, end } = region.regionRange;
    const range = { start: `d${start}` as Key, end: (end === undefined ? 'e' : `d${end}`) as Key };
    counts.push((await region.read().scan(range, 1e6, false)).length);
  }
  return counts;
}

test('a region that has become too large is split into parts of about one size', async () => {
  const cluster = await checked(31, {});
  await writeRows(cluster, 0, 250);
  await cluster.world.run(15_000);
  assert.equal(cluster.node(1).store.regions.length, 1, 'half too much is not too much yet');
  await writeRows(cluster, 250, 1000);
  await cluster.world.run(15_000);
  const counts = await rowsPerRegion(cluster);
  assert.equal(counts.length, 5);
  assert.equal(
    counts.reduce((sum, count) => sum + count, 0),
    1000,
  );
  for (const count of counts) assert.ok(count > 170 && count < 230, `${counts}`);
});

test('a region with too many keys is split, however small they are', async () => {
  const cluster = await checked(32, { splitBytes: 1e9, splitKeys: 100 });
  await writeRows(cluster, 0, 400);
  await cluster.world.run(15_000);
  const counts = await rowsPerRegion(cluster);
  assert.ok(counts.length >= 3, `${counts}`);
  assert.ok(
    counts.every((count) => count <= 200),
    `${counts}`,
  );
});

test('a region that holds a single large row is not split', async () => {
  const cluster = await checked(33, {});
  const leader = await cluster.untilLed(FIRST_REGION);
  await cluster.world.settle(leader.propose([{ kind: 'put', key: 'dk' as Key, value: Buffer.alloc(100_000) }]));
  await cluster.world.run(15_000);
  assert.equal(cluster.node(1).store.regions.length, 1);
});

test('a region is measured again after its data was destroyed, so that PD can merge it', async () => {
  const cluster = await checked(37, {});
  const region = cluster.node(1).store.region(FIRST_REGION as RegionId) as RegionAdmin;
  await writeRows(cluster, 0, 100);
  await cluster.world.run(11_000);
  assert.equal(region.statistics.report().approximateKeys, 100);
  await cluster.world.settle(region.destroyRange({ start: 'drow' as Key, end: 'drox' as Key }));
  await cluster.world.run(11_000);
  const { approximateBytes, approximateKeys } = region.statistics.report();
  assert.deepEqual({ approximateBytes, approximateKeys }, { approximateBytes: 1, approximateKeys: 0 });
});

test('findMiddle() returns a split key near the median row of a region', async () => {
  const cluster = await Cluster.start({ seed: 36, stores: 1 });
  const { machine, store } = cluster.node(1);
  const checker = new SplitChecker({ timers: machine.timers });
  checker.start(store, { requestSplit: () => Promise.resolve() });
  await writeRows(cluster, 0, 100);
  const region = store.region(FIRST_REGION as RegionId) as RegionAdmin;
  const [key] = await cluster.world.settle(checker.findMiddle(region));
  assert.ok(key !== undefined && key > regionKeyOf(rowKey(40)) && key < regionKeyOf(rowKey(60)), key);
});

test('between() returns a key strictly between two keys, unless they are equal or adjacent', () => {
  const key = fc
    .array(fc.integer({ min: 0, max: 255 }), { maxLength: 14 })
    .map((bytes) => String.fromCharCode(...bytes) as Key);
  fc.assert(
    fc.property(key, key, (a, b) => {
      const [low, high] = a < b ? [a, b] : [b, a];
      const middle = midpointKey(low, high);
      if (middle !== undefined) assert.ok(low < middle && middle < high);
      else assert.ok(low === high || high.slice(0, low.length) === low || high < `${low}\x01`, `${low} ${high}`);
    }),
    { numRuns: 2000 },
  );
});

test('a closed split checker reports idle only after its running check has stopped reading the engine', async () => {
  const cluster = await Cluster.start({ seed: 40, stores: 1 });
  const { machine, store } = cluster.node(1);
  await writeRows(cluster, 0, 50);
  const checker = new SplitChecker({ timers: machine.timers, limits: LIMITS });
  const events: string[] = [];
  const closesDuringCheck = {
    regions: [...store.regions],
    get engine() {
      checker.close();
      void Promise.resolve()
        .then(() => checker.untilIdle())
        .then(() => events.push('idle'));
      return store.engine;
    },
  };
  checker.start(closesDuringCheck, { requestSplit: async () => {}, measured: () => events.push('measured') });
  await cluster.world.run(25_000);
  assert.deepEqual(events, ['measured', 'idle']);
});
