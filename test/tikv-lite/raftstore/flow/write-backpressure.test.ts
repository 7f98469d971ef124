import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf } from '../../../../base/index.ts';
import { type KvEngine, MemoryEngine, openStore } from '../../../../tikv-lite/index.ts';
import { MAX_BULK_PENDING_BYTES, WRITE_STALL_THRESHOLD_MS } from '../../../../tikv-lite/raftstore/limits.ts';
import { SimulatedWorld } from '../../../simulation/env/index.ts';
import { bytes, openCluster, read, write } from '../../client/cluster.ts';
import { put } from '../../kv/engine-conformance.ts';

/** Opens a store whose engine has `behind.bytes` of pending writes. */
async function openBehind() {
  const world = new SimulatedWorld(1);
  const behind = { bytes: 0 };
  const engine: KvEngine = Object.defineProperty(new MemoryEngine(), 'pendingBytes', { get: () => behind.bytes });
  const options = { directory: '/data', segmentBytes: 1 << 18, openEngine: () => Promise.resolve(engine) };
  const store = await world.settle(openStore(world.machine('store'), options));
  const region = store.regions[0]!;
  assert.equal(region.waitForBulkCapacity?.(), undefined);
  behind.bytes = MAX_BULK_PENDING_BYTES + 1;
  const waiter = { isThrough: false };
  void region.waitForBulkCapacity?.()?.then(() => {
    waiter.isThrough = true;
  });
  return { world, store, region, behind, waiter };
}

test('a bulk write waits until the engine has caught up, while small writes proceed', async () => {
  const { world, store, region, behind, waiter } = await openBehind();
  await world.settle(region.propose([put(keyOf('d1'), 'small')]));
  await world.run(10);
  assert.equal(waiter.isThrough, false);
  behind.bytes = 0;
  await world.settle(region.propose([put(keyOf('d2'), 'small')]));
  await world.run(10);
  assert.equal(waiter.isThrough, true);
  await world.settle(store.close());
});

test('a bulk write stops waiting for a stalled engine after a timeout', async () => {
  const { world, store, waiter } = await openBehind();
  await world.run(WRITE_STALL_THRESHOLD_MS + 1);
  assert.equal(waiter.isThrough, true);
  await world.settle(store.close());
});

test('a large commit holds no latch while it waits under write backpressure', async () => {
  const cluster = await openCluster();
  let free = (): void => {};
  const room = new Promise<void>((resolve) => {
    free = resolve;
  });
  Object.assign(cluster.regions[0]!, { waitForBulkCapacity: () => room });
  const many = await cluster.begin('optimistic');
  for (let i = 0; i < 100; i++) many.put(keyOf(`k${i}`), bytes('many'));
  const refused = assert.rejects(Promise.resolve(many.commit()), { kind: 'write-conflict' });
  await write(cluster, { k7: 'few' });
  free();
  await cluster.world.settle(refused);
  assert.equal(await read(cluster, 'k7'), 'few');
});
