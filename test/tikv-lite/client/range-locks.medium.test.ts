/** Tests range locks over several stores: conflicts, moving regions, lost locks, dead clients and the fallback. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defined, nextKey, type StoreId, type TableId } from '../../../base/index.ts';
import { encodeIntHandle, recordKey } from '../../../engine/index.ts';
import type { Transaction } from '../../../tikv-lite/index.ts';
import { areInConflict, RANGE_LOCK_MODES, type RangeLockMode } from '../../../tikv-lite/mvcc/range-lock.ts';
import { StoreUnreachableError } from '../../../tikv-lite/txn/kv-service.ts';
import { bytes, key } from './cluster.ts';
import { Stores } from './stores.ts';

const rowKey = (id: number) => recordKey(7 as TableId, encodeIntHandle(id));

async function open(options: { readonly isTikv?: boolean } = {}) {
  const stores = await Stores.open({ seed: 1, stores: 3 });
  const [first, second] = [stores.client(stores.pd, options), stores.client(stores.pd, options)];
  await stores.write(first.storage, { a: 'old', z: 'old' });
  await stores.split('m');
  const settle = <T>(work: () => T) => stores.world.settle((async () => await work())());
  return {
    stores,
    first,
    settle,
    holder: await stores.begin(first.storage),
    begin: () => stores.begin(second.storage),
  };
}

async function lock(transaction: Transaction, start: string, end: string, mode: RangeLockMode, waitTimeoutMs = 0) {
  const locks = [{ range: { start: key(start), end: key(end) }, mode }];
  return await defined(transaction.ranges, 'ranges').lock(locks, { readTs: transaction.startTs, waitTimeoutMs });
}

async function insert(transaction: Transaction, name: string, waitTimeoutMs = 0) {
  await transaction.lockKeys([key(name)], { forUpdateTs: transaction.startTs, waitTimeoutMs, returnValues: true });
  transaction.put(key(name), bytes('new'));
}

const BUSY = { kind: 'lock-not-available' };

test('range locks block each other only if their modes conflict, and every mode blocks writers', async () => {
  const { settle, begin } = await open();
  for (const held of RANGE_LOCK_MODES) {
    const holder = await begin();
    await settle(() => lock(holder, 'c', 'p', held));
    for (const wanted of RANGE_LOCK_MODES) {
      const other = await begin();
      const locked = settle(() => lock(other, 'o', 'q', wanted));
      await (areInConflict(held, wanted) ? assert.rejects(locked, BUSY) : locked);
      await settle(() => other.rollback());
    }
    const writer = await begin();
    for (const name of ['c', 'o'])
      await assert.rejects(
        settle(() => insert(writer, name)),
        BUSY,
      );
    for (const name of ['b', 'p']) await settle(() => insert(writer, name));
    await settle(() => Promise.all([insert(writer, 'd', 5000), holder.commit()]));
    await settle(() => writer.rollback());
  }
});

test('locking a range that changed after the transaction began returns a newer timestamp at which to reread it', async () => {
  const { stores, first, holder, settle } = await open();
  await stores.write(first.storage, { d: 'new' });
  assert.ok(((await settle(() => lock(holder, 'c', 'e', 'shared'))) ?? 0n) > holder.startTs);
  await settle(() => holder.commit());
});

test('a range lock survives a split, a leader transfer and a merge', async () => {
  const { stores, holder, settle, begin } = await open();
  await settle(() => lock(holder, 'c', 'p', 'shared'));
  const writer = await begin();
  for (const change of [
    () => stores.split('f'),
    () => stores.moveLeader('g', 2),
    () => stores.moveLeader('o', 3),
    () => stores.world.settle(stores.mergeOnce('g')),
    () => stores.world.run(60_000),
  ]) {
    await change();
    for (const name of ['d', 'g', 'o'])
      await assert.rejects(
        settle(() => insert(writer, name)),
        BUSY,
      );
  }
  await settle(() => holder.commit());
  await settle(() => insert(writer, 'g', 1000));
});

test('a write intent, which makes range locks wait for an uncommitted key, survives a region split and merge', async () => {
  const { stores, holder: writer, settle, begin } = await open();
  writer.put(rowKey(5), bytes('new'));
  await settle(() => defined(writer.ranges, 'ranges').flushWriteIntents());
  const reader = await begin();
  const locks = [{ range: { start: rowKey(4), end: rowKey(6) }, mode: 'shared' as const }];
  const lockRows = () => defined(reader.ranges, 'ranges').lock(locks, { readTs: reader.startTs, waitTimeoutMs: 0 });
  for (const change of [
    () => stores.split('u'),
    () => stores.split('p'),
    () => stores.world.settle(stores.mergeOnce('q')),
  ]) {
    await change();
    await assert.rejects(settle(lockRows), BUSY);
  }
  await settle(() => writer.rollback());
  await settle(lockRows);
});

for (const writes of [undefined, 'e', 'x'])
  test(`if a crash loses its range lock, a transaction that writes ${writes ?? 'nothing'} commits only if the range is unchanged`, async () => {
    const { stores, holder, settle, begin } = await open();
    const unaffected = await begin();
    await settle(() => Promise.all([lock(holder, 'c', 'f', 'shared'), lock(unaffected, 'g', 'h', 'shared')]));
    for (const storeId of [1, 2, 3] as StoreId[]) stores.crash(storeId);
    for (const storeId of [1, 2, 3] as StoreId[]) await stores.start(storeId);
    const writer = await begin();
    await settle(() => insert(writer, 'd').then(() => writer.commit()));
    if (writes !== undefined) await settle(() => insert(holder, writes));
    await assert.rejects(
      settle(() => holder.commit()),
      { kind: 'aborted' },
    );
    await settle(() => unaffected.commit());
  });

test('the locks of a client that has vanished expire', async () => {
  const { first, holder, settle, begin } = await open();
  await settle(() => lock(holder, 'c', 'p', 'exclusive'));
  first.wire.beforeCall = (_, storeId) => {
    throw new StoreUnreachableError(storeId, 'the client is cut off', false);
  };
  const writer = await begin();
  await assert.rejects(
    settle(() => insert(writer, 'd', 1000)),
    { kind: 'lock-wait-timeout' },
  );
  await settle(() => insert(writer, 'd', 30_000).then(() => insert(writer, 'o', 5000)));
});

test('leader transfers neither renew the locks of a vanished client nor expire those of a live one', async () => {
  const { stores, first, holder, settle, begin } = await open();
  const [live, writer] = [await begin(), await begin()];
  await settle(() => Promise.all([lock(holder, 'c', 'e', 'exclusive'), lock(live, 'g', 'i', 'exclusive')]));
  first.wire.beforeCall = (_, storeId) => {
    throw new StoreUnreachableError(storeId, 'the client is cut off', false);
  };
  for (let transfer = 0; transfer < 9; transfer++) {
    await stores.moveLeader('d', 1 + (transfer % 3));
    await stores.world.run(3000);
  }
  await settle(() => insert(writer, 'd'));
  await assert.rejects(
    settle(() => insert(writer, 'h')),
    BUSY,
  );
});

test('a deadlock between lock upgrades on two stores is detected', async () => {
  const { stores, holder, settle, begin } = await open();
  await stores.moveLeader('a', 1);
  await stores.moveLeader('z', 2);
  const other = await begin();
  for (const transaction of [holder, other]) await settle(() => lock(transaction, 'a', 'zz', 'shared'));
  const waiting = insert(holder, 'a', 40_000);
  await stores.world.run(100);
  await assert.rejects(
    settle(() => insert(other, 'z', 40_000)),
    { kind: 'deadlock' },
  );
  await settle(() => Promise.all([waiting, other.rollback()]));
});

test('on TiKV, a range lock does not block an insert, and the lock holder then fails to commit', async () => {
  const { first, holder, settle, begin } = await open({ isTikv: true });
  await settle(() => lock(holder, 'c', 'p', 'shared').then(() => insert(holder, 'x')));
  const writer = await begin();
  await settle(() => insert(writer, 'o').then(() => writer.commit()));
  await assert.rejects(
    settle(() => holder.commit()),
    { kind: 'write-conflict' },
  );
  assert.deepEqual(
    [...first.wire.calls.keys()].filter((method) => method.endsWith('Ranges')),
    [],
  );
});

test('on TiKV, a commit fails if another transaction has deleted the last row of a range that it locked', async () => {
  const { holder, settle, begin } = await open({ isTikv: true });
  await settle(() => lock(holder, 'a', 'c', 'shared').then(() => insert(holder, 'x')));
  const writer = await begin();
  await settle(() => insert(writer, 'a'));
  writer.delete(key('a'));
  await settle(() => writer.commit());
  await assert.rejects(
    settle(() => holder.commit()),
    { kind: 'write-conflict' },
  );
});

test('too many range locks are escalated to one lock on the whole table', async () => {
  const { holder, settle, begin } = await open();
  const ranges = defined(holder.ranges, 'ranges');
  for (let batch = 0; batch < 100; batch++) {
    const locks = Array.from({ length: 1000 }, (_, i) => {
      const start = rowKey(2 * (batch * 1000 + i));
      return { range: { start, end: nextKey(start) }, mode: 'shared' as const };
    });
    await settle(() => ranges.lock(locks, { readTs: holder.startTs, waitTimeoutMs: 0 }));
  }
  assert.ok((holder.activity?.lockCount ?? 0) < 70_000);
  const writer = await begin();
  const locked = () => writer.lockKeys([rowKey(-5)], { forUpdateTs: writer.startTs, waitTimeoutMs: 0 });
  await assert.rejects(settle(locked), BUSY);
  await settle(() => holder.commit());
  await settle(() => writer.lockKeys([rowKey(-5)], { forUpdateTs: writer.startTs, waitTimeoutMs: 1000 }));
});
