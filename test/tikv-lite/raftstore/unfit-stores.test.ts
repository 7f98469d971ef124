/** Tests stores with full disks, busy event loops and lost log entries. The simulator's scenario `partial` has the rest. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Hysteresis, type Key, SyncLatency } from '../../../base/index.ts';
import type { RegionAdmin } from '../../../tikv-lite/index.ts';
import { Cluster, FIRST_REGION, type StoreNode } from './cluster.ts';

/** Three stores that check their health every second, the leader first. */
async function start(): Promise<{ cluster: Cluster; leader: RegionAdmin; nodes: readonly StoreNode[] }> {
  const cluster = await Cluster.start({ seed: 3, stores: 3 });
  const check = (): void => {
    for (const node of cluster.nodes) if (node.isUp) node.store.checkHealth({ hasPd: true, judgesDisk: true });
    cluster.world.queue.schedule(1000, check);
  };
  check();
  const leader = await cluster.untilLed(FIRST_REGION);
  const first = cluster.node(leader.peer.storeId);
  return { cluster, leader, nodes: [first, ...cluster.nodes.filter((node) => node !== first)] };
}

function fill({ machine: { disk } }: StoreNode): void {
  disk.capacityBytes = disk.usedBytes;
}

function write(cluster: Cluster, leader: RegionAdmin, key: string): Promise<void> {
  return cluster.world.settle(leader.propose([{ kind: 'put', key: key as Key, value: Buffer.alloc(10) }]));
}

test('a follower with a full disk falls behind instead of failing, and catches up later', async () => {
  const { cluster, leader, nodes } = await start();
  const full = nodes[1] ?? assert.fail();
  fill(full);
  for (let at = 0; at < 40; at++) await cluster.put(FIRST_REGION, `k${at % 4}`, 'v'.repeat(20_000));
  await cluster.until('it is unfit to lead', () => full.store.health.leaderHealthProblem === 'disk-full');
  assert.equal(full.store.failure, undefined);
  assert.ok((full.store.region(FIRST_REGION)?.appliedIndex ?? 0) < leader.appliedIndex);
  full.machine.disk.capacityBytes = Number.MAX_SAFE_INTEGER;
  await cluster.untilAgreed(FIRST_REGION);
});

test('a region rejects writes but keeps its leader when most of its replicas have full disks', async () => {
  for (const fullFrom of [0, 1]) {
    const { cluster, leader, nodes } = await start();
    const { term } = leader;
    for (const node of nodes.slice(fullFrom)) fill(node);
    await cluster.world.run(10_000);
    await assert.rejects(write(cluster, leader, 'dk'), { kind: 'disk-full' });
    await write(cluster, leader, 'dm-catalog');
    assert.equal(leader.term, term);
  }
});

test('a store that lost acknowledged Raft entries stops with recovery instructions and reports no leader', async () => {
  const { cluster, leader, nodes } = await start();
  const { store } = nodes[1] ?? assert.fail();
  cluster.onSend = (sent) => {
    if (sent.message?.type !== 'MsgHeartbeat' || sent.to.storeId !== store.storeId) return;
    store.receive([{ ...sent, message: { ...sent.message, commit: leader.appliedIndex + 100 } }]);
  };
  await cluster.until('the store has failed', () => store.failure !== undefined);
  assert.match(store.health.faults[0]?.reason ?? '', /is an old copy.*start it with an empty directory$/);
  await cluster.world.run(1);
  assert.equal(store.region(FIRST_REGION)?.leader, undefined);
});

test('a busy event loop is not reported as a slow disk', () => {
  const time = { nowMs: 0, idleMs: 0 };
  const latency = new SyncLatency({ monotonicMs: () => time.nowMs, idleMs: () => time.idleMs });
  const sync = (idleMs: number): void => {
    latency.begin();
    time.nowMs += 400;
    time.idleMs += idleMs;
    latency.end();
  };
  for (let at = 0; at < 5; at++) sync(2);
  assert.equal(latency.isSlow([2, 2]), false);
  for (let at = 0; at < 3; at++) sync(390);
  assert.equal(latency.isSlow([2, 2]), true);
  assert.equal(latency.isSlow([2, 300]), false, 'it is not slower than most');
});

test('the time for which a store counts as unhealthy doubles with each fault, and resets after a minute without one', () => {
  const trouble = new Hysteresis(0);
  let nowMs = 0;
  const lasts = (): number => {
    trouble.observe(true, nowMs);
    const beganMs = nowMs;
    while (trouble.observe(false, nowMs)) nowMs += 1000;
    return nowMs - beganMs;
  };
  assert.deepEqual([lasts(), lasts(), lasts()], [5000, 10_000, 20_000]);
  nowMs += 60_000;
  assert.equal(lasts(), 5000);
});
