import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf, type StoreId } from '../../../base/index.ts';
import type { Snapshot } from '../../../tikv-lite/client/storage.ts';
import { LocalReplica } from '../../../tikv-lite/txn/local-replica.ts';
import { bytes, text } from './cluster.ts';
import { Stores } from './stores.ts';

/** The node is store 1. Each key has a region, and stores 2 and 3 lead them in turn. */
async function openNode(keys = ['a']) {
  const stores = await Stores.open({ seed: 1, stores: 3 });
  const { world } = stores;
  for (const key of keys.slice(1)) await stores.split(key);
  for (const [at, key] of keys.entries()) await stores.moveLeader(key, 2 + (at % 2));
  const writer = stores.client();
  const { storage, wire } = stores.nodeClient(1 as StoreId);
  const open = async () => storage.snapshot(await stores.now(storage), { prefersLocal: true });
  const get = async (snapshot: Snapshot, key: string) =>
    text(await world.settle(Promise.resolve(snapshot.get(keyOf(key)))));
  const takeCalls = () => {
    const calls = Object.fromEntries(wire.calls);
    wire.calls.clear();
    return calls;
  };
  for (const key of keys) await stores.write(writer.storage, { [key]: 'old' });
  for (const key of keys) await get(await open(), key);
  takeCalls();
  return { stores, world, writer, open, get, takeCalls };
}

for (const keys of [[...'ab'], [...'abcdefgh']]) {
  test(`a snapshot of ${keys.length} regions sends one request to each leading store`, async () => {
    const { stores, world, writer, open, get, takeCalls } = await openNode(keys);
    for (const key of keys) await stores.write(writer.storage, { [key]: 'new' });
    await world.run(5);
    const snapshot = await open();
    for (const key of keys) assert.equal(await get(snapshot, key), 'new');
    const scanner = snapshot.scan({ start: keyOf('a'), end: keyOf('z') }, {});
    for (const key of keys) assert.equal((await world.settle(Promise.resolve(scanner.next(1))))[0]?.key, key);
    assert.deepEqual(takeCalls(), { readIndexes: 2 });
  });
}

test('concurrent snapshots share a request', async () => {
  const { world, open, takeCalls } = await openNode();
  const snapshots = [await open(), await open(), await open()];
  const values = await world.settle(Promise.all(snapshots.map(async (snapshot) => await snapshot.get(keyOf('a')))));
  assert.deepEqual(values.map(text), ['old', 'old', 'old']);
  assert.deepEqual(takeCalls(), { readIndexes: 1 });
});

test('a follower that is cut off leaves reads to the leader, and serves again when it has caught up', async () => {
  const { stores, world, writer, open, get, takeCalls } = await openNode();
  stores.cluster.isolate(1);
  await stores.write(writer.storage, { a: 'new' });
  for (let i = 0; i < 20; i++) assert.equal(await get(await open(), 'a'), 'new');
  assert.deepEqual(takeCalls(), { readIndexes: 7, get: 20 });
  stores.cluster.heal();
  await world.run(1000);
  assert.equal(await get(await open(), 'a'), 'new');
  assert.deepEqual(takeCalls(), { readIndexes: 1 });
});

test('followers are not read while one of their reads hangs', async (context) => {
  const { world, open, get, takeCalls } = await openNode([...'ab']);
  let resume = (): void => undefined;
  const hanging = new Promise<undefined>((resolve) => (resume = () => resolve(undefined)));
  const { mock } = context.mock.method(LocalReplica.prototype, 'get', () => hanging);
  for (const key of 'ababab') assert.equal(await get(await open(), key), 'old');
  assert.equal(mock.callCount(), 1);
  mock.restore();
  resume();
  await world.run(1);
  await get(await open(), 'a');
  takeCalls();
  assert.equal(await get(await open(), 'a'), 'old');
  assert.deepEqual(takeCalls(), { readIndexes: 1 });
});

test('a deposed leader gives no read index', async () => {
  const { stores, world, writer, open, get } = await openNode();
  stores.cluster.isolate(2);
  await stores.write(writer.storage, { a: 'new' });
  const { regionId, epoch, peer } = stores.cluster.node(2).store.regionOf(keyOf('a'))!;
  const request = { ts: await stores.now(writer.storage), regionIds: [regionId] };
  const asked = stores.service(2 as StoreId)!.handle({ regionId, epoch, peer }, 'readIndexes', [request]);
  assert.deepEqual(await world.settle(asked), []);
  assert.equal(await get(await open(), 'a'), 'new');
});

test('a key with the lock of an acknowledged commit is read from the leader, and its neighbor locally', async () => {
  const { stores, world, writer, open, get, takeCalls } = await openNode(['a', 'b']);
  writer.wire.beforeCall = (method) => {
    if (method === 'commit') writer.wire.trouble.requestLoss = 1;
  };
  await stores.write(writer.storage, { a: 'new', b: 'new' });
  await world.run(5);
  const snapshot = await open();
  assert.equal(await get(snapshot, 'a2'), undefined);
  assert.deepEqual(takeCalls(), { readIndexes: 1 });
  assert.equal(await get(snapshot, 'a'), 'new');
});

test('a commit that fetched its timestamp before a local read commits after that read', async () => {
  const { stores, world, open, get } = await openNode();
  const { pd } = stores;
  const txn = await stores.begin(stores.client(pd).storage, 'optimistic');
  const earlyTs = await world.settle(Promise.resolve(pd.getTs()));
  pd.getTs = () => Promise.resolve(earlyTs);
  const snapshot = await open();
  assert.equal(await get(snapshot, 'a'), 'old');
  txn.put(keyOf('a'), bytes('new'));
  assert.ok((await world.settle(Promise.resolve(txn.commit()))).commitTs > snapshot.ts);
});

test('a snapshot keeps its data across a split and a leader transfer', async () => {
  const { stores, writer, open, get } = await openNode();
  const snapshot = await open();
  assert.equal(await get(snapshot, 'a'), 'old');
  await stores.split('m');
  await stores.moveLeader('a', 3);
  await stores.write(writer.storage, { a: 'new' });
  assert.equal(await get(await open(), 'a'), 'new');
  assert.equal(await get(snapshot, 'a'), 'old');
});
