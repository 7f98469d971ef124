import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf, NO_TS } from '../../../base/index.ts';
import { changeKeys } from '../../../sql/metadata/metadata-transaction.ts';
import { openStandaloneStore, openStorage, openStore, RELAY_DATA_PREFIX } from '../../../tikv-lite/index.ts';
import { RegionError } from '../../../tikv-lite/raftstore/region-kv.ts';
import { SimulatedWorld } from '../../simulation/env/index.ts';
import { CrashableEngine } from '../kv/crashable-engine.ts';
import { put } from '../kv/engine-conformance.ts';
import { FaultEngine } from '../kv/fault-engine.ts';

const isDiskFull = (error: unknown): boolean => error instanceof RegionError && error.kind === 'disk-full';

async function untilAccepted(world: SimulatedWorld, propose: () => Promise<void>): Promise<void> {
  for (let attempt = 0; attempt < 20; attempt++) {
    const outcome = await world.settle(
      propose().then(
        () => undefined,
        (error: unknown) => error,
      ),
    );
    if (outcome === undefined) return;
    assert.ok(isDiskFull(outcome), String(outcome));
    await world.run(500);
  }
  assert.fail('the store never recovered');
}

test('an engine out of space serves reads, and rejects writes until space is freed', async () => {
  const world = new SimulatedWorld(1);
  const machine = world.machine('store');
  const memory = new CrashableEngine();
  const engine = new FaultEngine(memory);
  const store = await world.settle(
    openStore(machine, { directory: '/data', segmentBytes: 1 << 18, openEngine: () => Promise.resolve(engine) }),
  );
  const region = store.regions[0];
  assert.ok(region !== undefined);
  await world.settle(region.propose([put(keyOf('d1'), 'before')]));
  engine.fail('ENOSPC');
  await world.settle(region.propose([put(keyOf('d2'), 'in the log')]));
  assert.equal(Buffer.from(region.read().get(keyOf('d2')) ?? []).toString(), 'in the log');
  await assert.rejects(world.settle(region.propose([put(keyOf('d3'), 'refused')])), isDiskFull);
  assert.equal(Buffer.from(region.read().get(keyOf('d1')) ?? []).toString(), 'before');
  assert.equal(region.read().get(keyOf('d3')), undefined);
  engine.heal();
  await untilAccepted(world, () => region.propose([put(keyOf('d4'), 'after')]));
  assert.equal(Buffer.from(memory.get(keyOf('d2')) ?? []).toString(), 'in the log');
  await world.settle(store.close());
});

test('each proposal during an engine failure is either accepted and visible, or rejected and absent', async () => {
  const world = new SimulatedWorld(5);
  const machine = world.machine('store');
  const engine = new FaultEngine(new CrashableEngine());
  const store = await world.settle(
    openStore(machine, { directory: '/data', segmentBytes: 1 << 18, openEngine: () => Promise.resolve(engine) }),
  );
  const region = store.regions[0];
  assert.ok(region !== undefined);
  const answers = new Map<string, Promise<unknown>>();
  for (let i = 0; i < 30; i++) {
    if (i === 10) engine.fail('ENOSPC');
    const answer = region.propose([put(keyOf(`d${i}`), `${i}`)]).then(
      () => 'accepted',
      (error: unknown) => error,
    );
    answers.set(`d${i}`, answer);
    if (i % 4 === 0) await world.run(0.3);
  }
  for (const [name, answer] of answers) {
    const outcome = await world.settle(answer);
    assert.ok(outcome === 'accepted' || isDiskFull(outcome), `${name}: ${String(outcome)}`);
    assert.equal(region.read().get(keyOf(name)) !== undefined, outcome === 'accepted', name);
  }
});

test('a power cut while the engine is out of space loses nothing', async () => {
  const world = new SimulatedWorld(2);
  const machine = world.machine('store');
  const memory = new CrashableEngine();
  const engine = new FaultEngine(memory);
  const options = { directory: '/data', segmentBytes: 1 << 18 };
  const store = await world.settle(openStore(machine, { ...options, openEngine: () => Promise.resolve(engine) }));
  const region = store.regions[0];
  assert.ok(region !== undefined);
  engine.fail('ENOSPC');
  await world.settle(region.propose([put(keyOf('d1'), 'in the log only')]));
  machine.crash();
  memory.crash(world.random);
  const again = await world.settle(
    openStore(machine, { ...options, openEngine: () => Promise.resolve(memory.open()) }),
  );
  assert.equal(Buffer.from(again.regions[0]?.read().get(keyOf('d1')) ?? []).toString(), 'in the log only');
});

