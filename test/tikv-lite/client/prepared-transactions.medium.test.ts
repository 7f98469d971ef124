/** Tests prepared transactions over several stores: they outlast crashes, splits, merges and garbage collection. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defined, NO_TS, pause, type StoreId, type Ts } from '../../../base/index.ts';
import type { PreparedLocks, Transaction } from '../../../tikv-lite/index.ts';
import { bytes, key, openCluster, read, text, write } from './cluster.ts';
import { Stores } from './stores.ts';

const DAY_MS = 24 * 3600 * 1000;

/** Prepares the transaction, and drops all that its process holds for it. */
async function prepare(transaction: Transaction): Promise<PreparedLocks> {
  let recorded: PreparedLocks | undefined;
  await transaction.prepare?.(async (locks) => {
    recorded = locks;
  });
  transaction.endPrepared?.(false);
  return defined(recorded, 'the locks');
}

test('another client commits a prepared transaction after a split, a merge, a leader transfer and crashes', async () => {
  const stores = await Stores.open({ seed: 1, stores: 3 });
  const { world } = stores;
  const [{ storage: first }, { storage: other }] = [stores.client(), stores.client()];
  await stores.write(first, { a: 'old', n: 'old', z: 'old' });
  await stores.split('m');
  const transaction = await stores.begin(first);
  await world.settle(
    Promise.resolve(
      transaction.lockKeys([key('a'), key('n'), key('z')], { forUpdateTs: transaction.startTs, waitTimeoutMs: 0 }),
    ),
  );
  for (const name of ['a', 'z']) transaction.put(key(name), bytes('new'));
  const locks = await world.settle(prepare(transaction));

  await stores.split('x');
  await stores.moveLeader('z', 2);
  await world.settle(stores.mergeOnce('n'));
  for (const storeId of [1, 2, 3] as StoreId[]) stores.crash(storeId);
  for (const storeId of [1, 2, 3] as StoreId[]) await stores.start(storeId);
  await world.run(25_000);

  assert.equal(await stores.read(other, 'a'), 'old');
  assert.equal(text(await world.settle(Promise.resolve(other.getLatest(key('z'))))), 'old');
  const writer = await stores.begin(other);
  const waiting = writer.lockKeys([key('n')], { forUpdateTs: writer.startTs, waitTimeoutMs: 100 });
  await assert.rejects(world.settle(Promise.resolve(waiting)), { kind: 'lock-wait-timeout' });

  const lastRead = await stores.now(other);
  const lastWrite = { key: key('b'), value: bytes('last') };
  const both = [first, other].map(({ prepared }) => prepared.commit(locks, lastWrite));
  const [commitTs = NO_TS, again] = await world.settle(Promise.all(both));
  assert.ok(commitTs > lastRead);
  assert.equal(again, commitTs);
  await world.settle(other.prepared.release(locks, commitTs));
  for (const [name, value] of Object.entries({ a: 'new', b: 'last', n: 'old', z: 'new' }))
    assert.equal(await stores.read(other, name), value);
});

for (const isTikvOnly of [false, true]) {
  test(`readers do not keep postponing a slow client's commit, on ${isTikvOnly ? 'TiKV' : "Shoal's stores"}`, async () => {
    const stores = await Stores.open({ seed: 1, stores: 1, isTikvOnly });
    const { world } = stores;
    const [slow, { storage: other }] = [stores.client(), stores.client()];
    await stores.write(other, { a: 'old' });
    const transaction = await stores.begin(slow.storage);
    transaction.put(key('a'), bytes('new'));
    const locks = await world.settle(prepare(transaction));
    const call = slow.wire.call.bind(slow.wire);
    slow.wire.call = (...args) => pause(world.machine('network').timers, 100).then(() => call(...args));
    const readUntilNew = async (): Promise<void> => {
      while (text(await other.snapshot(await other.currentTs()).get(key('a'))) === 'old');
    };
    const readers = Promise.all([readUntilNew(), readUntilNew()]);
    await world.settle(Promise.all([slow.storage.prepared.commit(locks), readers]), 2000);
  });
}

test('the locks of a prepared transaction never expire and do not block GC', async () => {
  const cluster = await openCluster({ splits: ['m'] });
  const { world } = cluster;
  for (const value of ['1', '2']) await write(cluster, { a: value, q: value, z: value });
  const transaction = await cluster.begin('optimistic');
  for (const name of ['a', 'z']) transaction.put(key(name), bytes('new'));
  const locks = await world.settle(prepare(transaction));
  await cluster.restart();
  await world.run(60 * DAY_MS);

  const { storage } = cluster;
  assert.ok((await world.settle(storage.collectGarbage(await cluster.now()))) >= 3);
  assert.equal(await read(cluster, 'z'), '2');
  const commitTs = await world.settle(storage.prepared.commit(locks));
  await world.settle(storage.collectGarbage(await cluster.now()));
  assert.deepEqual([await read(cluster, 'a'), await read(cluster, 'z')], ['new', 'new']);
  assert.equal(await world.settle(storage.prepared.commit(locks)), commitTs);
});

test('a rollback removes all locks of a large transaction, and rules out a commit', async () => {
  const cluster = await openCluster({ splits: ['k3'] });
  const { world, storage } = cluster;
  const transaction = await cluster.begin('optimistic');
  for (let i = 0; i < 5000; i++) transaction.put(key(`k${i}`), bytes('new'));
  const locks = await world.settle(prepare(transaction));
  await world.settle(storage.prepared.rollBack(locks));
  await world.settle(storage.prepared.release(locks, NO_TS));
  assert.equal(storage.state.locks, 0);
  assert.equal(await world.settle(storage.prepared.commit(locks)), NO_TS);
  assert.equal(await read(cluster, 'k4999'), undefined);
});

test('a scan is not blocked by 1,100 prepared transactions, and later scans raise their min_commit_ts in parallel', async () => {
  const count = 1100;
  const cluster = await openCluster();
  const { world, storage } = cluster;
  for (let i = 0; i < count; i++) {
    const transaction = await cluster.begin('optimistic');
    transaction.put(key(`k${i}`), bytes('new'));
    await world.settle(prepare(transaction));
  }
  const scan = async () =>
    storage
      .snapshot(await storage.currentTs())
      .scan({ start: key('k') }, {})
      .next(1);
  assert.deepEqual(await world.settle(scan()), []);

  const region = defined(cluster.regions[0], 'a region');
  const propose = region.propose.bind(region);
  let [running, most] = [0, 0];
  region.propose = async (...args) => {
    most = Math.max(most, ++running);
    await propose(...args);
    running--;
  };
  assert.deepEqual(await world.settle(scan()), []);
  assert.ok(most > 10, `${most} at once`);
});

test('a change feed blocked by one prepared transaction also raises the minimum commit timestamp of later ones', async () => {
  const cluster = await openCluster();
  const started: Ts[] = [];
  for (const name of ['a', 'b', 'c']) {
    const transaction = await cluster.begin('optimistic');
    for (let i = 0; i < 20; i++) transaction.put(key(`${name}${i}`), bytes('new'));
    started.push((await cluster.world.settle(prepare(transaction))).startTs);
  }
  await cluster.world.run(1000);
  const pushed = await cluster.world.settle(cluster.storage.resolveLocks({ start: key('') }, started[0] ?? NO_TS));
  assert.deepEqual([...new Set(pushed.map(({ startTs }) => startTs))], started);
});
