/** Tests that reads and writes get past the locks of a dead client with a few requests. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Key, keyOf, MAX_TS, NO_TS, prefixRange, type Ts } from '../../../base/index.ts';
import type { Reader } from '../../../tikv-lite/client/storage.ts';
import { RegionError } from '../../../tikv-lite/raftstore/region-kv.ts';
import { FIRST_REGION } from '../raftstore/cluster.ts';
import { bytes, text } from './cluster.ts';
import { Stores } from './stores.ts';

const KEYS: readonly Key[] = Array.from({ length: 600 }, (_, i) => keyOf(`k${1000 + i}`));
const OLD = Object.fromEntries(KEYS.filter((_, i) => i % 2 === 0).map((key) => [key, 'old']));
/** They update, insert and delete, and leave some old keys as they are. */
const MUTATIONS = KEYS.filter((_, i) => i % 7 !== 6).map((key, i) =>
  i % 3 === 2 ? { op: 'delete' as const, key } : { op: 'put' as const, key, value: bytes('n'.repeat(1 + i)) },
);
const NEW = Object.entries({ ...OLD, ...Object.fromEntries(MUTATIONS.map(({ key, value }) => [key, text(value)])) })
  .filter(([, value]) => value !== undefined)
  .sort(([a], [b]) => (a < b ? -1 : 1));

async function open(isTikvOnly: boolean, storeCount = 1) {
  const stores = await Stores.open({ seed: 3, stores: storeCount, segmentBytes: 32 << 20, isTikvOnly });
  const { storage, wire } = stores.client();
  const settle = <T>(work: T | Promise<T>): Promise<T> => stores.world.settle(Promise.resolve(work));
  await stores.write(storage, OLD);
  const region = await settle(storage.regions.locate(KEYS[0]!));
  const startTs = await stores.now(storage);
  const holder = { primary: KEYS[0]!, startTs, lockTtlMs: 1000, minCommitTs: (startTs + 1n) as Ts };
  return {
    stores,
    storage,
    wire,
    settle,
    prewrite: (txnSize: number) =>
      settle(
        region.prewrite({
          ...holder,
          mutations: MUTATIONS,
          txnSize,
          tryOnePc: false,
          forUpdateTs: NO_TS,
          maxCommitTs: NO_TS,
        }),
      ),
    commitPrimary: async () =>
      settle(region.commit({ keys: [holder.primary], startTs, commitTs: await stores.now(storage) })),
    lock: (keys: readonly Key[], lockTtlMs: number) =>
      settle(region.pessimisticLockAll({ ...holder, keys, primary: keys[0]!, lockTtlMs, forUpdateTs: startTs })),
    lockCount: async () => (await settle(region.scanLocks(region.range, 10_000, MAX_TS))).length,
  };
}

async function scan(reader: Reader, reverse: boolean, pageSize = 256): Promise<unknown[]> {
  const scanner = reader.scan(prefixRange(keyOf('k')), { reverse, limit: pageSize });
  const pairs: unknown[] = [];
  for (let page = await scanner.next(pageSize); page.length > 0; page = await scanner.next(pageSize))
    pairs.push(...page.map(({ key, value }) => [key, text(value)]));
  return reverse ? pairs.reverse() : pairs;
}

for (const txnSize of [MUTATIONS.length, 100_000]) {
  test(`leaders and followers read a committed transaction of ${txnSize} keys from its locks`, async () => {
    const { stores, storage, wire, settle, prewrite, commitPrimary, lockCount } = await open(false, 3);
    await prewrite(txnSize);
    const before = await stores.now(storage);
    await commitPrimary();
    wire.beforeCall = (method) => {
      if (method === 'resolveLock') throw new RegionError('disk-full', FIRST_REGION, 'the disk is full');
    };
    const now = await stores.now(storage);
    for (const replicaRead of ['leader', 'follower'] as const) {
      const at = (ts: Ts): Reader => storage.snapshot(ts, { replicaRead });
      for (const reverse of [false, true]) {
        assert.deepEqual(await settle(scan(at(before), reverse)), Object.entries(OLD));
        for (const size of [7, 256]) assert.deepEqual(await settle(scan(at(now), reverse, size)), NEW);
      }
      const found = await settle(at(now).batchGet(KEYS));
      assert.deepEqual(new Map([...found].map(([key, value]) => [key, text(value)])), new Map(NEW));
    }
    assert.equal(text(await settle(storage.getLatest(KEYS[1]!))), 'nn');
    assert.equal(wire.calls.get('checkTxnStatus'), 1);
    assert.equal(await lockCount(), MUTATIONS.length - 1);
  });
}

test('a read waits for the cleanup if the store does not read through committed locks', async () => {
  const { stores, storage, wire, settle, prewrite, commitPrimary } = await open(false);
  await prewrite(100_000);
  await commitPrimary();
  wire.beforeCall = (method, _storeId, args) => {
    if (method === 'scan') (args as unknown[])[4] = undefined;
  };
  assert.deepEqual(await settle(scan(storage.snapshot(await stores.now(storage)), true)), NEW);
  assert.ok(wire.calls.get('resolveLock')! <= 2);
});

for (const isTikv of [false, true]) {
  const on = isTikv ? 'on TiKV' : "on Shoal's stores";

  test(`a reverse scan clears the region of a dead commit with one request, ${on}`, async () => {
    const { stores, storage, wire, settle, prewrite, lockCount } = await open(isTikv);
    await prewrite(100_000);
    await stores.world.run(2000);
    assert.deepEqual(await settle(scan(storage.snapshot(await stores.now(storage)), true)), Object.entries(OLD));
    await stores.world.run(1000);
    assert.equal(wire.calls.get('resolveLock'), 1);
    assert.equal(await lockCount(), 0);
  });

  test(`a read of the latest version passes a secondary lock of a live commit, ${on}`, async () => {
    const { storage, settle, prewrite, commitPrimary } = await open(isTikv);
    await prewrite(100_000);
    assert.equal(text(await settle(storage.getLatest(KEYS[2]!))), 'old');
    assert.equal((await commitPrimary()).kind, 'ok');
  });

  test(`a writer removes the pessimistic locks of a dead client together, ${on}`, async () => {
    const { stores, storage, wire, settle, lock } = await open(isTikv);
    await lock(KEYS, 1000);
    await stores.world.run(2000);
    const options = { mode: 'pessimistic', maxMemoryBytes: 1 << 20, checkInterrupted: () => undefined } as const;
    const txn = storage.begin(await stores.now(storage), options);
    await settle(txn.lockKeys(KEYS, { forUpdateTs: txn.startTs, waitTimeoutMs: 50_000 }));
    assert.equal(wire.calls.get('checkTxnStatus'), 1);
    assert.equal(wire.calls.get('pessimisticRollback'), 4);
  });

  test(`garbage collection removes expired pessimistic locks, and leaves those of a live primary, ${on}`, async () => {
    const { stores, storage, settle, lock, lockCount } = await open(isTikv);
    await lock(KEYS.slice(0, -10), 1000);
    await lock(KEYS.slice(-10), 1_000_000);
    const collected = storage.collectGarbage(await stores.now(storage));
    await stores.world.run(125_000);
    await settle(collected);
    assert.equal(await lockCount(), 10);
  });
}
