import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf, type StoreId } from '../../../base/index.ts';
import { localPdClient, type PdClient, PdError, PlacementDriver } from '../../../pd/index.ts';
import { openClusterStorage, openStoreNode, type StoreNode } from '../../../tikv-lite/index.ts';
import { singleReplicaRegion } from '../../../tikv-lite/raftstore/open-store.ts';
import { noTransport } from '../../../tikv-lite/raftstore/transport.ts';
import { aStore } from '../../pd/support/fixtures.ts';
import { type SimulatedMachine, SimulatedWorld } from '../../simulation/env/index.ts';
import { SimulatedDisk } from '../../simulation/env/simulated-disk.ts';
import { CrashableEngine } from '../kv/crashable-engine.ts';
import { DirectStores } from './direct-stores.ts';

function openDriver(world: SimulatedWorld, host: string): Promise<PlacementDriver> {
  return world.settle(PlacementDriver.open({ env: world.machine(host), directory: '/pd' }));
}

/** A machine whose engine outlives the process. */
function machineOf(world: SimulatedWorld, host: string, transport = noTransport): (pd: PdClient) => Promise<StoreNode> {
  const machine: SimulatedMachine = world.machine(host);
  const memory = new CrashableEngine();
  return (pd) =>
    world.settle(
      openStoreNode(machine, {
        directory: '/store',
        pd,
        transport,
        address: `${host}:20160`,
        cacheBytes: 0,
        openEngine: () => Promise.resolve(memory.open()),
      }),
    );
}

/** The same, with a responsive PD. */
function storeMachine(world: SimulatedWorld, host: string): (driver: PlacementDriver) => Promise<StoreNode> {
  const open = machineOf(world, host);
  return async (driver) => {
    const node = await open(localPdClient(driver));
    await world.settle(node.registered);
    return node;
  };
}

/** A PD client on which store registration fails. */
function deafPd(driver: PlacementDriver): PdClient {
  return { ...localPdClient(driver), putStore: () => Promise.reject(new PdError('unavailable', 'nobody listens')) };
}

test('the first store bootstraps the cluster, and keeps its id and data across a restart', async () => {
  const world = new SimulatedWorld(1);
  const driver = await openDriver(world, 'pd');
  const open = storeMachine(world, 'store');
  const first = await open(driver);
  assert.equal(driver.isBootstrapped, true);
  assert.deepEqual(
    driver.getAllStores().map(({ storeId, address }) => [storeId, address]),
    [[first.storeId, 'store:20160']],
  );

  const stores = new DirectStores();
  stores.nodes.set(first.storeId, first);
  const { clock, timers, random } = world.machine('client');
  const storage = openClusterStorage({ pd: localPdClient(driver), stores, clock, timers, random });
  const transaction = storage.begin(await world.settle(Promise.resolve(storage.currentTs())), {
    mode: 'optimistic',
    maxMemoryBytes: 1 << 20,
  });
  transaction.put(keyOf('k'), Buffer.from('v'));
  await world.settle(Promise.resolve(transaction.commit()));
  await world.settle(first.close());

  const second = await open(driver);
  assert.equal(second.storeId, first.storeId);
  stores.nodes.set(second.storeId, second);
  const value = await world.settle(Promise.resolve(storage.getLatest(keyOf('k'))));
  assert.equal(Buffer.from(value ?? []).toString(), 'v');
  await world.settle(storage.close());
  await world.settle(second.close());
});

test('a restarted store leads its regions before PD responds', async () => {
  const world = new SimulatedWorld(4);
  const driver = await openDriver(world, 'pd');
  const open = machineOf(world, 'store');
  const first = await open(localPdClient(driver));
  await world.settle(first.registered);
  await world.settle(first.close());

  const second = await open(deafPd(driver));
  let isRegistered = false;
  void second.registered.then(() => {
    isRegistered = true;
  });
  assert.ok(await world.run(5000, () => second.store.regions[0]?.isLeader === true));
  assert.equal(isRegistered, false);
  await world.settle(second.close());
  assert.ok(await world.run(5000, () => isRegistered), 'a closed store asks no more');
});

