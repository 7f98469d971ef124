/** Elections while a store is stalled, and with a configured election timeout. All times are simulated. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster, FIRST_REGION } from './cluster.ts';

async function start(timeoutMsOf: (storeId: number) => number, idleMs: number) {
  const cluster: Cluster = new Cluster({
    seed: 1,
    stores: 3,
    failureDetector: (own) => ({
      electionTimeoutMs: timeoutMsOf(own),
      stallGraceMs: (storeId) => (stalled.has(storeId) ? 4000 : 0),
    }),
  });
  const stalled = new Set<number>();
  for (const node of cluster.nodes) await node.start();
  await cluster.put(FIRST_REGION, 'za', '1');
  const { storeId: leader } = (await cluster.untilLed(FIRST_REGION)).peer;
  await cluster.world.run(idleMs);
  const counts = { votes: 0 };
  cluster.onSend = ({ message }) => {
    if (message?.type === 'MsgVote') counts.votes++;
  };
  const stall = async (stores: readonly number[], ms: number): Promise<void> => {
    for (const storeId of stores) {
      stalled.add(storeId);
      cluster.node(storeId).machine.events.freeze();
    }
    await cluster.world.run(ms);
    for (const storeId of stores) cluster.node(storeId).machine.events.thaw();
    await cluster.world.run(1000);
    stalled.clear();
  };
  return { cluster, leader, followers: [1, 2, 3].filter((id) => id !== leader), counts, stall };
}

for (const [state, idleMs] of [
  ['an active', 100],
  ['a hibernated', 5000],
] as const) {
  test(`${state} region keeps its leader while that or both followers stall for four seconds`, async () => {
    const { cluster, leader, followers, counts, stall } = await start(() => 1000, idleMs);
    await stall([leader], 4000);
    await stall(followers, 4000);
    await cluster.world.run(6000);
    await cluster.put(FIRST_REGION, 'zb', '1');
    assert.equal(counts.votes, 0);
  });

  test(`${state} region replaces a leader that stays stalled`, async () => {
    const { cluster, leader, stall } = await start(() => 1000, idleMs);
    await stall([leader], 6000);
    assert.notEqual((await cluster.untilLed(FIRST_REGION)).peer.storeId, leader);
  });

  test(`${state} region replaces a dead leader after the election timeout`, async () => {
    for (const timeoutMs of [1000, 3000]) {
      const { cluster, leader, counts } = await start(() => timeoutMs, idleMs);
      cluster.node(leader).crash();
      await cluster.world.run(timeoutMs - 500);
      assert.equal(counts.votes, 0);
      await cluster.world.run(1100);
      assert.ok(counts.votes > 0);
    }
  });
}

test('the lease of a leader with a long election timeout ends before the others elect a new one', async () => {
  const { cluster } = await start((storeId) => (storeId === 1 ? 10_000 : 1000), 100);
  const patient = cluster.node(1).store.region(FIRST_REGION)!;
  await cluster.admin(FIRST_REGION, async (leader) => leader.leadership.transfer(patient.peer.peerId));
  await cluster.until('store 1 leads', () => cluster.leaderOf(FIRST_REGION) === patient);
  cluster.isolate(1);
  await cluster.until('another store leads', () =>
    [2, 3].some((id) => cluster.node(id).store.region(FIRST_REGION)?.isLeader),
  );
  assert.ok(patient.isLeader);
  assert.throws(() => patient.read());
});
