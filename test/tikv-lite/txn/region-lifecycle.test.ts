import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf, MAX_TS, NO_TS, type Ts } from '../../../base/index.ts';
import { lockKey } from '../../../tikv-lite/mvcc/keys.ts';
import { encodeLock } from '../../../tikv-lite/mvcc/lock.ts';
import { ConcurrencyManager } from '../../../tikv-lite/txn/concurrency-manager.ts';
import { TransactionRegion } from '../../../tikv-lite/txn/transaction-region.ts';
import { openCluster } from '../client/cluster.ts';

test('a new leader yields to other tasks while it loads the locks of a large transaction', async () => {
  const { world, machine, regions, oracle } = await openCluster();
  const { timers } = machine;
  const kv = regions[0]!;
  const keys = Array.from({ length: 5000 }, (_, i) => keyOf(`row${i}`));
  const value = encodeLock({
    kind: 'delete',
    primary: keys[0]!,
    startTs: 5n as Ts,
    ttlMs: 100,
    forUpdateTs: NO_TS,
    minCommitTs: NO_TS,
    txnSize: keys.length,
  });
  await kv.propose(keys.map((key) => ({ kind: 'put', key: lockKey(key), value })));

  const region = new TransactionRegion({ kv, concurrency: new ConcurrencyManager(), timers, oracle });
  let wasLoaded: boolean | undefined;
  timers.nextTurn(() => {
    wasLoaded = region.lifecycle.hasValidLocks;
  });
  region.lifecycle.onBecameLeader();
  await world.settle(region.lifecycle.untilServing());

  assert.equal(wasLoaded, false);
  assert.equal((await region.scanLocks(region.range, Infinity, MAX_TS)).length, keys.length);
});
