/** Leaders follow the clients of nodes and gather by their commits, on a synthetic cluster with the stores' real meters. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RegionId, StoreId } from '../../../base/index.ts';
import { pdpb } from '../../../base/rpc/index.ts';
import { StoreActivities } from '../../../pd/cluster/store-activities.ts';
import type { ScheduleConfig } from '../../../pd/index.ts';
import { activityFromProto, activityToProto } from '../../../pd/rpc/convert-activity.ts';
import { leaderDemandOf } from '../../../pd/schedule/affinity/client-demand.ts';
import { ActivityMeter } from '../../../tikv-lite/txn/activity-meter.ts';
import { SimulatedWorld } from '../../simulation/env/index.ts';
import { anActivity, aStore } from '../support/fixtures.ts';
import { SyntheticCluster } from '../support/synthetic-cluster.ts';

interface Load {
  /** Returns a node's requests per second for the region at an index. */
  requests: (storeId: number, at: number) => number;
  /** The number of regions, from the first, that commit together. */
  together: number;
  /** Divides them into groups of this size. */
  groupSize: number;
  /** The requests per second that each store gets from separate gateways. */
  separate: number;
  busy: number;
}

/** Starts 30 regions with evenly spread leaders. The background tasks of every node read the first. */
async function start(initial: Partial<Load>, schedule: Partial<ScheduleConfig> = {}, stores = 3) {
  const world = new SimulatedWorld(1);
  const cluster = await SyntheticCluster.make(world, stores, schedule);
  cluster.spread(30, (at) => [0, 1, 2].map((n) => 1 + ((at + n) % stores)));
  const load: Load = { requests: () => 0, together: 0, groupSize: 30, separate: 0, busy: 0.1, ...initial };
  const { clock } = world.machine('stores');
  let times = { loopMs: 0, idleMs: 0 };
  const meters = Array.from({ length: stores }, () => new ActivityMeter(clock, { cpuTimes: () => times }));
  const second = (): void => {
    times = { loopMs: times.loopMs + 1000 * load.busy, idleMs: times.idleMs + 1000 };
    const { regions } = cluster;
    for (const [index, meter] of meters.entries()) {
      for (const [at, region] of regions.entries()) {
        for (let n = load.requests(index + 1, at) + (at === 0 ? 4 : 0); n > 0; n--)
          meter.countGatewayRequest(region.regionId);
        if (at % load.groupSize === 0 || at >= load.together || cluster.leaderOf(region) !== index + 1) continue;
        for (let n = 0; n < 3; n++) meter.countCrossRegionCommit(region.regionId, regions[at - 1]!.range.start);
      }
      for (let n = 0; n < load.separate; n++) meter.countServedRequest();
      meter.tick();
    }
    world.queue.schedule(1000, second);
  };
  world.queue.schedule(500, second);
  cluster.activityOf = (storeId) => {
    const bytes = pdpb.StoreActivity.encode(activityToProto(meters[storeId - 1]!.take())).finish();
    return activityFromProto(pdpb.StoreActivity.decode(bytes));
  };
  const leaders = (count = 30): number[] => cluster.regions.slice(0, count).map((region) => cluster.leaderOf(region));
  return { cluster, load, leaders, run: (seconds: number) => world.run(1000 * seconds) };
}

const clientsOn =
  (node: number): Load['requests'] =>
  (storeId, at) =>
    storeId === node && at > 0 ? 3 : 0;

test('leaders move to the node that clients use after two load reports, and stay when the load pauses', async () => {
  const { cluster, load, run } = await start({ requests: clientsOn(2) });
  await run(22);
  assert.equal(cluster.leadersOn(2), 30);
  assert.equal(cluster.driver.admin.preferredPdLeader, aStore(2).address);
  load.requests = () => 0;
  await run(300);
  assert.equal(cluster.instructions, 20);
  assert.match(await cluster.why(), /stays on store 2, because the clients/);
});

test('when clients switch to another node, region leaders move there only after a cooldown period', async () => {
  const { cluster, load, run } = await start({ requests: clientsOn(2) });
  await run(21);
  load.requests = clientsOn(3);
  await run(22);
  assert.match(await cluster.why(), /belongs on store 3.*placed recently/);
  assert.equal(cluster.driver.admin.preferredPdLeader, undefined);
  await run(10);
  assert.equal(cluster.leadersOn(3), 30);
});

const STILL: Readonly<Record<string, readonly [Partial<Load>, Partial<ScheduleConfig>?]>> = {
  'there is only background traffic': [{}],
  'a light load is spread about evenly': [{ requests: (storeId) => 6 + 2 * storeId, together: 30 }],
  'no node has room for all that spread clients commit together': [{ requests: () => 20, together: 30, busy: 0.6 }],
  'separate gateways make most requests': [{ requests: clientsOn(2), separate: 200 }],
  'leader-affinity is paused': [{ requests: clientsOn(2) }, { pausedSchedulers: ['leader-affinity'] }],
  'balance-leader is paused': [{ requests: clientsOn(2) }, { pausedSchedulers: ['balance-leader'] }],
  'no store has room for the regions that commit together': [{ together: 30, busy: 0.5 }],
};

