/** Transactions on metadata are repeated after write conflicts, with a backoff and a deadline. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf } from '../../../base/index.ts';
import { encodeCounter, parseCounter } from '../../../sql/metadata/json-records.ts';
import { inTransaction, retryOnConflict } from '../../../sql/metadata/metadata-transaction.ts';
import { TransactionError } from '../../../tikv-lite/index.ts';
import { openCluster } from '../../tikv-lite/client/cluster.ts';

test('forty concurrent increments of one counter all succeed', async () => {
  const { world, storage } = await openCluster();
  const key = keyOf('counter');
  const increment = (): Promise<bigint> =>
    inTransaction(storage, async (transaction) => {
      const next = parseCounter(await transaction.get(key)) + 1n;
      transaction.put(key, encodeCounter(next));
      return next;
    });
  const values = await world.settle(Promise.all(Array.from({ length: 40 }, increment)));
  assert.equal(new Set(values).size, 40);
});

test('a persistent write conflict is thrown after twenty seconds of retries', async () => {
  const { world, storage } = await openCluster();
  const startMs = world.queue.nowMs;
  const conflict = new TransactionError('write-conflict', 'always');
  await assert.rejects(world.settle(retryOnConflict(storage, () => Promise.reject(conflict))), conflict);
  assert.equal(Math.round((world.queue.nowMs - startMs) / 1000), 20);
});
