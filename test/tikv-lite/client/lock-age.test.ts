import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ageMsOf } from '../../../tikv-lite/client/heart-beats.ts';
import { openStorage } from '../../../tikv-lite/client/local-storage.ts';
import { openCluster } from './cluster.ts';

const HOUR_MS = 3_600_000;

test("the age in the TTL of a lock follows PD's time, and not the client's wall clock", async () => {
  const { world, machine: pd, regions, oracle } = await openCluster();
  const { clock, timers, jumpClock } = world.machine('client');
  const storage = await world.settle(openStorage({ regions, oracle, clock, timers }));
  const now = () => world.settle(Promise.resolve(storage.currentTs()));
  const start = { startTs: await now(), startedMs: clock.monotonicMs() };
  const ageSeconds = () => Math.round(ageMsOf(storage['context'], start) / 1000);
  jumpClock(5 * HOUR_MS);
  await world.run(2000);
  assert.equal(ageSeconds(), 2);
  pd.jumpClock(HOUR_MS);
  await now();
  await world.run(1000);
  await now();
  assert.equal(ageSeconds(), 3603);
});