test('a Raft log out of space keeps all accepted writes, and rejects others until space is freed', async () => {
  const world = new SimulatedWorld(3);
  const machine = world.machine('store');
  const memory = new CrashableEngine();
  const options = { directory: '/data', segmentBytes: 1 << 18, openEngine: () => Promise.resolve(memory.open()) };
  const store = await world.settle(openStore(machine, options));
  const region = store.regions[0];
  assert.ok(region !== undefined);
  await world.settle(region.propose([put(keyOf('d'), 'first')]));
  await world.run(1000);
  machine.disk.capacityBytes = Number.MAX_SAFE_INTEGER - (await machine.disk.freeBytes());
  const accepted: string[] = [];
  let refused = 0;
  for (let i = 0; i < 60; i++) {
    const name = `d${i}`;
    const outcome = await world.settle(
      region.propose([put(keyOf(name), 'x'.repeat(10_000))]).then(
        () => 'accepted',
        (error: unknown) => error,
      ),
    );
    if (outcome === 'accepted') accepted.push(name);
    else {
      assert.ok(isDiskFull(outcome), String(outcome));
      refused++;
    }
  }
  assert.ok(accepted.length > 10 && refused > 0, `${accepted.length} accepted, ${refused} refused`);
  machine.crash();
  memory.crash(world.random);
  machine.disk.capacityBytes = Number.MAX_SAFE_INTEGER;
  const again = await world.settle(openStore(machine, options));
  for (const name of accepted) assert.ok(again.regions[0]?.read().get(keyOf(name)) !== undefined, name);
  await untilAccepted(world, () => again.regions[0]?.propose([put(keyOf('d'), 'again')]) ?? Promise.resolve());
  await world.settle(again.close());
});

test('after an I/O error on the Raft log, proposals fail with store-failed', async () => {
  const world = new SimulatedWorld(4);
  const machine = world.machine('store');
  const memory = new CrashableEngine();
  const store = await world.settle(
    openStore(machine, { directory: '/data', segmentBytes: 1 << 18, openEngine: () => Promise.resolve(memory.open()) }),
  );
  const region = store.regions[0];
  assert.ok(region !== undefined);
  await world.settle(region.propose([put(keyOf('d1'), '1')]));
  machine.disk.failNext('sync', 'EIO');
  const isFailed = (error: unknown): boolean => error instanceof RegionError && error.kind === 'store-failed';
  await assert.rejects(world.settle(region.propose([put(keyOf('d2'), '2')])), isFailed);
  await assert.rejects(world.settle(region.propose([put(keyOf('d3'), '3')])), isFailed);
  assert.equal(Buffer.from(region.read().get(keyOf('d1')) ?? []).toString(), '1');
});

test('a full store takes metadata, rollbacks and deletions of relay logs, but neither rows nor relay logs', async () => {
  const world = new SimulatedWorld(1);
  const machine = world.machine('store');
  const place = { directory: '/data', pdDirectory: '/pd', address: 'store:4000', segmentBytes: 1 << 18 };
  const openEngine = async () => new FaultEngine(new CrashableEngine());
  const { node, pd } = await world.settle(openStandaloneStore(machine, { ...place, openEngine }));
  const { clock, timers, disk } = machine;
  const storage = await world.settle(openStorage({ host: node.host, oracle: pd, clock, timers }));
  const write = (key: string, text: string | undefined): Promise<void> =>
    world.settle(changeKeys(storage, [{ key: keyOf(key), value: text === undefined ? text : Buffer.from(text) }]));
  await write(`${RELAY_DATA_PREFIX}1`, 'events');
  const [region] = node.host.regions;
  const [key, startTs] = [keyOf('t1'), await world.settle(Promise.resolve(storage.currentTs()))];
  const mutations = [{ op: 'put', key, value: Buffer.from('row') }] as const;
  const unused = { forUpdateTs: NO_TS, minCommitTs: NO_TS, maxCommitTs: NO_TS, tryOnePc: false };
  const prewrite = { ...unused, mutations, primary: key, startTs, lockTtlMs: 60_000, txnSize: 1 };
  assert.equal((await world.settle(Promise.resolve(region!.prewrite(prewrite)))).kind, 'prewritten');
  disk.capacityBytes = disk.usedBytes + (1 << 20);
  await write('t2', 'starts the next check of the disk');
  await world.run(2000);

  await assert.rejects(write('t3', 'row'), { kind: 'disk-full' });
  await assert.rejects(write(`${RELAY_DATA_PREFIX}2`, 'events'), { kind: 'disk-full' });
  await write('mshoal:replica:channel:', 'settings');
  await write(`${RELAY_DATA_PREFIX}1`, undefined);
  await world.settle(Promise.resolve(region!.batchRollback({ keys: [key], startTs })));
  assert.equal(await world.settle(Promise.resolve(storage.getLatest(key))), undefined);
});
