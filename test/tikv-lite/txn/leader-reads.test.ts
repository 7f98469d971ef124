import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf, type Ts } from '../../../base/index.ts';
import type { KvReader } from '../../../tikv-lite/kv/kv-engine.ts';
import { readTsOf } from '../../../tikv-lite/mvcc/read.ts';
import { RegionError } from '../../../tikv-lite/raftstore/region-kv.ts';
import { ConcurrencyManager } from '../../../tikv-lite/txn/concurrency-manager.ts';
import { Latches } from '../../../tikv-lite/txn/latches.ts';
import { LeaderReads } from '../../../tikv-lite/txn/leader-reads.ts';
import { LockTable } from '../../../tikv-lite/txn/lock-table.ts';
import { openCluster } from '../client/cluster.ts';

test('a lease that expires during a batch read from a slow disk leaves no unhandled rejection', async (t) => {
  const cluster = await openCluster();
  const kv = cluster.regions[0]!;
  let fetches = 0;
  const slowDisk: KvReader = {
    isSlow: true,
    get: () => undefined,
    scan: () => [],
    fetch: (keys) => {
      fetches++;
      return Promise.resolve(keys.map(() => undefined));
    },
  };
  const read = (): KvReader => {
    if (fetches >= 2) throw new RegionError('not-leader', kv.regionId, 'the lease has expired');
    return slowDisk;
  };
  const { maxTs } = new ConcurrencyManager();
  const { timers } = cluster.machine;
  const reads = new LeaderReads({ kv, maxTs, locks: new LockTable(), latches: new Latches(), timers, read });
  const unhandled: unknown[] = [];
  const collect = (error: unknown): void => void unhandled.push(error);
  process.on('unhandledRejection', collect);
  t.after(() => process.off('unhandledRejection', collect));

  const keys = ['a', 'b', 'c'].map(keyOf);
  assert.throws(() => reads.batchGet(keys, readTsOf(10n as Ts), undefined), { kind: 'not-leader' });
  await new Promise((resolve) => setImmediate(resolve));
  assert.deepEqual(unhandled, []);
});
