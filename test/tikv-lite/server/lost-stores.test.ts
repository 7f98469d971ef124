import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Key, keyOf, type StoreId } from '../../../base/index.ts';
import {
  type DataLossReport,
  localPdClient,
  type PdClient,
  PlacementDriver,
  type RecoveryRecord,
} from '../../../pd/index.ts';
import { regionKeyOf } from '../../../tikv-lite/raftstore/region-keys.ts';
import { PdWorker } from '../../../tikv-lite/server/pd-worker.ts';
import { aStore } from '../../pd/support/fixtures.ts';
import type { SimulatedMachine } from '../../simulation/env/index.ts';
import { Cluster, FIRST_REGION } from '../raftstore/cluster.ts';

const FIGURES = {
  capacityBytes: 2 ** 40,
  availableBytes: 2 ** 39,
  usedBytes: 0,
  sendingSnapshots: 0,
  receivingSnapshots: 0,
  isBusy: false,
};
const SCHEDULE = { splitMergeIntervalMs: 1e9 };

/** Stores with their PD workers, and a replaceable PD on its own machine. */
class Machines {
  readonly cluster: Cluster;
  readonly #workers = new Map<number, PdWorker>();
  readonly #machine: SimulatedMachine;
  #driver: PlacementDriver | undefined;

  private constructor(seed: number, stores: number) {
    const clientOf = (): PdClient => localPdClient(this.driver);
    this.cluster = new Cluster({
      seed,
      stores,
      observers: (storeId) => {
        const { clock, timers } = this.cluster.node(storeId).machine;
        const figures = () => Promise.resolve(FIGURES);
        const worker = new PdWorker({ clock, timers, pd: clientOf(), descriptor: aStore(storeId), figures });
        this.#workers.set(storeId, worker);
        return [worker];
      },
    });
    this.#machine = this.cluster.world.machine('pd');
  }

  static async start(seed: number, stores: number): Promise<Machines> {
    const machines = new Machines(seed, stores);
    const { cluster } = machines;
    await machines.openDriver();
    const first = cluster.firstRegionOf(1 as StoreId).region ?? assert.fail('a first region');
    await cluster.world.settle(machines.driver.bootstrap(aStore(1), { ...first, peers: first.peers.slice(0, 1) }));
    for (const { storeId } of cluster.nodes) await machines.startStore(storeId);
    await cluster.untilLed(FIRST_REGION);
    await cluster.until('the driver knows the peers', () => machines.region(FIRST_REGION)?.peers.length === stores);
    return machines;
  }

  get driver(): PlacementDriver {
    return this.#driver ?? assert.fail('the placement driver runs');
  }

  async openDriver(): Promise<void> {
    const env = this.#machine;
    this.#driver = await this.cluster.world.settle(PlacementDriver.open({ env, directory: '/pd', schedule: SCHEDULE }));
  }

