/** Tests how PD shows and handles the troubles that stores report, and stores that change their addresses. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { StoreId } from '../../../base/index.ts';
import type { StoreResponse } from '../../../pd/index.ts';
import { SimulatedWorld } from '../../simulation/env/index.ts';
import { aStore } from '../support/fixtures.ts';
import { SyntheticCluster } from '../support/synthetic-cluster.ts';

const HEARTBEAT_MS = 10_000;
const FAILED = { troubles: [{ kind: 'failed', reason: 'EIO' }] } as const;

/** Six regions on the first three stores. No replica moves for the sake of balance. */
async function clusterOf(stores: number): Promise<SyntheticCluster> {
  const cluster = await SyntheticCluster.make(new SimulatedWorld(1), stores, { pausedSchedulers: ['balance-region'] });
  cluster.spread(6, (at) => (at % 2 === 0 ? [1, 2, 3] : [2, 1, 3]));
  return cluster;
}

async function shown(cluster: SyntheticCluster, id: number): Promise<readonly [string, ...string[]]> {
  const stores: readonly StoreResponse[] = await cluster.driver.admin.ask({ kind: 'stores' });
  const store = stores.find(({ storeId }) => storeId === id);
  assert.ok(store !== undefined);
  return [store.state, ...(store.troubles ?? []).map(({ kind }) => kind)];
}

test('a store that reports its failure is down, and its replicas are rebuilt without a delay', async () => {
  const cluster = await clusterOf(4);
  cluster.reports.set(3, FAILED);
  assert.ok(await cluster.world.run(6 * HEARTBEAT_MS, () => cluster.peersOn(3) === 0));
  assert.equal(cluster.peersOn(4), 6);
  assert.deepEqual(await shown(cluster, 3), ['down', 'failed']);
  const reasons = await cluster.driver.admin.ask({ kind: 'why-store', storeId: 3 });
  assert.ok(reasons.some(({ text }) => text === 'failed: EIO'));
});

test('failed stores do not count towards a majority', async () => {
  const cluster = await clusterOf(3);
  for (const id of [2, 3]) cluster.reports.set(id, FAILED);
  await cluster.world.run(HEARTBEAT_MS + 1);
  assert.equal((await cluster.driver.admin.ask({ kind: 'regions', limit: 9, fault: 'no-majority' })).length, 6);
  cluster.reports.clear();
  await cluster.world.run(HEARTBEAT_MS);
  assert.deepEqual(await shown(cluster, 3), ['up']);
});

test('a store with a full disk receives no leaders until it has recovered', async () => {
  const cluster = await SyntheticCluster.make(new SimulatedWorld(1), 3);
  cluster.reports.set(3, { troubles: [{ kind: 'disk-full', reason: 'no space' }] });
  await cluster.world.run(HEARTBEAT_MS + 1);
  cluster.spread(6, () => [1, 2, 3]);
  await cluster.world.run(6 * HEARTBEAT_MS);
  assert.equal(cluster.leadersOn(3), 0);
  assert.deepEqual(await shown(cluster, 3), ['up', 'disk-full']);
  cluster.reports.clear();
  assert.ok(await cluster.world.run(12 * HEARTBEAT_MS, () => cluster.leadersOn(3) > 0));
});

test('a store without heartbeats is shown as unreachable, or as cut off from PD if another store reports that', async () => {
  const cluster = await clusterOf(3);
  cluster.kill(3);
  await cluster.world.run(3 * HEARTBEAT_MS);
  assert.deepEqual(await shown(cluster, 3), ['disconnected', 'unreachable']);
  cluster.reports.set(1, { storesWithoutPd: [3 as StoreId] });
  await cluster.world.run(HEARTBEAT_MS);
  assert.deepEqual(await shown(cluster, 3), ['disconnected', 'no-pd']);
});

test('a leader replica with diverged data is rebuilt on the same store, unless another replica is down', async () => {
  for (const isAnotherMissing of [false, true]) {
    const cluster = await clusterOf(3);
    const [region] = cluster.regions;
    const peer = region?.peers[0];
    assert.ok(region !== undefined && peer !== undefined);
    if (isAnotherMissing) cluster.kill(3);
    await cluster.world.run(3 * HEARTBEAT_MS);
    const replicas = [{ regionId: region.regionId, peerId: peer.peerId }];
    cluster.reports.set(1, { troubles: [{ kind: 'diverged', reason: 'the hashes differ', replicas }] });
    await cluster.world.run(6 * HEARTBEAT_MS);
    const now = cluster.regions[0]?.peers.find(({ storeId }) => storeId === 1);
    assert.equal(now?.role, 'voter');
    assert.equal(now.peerId === peer.peerId, isAnotherMissing);
    assert.equal(cluster.moves, isAnotherMissing ? 0 : 1);
  }
});

test('two registered stores can swap addresses, but none can take the address of a running store', async () => {
  const cluster = await clusterOf(3);
  const { driver, world } = cluster;
  const move = (id: number, to: number): Promise<void> =>
    world.settle(driver.putStore(aStore(id, { address: `store-${to}:20160`, startedAtMs: 1 })));
  await assert.rejects(move(2, 3), { kind: 'unavailable' });
  await move(3, 2);
  await move(2, 3);
  assert.deepEqual(
    driver.getAllStores().map(({ address }) => address),
    ['store-1:20160', 'store-3:20160', 'store-2:20160'],
  );
  await assert.rejects(move(2, 1), { kind: 'unavailable' });
  await world.run(HEARTBEAT_MS + 1);
  await assert.rejects(move(2, 1), /store 1 is running at store-1:20160/);
});

test('a store can take the address of a disconnected store, which can later rejoin at another address', async () => {
  const cluster = await clusterOf(3);
  const { driver, world } = cluster;
  cluster.kill(3);
  await world.run(3 * HEARTBEAT_MS);
  for (const startedAtMs of [1, 2])
    await world.settle(driver.putStore(aStore(2, { address: 'store-3:20160', startedAtMs })));
  await world.settle(driver.putStore(aStore(3, { address: 'elsewhere:20160', startedAtMs: 3 })));
  assert.equal(driver.getStore(3 as StoreId)?.state, 'up');
});
