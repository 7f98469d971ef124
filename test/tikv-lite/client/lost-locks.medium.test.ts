/** Tests that a transaction which has lost a lock does not commit, and that planned changes of regions lose none. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  type ActiveFeatures,
  BASELINE_FEATURE_VERSION,
  defined,
  featuresAt,
  type Key,
  NEWEST_FEATURE_VERSION,
  type StoreId,
  type TableId,
} from '../../../base/index.ts';
import { encodeIntHandle, recordKey } from '../../../engine/index.ts';
import { LostLockError, type Transaction } from '../../../tikv-lite/index.ts';
import type { RangeLockMode } from '../../../tikv-lite/mvcc/range-lock.ts';
import { bytes, key } from './cluster.ts';
import { Stores } from './stores.ts';

const FEATURES = featuresAt(NEWEST_FEATURE_VERSION);
const STORES = [1, 2, 3] as StoreId[];
/** It lies in the region that begins at 'm'. */
const ROW = recordKey(7 as TableId, encodeIntHandle(5));

/** Store 2 leads the locked region, which begins at 'm'. Store 1 leads the two before it, which meet at 'f'. */
async function open(features: ActiveFeatures = FEATURES) {
  const stores = await Stores.open({ seed: 1, stores: 3 });
  const { storage } = stores.client();
  await stores.write(storage, { p: 'old' });
  for (const at of ['f', 'm']) await stores.split(at);
  for (const [at, storeId] of Object.entries({ a: 1, g: 1, p: 2 })) await stores.moveLeader(at, storeId);
  // Shortly after a transfer, locks are still written to the log.
  await stores.world.run(4000);
  const settle = <T>(work: () => T) => stores.world.settle((async () => await work())(), 120_000);
  const begin = async (): Promise<Transaction> =>
    storage.begin(await stores.now(storage), { mode: 'pessimistic', maxMemoryBytes: 1 << 28, features });
  return { stores, storage, settle, begin };
}

async function lockKeys(transaction: Transaction, keys: readonly Key[], returnValues = false): Promise<void> {
  await transaction.lockKeys(keys, { forUpdateTs: transaction.startTs, waitTimeoutMs: 0, returnValues });
}

async function lockRange(transaction: Transaction, start: string, end: string, mode: RangeLockMode): Promise<void> {
  const locks = [{ range: { start: key(start), end: key(end) }, mode }];
  await defined(transaction.ranges, 'ranges').lock(locks, { readTs: transaction.startTs, waitTimeoutMs: 0 });
}

function put(transaction: Transaction, prefix: string, count = 1): void {
  for (let i = 0; i < count; i++) transaction.put(key(`${prefix}${i}`), bytes('new'));
}

type Step = (transaction: Transaction) => Promise<unknown>;

const LOCKS: Readonly<Record<string, Step>> = {
  'a row lock': (transaction) => lockKeys(transaction, [key('p')]),
  'a shared lock': (transaction) => lockRange(transaction, 'p', 'p\0', 'shared'),
  'an exclusive range lock': (transaction) => lockRange(transaction, 'n', 'r', 'exclusive'),
  'a gap lock': (transaction) => lockRange(transaction, 'q', 's', 'gap'),
  'a write intent': async (transaction) => {
    transaction.put(ROW, bytes('new'));
    await defined(transaction.ranges, 'ranges').flushWriteIntents();
  },
};

const commitWith =
  (counts: Readonly<Record<string, number>>): Step =>
  async (transaction) => {
    for (const [prefix, count] of Object.entries(counts)) put(transaction, prefix, count);
    return await transaction.commit();
  };

const ENDINGS: Readonly<Record<string, Step>> = {
  'no further write': commitWith({}),
  'a write in the same region': commitWith({ x: 1 }),
  'a write in another region': commitWith({ a: 1 }),
  'writes in two regions': commitWith({ a: 1, g: 1 }),
  'too many writes for async commit': commitWith({ a: 200, g: 200 }),
  'a large write': commitWith({ a: 5000 }),
  'XA PREPARE': async (transaction) => {
    put(transaction, 'b');
    await defined(transaction.prepare, 'prepare').call(transaction, () => Promise.resolve());
  },
};

type Change = (stores: Stores) => Promise<unknown>;

const crash: Change = async (stores) => {
  stores.crash(2 as StoreId);
  await stores.leaderAt('p');
};

const LOSSES: Readonly<Record<string, Change>> = {
  'a crash of the leader': crash,
  'a restart of the leader, which then leads again': async (stores) => {
    await crash(stores);
    await stores.start(2 as StoreId);
    await stores.moveLeader('p', 2);
  },
  'a restart of all stores': async (stores) => {
    for (const storeId of STORES) stores.crash(storeId);
    for (const storeId of STORES) await stores.start(storeId);
  },
  'a partition': async (stores) => {
    stores.cluster.isolate(2);
    await stores.world.run(3000);
  },
  'a split and a crash': async (stores) => {
    await stores.split('o');
    await crash(stores);
  },
  'a crash and a merge': async (stores) => {
    await crash(stores);
    await stores.start(2 as StoreId);
    await merge(stores);
  },
};

