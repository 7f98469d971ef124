/** Tests the comparison of replicas, and what becomes of one that differs. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Key, keyOf } from '../../../../base/index.ts';
import { PeriodicChecks } from '../../../../tikv-lite/raftstore/consistency/periodic-checks.ts';
import { regionKeyOf } from '../../../../tikv-lite/raftstore/region-keys.ts';
import { Cluster, FIRST_REGION, type StoreNode } from '../cluster.ts';

async function start(seed: number) {
  const cluster = await Cluster.start({ seed, stores: 3 });
  for (const key of ['da', 'dm', 'dz']) await cluster.put(FIRST_REGION, key, 'value');
  await cluster.world.run(100);
  const leader = cluster.node((await cluster.untilLed(FIRST_REGION)).peer.storeId);
  const [follower, other] = cluster.nodes.filter((node) => node !== leader) as [StoreNode, StoreNode];
  return { cluster, leader, follower, other };
}

/** Loses a row behind Raft's back. */
function loseRow(cluster: Cluster, node: StoreNode, key = 'dm'): Promise<void> {
  return cluster.world.settle(node.store.engine.write([{ kind: 'delete', key: key as Key }], { sync: true }));
}

async function check(cluster: Cluster) {
  const { store } = cluster.node((await cluster.untilLed(FIRST_REGION)).peer.storeId);
  const { result, differing, missing } = await cluster.world.settle(store.consistency.check(FIRST_REGION));
  await cluster.world.run(100);
  return [result, differing.map(({ storeId }) => storeId), missing.map(({ storeId }) => storeId)];
}

function reportedRegions({ store }: StoreNode): readonly number[] {
  return store.health.faults.flatMap(({ replicas = [] }) => replicas.map(({ regionId }) => regionId));
}

test('a consistency check finds no difference between replicas during concurrent writes and deletes', async () => {
  const { cluster, leader, follower } = await start(1);
  const region = leader.store.region(FIRST_REGION)!;
  // This follower receives the entries before and after the check together.
  cluster.cut(leader.storeId, follower.storeId);
  const write = (i: number): Promise<void> =>
    region.propose([
      { kind: 'put', key: keyOf(`d${i}`), value: Buffer.from('new') },
      { kind: 'delete', key: keyOf(`d${i - 2}`) },
    ]);
  const before = [1, 2, 3].map(write);
  const checked = leader.store.consistency.check(FIRST_REGION);
  for (const i of [4, 5, 6]) await cluster.world.settle(write(i));
  cluster.heal();
  const [{ result }] = await cluster.world.settle(Promise.all([checked, ...before]));
  assert.equal(result, 'consistent');
});

test('a diverged follower serves no reads, also after a restart, until it is rebuilt', async () => {
  const { cluster, follower } = await start(2);
  await loseRow(cluster, follower);
  assert.deepEqual(await check(cluster), ['diverged', [follower.storeId], []]);
  for (const restart of [async () => follower.crash(), () => follower.stop(), async () => undefined]) {
    const replica = follower.store.region(FIRST_REGION)!;
    assert.throws(() => replica.readApplied(), { kind: 'not-leader' });
    await assert.rejects(replica.readIndex(), { kind: 'not-leader' });
    assert.deepEqual(reportedRegions(follower), [FIRST_REGION]);
    await restart();
    if (!follower.isUp) await follower.start();
    await cluster.world.run(1000);
  }
  const { peer } = follower.store.region(FIRST_REGION)!;
  await cluster.admin(FIRST_REGION, (leader) => leader.admin.changePeers([{ kind: 'remove', peer }]));
  const learner = cluster.newPeerOn(follower.storeId, 'learner');
  await cluster.admin(FIRST_REGION, (leader) => leader.admin.changePeers([{ kind: 'add-learner', peer: learner }]));
  await cluster.untilAgreed(FIRST_REGION);
  await cluster.world.run(1000);
  assert.deepEqual(await check(cluster), ['consistent', [], []]);
  assert.deepEqual(reportedRegions(follower), []);
  assert.ok(follower.store.region(FIRST_REGION)?.readApplied().get(keyOf('dm')));
});

test('a diverged leader gives up leadership and does not regain it', async () => {
  const { cluster, leader } = await start(3);
  await loseRow(cluster, leader);
  assert.deepEqual(await check(cluster), ['diverged', [leader.storeId], []]);
  const replica = leader.store.region(FIRST_REGION)!;
  assert.throws(() => replica.read(), { kind: 'not-leader' });
  await cluster.admin(FIRST_REGION, (heir) => heir.leadership.transfer(replica.peer.peerId));
  await cluster.world.run(5000);
  assert.ok((await cluster.untilLed(FIRST_REGION)).read().get(keyOf('dm')));
});

test('a diverged replica still counts towards a quorum, even if it has the longest log', async () => {
  const { cluster, leader, follower, other } = await start(4);
  await loseRow(cluster, follower);
  await check(cluster);
  cluster.isolate(other.storeId);
  await cluster.put(FIRST_REGION, 'db', 'late');
  leader.crash();
  cluster.heal();
  const heir = await cluster.untilLed(FIRST_REGION);
  assert.equal(heir.peer.storeId, other.storeId);
  assert.ok(heir.read().get(keyOf('db')) && heir.read().get(keyOf('dm')));
});

test('both regions stay marked as diverged after a diverged replica splits', async () => {
  const { cluster, follower } = await start(5);
  await loseRow(cluster, follower);
  await check(cluster);
  const parts = await cluster.admin(FIRST_REGION, (leader) =>
    leader.admin.split([{ splitKey: regionKeyOf(keyOf('n')), ...cluster.splitIds(leader.region) }]),
  );
  await cluster.world.run(1000);
  assert.deepEqual(new Set(reportedRegions(follower)), new Set(parts.map(({ regionId }) => regionId)));
});

test('no replica is marked as diverged unless a majority agrees on the hash', async () => {
  const { cluster, leader, follower, other } = await start(6);
  other.crash();
  assert.deepEqual(await check(cluster), ['incomplete', [], [other.storeId]]);
  await loseRow(cluster, follower);
  assert.equal((await check(cluster))[0], 'undecided');
  assert.deepEqual([leader, follower].flatMap(reportedRegions), []);
});

test('a replica that replays a consistency check after a crash sends no hash, because its data is newer', async () => {
  const { cluster, leader, follower } = await start(7);
  cluster.loses = ({ hash, from }) => hash !== undefined && from.storeId === follower.storeId;
  const checked = leader.store.consistency.check(FIRST_REGION);
  await cluster.put(FIRST_REGION, 'db', 'later');
  await cluster.world.run(100);
  await cluster.world.settle(follower.store.engine.flush());
  follower.crash();
  cluster.heal();
  await follower.start();
  assert.equal((await cluster.world.settle(checked)).result, 'incomplete');
});

test('the periodic consistency check detects a replica whose data differs', async () => {
  const { cluster, leader, follower } = await start(8);
  const checks = new PeriodicChecks({ env: leader.machine, store: leader.store, intervalMs: 10_000 });
  await cluster.world.run(25_000);
  assert.equal(leader.store.consistency.results.get('consistent'), 2);
  await loseRow(cluster, follower);
  await cluster.until('the replica is reported', () => reportedRegions(follower).length > 0, 11_000);
  checks.close();
});
