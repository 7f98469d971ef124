import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DiskError, isPromise, keyOf, type StoreId } from '../../../base/index.ts';
import { NodeStores } from '../../../tikv-lite/client/node-stores.ts';
import type { OwnStore, RequestContext } from '../../../tikv-lite/txn/kv-service.ts';
import { bytes, text } from './cluster.ts';
import { Stores } from './stores.ts';

const OWN = 1 as StoreId;

/** The node leads the keys below `m`, and store 2 the others. */
async function openNode(seed: number) {
  const stores = await Stores.open({ seed, stores: 3 });
  await stores.split('m');
  await stores.moveLeader('a', 1);
  await stores.moveLeader('z', 2);
  const { storage, wire } = stores.nodeClient(OWN);
  await stores.write(storage, { a: '1' });
  await stores.write(storage, { z: '1' });
  wire.calls.clear();
  return { stores, storage, wire, world: stores.world };
}

test('if the Raft leader is in the same process, reads and locks are synchronous and a commit needs no RPC', async () => {
  const { stores, storage, wire, world } = await openNode(1);
  assert.equal(text(storage.getLatest(keyOf('a')) as Uint8Array), '1');
  const txn = await stores.begin(storage);
  assert.ok(!isPromise(txn.lockKeys([keyOf('a')], { forUpdateTs: txn.startTs, waitTimeoutMs: 0 })));
  txn.put(keyOf('a'), bytes('2'));
  await world.settle(Promise.resolve(txn.commit()));
  assert.equal(wire.calls.size, 0);
  assert.equal(await stores.read(stores.client().storage, 'a'), '2');
});

test('reads use RPCs after the Raft leader moves to another process, and are local again when it moves back', async () => {
  const { stores, storage, wire } = await openNode(2);
  await stores.moveLeader('a', 3);
  await stores.write(stores.client().storage, { a: '2' });
  const snapshot = storage.snapshot(await stores.now(storage));
  assert.equal(snapshot.borrowRanges?.([{ start: keyOf('a'), end: keyOf('b') }], 10), undefined);
  assert.equal(await stores.read(storage, 'a'), '2');
  assert.ok(wire.calls.has('get'));
  await stores.moveLeader('a', 1);
  await stores.read(storage, 'a');
  assert.equal(text(storage.getLatest(keyOf('a')) as Uint8Array), '2');
});

test('a SQL server stops reading from its in-process replica when that replica loses its Raft quorum', async () => {
  const { stores, storage, world } = await openNode(3);
  for (const other of [2, 3]) stores.crash(other as StoreId);
  await world.run(1000);
  await assert.rejects(world.settle(Promise.resolve(storage.getLatest(keyOf('a')))), { kind: 'unavailable' });
});

test('a combined SQL and storage node enables prefetching only after several reads from remote stores', async () => {
  const { stores, storage } = await openNode(4);
  const snapshot = storage.snapshot(await stores.now(storage));
  for (let i = 0; i < 200; i++) await stores.read(storage, 'a');
  assert.equal(snapshot.prefetcher, undefined);
  for (let i = 0; i < 20; i++) await stores.read(storage, 'z');
  assert.notEqual(snapshot.prefetcher, undefined);
});

test('the locks of a node that dies in the middle of a commit end long before the usual TTL', async () => {
  const { stores, storage, wire, world } = await openNode(5);
  const txn = await stores.begin(storage);
  const keys = [keyOf('a'), keyOf('z')];
  await world.settle(Promise.resolve(txn.lockKeys(keys, { forUpdateTs: txn.startTs, waitTimeoutMs: 0 })));
  for (const key of keys) txn.put(key, bytes('lost'));
  wire.trouble.requestLoss = 1;
  Promise.resolve(txn.commit()).catch(() => undefined);
  await world.run(200);
  stores.crash(OWN);
  await world.run(6800);
  const other = await stores.begin(stores.client().storage);
  const options = { forUpdateTs: other.startTs, waitTimeoutMs: 2000, returnValues: true };
  const { values } = await world.settle(Promise.resolve(other.lockKeys([keyOf('a')], options)));
  assert.equal(text(values.get(keyOf('a'))), '1');
});