async function merge(stores: Stores): Promise<void> {
  while (stores.regionAt('p') !== stores.regionAt('g')) {
    await stores.world.settle(stores.mergeOnce('p'));
    await stores.world.run(1000);
  }
}

const PLANNED_CHANGES: Readonly<Record<string, Change>> = {
  'a leader transfer': (stores) => stores.moveLeader('p', 3),
  'a transfer to the store that leads the other regions': (stores) => stores.moveLeader('p', 1),
  'splits through the locks': async (stores) => {
    for (const at of ['o', 'qq', 't']) await stores.split(at);
  },
  'a merge': merge,
  'a transfer, a split and another transfer': async (stores) => {
    await stores.moveLeader('p', 3);
    await stores.split('o');
    await stores.moveLeader('p', 2);
  },
};

/** Runs `check` for each kind of lock and each way to commit, in a cluster that `change` has changed in between. */
async function forEachCase(change: Change, check: (ended: Promise<unknown>, name: string) => Promise<void>) {
  for (const [lockName, lock] of Object.entries(LOCKS)) {
    for (const [endName, end] of Object.entries(ENDINGS)) {
      const { stores, settle, begin } = await open();
      const transaction = await begin();
      await settle(() => lock(transaction));
      await change(stores);
      await check(
        settle(() => end(transaction)),
        `${lockName} and ${endName}`,
      );
    }
  }
}

for (const [name, change] of Object.entries(LOSSES))
  test(`after ${name}, no transaction commits that had a lock there, although nothing has changed`, () =>
    forEachCase(change, (ended, what) => assert.rejects(ended, LostLockError, what)));

for (const [name, change] of Object.entries(PLANNED_CHANGES))
  test(`after ${name}, every transaction commits`, () =>
    forEachCase(change, (ended, what) => assert.doesNotReject(ended, what)));

test('prewrites that validate ranges on their own store find that a lock there was lost', async () => {
  for (const end of [commitWith({ a: 1 }), commitWith({ a: 1, g: 1 })]) {
    const { stores, settle, begin } = await open();
    const transaction = await begin();
    await settle(() => lockRange(transaction, 'n', 'r', 'shared'));
    await crash(stores);
    await stores.moveLeader('p', 1);
    await assert.rejects(
      settle(() => end(transaction)),
      LostLockError,
    );
  }
});

test('a lost lock cannot be taken again, widened or upgraded', async () => {
  const { stores, settle, begin } = await open();
  const transaction = await begin();
  await settle(() => lockKeys(transaction, [key('x')]).then(() => lockRange(transaction, 'o', 'q', 'shared')));
  await crash(stores);
  for (const again of [
    () => lockKeys(transaction, [key('x')], true),
    () => lockRange(transaction, 'n', 'r', 'shared'),
    () => lockRange(transaction, 'o', 'q', 'exclusive'),
  ])
    await assert.rejects(settle(again), LostLockError);
  assert.equal(transaction.ranges?.lockingScan({ start: key('n'), end: key('r') }, 'shared'), undefined);
});

test('a crash keeps the locks that a transfer has written, but not a later upgrade of one', async () => {
  const { stores, settle, begin } = await open();
  const [kept, upgraded] = [await begin(), await begin()];
  await settle(() => Promise.all([lockRange(kept, 'n', 'o', 'shared'), lockRange(upgraded, 'p', 'q', 'shared')]));
  await stores.moveLeader('p', 3);
  await settle(() => lockRange(upgraded, 'p', 'q', 'exclusive'));
  stores.crash(3 as StoreId);
  await assert.rejects(
    settle(() => upgraded.commit()),
    LostLockError,
  );
  await settle(() => kept.commit());
});

test('a crash of another store costs no transaction', async () => {
  const { stores, settle, begin } = await open();
  const transaction = await begin();
  for (const lock of Object.values(LOCKS)) await settle(() => lock(transaction));
  stores.crash(1 as StoreId);
  await settle(() => commitWith({ a: 1 })(transaction));
});

test('a transfer waits until all locks of a large transaction are written', async () => {
  const { stores, settle, begin } = await open();
  const transaction = await begin();
  const keys = Array.from({ length: 30_000 }, (_, i) => key(`x${100_000 + i}`));
  await settle(() => lockKeys(transaction, keys));
  stores.cluster.delayMs = 20;
  const startedMs = stores.world.queue.nowMs;
  await stores.moveLeader('p', 3);
  assert.ok(stores.world.queue.nowMs - startedMs > 2000, 'writing the locks takes long');
  await settle(() => transaction.commit());
});

test('until all stores check locks, a transaction commits if what it had locked is unchanged', async () => {
  const { stores, settle, begin } = await open(featuresAt(BASELINE_FEATURE_VERSION));
  const transaction = await begin();
  for (const lock of Object.values(LOCKS)) await settle(() => lock(transaction));
  await crash(stores);
  await settle(() => commitWith({ a: 1 })(transaction));
});