  async startStore(storeId: number): Promise<void> {
    const node = this.cluster.node(storeId);
    await node.start();
    await this.cluster.world.settle((this.#workers.get(storeId) ?? assert.fail()).start(node.store));
  }

  region(regionId: number) {
    return this.driver.getRegionById(regionId as typeof FIRST_REGION)?.region;
  }

  /** Returns the data that would be lost, once the stores have reported their replicas. */
  async losses(storeIds: readonly number[]): Promise<DataLossReport> {
    const ask = (): DataLossReport => this.driver.recovery.assessDataLoss(storeIds as readonly StoreId[]);
    await this.cluster.until('the stores tell what they hold', () => ask().waitingFor.length === 0);
    return ask();
  }

  async recovered(): Promise<RecoveryRecord> {
    const { recovery } = this.driver;
    await this.cluster.until('the recovery ends', () => !recovery.isRunning, 120_000);
    return recovery.record ?? assert.fail('it is on record');
  }
}

const keys = (...texts: readonly string[]): Key[] => texts.map((text) => regionKeyOf(keyOf(text)));

test('unsafe recovery lists the regions without a quorum and restores them from the surviving replica', async () => {
  const machines = await Machines.start(61, 3);
  const { cluster } = machines;
  await cluster.world.settle(machines.driver.splitRegions(keys('c', 'f')));
  const regions = machines.driver.scanRegions({ start: '' as Key }, 0).map(({ region }) => region.regionId);
  for (const regionId of regions) await cluster.put(regionId, `d${regionId}`, 'kept');
  await cluster.world.run(2000);
  for (const lost of [2, 3]) cluster.node(lost).crash();
  assert.deepEqual(await machines.driver.admin.ask({ kind: 'regions', limit: 10, fault: 'no-majority' }), []);
  await cluster.world.run(25_000);
  const named = await machines.driver.admin.ask({ kind: 'regions', limit: 10, fault: 'no-majority' });
  assert.deepEqual(
    named.map(({ regionId }) => regionId),
    regions,
  );

  const losses = await machines.losses([]);
  assert.deepEqual(
    losses.lostStores.map(({ storeId }) => storeId),
    [2, 3],
  );
  assert.deepEqual(
    losses.regions.map(({ regionId, storeId }) => [regionId, storeId]),
    regions.map((regionId) => [regionId, 1]),
  );
  await cluster.world.settle(machines.driver.recovery.begin([]));
  const { problem, regionCount } = await machines.recovered();
  assert.equal(problem, null);
  assert.equal(regionCount, 3);
  for (const regionId of regions) {
    const leader = await cluster.untilLed(regionId);
    assert.deepEqual(
      leader.region.peers.map(({ storeId }) => storeId),
      [1],
    );
    assert.equal(Buffer.from((leader.read().get(`d${regionId}` as Key) as Uint8Array) ?? []).toString(), 'kept');
    await cluster.put(regionId, `e${regionId}`, 'new');
  }
  await cluster.until('the driver hears of them', () => regions.every((id) => machines.region(id)?.peers.length === 1));

  // Hours later the old machine is found and switched on.
  await assert.rejects(machines.startStore(2), { kind: 'store-tombstone' });
  assert.throws(() => machines.driver.recovery.assessDataLoss([1 as StoreId]), /store 1 is alive/);
});

test('unsafe recovery replaces a region without replicas by an empty one, also across a PD restart', async () => {
  const machines = await Machines.start(62, 3);
  const { cluster } = machines;
  const [cut] = keys('m');
  await cluster.world.settle(machines.driver.splitRegions(keys('m')));
  const left = machines.driver.getRegion('' as Key)?.region ?? assert.fail('a region');
  // Store 1 holds the right half only.
  const noReplicas = { kind: 'set', name: 'replica-schedule-limit', value: '0' } as const;
  await cluster.world.settle(machines.driver.admin.ask(noReplicas));
  await cluster.admin(left.regionId, (leader) => leader.leadership.transfer(left.peers[1]?.peerId ?? assert.fail()));
  await cluster.until('store 2 leads', () => cluster.leaderOf(left.regionId)?.peer.storeId === 2);
  const own = left.peers.find(({ storeId }) => storeId === 1) ?? assert.fail('a peer');
  await cluster.admin(left.regionId, (leader) => leader.admin.changePeers([{ kind: 'remove', peer: own }]));
  await cluster.world.run(1000);
  for (const lost of [2, 3]) cluster.node(lost).crash();
  await cluster.world.run(25_000);
  const losses = await machines.losses([2, 3]);
  assert.deepEqual(
    losses.regions.map(({ regionId, loss }) => [regionId === null, loss === 'everything']),
    [
      [true, true],
      [false, false],
    ],
  );
  await cluster.world.settle(machines.driver.recovery.begin([2 as StoreId, 3 as StoreId]));
  await cluster.world.run(500);
  await cluster.world.settle(machines.driver.close());
  await machines.openDriver();
  cluster.node(1).crash();
  await machines.startStore(1);
  assert.equal((await machines.recovered()).problem, null);
  await cluster.until('every key has a region that works', () => {
    const regions = machines.driver.scanRegions({ start: '' as Key }, 0).map(({ region }) => region);
    return regions.length === 2 && regions.every(({ regionId }) => cluster.leaderOf(regionId) !== undefined);
  });
  const [first, second] = machines.driver.scanRegions({ start: '' as Key }, 0).map(({ region }) => region);
  assert.equal(first?.range.end, cut);
  assert.equal(second?.regionId, FIRST_REGION);
  assert.ok((first?.epoch.version ?? 0) > left.epoch.version);
});
