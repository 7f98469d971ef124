/** Tests that leaders are transferred a few at a time, and not in recently created regions. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SimulatedWorld } from '../../simulation/env/index.ts';
import { SyntheticCluster } from '../support/synthetic-cluster.ts';

const REGIONS = 120;

/** All led by the first store. */
async function start(seed: number, leaderScheduleLimit: number): Promise<SyntheticCluster> {
  const cluster = await SyntheticCluster.make(new SimulatedWorld(seed), 3, { leaderScheduleLimit });
  cluster.spread(REGIONS, () => [1, 2, 3]);
  return cluster;
}

const leaders = (cluster: SyntheticCluster): readonly number[] => [1, 2, 3].map((id) => cluster.leadersOn(id));

test('scattering regions over the stores transfers only a few leaders at a time', async () => {
  const cluster = await start(1, 0);
  const { world, driver } = cluster;
  await world.settle(driver.scatterRegions(cluster.regions.map(({ regionId }) => regionId)));
  let most = 0;
  for (let passedMs = 0; passedMs < 10_000; passedMs += 20) {
    const before = cluster.leadersOn(1);
    await world.run(20);
    most = Math.max(most, before - cluster.leadersOn(1));
  }
  assert.deepEqual(leaders(cluster), [40, 40, 40]);
  assert.ok(most <= 8, `${most} leaders moved in 20 ms`);
});

test('the leaders of newly split regions are balanced only after a delay', async () => {
  const cluster = await start(2, 4);
  const { world, driver } = cluster;
  driver.reportBatchSplit(cluster.regions);
  await world.run(9000);
  assert.deepEqual(leaders(cluster), [REGIONS, 0, 0]);
  assert.ok(await world.run(10_000, () => Math.max(...leaders(cluster)) <= 43), `${leaders(cluster)}`);
});

test('ongoing splits delay leader balancing, but for no more than a minute', async () => {
  const cluster = await start(3, 4);
  const { world, driver } = cluster;
  driver.reportBatchSplit(cluster.regions);
  const goOn = async (seconds: number): Promise<void> => {
    for (let i = 0; i < seconds; i++) {
      await world.run(1000);
      driver.reportBatchSplit(cluster.regions.slice(-2));
    }
  };
  await goOn(55);
  assert.deepEqual(leaders(cluster), [REGIONS, 0, 0]);
  await goOn(20);
  assert.ok(Math.max(...leaders(cluster)) <= 43, `${leaders(cluster)}`);
});

for (const isScattered of [false, true]) {
  const how = isScattered ? 'are scattered' : 'are balanced';
  test(`after many region splits, Raft leaders ${how} gradually, at about the rate of the splits`, async () => {
    const cluster = await start(3, 4);
    const { world, driver, regions } = cluster;
    const steps = 20;
    const perStep = REGIONS / steps;
    for (let step = 0; step < steps; step++) {
      driver.reportBatchSplit(regions.slice(step * perStep));
      await world.run(1000);
    }
    if (isScattered) await world.settle(driver.scatterRegions(regions.map(({ regionId }) => regionId)));
    await world.run(4500);
    const moved = REGIONS - leaders(cluster)[0]!;
    assert.ok(moved > 0 && moved <= 6 * perStep, `${leaders(cluster)}`);
    assert.ok(await world.run(20_000, () => Math.max(...leaders(cluster)) <= 43), `${leaders(cluster)}`);
  });
}
