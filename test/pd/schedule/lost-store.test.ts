/** Tests a lost store: the states that PD reports for it, and the replacement of its replicas. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { StoreId } from '../../../base/index.ts';
import type { PdError } from '../../../pd/index.ts';
import { SimulatedWorld } from '../../simulation/env/index.ts';
import { aStore } from '../support/fixtures.ts';
import { SyntheticCluster } from '../support/synthetic-cluster.ts';

const MINUTE_MS = 60_000;
const swift = { storeLimitPerMinute: 6000 };

async function cluster(seed: number, stores: number, schedule = {}): Promise<SyntheticCluster> {
  const made = await SyntheticCluster.make(new SimulatedWorld(seed), stores, { ...swift, ...schedule });
  made.spread(30, (at) => [(at % 3) + 1, ((at + 1) % 3) + 1, ((at + 2) % 3) + 1]);
  await made.world.run(MINUTE_MS);
  return made;
}

/** A new store, with an empty disk, at the address of another. */
function newcomer(id: number, at: number): ReturnType<typeof aStore> {
  return aStore(id, { address: aStore(at).address });
}

async function stateOf({ driver, world }: SyntheticCluster, storeId: number): Promise<string | undefined> {
  const stores = await world.settle(driver.admin.ask({ kind: 'stores' }));
  return stores.find((store) => store.storeId === storeId)?.state;
}

test('a silent store becomes disconnected, then down, and its replicas are rebuilt elsewhere', async () => {
  const made = await cluster(1, 4, { maxStoreDownMs: 5 * MINUTE_MS });
  assert.equal(await stateOf(made, 2), 'up');
  made.kill(2);
  await made.world.run(31_000);
  assert.equal(await stateOf(made, 2), 'disconnected');
  await made.world.run(5 * MINUTE_MS);
  assert.equal(await stateOf(made, 2), 'down');
  assert.ok(await made.world.run(5 * MINUTE_MS, () => made.isComplete(3)), 'the fourth store has its replicas');
});

test('a new empty store at the address of a lost store replaces it and receives its replicas', async () => {
  const made = await cluster(2, 3);
  made.kill(2);
  const asking = made.driver.putStore(newcomer(7, 2));
  await assert.rejects(made.world.settle(asking), (error: PdError) => {
    assert.equal(error.kind, 'unavailable', 'it is to ask again');
    assert.match(error.message, /store 2 was recently running at store-2:20160/);
    return true;
  });
  await made.world.run(31_000);
  await made.world.settle(made.driver.putStore(newcomer(7, 2)));
  assert.equal(await stateOf(made, 2), 'tombstone');
  assert.equal(await stateOf(made, 7), 'up');
  made.joined(7);
  assert.ok(await made.world.run(5 * MINUTE_MS, () => made.isComplete(3)), 'its replicas are made anew');
  assert.equal(made.peersOn(7), 30);
  await assert.rejects(made.world.settle(made.driver.putStore(aStore(2))), /store 2 was permanently removed/);
});

test('a new store cannot register the address of a running store', async () => {
  const made = await cluster(3, 3);
  const put = (): Promise<void> => made.world.settle(made.driver.putStore(newcomer(7, 2)));
  await assert.rejects(put(), { kind: 'unavailable' });
  await made.world.run(15_000);
  await assert.rejects(put(), /store 2 is running at store-2:20160; give the new store a different address/);
  assert.equal(await stateOf(made, 2), 'up');
});

test('a lost store cannot be replaced if regions need it for their quorum', async () => {
  const made = await cluster(4, 3);
  made.kill(2);
  await made.world.run(31_000);
  assert.equal(made.driver.recovery.regionsWithoutMajority.length, 0);
  made.kill(3);
  await made.world.run(31_000);
  assert.equal(made.driver.recovery.regionsWithoutMajority.length, 30);
  await assert.rejects(
    made.world.settle(made.driver.putStore(newcomer(7, 2))),
    /store 2, .* cannot be replaced: .* quorum of 30 regions.* former data directory/,
  );
  assert.equal(await stateOf(made, 2), 'disconnected');
});

test('a store can be removed only if enough others are up, and the removal can be cancelled', async () => {
  const made = await cluster(5, 3);
  await assert.rejects(
    made.world.settle(made.driver.removeStore(3 as StoreId)),
    /store 3 cannot be removed: 2 others are up, and max-replicas is 3/,
  );
  await made.addStore(4);
  await made.world.settle(made.driver.admin.ask({ kind: 'remove-store', storeId: 3 }));
  assert.equal(await stateOf(made, 3), 'offline');
  await made.world.settle(made.driver.admin.ask({ kind: 'keep-store', storeId: 3 }));
  assert.equal(await stateOf(made, 3), 'up');
});

test('a scheduling operator whose target store is lost is cancelled without waiting for its timeout', async () => {
  const made = await cluster(6, 5, { maxStoreDownMs: MINUTE_MS });
  const region = made.regions.find(({ peers }) => peers.every(({ storeId }) => storeId !== 5));
  assert.ok(region !== undefined);
  const from = region.peers.find(({ storeId }) => storeId !== 4)?.storeId ?? 0;
  made.kill(5);
  const operator = { kind: 'transfer-peer', regionId: region.regionId, fromStoreId: from, storeId: 5 } as const;
  await made.world.settle(made.driver.admin.ask({ kind: 'add-operator', operator }));
  assert.ok(made.driver.isScheduling(region.regionId));
  assert.ok(await made.world.run(31_000, () => !made.driver.isScheduling(region.regionId)), 'not after ten minutes');
});

test('a removed store is drained without waiting for the periodic scan of all regions', async () => {
  const schedule = { ...swift, patrolBatch: 1, pausedSchedulers: ['balance-region', 'balance-leader'] as const };
  const made = await SyntheticCluster.make(new SimulatedWorld(9), 4, schedule);
  made.spread(600, (at) => [1, 2, at % 20 === 0 ? 4 : 3]);
  await made.world.run(MINUTE_MS);
  assert.equal(made.peersOn(4), 30);
  await made.world.settle(made.driver.removeStore(4 as StoreId));
  assert.ok(await made.world.run(MINUTE_MS, () => made.peersOn(4) === 0));
});
