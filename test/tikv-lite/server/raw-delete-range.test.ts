import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Key, type KeyRange, pause } from '../../../base/index.ts';
import { rawKey } from '../../../tikv-lite/kv/raw-keys.ts';
import { RawRegion } from '../../../tikv-lite/raw/raw-region.ts';
import { Latches } from '../../../tikv-lite/txn/latches.ts';
import { Cluster, FIRST_REGION } from '../raftstore/cluster.ts';

test('a key that is written after RawDeleteRange survives on a follower with a slow engine', async (context) => {
  const cluster = await Cluster.start({ seed: 1, stores: 3 });
  const leader = await cluster.untilLed(FIRST_REGION);
  const { store, machine } = cluster.node((leader.peer.storeId % 3) + 1);
  const { engine } = store;
  const destroy = engine.destroyRange.bind(engine);
  context.mock.method(engine, 'destroyRange', (range: KeyRange) =>
    pause(machine.timers, 500).then(() => destroy(range)),
  );
  const raw = new RawRegion(leader, new Latches());
  const keys = Array.from({ length: 600 }, (_, at) => `k${at}` as Key);
  const put = (some: readonly Key[]): Promise<void> => {
    const pairs = some.map((key) => ({ key, value: Buffer.from('v') }));
    return cluster.world.settle(raw.put(pairs, { forCas: false }));
  };
  await put([...keys, 'l' as Key]);
  await cluster.world.settle(raw.deleteRange({ start: 'k' as Key, end: 'l' as Key }));
  await put(['k7' as Key]);
  await cluster.world.run(1000);
  assert.deepEqual(
    [...keys, 'l' as Key].filter((key) => engine.get(rawKey(key)) !== undefined),
    ['k7', 'l'],
  );
});
