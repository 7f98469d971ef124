/** Tests the transaction client against simulated stores in the TiKV-only mode. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  type Key,
  keyOf,
  MAX_TS,
  NO_TS,
  prefixRange,
  type RegionId,
  type TableId,
  type Ts,
} from '../../../base/index.ts';
import { encodeIntHandle, recordKey, recordRange } from '../../../engine/index.ts';
import { RegionError } from '../../../tikv-lite/raftstore/region-kv.ts';
import { StoreUnreachableError } from '../../../tikv-lite/txn/kv-service.ts';
import { bytes } from './cluster.ts';
import { Stores } from './stores.ts';

const keysOf = (prefix: string, count: number): Key[] =>
  Array.from({ length: count }, (_, i) => keyOf(`${prefix}${1000 + i}`));

async function open() {
  const stores = await Stores.open({ seed: 3, stores: 1, segmentBytes: 32 << 20, isTikvOnly: true });
  const { storage, wire } = stores.client();
  const settle = <T>(work: T | Promise<T>): Promise<T> => stores.world.settle(Promise.resolve(work));
  const region = await settle(storage.regions.locate(keyOf('a')));
  /** Leaves the locks of a transaction whose client is gone. */
  const prewrite = async (keys: readonly Key[], lockTtlMs = 60_000): Promise<Ts> => {
    const startTs = await stores.now(storage);
    const mutations = keys.map((key) => ({ op: 'put' as const, key, value: bytes('v') }));
    const times = { startTs, lockTtlMs, forUpdateTs: NO_TS, minCommitTs: (startTs + 1n) as Ts, maxCommitTs: NO_TS };
    const request = { mutations, primary: keys[0] as Key, txnSize: keys.length, tryOnePc: false, ...times };
    assert.equal((await settle(region.prewrite(request))).kind, 'prewritten');
    return startTs;
  };
  const commit = async (keys: readonly Key[], startTs: Ts) =>
    settle(region.commit({ keys, startTs, commitTs: await stores.now(storage) }));
  const locks = async (): Promise<number> => (await settle(region.scanLocks(region.range, 10_000, MAX_TS))).length;
  return { stores, storage, wire, settle, region, prewrite, commit, locks };
}

test('a read cleans up all locks of a committed transaction, and leaves those of an older, running transaction', async () => {
  const { stores, storage, prewrite, commit, locks } = await open();
  await prewrite(keysOf('b', 20));
  const keys = keysOf('a', 20);
  await commit(keys.slice(0, 1), await prewrite(keys));
  assert.equal(await stores.read(storage, 'a1001'), 'v');
  await stores.world.run(100);
  assert.equal(await locks(), 20);
});

test('locks left by a committed transaction are cleaned up although an older transaction is still running', async () => {
  const { storage, settle, region, prewrite, commit, locks } = await open();
  await prewrite(keysOf('a', 20));
  const keys = keysOf('b', 20);
  const startTs = await prewrite(keys);
  await commit(keys.slice(0, 1), startTs);
  await settle(storage.resolveLocks(region.range, startTs));
  assert.equal(await locks(), 20);
});

test('a running transaction can still commit at its chosen timestamp after an attempt to resolve its locks', async () => {
  const { stores, storage, settle, region, prewrite } = await open();
  const keys = keysOf('a', 20);
  const startTs = await prewrite(keys);
  const commitTs = await stores.now(storage);
  await settle(storage.resolveLocks(region.range, startTs));
  assert.equal((await settle(region.commit({ keys: keys.slice(0, 1), startTs, commitTs }))).kind, 'ok');
});

test('pending commits in a key range are completed before it is deleted, since DeleteRange also removes locks', async () => {
  const { storage, wire, settle, region, prewrite, commit, locks } = await open();
  const lost = await prewrite(keysOf('z', 2));
  await settle(region.destroyRange(prefixRange(keyOf('z'))));
  assert.equal((await commit(keysOf('z', 2), lost)).kind, 'failed');

  const keys = keysOf('a', 300);
  await commit(keys.slice(0, 1), await prewrite(keys));
  await prewrite(keysOf('ab', 3), 25_000);
  const stop = new Error('the range is about to be deleted');
  wire.beforeCall = (method) => {
    if (method === 'destroyRange') throw stop;
  };
  await assert.rejects(settle(storage.destroyRange(prefixRange(keyOf('a')))), stop);
  assert.equal(await locks(), 0);
});

test('a transaction of long keys commits although they do not fit into one Raft entry', async () => {
  const { stores, storage, settle, locks } = await open();
  for (const count of [560, 700]) {
    const transaction = await stores.begin(storage);
    const keys = keysOf(String(count).padEnd(7000, 'k'), count);
    await settle(transaction.lockKeys(keys, { forUpdateTs: transaction.startTs, waitTimeoutMs: 0 }));
    for (const key of keys) transaction.put(key, bytes('v'));
    await settle(transaction.commit());
    await stores.world.run(1000);
    assert.equal(await locks(), 0);
  }
});

test('a client retries beyond its usual backoff limit while TiKV is busy and suggests no backoff time', async () => {
  const { stores, storage, wire } = await open();
  const untilMs = stores.world.queue.nowMs + 55_000;
  wire.beforeCall = () => {
    if (stores.world.queue.nowMs < untilMs)
      throw new RegionError('server-is-busy', 1 as RegionId, 'scheduler is busy', { backOffMs: 0 });
  };
  await stores.write(storage, { a: '1' });
  assert.equal(await stores.read(storage, 'a'), '1');
});

