import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf, NO_TS, type StoreId, type Ts } from '../../../base/index.ts';
import type { CommittedChange } from '../../../tikv-lite/feed/change-feed.ts';
import { bytes, text } from '../client/cluster.ts';
import { Stores } from '../client/stores.ts';

const LEADER = 1 as StoreId;
const KEYS = ['a', 'b', 'c'];

/** Prewrites one transaction for each key, and starts their commits as secondaries. */
async function withDeferredCommits(seed: number) {
  const stores = await Stores.open({ seed, stores: 3 });
  const { world } = stores;
  await stores.split('m');
  for (const key of ['a', 'z']) await stores.moveLeader(key, LEADER);
  const { storage } = stores.client();
  await stores.write(storage, { a: 'old', c: 'old' });
  const prewrite = async (key: string): Promise<Ts> => {
    const startTs = (await stores.pd.getTs()) as Ts;
    const mutations = [{ op: 'put' as const, key: keyOf(key), value: bytes(`new ${key}`) }];
    const times = { startTs, forUpdateTs: NO_TS, minCommitTs: NO_TS, maxCommitTs: NO_TS };
    const request = { ...times, mutations, primary: keyOf(key), lockTtlMs: 3000, txnSize: 1, secondaries: [] };
    await stores
      .host(LEADER)
      .regionAtOrBefore(keyOf(key))!
      .prewrite({ ...request, tryOnePc: false, isRetryRequest: false });
    return startTs;
  };
  const starts = await world.settle(Promise.all(KEYS.map(prewrite)));
  await world.run(100);
  const peer = await stores.leaderAt('a');
  const { store } = stores.cluster.node(LEADER);
  const before = { index: peer.appliedIndex, logWrites: store.statistics.logWrites };
  const commitTs = await stores.now(storage);
  const region = stores.host(LEADER).regionAtOrBefore(keyOf('a'))!;
  const commits = Promise.all(
    KEYS.map(async (key, at) =>
      region.commit({ keys: [keyOf(key)], startTs: starts[at]!, commitTs, isSecondary: true }),
    ),
  );
  const spent = () => ({
    entries: peer.appliedIndex - before.index,
    syncs: store.statistics.logWrites - before.logWrites,
  });
  return { stores, world, storage, peer, region, starts, commits, prewrite, spent };
}

test('the commit records of three transactions share one Raft entry, and the change feed tells them apart', async () => {
  const { stores, world, peer, starts, commits, spent } = await withDeferredCommits(1);
  await world.settle(commits);
  assert.deepEqual(spent(), { entries: 1, syncs: 1 });
  const changes: CommittedChange[] = [];
  const stream = stores.feeds(LEADER).connect({
    take: (events) => void changes.push(...events.flatMap((event) => (event.kind === 'changes' ? event.changes : []))),
    onStreamLost: assert.ifError,
  });
  const place = { regionId: peer.regionId, epochVersion: peer.epoch.version, range: peer.regionRange };
  stream.register({ ...place, requestId: 1, after: starts[2]!, withoutIndexes: false });
  await world.run(200);
  assert.deepEqual(
    changes.map(({ startTs, oldValue, value }) => [startTs, text(oldValue), text(value)]),
    KEYS.map((key, at) => [starts[at], key === 'b' ? undefined : 'old', `new ${key}`]),
  );
});

test('commit records share the log sync of the next write to any region of the store', async () => {
  const { world, commits, prewrite, spent } = await withDeferredCommits(2);
  await world.run(5);
  assert.equal(spent().syncs, 0);
  await world.settle(Promise.all([prewrite('z'), commits]));
  assert.deepEqual(spent(), { entries: 1, syncs: 1 });
});

test('reading a key whose commit record is waiting to be batched writes that record immediately', async () => {
  const { world, region, spent } = await withDeferredCommits(3);
  const read = Promise.resolve(region.getLatest(keyOf('b')));
  await world.run(3);
  assert.equal(spent().syncs, 1);
  assert.equal(text((await world.settle(read)) as Uint8Array), 'new b');
});

test('transactions stay committed if the leader crashes before it proposes their commit records', async () => {
  const { stores, storage, commits } = await withDeferredCommits(4);
  commits.catch(() => undefined);
  stores.crash(LEADER);
  for (const key of KEYS) assert.equal(await stores.read(storage, key), `new ${key}`);
});

test('deferred commit records are rejected if their region splits before they are proposed', async () => {
  const { stores, world, storage, commits } = await withDeferredCommits(5);
  const refused = assert.rejects(commits, { kind: 'epoch-not-match' });
  await stores.split('b');
  await world.settle(refused);
  for (const key of KEYS) assert.equal(await stores.read(storage, key), `new ${key}`);
});

test('a range stays empty if it is destroyed while commit records for it are deferred', async () => {
  const { stores, world, storage, region, commits } = await withDeferredCommits(6);
  await world.settle(Promise.all([region.destroyRange({ start: keyOf('a'), end: keyOf('d') }), commits]));
  for (const key of KEYS) assert.equal(await stores.read(storage, key), undefined);
});
