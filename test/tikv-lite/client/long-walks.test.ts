/** Tests that client operations which skip many keys without returning any still yield and can be interrupted. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isPromise, keyOf, MAX_TS, NO_TS, type Ts } from '../../../base/index.ts';
import { openStorage } from '../../../tikv-lite/client/local-storage.ts';
import { RegionHost } from '../../../tikv-lite/txn/region-host.ts';
import { bytes, type Cluster, openCluster, read, write } from './cluster.ts';

const EVERYTHING = { start: keyOf('') };

function names(count: number): string[] {
  return Array.from({ length: count }, (_, i) => `row${String(i).padStart(4, '0')}`);
}

/** A snapshot to which all rows but the last are too new, on a machine where each look at the clock takes a millisecond. */
async function slowSnapshot(checkInterrupted: () => void) {
  const cluster = await openCluster();
  const { regions, oracle, machine, world } = cluster;
  await write(cluster, { z: 'old' });
  const ts = await cluster.now();
  await write(cluster, Object.fromEntries(names(100).map((name) => [name, 'new'])));
  let nowMs = 0;
  const clock = Object.create(machine.clock, { monotonicMs: { value: () => nowMs++ } });
  const storage = await world.settle(openStorage({ regions, oracle, clock, timers: machine.timers }));
  return { world, timers: machine.timers, snapshot: storage.snapshot(ts, { checkInterrupted }) };
}

test('a long scan that finds no rows yields to other tasks', async () => {
  const { world, timers, snapshot } = await slowSnapshot(() => undefined);
  const order: string[] = [];
  timers.nextTurn(() => order.push('other'));
  const page = snapshot.scan(EVERYTHING, {}).next(10);
  assert.ok(isPromise(page));
  await world.settle(page.then((pairs) => order.push(...pairs.map(({ key }) => key))));
  assert.deepEqual(order, ['other', 'z']);
});

test('a long scan that finds no rows stops when its statement is killed', async () => {
  const { world, snapshot } = await slowSnapshot(() => {
    throw new Error('killed');
  });
  await assert.rejects(world.settle(Promise.resolve(snapshot.scan(EVERYTHING, {}).next(10))), /killed/);
});

/** Its primary is committed, and the other keys are still locked. */
async function halfCommitted(cluster: Cluster, host: RegionHost, keys: readonly string[]): Promise<Ts> {
  const region = host.regions[0]!;
  const [startTs, primary] = [await cluster.now(), keyOf(keys[0]!)];
  const prewritten = region.prewrite({
    mutations: keys.map((name) => ({ op: 'put', key: keyOf(name), value: bytes(name) })),
    primary,
    startTs,
    lockTtlMs: 3000,
    forUpdateTs: NO_TS,
    txnSize: keys.length,
    minCommitTs: (startTs + 1n) as Ts,
    maxCommitTs: NO_TS,
    tryOnePc: false,
  } as never);
  await cluster.world.settle(Promise.resolve(prewritten));
  await cluster.world.settle(
    Promise.resolve(region.commit({ keys: [primary], startTs, commitTs: await cluster.now() })),
  );
  return startTs;
}

test('leftover locks are cleaned up a transaction at a time, and the caller can stop early', async () => {
  const cluster = await openCluster();
  const { regions, oracle, machine, world } = cluster;
  const { clock, timers } = machine;
  const host = new RegionHost({ timers, oracle });
  const storage = await world.settle(openStorage({ host, regions, oracle, clock, timers }));
  const keys = names(1001);
  await halfCommitted(cluster, host, keys.slice(0, 600));
  const startTs = await halfCommitted(cluster, host, keys.slice(600));
  const locks = async () => (await host.regions[0]!.scanLocks(EVERYTHING, keys.length, MAX_TS)).length;
  await world.settle(storage.resolveLocks(EVERYTHING, startTs, () => false));
  assert.equal(await locks(), 400);
  await world.settle(storage.resolveLocks(EVERYTHING, startTs, () => true));
  assert.equal(await locks(), 0);
  assert.equal(await read(cluster, 'row1000'), 'row1000');
});
