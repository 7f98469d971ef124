import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Key, RegionId, StoreId } from '../../../../base/index.ts';
import type { RecoveryOrders, Region, StoreReplicaInventory } from '../../../../pd/index.ts';
import { Cluster, FIRST_REGION } from '../cluster.ts';

const NOTHING: RecoveryOrders = { round: 1, lost: [], lead: [], shrink: [], remove: [], create: [] };

function order(cluster: Cluster, storeId: number, orders: Partial<RecoveryOrders>): Promise<StoreReplicaInventory> {
  return cluster.world.settle(cluster.node(storeId).store.recovery.execute({ ...NOTHING, ...orders }));
}

function valueAt(cluster: Cluster, regionId: RegionId, key: string): string | undefined {
  const value = cluster
    .leaderOf(regionId)
    ?.read()
    .get(key as Key);
  return value === undefined ? undefined : Buffer.from(value as Uint8Array).toString();
}

async function pastLeases(cluster: Cluster): Promise<void> {
  await cluster.world.run(15_000);
}

test('unsafe recovery makes the only surviving replica the leader, removes the lost peers and keeps its data', async () => {
  const cluster = await Cluster.start({ seed: 1, stores: 3 });
  await cluster.put(FIRST_REGION, 'd1', 'kept');
  await cluster.world.run(1000);
  for (const lost of [2, 3]) cluster.node(lost).crash();
  await pastLeases(cluster);
  assert.equal(cluster.leaderOf(FIRST_REGION), undefined);

  const lost = [2, 3] as StoreId[];
  const first = await order(cluster, 1, { round: 2, lost, lead: [FIRST_REGION] });
  assert.equal(first.round, 2);
  assert.equal(first.replicas[0]?.leadsAlone, true);
  const second = await order(cluster, 1, { round: 3, lost, shrink: [FIRST_REGION] });
  assert.deepEqual(second.replicas[0]?.region.peers, [{ peerId: 101, storeId: 1, role: 'voter' }]);
  assert.equal(second.replicas[0]?.leadsAlone, false);

  assert.equal(valueAt(cluster, FIRST_REGION, 'd1'), 'kept');
  await cluster.put(FIRST_REGION, 'd2', 'new');

  // Stores that return with old data have no effect, and the recovered region survives a restart.
  for (const storeId of [2, 3]) await cluster.node(storeId).start();
  await pastLeases(cluster);
  assert.equal(cluster.leaderOf(FIRST_REGION)?.peer.peerId, 101);
  cluster.node(1).crash();
  await cluster.node(1).start();
  await cluster.untilLed(FIRST_REGION);
  assert.equal(valueAt(cluster, FIRST_REGION, 'd2'), 'new');
});

test('unsafe recovery with two of five replicas keeps the writes of the one with the longer log', async () => {
  const cluster = await Cluster.start({ seed: 2, stores: 5 });
  await cluster.put(FIRST_REGION, 'd1', 'everywhere');
  await cluster.world.run(1000);
  cluster.isolate(1);
  await cluster.put(FIRST_REGION, 'd2', 'not on store 1');
  await cluster.world.run(1000);
  for (const lost of [3, 4, 5]) cluster.node(lost).crash();
  cluster.heal();
  await pastLeases(cluster);

  const lost = [3, 4, 5] as StoreId[];
  const [shorter, longer] = [await order(cluster, 1, {}), await order(cluster, 2, {})];
  assert.ok((longer.replicas[0]?.lastIndex ?? 0) > (shorter.replicas[0]?.lastIndex ?? 0));
  await order(cluster, 2, { lost, lead: [FIRST_REGION] });
  await order(cluster, 2, { lost, shrink: [FIRST_REGION] });
  const region = await cluster.untilAgreed(FIRST_REGION);
  assert.deepEqual(
    region.peers.map(({ storeId }) => storeId),
    [1, 2],
  );
  assert.equal(valueAt(cluster, FIRST_REGION, 'd2'), 'not on store 1');
});