/** A cluster store that has not recorded a feature version, beside the record of a store from before 0.8.0. */
async function storeWithoutVersion() {
  const world = new SimulatedWorld(5);
  const driver = await openDriver(world, 'pd');
  const retired = { ...aStore(1000 as StoreId), version: '8.5.0+shoal.3', startedAtMs: 1 };
  await world.settle(driver.bootstrap(retired, singleReplicaRegion(retired.storeId)));
  const open = machineOf(world, 'store', { ...noTransport });
  const first = await open(localPdClient(driver));
  await world.settle(first.registered);
  await world.settle(first.close());
  const counts = { regionCount: 1, leaderCount: 1, sendingSnapshots: 0, receivingSnapshots: 0 };
  const heartbeat = { ...retired, ...counts, capacityBytes: 2, availableBytes: 1, usedBytes: 1, isBusy: false };
  const state = { isDown: true, requests: 0, registrations: 0 };
  const pd: PdClient = {
    ...localPdClient(driver),
    async isBootstrapped() {
      state.requests++;
      if (state.isDown) throw new PdError('unavailable', 'nobody listens');
      return true;
    },
    async putStore(store) {
      state.registrations++;
      await driver.putStore(store);
    },
  };
  return { world, open, pd, state, sendRetiredHeartbeat: () => driver.storeHeartbeat(heartbeat) };
}

test('a store without a feature version opens without PD, and registers once PD responds', async () => {
  const { world, open, pd, state } = await storeWithoutVersion();
  const node = await open(pd);
  state.isDown = false;
  await world.settle(node.registered);
  assert.equal(state.registrations, 1);
  await world.settle(node.close());
});

test('a store without a feature version opens if PD never replies', async () => {
  const { world, open, pd, state } = await storeWithoutVersion();
  const node = await open({ ...pd, isBootstrapped: () => new Promise(() => undefined) });
  await world.run(5000);
  assert.equal(state.registrations, 0);
  await world.settle(node.close());
});

test('a store without a feature version stops asking PD when it is closed', async () => {
  const { world, open, pd, state } = await storeWithoutVersion();
  const node = await open(pd);
  await world.settle(node.close());
  const { requests } = state;
  await world.settle(node.registered);
  assert.deepEqual([state.requests, state.registrations], [requests, 0]);
});

test('a store without a feature version does not register if PD returns and a store from before 0.8.0 runs', async () => {
  const { world, open, pd, state, sendRetiredHeartbeat } = await storeWithoutVersion();
  const node = await open(pd);
  state.isDown = false;
  await world.run(2000);
  sendRetiredHeartbeat();
  await assert.rejects(world.settle(node.registered), { name: 'ConfigError', message: /before Shoal 0\.8\.0/ });
  assert.equal(state.registrations, 0);
  await world.settle(node.close());
});

test('a second store joins without a region', async () => {
  const world = new SimulatedWorld(2);
  const driver = await openDriver(world, 'pd');
  const first = await storeMachine(world, 'store-1')(driver);
  const second = await storeMachine(world, 'store-2')(driver);
  assert.notEqual(second.storeId, first.storeId);
  assert.equal(first.store.regions.length, 1);
  assert.equal(second.store.regions.length, 0);
});

test('a store of another cluster is refused', async () => {
  const world = new SimulatedWorld(3);
  const open = storeMachine(world, 'store');
  await world.settle((await open(await openDriver(world, 'pd-1'))).close());
  await assert.rejects(open(await openDriver(world, 'pd-2')), /belongs to cluster \d+, but PD belongs to cluster/);
});

test('a store whose disk does not even report its free space still sends heartbeats', async (context) => {
  const world = new SimulatedWorld(1);
  const driver = await openDriver(world, 'pd');
  const { storeId } = await storeMachine(world, 'store')(driver);
  const before = driver.storeReport(storeId);
  const { mock } = context.mock.method(SimulatedDisk.prototype, 'freeBytes', () => new Promise(() => undefined));
  const heartbeats = context.mock.method(driver, 'storeHeartbeat').mock;
  await world.run(12_000);
  assert.equal(heartbeats.callCount(), 1);
  assert.equal(driver.storeReport(storeId)?.availableBytes, before?.availableBytes);
  const measurements = mock.callCount();
  await world.run(30_000);
  assert.equal(mock.callCount(), measurements);
});
