import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TransactionError } from '../../../tikv-lite/index.ts';
import { bytes, key, openCluster, write } from './cluster.ts';

/**
 * After a restart the commit may be found in the log, with a commit_ts below that of reads served after the failure.
 */
test('after a store fails during a one-phase commit, reads fail instead of returning old values', async () => {
  const cluster = await openCluster();
  await write(cluster, { a: '1', b: '1' });
  const txn = await cluster.begin('optimistic');
  txn.put(key('a'), bytes('2'));
  cluster.regions[0]?.failures.push('store-failed');
  await assert.rejects(
    cluster.world.settle(Promise.resolve(txn.commit())),
    (error) => error instanceof TransactionError && error.kind === 'undetermined',
  );
  const snapshot = cluster.storage.snapshot(await cluster.now());
  await assert.rejects(cluster.world.settle(Promise.resolve(snapshot.get(key('a')))), TransactionError);
  const several = Promise.resolve().then(() => snapshot.batchGet([key('a'), key('b')]));
  await assert.rejects(cluster.world.settle(several), TransactionError);
  const latest = Promise.resolve().then(() => cluster.storage.getLatest(key('b')));
  await assert.rejects(cluster.world.settle(latest), TransactionError);
});