test('unsafe recovery promotes a learner that is the only surviving replica', async () => {
  const cluster = await Cluster.start({ seed: 3, stores: 3, voters: [1, 2] });
  await cluster.put(FIRST_REGION, 'd1', 'kept');
  const learner = cluster.newPeerOn(3, 'learner');
  await cluster.admin(FIRST_REGION, (leader) => leader.admin.changePeers([{ kind: 'add-learner', peer: learner }]));
  await cluster.untilAgreed(FIRST_REGION);
  for (const lost of [1, 2]) cluster.node(lost).crash();
  await pastLeases(cluster);

  const lost = [1, 2] as StoreId[];
  await order(cluster, 3, { lost, lead: [FIRST_REGION] });
  const { replicas } = await order(cluster, 3, { lost, shrink: [FIRST_REGION] });
  assert.deepEqual(replicas[0]?.region.peers, [{ ...learner, role: 'voter' }]);
  assert.equal(valueAt(cluster, FIRST_REGION, 'd1'), 'kept');
});

test('unsafe recovery restores a region that lost its quorum during a joint-consensus membership change', async () => {
  const cluster = await Cluster.start({ seed: 4, stores: 5, voters: [1, 2, 3] });
  await cluster.put(FIRST_REGION, 'd1', 'kept');
  const [four, five] = [cluster.newPeerOn(4), cluster.newPeerOn(5)];
  for (const peer of [four, five]) {
    await cluster.admin(FIRST_REGION, (leader) => leader.admin.changePeers([{ kind: 'add-learner', peer }]));
    await cluster.untilAgreed(FIRST_REGION);
  }
  await cluster.admin(FIRST_REGION, (leader) => leader.leadership.transfer(101 as typeof four.peerId));
  await cluster.until('store 1 leads', () => cluster.leaderOf(FIRST_REGION)?.peer.peerId === 101);
  const [, two, three] = cluster.leaderOf(FIRST_REGION)?.region.peers ?? [];
  assert.ok(two !== undefined && three !== undefined);
  await cluster.admin(FIRST_REGION, (leader) =>
    leader.admin.changePeers([
      { kind: 'add-voter', peer: four },
      { kind: 'add-voter', peer: five },
      { kind: 'add-learner', peer: two },
      { kind: 'add-learner', peer: three },
    ]),
  );
  await cluster.untilAgreed(FIRST_REGION);
  for (const lost of [1, 2, 4]) cluster.node(lost).crash();
  await pastLeases(cluster);

  const lost = [1, 2, 4] as StoreId[];
  await order(cluster, 5, { lost, lead: [FIRST_REGION] });
  await order(cluster, 5, { lost, shrink: [FIRST_REGION] });
  const { peers } = await cluster.untilAgreed(FIRST_REGION);
  assert.deepEqual(
    peers.map(({ storeId, role }) => [storeId, role]),
    [
      [3, 'learner'],
      [5, 'voter'],
    ],
  );
  assert.equal(valueAt(cluster, FIRST_REGION, 'd1'), 'kept');
});

test('unsafe recovery creates an empty region that survives a power cut', async () => {
  const cluster = await Cluster.start({ seed: 5, stores: 2, voters: [1] });
  cluster.node(1).crash();
  const region: Region = {
    regionId: 50 as RegionId,
    range: { start: 'm' as Key },
    epoch: { confVer: 1, version: 7 },
    peers: [{ ...cluster.newPeerOn(2) }],
  };
  const { replicas } = await order(cluster, 2, { create: [region] });
  assert.deepEqual(replicas[0]?.region, region);
  await cluster.put(region.regionId, 'dmm', 'x');
  cluster.node(2).crash();
  await cluster.node(2).start();
  await cluster.untilLed(region.regionId);
  assert.equal(valueAt(cluster, region.regionId, 'dmm'), 'x');
  assert.deepEqual(cluster.leaderOf(region.regionId)?.region, region);
});

test('unsafe recovery destroys a replica that the plan removes', async () => {
  const cluster = await Cluster.start({ seed: 6, stores: 3 });
  for (const lost of [2, 3]) cluster.node(lost).crash();
  const { replicas } = await order(cluster, 1, { remove: [FIRST_REGION] });
  assert.deepEqual(replicas, []);
});
