import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isPromise, type Key, type Ts } from '../../../base/index.ts';
import { type PdClient, PdError } from '../../../pd/index.ts';
import { RegionCache } from '../../../tikv-lite/client/region-cache.ts';
import { openClusterStorage } from '../../../tikv-lite/index.ts';
import type { StoreClient } from '../../../tikv-lite/txn/kv-service.ts';
import { SimulatedWorld } from '../../simulation/env/index.ts';

test('a failed region lookup that is never awaited causes no unhandled rejection', async () => {
  const world = new SimulatedWorld(1);
  const { clock, timers, random } = world.machine('gateway');
  const away = (): Promise<never> => Promise.reject(new PdError('unavailable', 'nobody there'));
  const pd = { scanRegions: away, getRegion: away } as unknown as PdClient;
  const cache = new RegionCache({ pd, stores: {} as StoreClient, clock, timers, random });
  assert.ok(isPromise(cache.locate('a' as Key)));
  assert.ok(isPromise(cache.replicaReadRouter({}).locate('a' as Key)));
  const awaited = assert.rejects(Promise.resolve(cache.locate('b' as Key)), /gave up after waiting/);
  // An unhandled rejection would fail the test.
  await world.run(60_000);
  await awaited;
});

test('getting the first timestamp retries until PD returns the GC safe point', async () => {
  const world = new SimulatedWorld(2);
  const { clock, timers, random } = world.machine('gateway');
  let refusals = 3;
  const pd = {
    getTs: () => 5n as Ts,
    getGcState: () => {
      if (refusals-- > 0) return Promise.reject(new PdError('unavailable', 'not leader'));
      return Promise.resolve({ gcSafePoint: 0n as Ts, txnSafePoint: 0n as Ts });
    },
  } as unknown as PdClient;
  const storage = openClusterStorage({ pd, stores: {} as StoreClient, clock, timers, random });
  assert.equal(await world.settle(Promise.resolve(storage.currentTs())), 5n);
  assert.equal(refusals, -1);
  await storage.close();
});
