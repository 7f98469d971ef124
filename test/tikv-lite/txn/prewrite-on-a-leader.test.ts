import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Key, keyOf, NO_TS, type Ts } from '../../../base/index.ts';
import type { PrewriteRequest } from '../../../tikv-lite/mvcc/commands/prewrite.ts';
import { readTsOf } from '../../../tikv-lite/mvcc/read.ts';
import { ConcurrencyManager } from '../../../tikv-lite/txn/concurrency-manager.ts';
import { TransactionRegion } from '../../../tikv-lite/txn/transaction-region.ts';
import { bytes, type Cluster, openCluster } from '../client/cluster.ts';

/** Opens a region whose timestamp oracle responds only when the test calls `answer`. */
async function lead(): Promise<{ cluster: Cluster; region: TransactionRegion; answer: (ts: Ts) => void }> {
  const cluster = await openCluster();
  let answer: (ts: Ts) => void = () => undefined;
  const oracle = {
    getTs: () =>
      new Promise<Ts>((resolve) => {
        answer = resolve;
      }),
  };
  const concurrency = new ConcurrencyManager();
  const [kv] = cluster.regions;
  const region = new TransactionRegion({ kv: kv!, concurrency, timers: cluster.machine.timers, oracle });
  region.lifecycle.onBecameLeader();
  await cluster.world.run(10);
  return { cluster, region, answer: (ts) => answer(ts) };
}

function request(key: string, startTs: bigint, more: Partial<PrewriteRequest> = {}): PrewriteRequest {
  return {
    mutations: [{ op: 'put', key: keyOf(key), value: bytes('v') }],
    primary: keyOf(key),
    startTs: startTs as Ts,
    lockTtlMs: 3000,
    forUpdateTs: NO_TS,
    txnSize: 1,
    minCommitTs: NO_TS,
    maxCommitTs: NO_TS,
    tryOnePc: false,
    ...more,
  };
}

test('a new leader accepts only ordinary two-phase commits until it has fetched a fresh timestamp', async () => {
  const { region, answer } = await lead();
  const refused = { kind: 'max-timestamp-not-synced' };
  assert.deepEqual(await region.prewrite(request('a', 10n, { tryOnePc: true })), refused);
  assert.deepEqual(await region.prewrite(request('a', 10n, { secondaries: [] })), refused);
  assert.deepEqual(await region.prewrite(request('b', 10n)), { kind: 'prewritten', minCommitTs: NO_TS });
  answer(100n as Ts);
  await Promise.resolve();
  assert.deepEqual(await region.prewrite(request('a', 10n, { tryOnePc: true })), { kind: 'one-pc', commitTs: 101n });
});

test('after a region merge, one-phase commit is rejected until the leader has fetched a fresh timestamp', async () => {
  const { cluster, region, answer } = await lead();
  answer(100n as Ts);
  await Promise.resolve();
  region.lifecycle.reloadAfterMerge();
  await cluster.world.run(10);
  assert.equal((await region.prewrite(request('a', 110n, { tryOnePc: true }))).kind, 'max-timestamp-not-synced');
  answer(200n as Ts);
  await Promise.resolve();
  assert.deepEqual(await region.prewrite(request('a', 110n, { tryOnePc: true })), { kind: 'one-pc', commitTs: 201n });
});

test('a pessimistic prewrite that is repeated after its commit leaves no lock', async () => {
  const { region, answer } = await lead();
  answer(100n as Ts);
  await Promise.resolve();
  const again = request('a', 110n, {
    mutations: [{ op: 'put', key: keyOf('a'), value: bytes('v'), action: 'skip-check' }],
    primary: keyOf('p'),
    forUpdateTs: 110n as Ts,
  });
  assert.equal((await region.prewrite(again)).kind, 'prewritten');
  const commit = { keys: [keyOf('a')] as Key[], startTs: 110n as Ts, commitTs: 120n as Ts };
  assert.deepEqual(await region.commit(commit), { kind: 'ok' });
  assert.equal((await region.prewrite(again)).kind, 'prewritten');
  assert.equal(region.lockCount, 0);
});

test('a large one-phase commit yields to other commands, detects conflicts and keeps the old versions', async () => {
  const { cluster, region, answer } = await lead();
  answer(100n as Ts);
  await Promise.resolve();
  const commitAll = (startTs: bigint, value: string): ReturnType<TransactionRegion['prewrite']> => {
    const keys = Array.from({ length: 1000 }, (_, i) => keyOf(`k${String(i).padStart(4, '0')}`));
    // The keys are not in ascending order, so that a single range check cannot cover them.
    const mutations = keys.map((key) => ({ op: 'put' as const, key, value: bytes(value) })).reverse();
    return region.prewrite(request('k0000', startTs, { mutations, tryOnePc: true, txnSize: keys.length }));
  };
  const first = commitAll(110n, 'one');
  await cluster.world.run(100);
  assert.deepEqual(await first, { kind: 'one-pc', commitTs: 111n });
  let isDone = false;
  const second = Promise.resolve(commitAll(120n, 'two')).finally(() => {
    isDone = true;
  });
  const meanwhile = await region.prewrite(request('other', 121n, { tryOnePc: true }));
  assert.equal(meanwhile.kind, 'one-pc');
  assert.equal(isDone, false);
  await cluster.world.run(100);
  assert.equal((await second).kind, 'one-pc');
  const outdated = Promise.resolve(commitAll(115n, 'three'));
  await cluster.world.run(100);
  const reply = await outdated;
  assert.equal(reply.kind === 'failed' && reply.errors[0]?.kind, 'write-conflict');
  const old = await region.get(keyOf('k0500'), readTsOf(115n as Ts), undefined);
  assert.deepEqual(old, bytes('one'));
});
