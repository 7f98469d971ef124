/** `insertUnlocked` over the network. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf } from '../../../base/index.ts';
import type { Transaction } from '../../../tikv-lite/index.ts';
import { bytes, text } from './cluster.ts';
import { Stores } from './stores.ts';

const CONFLICT = { kind: 'write-conflict' };

test('an insert that takes no pessimistic lock commits only if its key is not in use', async () => {
  const stores = await Stores.open({ seed: 52, stores: 3 });
  const { storage } = stores.client(stores.pd);
  const begin = async (): Promise<Transaction> =>
    storage.begin(await storage.currentTs(), { mode: 'pessimistic', maxMemoryBytes: 1 << 20 });
  const lock = async (transaction: Transaction, key: string): Promise<unknown> =>
    transaction.lockKeys([keyOf(key)], { forUpdateTs: transaction.startTs, waitTimeoutMs: 0 });
  const insert = async (key: string, value: string, locked?: string): Promise<unknown> => {
    const transaction = await begin();
    if (locked !== undefined) await lock(transaction, locked);
    transaction.insertUnlocked?.(keyOf(key), bytes(value));
    return transaction.commit();
  };
  const scenario = async (): Promise<void> => {
    await insert('a', 'first');
    await assert.rejects(insert('a', 'second'), CONFLICT);
    await assert.rejects(insert('a', 'third', 'z'), CONFLICT);
    const holder = await begin();
    await lock(holder, 'z');
    await assert.rejects(insert('z', 'blocked'), CONFLICT);
    await holder.rollback();
    await insert('z', 'last');
    const reader = storage.snapshot(await storage.currentTs());
    assert.deepEqual([text(await reader.get(keyOf('a'))), text(await reader.get(keyOf('z')))], ['first', 'last']);
  };
  await stores.world.settle(scenario());
});

test('inserting without a pessimistic lock is not available on TiKV', async () => {
  const stores = await Stores.open({ seed: 52, stores: 3 });
  const { storage } = stores.client(stores.pd, { isTikv: true });
  const startTs = await stores.world.settle(Promise.resolve(storage.currentTs()));
  assert.equal(storage.begin(startTs, { mode: 'pessimistic', maxMemoryBytes: 1 << 20 }).insertUnlocked, undefined);
});