test('a request to lock only existing keys skips a concurrently deleted key without a write conflict', async () => {
  const { stores, storage, settle } = await open();
  await stores.write(storage, { a: '1' });
  const [locking, deleting] = [await stores.begin(storage), await stores.begin(storage, 'optimistic')];
  deleting.delete(keyOf('a'));
  await settle(deleting.commit());
  const options = { forUpdateTs: locking.startTs, waitTimeoutMs: 0, returnValues: true, onlyIfExists: true };
  assert.deepEqual((await settle(locking.lockKeys([keyOf('a')], options))).locked, []);
});

test('concurrent scans of 1 MB rows send only one request to TiKV at a time', async () => {
  const { stores, storage, wire, settle } = await open();
  const key = keyOf('rows of one table');
  await stores.write(storage, { [key]: 'x'.repeat(1 << 20) });
  const snapshot = storage.snapshot(await stores.now(storage));
  const scan = async (): Promise<number> => (await snapshot.scan(prefixRange(key), {}).next(1)).length;
  await settle(scan());
  let [running, most] = [0, 0];
  wire.beforeCall = () => {
    most = Math.max(most, ++running);
  };
  wire.beforeReply = () => void running--;
  assert.deepEqual(await settle(Promise.all(Array.from({ length: 6 }, scan))), [1, 1, 1, 1, 1, 1]);
  assert.equal(most, 1);
});

test('a read keeps retrying through a TiKV leader election', async () => {
  const { stores, storage, wire } = await open();
  const untilMs = stores.world.queue.nowMs + 25_000;
  wire.beforeCall = (_, storeId) => {
    if (stores.world.queue.nowMs < untilMs) throw new StoreUnreachableError(storeId, 'the leader is down', false);
  };
  assert.equal(await stores.read(storage, 'a'), undefined);
});

test('the scan page size shrinks after a timeout, and grows again', async () => {
  const { stores, storage, wire, settle } = await open();
  const prefix = 'rows of one table ';
  await stores.write(storage, Object.fromEntries(keysOf(prefix, 1000).map((key) => [key, 'v'])));
  const limits: unknown[] = [];
  wire.beforeCall = (method, storeId, args) => {
    if (method === 'scan' && limits.push(args[2]) === 2) throw new StoreUnreachableError(storeId, 'too late', true);
  };
  const scanner = storage.snapshot(await stores.now(storage)).scan(prefixRange(keyOf(prefix)), {});
  let count = 0;
  for (let page = await settle(scanner.next(1024)); page.length > 0; page = await settle(scanner.next(1024)))
    count += page.length;
  assert.deepEqual([count, limits], [1000, [8, 1024, 128, 256, 512, 1024]]);
});

test('a lock wait on TiKV is renewed only once a second', async () => {
  const { stores, settle, prewrite } = await open();
  const { storage, wire } = stores.client(stores.pd, { isTikv: true });
  await prewrite([keyOf('a')]);
  let requests = 0;
  wire.beforeReply = (method) => {
    if (method === 'pessimisticLock') requests++;
  };
  const forUpdateTs = await stores.now(storage);
  const waiter = storage.begin(forUpdateTs, {
    mode: 'pessimistic',
    maxMemoryBytes: 1 << 20,
    checkInterrupted: () => {},
  });
  await assert.rejects(settle(waiter.lockKeys([keyOf('a')], { forUpdateTs, waitTimeoutMs: 5000 })), {
    kind: 'lock-wait-timeout',
  });
  assert.ok(requests >= 6 && requests <= 8, `${requests} requests`);
});

for (const method of ['pessimisticLockAll', 'scanLocks'])
  test(`a locking read still waits for an uncommitted write when its ${method} request first gets not-leader errors`, async () => {
    const { stores, settle } = await open();
    const { storage, wire } = stores.client(stores.pd, { isTikv: true });
    const begin = async () =>
      storage.begin(await stores.now(storage), { mode: 'pessimistic', maxMemoryBytes: 1 << 20 });
    const [writer, reader] = [await begin(), await begin()];
    let failures = 0;
    wire.beforeCall = (called) => {
      if (called === method && failures++ < 5) throw new RegionError('not-leader', 1 as RegionId, 'no leader yet');
    };
    for (const id of [1, 2]) writer.put(recordKey(7 as TableId, encodeIntHandle(id)), bytes('new'));
    await settle(writer.ranges?.flushWriteIntents());
    const locks = [{ range: recordRange(7 as TableId), mode: 'shared' as const }];
    await assert.rejects(settle(reader.ranges?.lock(locks, { readTs: reader.startTs, waitTimeoutMs: 500 })), {
      kind: 'lock-wait-timeout',
    });
    assert.ok(failures > 5);
  });

test('a commit ignores a range whose search for writers ends after the commit has begun', async () => {
  const { stores, storage, wire, settle } = await open();
  const transaction = storage.begin(await stores.now(storage), { mode: 'pessimistic', maxMemoryBytes: 1 << 20 });
  await settle(transaction.lockKeys([keyOf('z')], { forUpdateTs: transaction.startTs, waitTimeoutMs: 0 }));
  transaction.put(keyOf('z'), bytes('v'));
  const locks = [{ range: prefixRange(keyOf('a')), mode: 'gap' }] as const;
  const abandoned = Promise.allSettled([
    transaction.ranges?.lock(locks, { readTs: transaction.startTs, waitTimeoutMs: 0 }),
  ]);
  // The first prewrite is rejected after the search has ended, so the commit builds another one.
  const call = wire.call.bind(wire);
  wire.call = (...args) => {
    if (args[2] !== 'prewrite') return call(...args);
    wire.call = call;
    return abandoned.then(() => Promise.reject(new StoreUnreachableError(args[0], 'the store is down', false)));
  };
  await settle(transaction.commit());
  assert.equal((await abandoned)[0].status, 'rejected');
  assert.equal(await stores.read(storage, 'z'), 'v');
});