for (const [condition, [load, schedule]] of Object.entries(STILL)) {
  test(`no leader moves if ${condition}`, async () => {
    const { cluster, run } = await start(load, schedule);
    await run(60);
    assert.deepEqual([cluster.instructions, cluster.driver.admin.preferredPdLeader], [0, undefined]);
  });
}

test('leaders move to a node with light client load despite busy background tasks on other nodes', async () => {
  const { cluster, run } = await start({ requests: (storeId, at) => (at === 0 ? 9 : Number(storeId === 2)) });
  await run(22);
  assert.equal(cluster.leadersOn(2), 30);
});

test('a short burst of requests moves no leader', async () => {
  const { cluster, load, run } = await start({});
  await run(7);
  load.requests = clientsOn(2);
  await run(6);
  load.requests = () => 0;
  await run(30);
  assert.equal(cluster.instructions, 0);
});

test('if the clients of each node use different regions, each node gets the leaders of its regions', async () => {
  const ownerOf = (at: number): number => (at < 20 ? 1 : 3);
  const { leaders, run } = await start({ requests: (storeId, at) => (storeId === ownerOf(at) ? 30 : 0) });
  await run(60);
  assert.deepEqual(
    leaders(),
    leaders().map((_, at) => ownerOf(at)),
  );
});

test('a node under leader eviction receives no leaders even if clients use it', async () => {
  const { cluster, run } = await start({ requests: clientsOn(2) }, { evictLeaderStores: [2 as StoreId] });
  await run(90);
  assert.deepEqual(
    [cluster.leadersOn(2), cluster.instructions, cluster.driver.admin.preferredPdLeader],
    [0, 10, undefined],
  );
  assert.match(await cluster.why(), /gets no leaders now/);
});

test('in a five-node cluster, a node gets and keeps replicas of the regions that its clients use', async () => {
  const { cluster, run } = await start({ requests: clientsOn(2) }, {}, 5);
  await run(90);
  const { instructions } = cluster;
  await run(120);
  assert.deepEqual([cluster.leadersOn(2), cluster.instructions], [30, instructions]);
});

test('leaders of regions that share transactions move to one store, but not within ten minutes of being scattered', async () => {
  const { cluster, leaders, run } = await start({ together: 6 });
  await run(40);
  assert.equal(new Set(leaders(6)).size, 1);
  assert.deepEqual(
    [1, 2, 3].map((storeId) => cluster.leadersOn(storeId)),
    [10, 10, 10],
  );
  assert.match(await cluster.why(), /commits together/);
  await cluster.world.settle(
    cluster.driver.scatterRegions(cluster.regions.slice(0, 6).map(({ regionId }) => regionId)),
  );
  await run(590);
  assert.equal(new Set(leaders(6)).size, 3);
  await run(30);
  assert.equal(new Set(leaders(6)).size, 1);
});

for (const stores of [3, 6]) {
  test(`with clients on all of ${stores} saturated nodes, each group of regions gets one node, and the nodes equally many`, async () => {
    const { cluster, leaders, run } = await start(
      { requests: () => 20, together: 30, groupSize: 5, busy: 0.95 },
      {},
      stores,
    );
    await run(120);
    for (const [at, storeId] of leaders().entries()) assert.equal(storeId, leaders()[at - (at % 5)]);
    for (let storeId = 1; storeId <= stores; storeId++) assert.equal(cluster.leadersOn(storeId), 30 / stores);
    const { instructions } = cluster;
    await run(120);
    assert.equal(cluster.instructions, instructions);
  });
}

test('a node without clients takes over a share of the groups', async () => {
  const { cluster, run } = await start(
    { requests: (storeId) => (storeId < 4 ? 20 : 0), together: 30, groupSize: 5 },
    {},
    4,
  );
  await run(120);
  assert.ok([5, 10].includes(cluster.leadersOn(4)));
});

test('staggered load reports from equally loaded nodes do not make PD prefer one node for Raft leaders', () => {
  for (let startS = 10; startS < 20; startS++) {
    const activities = new StoreActivities();
    for (let nowS = 0; nowS < 80; nowS++) {
      const storeId = (nowS % 10) as StoreId;
      if (storeId !== 1 && storeId !== 2) continue;
      const activeSeconds = Math.max(0, Math.min(nowS, startS + 30) - Math.max(nowS - 10, startS));
      const gatewayRequests = 1000 * activeSeconds + 20;
      const demand = new Map([[1 as RegionId, gatewayRequests]]);
      activities.recordReport(storeId, anActivity({ activeSeconds, gatewayRequests, demand }), 1000 * nowS);
      assert.equal(leaderDemandOf(activities, storeId).regions.size, 0);
    }
  }
});
