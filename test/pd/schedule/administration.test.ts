/** Tests PD's administration API: settings, queries, manual operators and the explanations of scheduling decisions. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseAdminRequest } from '../../../pd/client/admin-requests.ts';
import type { AdminRequest, AdminResponse } from '../../../pd/index.ts';
import { SimulatedWorld } from '../../simulation/env/index.ts';
import { SyntheticCluster } from '../support/synthetic-cluster.ts';

const MINUTE_MS = 60_000;
const FIRST = 100_001;

async function cluster(seed: number, stores = 3): Promise<SyntheticCluster> {
  const made = await SyntheticCluster.make(new SimulatedWorld(seed), stores);
  made.spread(9, (at) => [(at % 3) + 1, ((at + 1) % 3) + 1, ((at + 2) % 3) + 1]);
  await made.world.run(MINUTE_MS);
  return made;
}

function ask<Question extends AdminRequest>(
  { world, driver }: SyntheticCluster,
  question: Question,
): Promise<AdminResponse<Question['kind']>> {
  return world.settle(driver.admin.ask(question));
}

/** `about verdict: text`, one a line. */
async function why(made: SyntheticCluster, subject: 'region' | 'store', id: number): Promise<string> {
  const reasons =
    subject === 'region'
      ? await ask(made, { kind: 'why-region', regionId: id })
      : await ask(made, { kind: 'why-store', storeId: id });
  return reasons.map(({ about, verdict, text }) => `${about} ${verdict}: ${text}`).join('\n');
}

test('PD settings are read and set as text, and invalid names and values are rejected', async () => {
  const made = await cluster(1);
  const { 'max-store-down-time': downTime, 'max-replicas': replicas } = await ask(made, { kind: 'settings' });
  assert.deepEqual([downTime, replicas], ['30m', '3']);
  const changed = await ask(made, { kind: 'set', name: 'max-store-down-time', value: '1h30m' });
  assert.equal(changed['max-store-down-time'], '1h30m');
  const set = (name: string, value: string) => ask(made, { kind: 'set', name, value });
  await assert.rejects(set('max-store-down-time', '10s'), /at least 30s, not '10s'/);
  await assert.rejects(set('max-replicas', 'three'), /a whole number from 1 to 9/);
  await assert.rejects(set('toString', '1'), /there is no setting toString; there are max-replicas/);
});

test('the diagnosis of a region with a lost replica explains what its repair waits for', async () => {
  const made = await cluster(2);
  assert.match(await why(made, 'region', FIRST), /^replicas fine: 3 of 3, all on stores that are up$/m);
  made.kill(3);
  await made.world.run(2 * MINUTE_MS);
  const waiting = await why(made, 'region', FIRST);
  assert.match(
    waiting,
    /replicas waiting: its replica on store 3 is rebuilt elsewhere after max-store-down-time \(30m\), in 2[78]m/,
  );
  await ask(made, { kind: 'set', name: 'max-store-down-time', value: '30s' });
  await made.world.run(MINUTE_MS);
  const forbidden = await why(made, 'region', FIRST);
  assert.match(
    forbidden,
    /replicas forbidden: 1 of 3 replicas needs a store, and each of the 3 stores already has one: add a store/,
  );
  assert.match(await why(made, 'store', 3), /^store under-way: is down: silent for [23]m/m);
  await made.addStore(4);
  assert.ok(await made.world.run(5 * MINUTE_MS, () => made.isComplete(3)));
});

test('a paused scheduler is reported as paused, and evict-leaders moves all leaders off a store', async () => {
  const made = await cluster(3);
  await ask(made, { kind: 'pause-scheduler', name: 'balance-leader-scheduler' });
  assert.match(await why(made, 'region', FIRST), /leader forbidden: balance-leader is paused/);
  const [, balanceLeader] = await ask(made, { kind: 'schedulers' });
  assert.deepEqual([balanceLeader?.name, balanceLeader?.state], ['balance-leader', 'paused']);
  await ask(made, { kind: 'evict-leaders', storeId: 1 });
  assert.ok(await made.world.run(MINUTE_MS, () => made.leadersOn(1) === 0));
  assert.match(await why(made, 'store', 1), /leader forbidden: it leads 0 regions and gets no more: an administrator/);
  await ask(made, { kind: 'allow-leaders', storeId: 1 });
  await ask(made, { kind: 'resume-scheduler', name: 'balance-leader' });
  assert.ok(await made.world.run(5 * MINUTE_MS, () => made.leadersOn(1) >= 2));
});

test('a manually added scheduling operator is executed, or rejected with the reason', async () => {
  const made = await cluster(4, 4);
  await ask(made, { kind: 'set', name: 'region-schedule-limit', value: '0' });
  const { leaderStoreId, peers } = await ask(made, { kind: 'region', regionId: FIRST });
  const other = peers.find(({ storeId }) => storeId !== leaderStoreId)?.storeId ?? 0;
  await ask(made, { kind: 'add-operator', operator: { kind: 'transfer-leader', regionId: FIRST, storeId: other } });
  const isLed = async () => (await ask(made, { kind: 'region', regionId: FIRST })).leaderStoreId === other;
  await made.world.run(5000);
  assert.ok(await isLed());
  const free = [1, 2, 3, 4].find((id) => !peers.some(({ storeId }) => storeId === id)) ?? 0;
  const move = { kind: 'transfer-peer', regionId: FIRST, fromStoreId: other, storeId: free } as const;
  await ask(made, { kind: 'add-operator', operator: move });
  assert.match(await why(made, 'region', FIRST), /^operator under-way: admin-transfer-peer/);
  await made.world.run(MINUTE_MS);
  const moved = (await ask(made, { kind: 'region', regionId: FIRST })).peers.map(({ storeId }) => storeId);
  assert.ok(moved.includes(free as never) && !moved.includes(other as never), String(moved));
  await assert.rejects(ask(made, { kind: 'add-operator', operator: move }), /has no replica|has a replica/);
  await assert.rejects(ask(made, { kind: 'cancel-operator', regionId: FIRST }), /no operator is running/);
  await assert.rejects(why(made, 'region', 5), /region 5 is not known/);
});

test('a malformed or unknown admin request is rejected', () => {
  for (const text of ['', 'null', '[]', '{"kind":"toString"}', '{"kind":"region"}', '{"kind":"region","regionId":"1"}'])
    assert.throws(() => parseAdminRequest(text), /malformed or not supported/, text);
  assert.deepEqual(parseAdminRequest('{"kind":"region","regionId":1}'), { kind: 'region', regionId: 1 });
});

test('columnar nodes keep their shard numbers on a rejoin, and are renumbered when one is removed', async () => {
  const made = await cluster(11);
  const addresses = async (): Promise<readonly string[]> =>
    (await ask(made, { kind: 'columnar-nodes' })).map(({ share, address }) => `${share} ${address}`);
  assert.deepEqual(await addresses(), []);
  for (const address of ['a:1', 'b:1', 'c:1', 'b:1']) await ask(made, { kind: 'join-columnar-node', address });
  assert.deepEqual(await addresses(), ['1 a:1', '2 b:1', '3 c:1']);
  await ask(made, { kind: 'remove-columnar-node', address: 'a:1' });
  assert.deepEqual(await addresses(), ['1 b:1', '2 c:1']);
  await assert.rejects(ask(made, { kind: 'remove-columnar-node', address: 'a:1' }), /there is no columnar node a:1/);
});
