import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RegionError } from '../../../tikv-lite/raftstore/region-kv.ts';
import { FIRST_REGION } from '../raftstore/cluster.ts';
import { Stores } from './stores.ts';

const safePointTimes = { pollMs: 500, leaseMs: 1500, graceMs: 2000 };

test('one process collects garbage, and another takes over when it has stopped', async () => {
  const stores = await Stores.open({ seed: 1, stores: 1 });
  const options = { safePointTimes, gc: { intervalMs: 1000, lifeMs: 1000 } };
  const first = stores.client(stores.pd, options);
  await stores.world.run(300);
  const second = stores.client(stores.pd, options);
  await stores.world.run(20_000);
  assert.ok(first.wire.calls.get('scanLocks')! > 3);
  assert.equal(second.wire.calls.get('scanLocks'), undefined);
  await stores.world.settle(first.storage.close());
  const closedAt = await stores.now(second.storage);
  await stores.world.run(15_000);
  assert.ok((await stores.world.settle(second.storage.garbage.safePoint())) > closedAt);
});

test('a thread that is not the collector never takes over', async () => {
  const stores = await Stores.open({ seed: 1, stores: 1 });
  const gc = { intervalMs: 1000, lifeMs: 1000 };
  const other = stores.client(stores.pd, { safePointTimes, gc: { ...gc, isCollector: false } });
  await stores.world.run(20_000);
  assert.equal(await stores.world.settle(other.storage.garbage.safePoint()), 0n);
  stores.client(stores.pd, { safePointTimes, gc: { ...gc, isCollector: true } });
  await stores.world.run(4000);
  assert.ok((await stores.world.settle(other.storage.garbage.safePoint())) > 0n);
  assert.equal(other.wire.calls.get('scanLocks'), undefined);
});

test('a round of garbage collection returns to a region that was unavailable', async () => {
  const stores = await Stores.open({ seed: 1, stores: 1 });
  const { storage, wire } = stores.client(stores.pd, { safePointTimes });
  const safePoint = await stores.now(storage);
  wire.beforeCall = () => {
    throw new RegionError('not-leader', FIRST_REGION, 'an election is under way');
  };
  const round = storage.collectGarbage(safePoint);
  await stores.world.run(15_000);
  wire.beforeCall = undefined;
  await stores.world.settle(round);
  assert.equal(await stores.world.settle(storage.garbage.safePoint()), safePoint);
});
