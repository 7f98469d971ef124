/** Counts what idle regions and frequent commits cost the change feed and garbage collection. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf, SeededRandom, type StoreId } from '../../../base/index.ts';
import { readRecordedSafePoint } from '../../../tikv-lite/client/recorded-safe-point.ts';
import { MAX_UNBATCHED_REGIONS } from '../../../tikv-lite/feed/limits.ts';
import { regionKeyOf } from '../../../tikv-lite/raftstore/region-keys.ts';
import { StoreUnreachableError } from '../../../tikv-lite/txn/kv-service.ts';
import { bytes } from '../client/cluster.ts';
import { Stores } from '../client/stores.ts';
import { WireFeeds } from './feed-over-stores.ts';
import { Folding } from './folding.ts';

const safePointTimes = { pollMs: 1000, leaseMs: 2000, graceMs: 3000 };

function awakeReplicas({ cluster }: Stores): number {
  return cluster.nodes.reduce((sum, { store }) => sum + store.regions.length - store.statistics.hibernatedRegions, 0);
}

async function idleStores(regions: number): Promise<Stores> {
  const stores = await Stores.open({ seed: 7, stores: 3 });
  const { cluster, world } = stores;
  const leader = await stores.leaderAt('row');
  const keys = Array.from({ length: regions - 1 }, (_, i) => regionKeyOf(keyOf(`row${1000 + i}`)));
  await world.settle(leader.admin.split(keys.map((splitKey) => ({ splitKey, ...cluster.splitIds(leader.region) }))));
  stores.followTimestamps();
  await cluster.until('all regions hibernate', () => awakeReplicas(stores) === 0, 60_000);
  await world.run(3000);
  return stores;
}

for (const regions of [30, 120]) {
  test(`a feed wakes none of ${regions} idle regions, and they decode no entries in a failover`, async () => {
    const stores = await idleStores(regions);
    const { world, cluster } = stores;
    const { storage } = stores.client();
    const wire = new WireFeeds(stores, storage, new SeededRandom(1));
    const folding = new Folding(wire.feed, await stores.now(storage));
    await world.settle(folding.subscription.waitForResolvedTs(await stores.now(storage)));
    assert.equal(awakeReplicas(stores), 0);
    assert.ok(wire.counts.batches <= MAX_UNBATCHED_REGIONS + 8, `${wire.counts.batches} batches`);

    for (let i = 0; i < 20; i++) await stores.write(storage, { row1005: `${i}` });
    stores.crash((await stores.leaderAt('row1005')).peer.storeId);
    await stores.write(storage, { row1005: 'last' });
    await world.settle(folding.subscription.waitForResolvedTs(await stores.now(storage)));
    assert.deepEqual([folding.told.length, folding.contents()], [21, { row1005: 'last' }]);
    const decoded = Math.max(...cluster.nodes.map(({ storeId }) => stores.feeds(storeId).replay.decodedEntries));
    assert.ok(decoded <= 2 * 21, `${decoded} decoded entries`);
  });

  test(`GC wakes none of ${regions} idle regions, and scans only those with locks`, async () => {
    const stores = await idleStores(regions);
    const { storage, wire } = stores.client(stores.pd, { safePointTimes });
    const collect = async (): Promise<void> => {
      const safePoint = await stores.now(storage);
      await stores.world.run(11_000);
      await stores.world.settle(storage.collectGarbage(safePoint));
      assert.equal((await stores.world.settle(stores.pd.getGcState())).gcSafePoint, safePoint);
    };
    await collect();
    assert.deepEqual([...wire.calls], [['lockFreeRanges', stores.cluster.nodes.length]]);
    assert.equal(awakeReplicas(stores), 0);

    const dead = stores.client();
    const txn = await stores.begin(dead.storage, 'optimistic');
    for (const key of ['row1003', 'row1020']) txn.put(keyOf(key), bytes('x'));
    dead.wire.beforeCall = (method, storeId) => {
      if (method !== 'prewrite') throw new StoreUnreachableError(storeId, 'this client is dead', true);
    };
    void Promise.resolve(txn.commit()).catch(() => undefined);
    await stores.world.run(20_000);
    const locked = () =>
      stores.cluster.nodes.flatMap(({ storeId }) => stores.host(storeId).regions).filter((one) => one.lockCount > 0);
    assert.equal(locked().length, 2);
    await collect();
    assert.deepEqual([locked().length, wire.calls.get('scanLocks')], [0, 2]);
  });
}

test('periodic GC records its safe point in the store, which wakes only the region of the metadata', async () => {
  const stores = await idleStores(30);
  const { storage } = stores.client(stores.pd, { safePointTimes, gc: { intervalMs: 20_000, lifeMs: 11_000 } });
  await stores.world.run(25_000);
  assert.ok(awakeReplicas(stores) <= stores.cluster.nodes.length);
  const { gcSafePoint } = await stores.world.settle(stores.pd.getGcState());
  assert.ok(gcSafePoint > 0n);
  assert.equal(await stores.world.settle(readRecordedSafePoint(storage)), gcSafePoint);
});

test('a store that is cut off reports no lock-free ranges above its safe ts, and resolves nothing', async () => {
  const stores = await idleStores(3);
  stores.isCut = () => true;
  await stores.world.run(100);
  const { storage } = stores.client();
  const now = await stores.now(storage);
  const folding = new Folding(new WireFeeds(stores, storage, new SeededRandom(1)).feed);
  await stores.world.run(6000);
  assert.ok(folding.resolvedTs > 0n && folding.resolvedTs < now);
  const { regionId, epoch, peer } = await stores.leaderAt('row');
  assert.deepEqual(await stores.service(peer.storeId)!.handle({ regionId, epoch, peer }, 'lockFreeRanges', [now]), []);
});

test('busy stores send about ten batches a second to each subscriber, without being asked', async () => {
  const stores = await Stores.open({ seed: 8, stores: 3 });
  for (const key of ['row2', 'row3']) await stores.split(key);
  for (const id of [1, 2, 3]) await stores.moveLeader(`row${id}`, id as StoreId);
  const { storage } = stores.client();
  const wire = new WireFeeds(stores, storage, new SeededRandom(1));
  const subscribers = [new Folding(wire.feed), new Folding(wire.feed)];
  const { clock } = stores.world.machine('observer');
  let commits = 0;
  for (const _phase of ['warm-up', 'counted']) {
    Object.assign(wire.counts, { batches: 0, requests: 0 });
    for (const endMs = clock.monotonicMs() + 3000; clock.monotonicMs() < endMs; commits++) {
      await stores.write(storage, { row1: 'a', row2: 'b', row3: 'c' });
      await stores.world.run(20);
    }
  }
  assert.ok(wire.counts.batches <= 3 * 2 * 33 && wire.counts.requests <= 6, JSON.stringify(wire.counts));
  await stores.world.run(500);
  for (const { told, resolvedTs } of subscribers)
    assert.equal(told.filter(({ commitTs }) => commitTs <= resolvedTs).length, 3 * commits);
});
