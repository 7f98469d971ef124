/** Tests converting the data directory of a standalone PD into that of the first member of a Raft group. */

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { composeTs, NO_TS, physicalMsOf, type StoreId, type Ts } from '../../../base/index.ts';
import { PlacementDriver } from '../../../pd/index.ts';
import { parseInitialCluster, ReplicatedPd, rebuildStateFromStores } from '../../../pd/rpc/index.ts';
import { type SimulatedMachine, SimulatedWorld } from '../../simulation/env/index.ts';
import { aStore } from '../support/fixtures.ts';

const EARLIER = join(import.meta.dirname, '..', '..', '..', '..', 'test', 'upgrade', '4a3c884', 'pd');

function open(machine: SimulatedMachine, initialCluster = 'pd=127.0.0.1:2379'): Promise<ReplicatedPd> {
  return ReplicatedPd.open({
    env: machine,
    directory: '/pd',
    name: 'pd',
    beginning: { kind: 'group', members: parseInitialCluster(initialCluster) },
    connect: () => ({ send: () => undefined }),
  });
}

async function leading(world: SimulatedWorld, member: ReplicatedPd): Promise<PlacementDriver> {
  await world.run(5000, () => member.placementDriver !== undefined);
  assert.ok(member.placementDriver !== undefined, 'the only member leads');
  return member.placementDriver;
}

test('a standalone PD directory of an earlier version keeps its state, and repeats no timestamp or id', async () => {
  const world = new SimulatedWorld(1);
  const machine = world.machine('pd');
  await world.settle(machine.disk.makeDirectory('/pd'));
  const files = new Map<string, Buffer>();
  for (const name of ['cluster', 'tso']) {
    files.set(name, gunzipSync(await readFile(join(EARLIER, `${name}.gz`))));
    await world.settle(machine.disk.replaceFile(`/pd/${name}`, files.get(name) ?? Buffer.of()));
  }
  const before = JSON.parse(String(files.get('cluster'))) as {
    clusterId: string;
    idBound: number;
    stores: { storeId: StoreId; address: string }[];
  };
  for (let life = 0; life < 3; life++) {
    const member = await world.settle(open(machine));
    const driver = await leading(world, member);
    assert.equal(String(driver.clusterId), before.clusterId);
    for (const { storeId, address } of before.stores) assert.equal(driver.getStore(storeId)?.address, address);
    const ts = await world.settle(Promise.resolve(driver.getTs()));
    assert.ok(physicalMsOf(ts) >= Number(files.get('tso')), 'at the bound or above it');
    assert.ok((await world.settle(driver.allocateIds(1))) >= before.idBound);
    machine.crash();
  }
  // Older versions that know only the standalone file must refuse the directory.
  await assert.rejects(
    world.settle(PlacementDriver.open({ env: machine, directory: '/pd' })),
    /now belongs to a PD group; start it with `shoal pd`/,
  );
});

test('a standalone PD directory starts as a single member, but not as a new multi-member group', async () => {
  const world = new SimulatedWorld(2);
  const machine = world.machine('pd');
  const driver = await world.settle(PlacementDriver.open({ env: machine, directory: '/pd' }));
  const ts: Ts = await world.settle(Promise.resolve(driver.getTs()));
  await world.settle(driver.close());
  await assert.rejects(
    world.settle(open(machine, 'pd=127.0.0.1:2379,pd2=127.0.0.1:2479')),
    /holds cluster \d+, which has a single PD: start this PD as the only member, then add the others with --join/,
  );
  const member = await world.settle(open(machine));
  const again = await leading(world, member);
  assert.equal(again.clusterId, driver.clusterId);
  assert.ok((await world.settle(Promise.resolve(again.getTs()))) > ts);
});

test('PD is rebuilt from its old directory and the state of the stores, once per recovery request', async () => {
  const world = new SimulatedWorld(3);
  const machine = world.machine('pd');
  const lone = await world.settle(PlacementDriver.open({ env: machine, directory: '/pd', clusterId: 77n }));
  const before = await world.settle(Promise.resolve(lone.getTs()));
  await world.settle(lone.close());
  let occasions = 0;
  const rebuild = async (known: ReadonlyMap<string, string>) => {
    occasions++;
    const ahead = composeTs(physicalMsOf(before) + 3_600_000, 0);
    const witness = { clusterId: 77n, store: aStore(4), maxId: 5000, maxTs: ahead, gcSafePoint: before };
    return rebuildStateFromStores(known, [witness]);
  };
  for (const source of ['first', 'first', 'second']) {
    const member = await world.settle(
      ReplicatedPd.open({
        env: machine,
        directory: '/pd',
        name: 'pd',
        beginning: { kind: 'rebuild', self: { memberId: 9, name: 'pd', address: 'pd:2379' }, source, rebuild },
        connect: () => ({ send: () => undefined }),
      }),
    );
    const driver = await leading(world, member);
    assert.equal(driver.clusterId, 77n);
    assert.ok(driver.isBootstrapped);
    assert.equal(driver.getStore(4 as StoreId)?.storeId, 4);
    assert.equal(driver.gcState.gcSafePoint, before);
    assert.ok((await world.settle(driver.allocateIds(1))) > 5000);
    const ts = await world.settle(Promise.resolve(driver.getTs()));
    assert.ok(physicalMsOf(ts) > physicalMsOf(before) + 3_600_000, 'above what stores have seen');
    machine.crash();
  }
  assert.equal(occasions, 2);
});

test('timestamps are not ahead of the clock after PD is rebuilt right after an outage, also repeatedly', async () => {
  const world = new SimulatedWorld(4);
  const machine = world.machine('pd');
  const lone = await world.settle(PlacementDriver.open({ env: machine, directory: '/pd', clusterId: 77n }));
  let maxTs = await world.settle(Promise.resolve(lone.getTs()));
  await world.settle(lone.close());
  const rebuild = async (known: ReadonlyMap<string, string>) =>
    rebuildStateFromStores(known, [{ clusterId: 77n, store: aStore(4), maxId: 5000, maxTs, gcSafePoint: NO_TS }]);
  for (const source of ['first', 'second']) {
    const self = { memberId: 9, name: 'pd', address: 'pd:2379' };
    const options = { env: machine, directory: '/pd', name: 'pd', connect: () => ({ send: () => undefined }) };
    const member = await world.settle(
      ReplicatedPd.open({ ...options, beginning: { kind: 'rebuild', self, source, rebuild } }),
    );
    const ts = await world.settle(Promise.resolve((await leading(world, member)).getTs()));
    assert.ok(physicalMsOf(ts) >= physicalMsOf(maxTs) + 10_000, 'the safety gap is kept');
    assert.ok(physicalMsOf(ts) <= machine.clock.nowMs(), `${physicalMsOf(ts) - machine.clock.nowMs()} ms ahead`);
    maxTs = ts;
    machine.crash();
  }
});