test('an open transaction on a combined SQL and storage node keeps its locks for longer than their TTL', async () => {
  const { stores, storage, world } = await openNode(6);
  const txn = await stores.begin(storage);
  await txn.lockKeys([keyOf('a')], { forUpdateTs: txn.startTs, waitTimeoutMs: 0 });
  const other = await stores.begin(stores.client().storage);
  const waiting = other.lockKeys([keyOf('a')], { forUpdateTs: other.startTs, waitTimeoutMs: 25_000 });
  await assert.rejects(world.settle(Promise.resolve(waiting)), { kind: 'lock-wait-timeout' });
});

test('a call to the in-process store yields after an event loop stall, and times out if the store never replies', async () => {
  const { stores, wire, world } = await openNode(7);
  const { clock, timers } = stores.cluster.node(OWN).machine;
  let [blockedMs, reply]: [number, unknown] = [0, undefined];
  const own = { storeId: OWN, call: () => reply, findServingRegion: () => undefined } as OwnStore;
  const monotonicMs = () => clock.monotonicMs() + blockedMs;
  const client = new NodeStores({ own, stores: wire, clock: { ...clock, monotonicMs }, timers });
  const call = () => client.call(OWN, {} as RequestContext, 'getLatest', [keyOf('a')], { timeoutMs: 5000 });
  assert.ok(!isPromise(call()));
  blockedMs = 60;
  assert.ok(isPromise(call()));
  await world.run(100);
  assert.ok(!isPromise(call()));
  reply = new Promise(() => undefined);
  await assert.rejects(world.settle(Promise.resolve(call())), { name: 'StoreUnreachableError', mayHaveRun: true });
});

test('a read is retried if the in-process store reports a disk error, synchronously or asynchronously', async (context) => {
  const { stores, storage } = await openNode(8);
  const error = new DiskError('EIO', 'the disk cannot be read');
  const { mock } = context.mock.method(stores.host(OWN).regionAtOrBefore(keyOf('a'))!, 'get');
  mock.mockImplementationOnce(() => Promise.reject(error), 0);
  mock.mockImplementationOnce(() => {
    throw error;
  }, 1);
  assert.equal(await stores.read(storage, 'a'), '1');
  assert.equal(mock.callCount(), 3);
});

test('a scan leaves the fast path of the in-process store if that never replies', async (context) => {
  const { stores, storage, world } = await openNode(9);
  const { shortcuts } = stores.host(OWN).regionAtOrBefore(keyOf('a'))!;
  const { mock } = context.mock.method(shortcuts!, 'scanPacked', () => new Promise(() => undefined));
  for (let i = 0; i < 200; i++) await stores.read(storage, 'a');
  const scanner = storage.snapshot(await stores.now(storage)).scan({ start: keyOf('a'), end: keyOf('b') }, {});
  assert.equal(await world.settle(Promise.resolve(scanner.nextPacked?.(10))), undefined);
  assert.equal(mock.callCount(), 1);
  assert.equal((await world.settle(Promise.resolve(scanner.next(10))))[0]?.key, 'a');
});

test('a long call that waits for the disk ends when another store takes over', async (context) => {
  const { stores } = await openNode(10);
  context.mock.method(
    stores.host(OWN).regionAtOrBefore(keyOf('a'))!,
    'destroyRange',
    () => new Promise(() => undefined),
  );
  const { regionId, epoch, peer } = await stores.leaderAt('a');
  const range = { start: keyOf('a'), end: keyOf('b') };
  let outcome: unknown;
  stores
    .service(OWN)!
    .handle({ regionId, epoch, peer }, 'destroyRange', [range])
    .catch((error) => (outcome = error.kind));
  await stores.moveLeader('a', 3);
  assert.equal(outcome, 'stale-command');
});
