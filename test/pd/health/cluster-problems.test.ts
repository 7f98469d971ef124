import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import type { PeerId, RegionId, StoreId } from '../../../base/index.ts';
import { CONDITION_NAMES } from '../../../pd/health/conditions.ts';
import { healthOf, idsText, PD_CONDITIONS, problem } from '../../../pd/index.ts';
import { SimulatedWorld } from '../../simulation/env/index.ts';
import { SyntheticCluster } from '../support/synthetic-cluster.ts';

const HEARTBEAT_MS = 10_000;

/** Two regions, 100001 and 100002, on the first `replicas` stores. */
async function clusterOf(stores: number, replicas = stores): Promise<SyntheticCluster> {
  const cluster = await SyntheticCluster.make(new SimulatedWorld(1), stores, { pausedSchedulers: ['balance-leader'] });
  cluster.spread(2, () => [1, 2, 3].slice(0, replicas));
  return cluster;
}

async function problemsOf({ driver }: SyntheticCluster): Promise<readonly string[]> {
  const { problems } = await driver.admin.ask({ kind: 'health' });
  return problems.map(({ condition, message }) => `${condition}: ${message.replace(/ at \S+/, '')}`);
}

test('a fault that a store reports is listed with its cause until it ends', async () => {
  const cluster = await clusterOf(3);
  assert.deepEqual(await problemsOf(cluster), []);
  const replicas = [{ regionId: 7 as RegionId, peerId: 8 as PeerId }];
  cluster.reports.set(2, { troubles: [{ kind: 'disk-full', reason: 'no space' }] });
  cluster.reports.set(3, { troubles: [{ kind: 'diverged', reason: 'another hash', replicas }] });
  await cluster.world.run(HEARTBEAT_MS + 1);
  assert.deepEqual(await problemsOf(cluster), [
    'disk-full: Store 2 has a full disk: no space.',
    'replica-diverged: Store 3 has replicas that differ from the majority, in region 7: another hash.',
  ]);
  cluster.reports.clear();
  await cluster.world.run(HEARTBEAT_MS);
  assert.deepEqual(await problemsOf(cluster), []);
});

test('regions are reported as without a quorum when one store has failed and another is dead', async () => {
  const cluster = await clusterOf(3);
  cluster.reports.set(2, { troubles: [{ kind: 'failed', reason: 'EIO' }] });
  cluster.kill(3);
  await cluster.world.run(3 * HEARTBEAT_MS);
  assert.deepEqual(await problemsOf(cluster), [
    'quorum-lost: Without stores 2 and 3, there is no quorum in regions 100001 and 100002, whose data can be neither read nor written.',
    'store-failed: Store 2 has failed: EIO.',
    'store-down: Store 3 is down or cut off: PD receives no heartbeats from it.',
  ]);
});

test('a replica that its leader cannot reach is reported although its store is up', async () => {
  const cluster = await clusterOf(3);
  const [region] = cluster.regions;
  const [leader, , peer] = region?.peers ?? [];
  assert.ok(region !== undefined && leader !== undefined && peer?.storeId === (3 as StoreId));
  const sizes = { approximateBytes: 1, approximateKeys: 1, bytesWritten: 0, keysWritten: 0, bytesRead: 0, keysRead: 0 };
  const heartbeat = { region, leader, term: 6, downPeers: [{ peer, downMs: 11_000 }], pendingPeers: [], ...sizes };
  cluster.driver.regionHeartbeat(heartbeat, () => undefined);
  assert.deepEqual(await problemsOf(cluster), ['replica-down: Store 3 does not respond to store 1 in region 100001.']);
  assert.equal((await cluster.driver.admin.ask({ kind: 'health' })).regionFaults['down-peer'], 1);
});

test('missing replicas are a problem only if there are enough stores for them', async () => {
  assert.deepEqual(await problemsOf(await clusterOf(1)), []);
  const cluster = await clusterOf(3, 2);
  assert.match((await problemsOf(cluster)).join(), /^replica-missing: .* in regions 100001 and 100002\.$/);
  assert.ok(await cluster.world.run(6 * HEARTBEAT_MS, () => cluster.isComplete(3)));
  await cluster.world.run(HEARTBEAT_MS);
  assert.deepEqual(await problemsOf(cluster), []);
});

test('the worst problem determines the cluster health, and is listed first', () => {
  const [down, incomplete] = [problem('store-down', 'a'), problem('status-incomplete', 'b')];
  const lost = problem('quorum-lost', 'c');
  assert.deepEqual(healthOf([]), { state: 'healthy', problems: [] });
  assert.deepEqual(healthOf([incomplete, down, down]), { state: 'degraded', problems: [down, incomplete] });
  assert.deepEqual(healthOf([incomplete, down, lost]), { state: 'unavailable', problems: [lost, down] });
  assert.equal(idsText('region', [30, 2, 8, 9, 11, 12, 13]), 'regions 2, 8, 9, 11, 12 and 2 more');
});

test('the manual lists every health condition, and alert rules use only those that PD exports', () => {
  const docs = join(import.meta.dirname, '..', '..', '..', '..', 'docs');
  const page = readFileSync(join(docs, 'operate', 'troubleshooting.md'), 'utf8');
  assert.deepEqual(
    [...page.matchAll(/^\| `([a-z-]+)`(\*?) \|/gm)].map(([, name, star]) => [name, star === '*']),
    CONDITION_NAMES.map((name) => [name, PD_CONDITIONS.includes(name)]),
  );
  const rules = readFileSync(join(docs, 'deploy', 'alerts.yml'), 'utf8');
  const used = [...rules.matchAll(/condition=~?"([^"]+)"/g)].flatMap(([, names = '']) => names.split('|'));
  assert.deepEqual(new Set([...used, 'quorum-lost']), new Set(PD_CONDITIONS));
});
