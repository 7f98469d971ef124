/** All times are simulated. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf } from '../../../../base/index.ts';
import { CALL_TIMEOUT_MS } from '../../../../tikv-lite/client/remote-region.ts';
import { WriteThrottle } from '../../../../tikv-lite/raftstore/write-throttle.ts';
import { SimulatedWorld } from '../../../simulation/env/index.ts';
import { openCluster, read, write } from '../../client/cluster.ts';

function throttled(world = new SimulatedWorld(1)) {
  const engine: { writeRateLimit: number | undefined } = { writeRateLimit: 1_000_000 };
  return { world, engine, throttle: new WriteThrottle(engine, world.machine('throttled')) };
}

for (const bytes of [100, 50_000])
  test(`writers of ${bytes} bytes together keep to the engine's rate`, async () => {
    const { world, throttle } = throttled();
    let admitted = 0;
    const writer = async (): Promise<void> => {
      for (; admitted < 2_000_000; admitted += bytes) await throttle.admit(0, bytes);
    };
    for (let count = 0; count < 4; count++) void writer();
    await world.run(1050);
    assert.ok(admitted > 500_000 && admitted < 1_100_000, `${admitted} bytes`);
  });

test('small writes pass a huge one, which continues before its call times out', async () => {
  const { world, throttle } = throttled();
  const admitted: number[] = [];
  for (const bytes of [1e9, 20_000]) void throttle.admit(1, bytes)?.then(() => admitted.push(bytes));
  assert.equal(throttle.admit(1, 100), undefined);
  await world.run(100);
  assert.deepEqual(admitted, [20_000]);
  await world.run(CALL_TIMEOUT_MS / 2);
  assert.deepEqual(admitted, [20_000, 1e9]);
});

test('a throttled commit blocks no reader, and continues when the limit is lifted', async () => {
  const cluster = await openCluster();
  const { world, engine, throttle } = throttled(cluster.world);
  await write(cluster, { k: 'old' });
  engine.writeRateLimit = 1;
  Object.assign(cluster.regions[0]!, { activeThrottle: throttle });
  const transaction = await cluster.begin('optimistic');
  transaction.put(keyOf('k'), Buffer.from('new'));
  const committed = transaction.commit();
  await world.run(100);
  assert.equal(await read(cluster, 'k'), 'old');
  engine.writeRateLimit = undefined;
  await world.run(100);
  await committed;
  assert.equal(await read(cluster, 'k'), 'new');
});
