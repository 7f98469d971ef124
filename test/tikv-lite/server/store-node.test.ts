import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BASELINE_FEATURE_VERSION, keyOf } from '../../../base/index.ts';
import { localPdClient, type PdClient, PdError, PlacementDriver } from '../../../pd/index.ts';
import { openClusterStorage, openStoreNode, type StoreNode } from '../../../tikv-lite/index.ts';
import { readStoreIdentity, recordFeatureVersion } from '../../../tikv-lite/raftstore/open-store.ts';
import { noTransport } from '../../../tikv-lite/raftstore/transport.ts';
import { type SimulatedMachine, SimulatedWorld } from '../../simulation/env/index.ts';
import { SimulatedDisk } from '../../simulation/env/simulated-disk.ts';
import { CrashableEngine } from '../kv/crashable-engine.ts';
import { DirectStores } from './direct-stores.ts';

function openDriver(world: SimulatedWorld, host: string): Promise<PlacementDriver> {
  return world.settle(PlacementDriver.open({ env: world.machine(host), directory: '/pd' }));
}

/** A machine whose engine outlives the process. */
function openerOf(
  machine: SimulatedMachine,
  host: string,
  transport = noTransport,
): (pd: PdClient) => Promise<StoreNode> {
  const memory = new CrashableEngine();
  return (pd) =>
    openStoreNode(machine, {
      directory: '/store',
      pd,
      transport,
      address: `${host}:20160`,
      cacheBytes: 0,
      openEngine: () => Promise.resolve(memory.open()),
    });
}

/** The same, and runs the world until the store is open. */
function machineOf(world: SimulatedWorld, host: string): (pd: PdClient) => Promise<StoreNode> {
  const open = openerOf(world.machine(host), host);
  return (pd) => world.settle(open(pd));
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

/** A cluster store whose directory has the feature version of 0.18.0, and a PD that is down. */
async function storeBelowBaseline() {
  const world = new SimulatedWorld(5);
  const driver = await openDriver(world, 'pd');
  const machine = world.machine('store');
  const open = openerOf(machine, 'store', { ...noTransport });
  const first = await world.settle(open(localPdClient(driver)));
  await world.settle(first.registered);
  await world.settle(first.close());
  const { disk } = machine;
  await world.settle(recordFeatureVersion(disk, '/store', BASELINE_FEATURE_VERSION - 1));
  const state = { isDown: true, activeVersion: BASELINE_FEATURE_VERSION };
  const ask = async (): Promise<unknown> => {
    if (state.isDown) throw new PdError('unavailable', 'nobody listens');
    return { activeVersion: state.activeVersion, processes: [] };
  };
  const opening = open({ ...localPdClient(driver), ask: ask as PdClient['ask'] });
  const version = async () => (await world.settle(readStoreIdentity(disk, '/store')))?.featureVersion;
  return { world, opening, state, version };
}

test('a store of 0.18.0 waits for PD before it opens, and then records the baseline version', async () => {
  const { world, opening, state, version } = await storeBelowBaseline();
  let isOpen = false;
  void opening.then(() => (isOpen = true));
  assert.equal(await world.run(10_000, () => isOpen), false);
  state.isDown = false;
  const node = await world.settle(opening);
  await world.settle(node.registered);
  assert.equal(await version(), BASELINE_FEATURE_VERSION);
  await world.settle(node.close());
});

test('a store of 0.18.0 refuses a PD below the baseline version, and keeps its own', async () => {
  const { world, opening, state, version } = await storeBelowBaseline();
  Object.assign(state, { isDown: false, activeVersion: BASELINE_FEATURE_VERSION - 1 });
  await assert.rejects(world.settle(opening), { name: 'ConfigError', message: /finished upgrade to Shoal 0\.19\.0/ });
  assert.equal(await version(), BASELINE_FEATURE_VERSION - 1);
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
