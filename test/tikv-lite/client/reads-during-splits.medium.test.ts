/** Tests that point reads stay fast while their region is split into very many, a few at a time. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Key, keyOf } from '../../../base/index.ts';
import type { Region } from '../../../pd/index.ts';
import { regionKeyOf } from '../../../tikv-lite/raftstore/region-keys.ts';
import { splitInSteps } from '../../../tikv-lite/server/split-in-steps.ts';
import { type Client, Stores } from './stores.ts';

const ROWS = 400;
const PAUSE_MS = 3;

function rowKey(i: number): string {
  return `row-${String(i).padStart(4, '0')}`;
}

function at(share: number, times: readonly number[]): number {
  return times.toSorted((a, b) => a - b)[Math.floor(times.length * share)] ?? Number.NaN;
}

test('point reads stay fast while their region is split into 400', async () => {
  const stores = await Stores.open({ seed: 5, stores: 3 });
  const { world, cluster } = stores;
  const writer = stores.client();
  await stores.write(writer.storage, Object.fromEntries(Array.from({ length: ROWS }, (_, i) => [rowKey(i), `${i}`])));
  let times: number[] = [];
  let isOver = false;
  const read = async ({ storage }: Client): Promise<void> => {
    while (!isOver) {
      const beganMs = world.queue.nowMs;
      const i = world.random.below(ROWS);
      const value = await storage.snapshot(await storage.currentTs()).get(keyOf(rowKey(i)));
      assert.equal(Buffer.from(value ?? []).toString(), `${i}`);
      times.push(world.queue.nowMs - beganMs);
      await new Promise<void>((resolve) => {
        world.queue.schedule(PAUSE_MS, resolve);
      });
    }
  };
  const readers = Promise.all(Array.from({ length: 4 }, () => read(stores.client())));
  await world.run(1000);
  const before = at(0.99, times);
  times = [];
  const leader = await stores.leaderAt(rowKey(0));
  const keys = Array.from({ length: ROWS - 1 }, (_, i) => regionKeyOf(keyOf(rowKey(i + 1))));
  const split = async (region: Region, some: readonly Key[]): Promise<readonly Region[]> => {
    const made = await leader.admin.split(some.map((splitKey) => ({ splitKey, ...cluster.splitIds(region) })));
    await stores.pd.reportBatchSplit(made);
    return made;
  };
  const { clock, timers } = cluster.node(leader.peer.storeId).machine;
  const parts = splitInSteps(leader.region, keys, split, {
    clock,
    timers,
    requests: () => leader.statistics.flow.requests,
  });
  assert.equal((await world.settle(parts)).length, ROWS);
  await world.run(1000);
  isOver = true;
  await world.settle(readers);
  const [during, longest] = [at(0.99, times), Math.max(...times)];
  assert.ok(during <= 2 * before, `p99 ${during.toFixed(1)} ms, ${before.toFixed(1)} before`);
  assert.ok(longest < 200, `one took ${longest.toFixed(1)} ms`);
});

test('a split into many regions finishes faster on an idle region than on a busy one', async () => {
  const tookMs = async (isInUse: boolean): Promise<number> => {
    const stores = await Stores.open({ seed: 5, stores: 3 });
    const { world, cluster } = stores;
    const leader = await stores.leaderAt(rowKey(0));
    const keys = Array.from({ length: 80 }, (_, i) => regionKeyOf(keyOf(rowKey(i + 1))));
    const split = (region: Region, some: readonly Key[]): Promise<readonly Region[]> =>
      leader.admin.split(some.map((splitKey) => ({ splitKey, ...cluster.splitIds(region) })));
    const { clock, timers } = cluster.node(leader.peer.storeId).machine;
    const beganMs = world.queue.nowMs;
    const requests = (): number => (isInUse ? world.queue.nowMs : 0);
    await world.settle(splitInSteps(leader.region, keys, split, { clock, timers, requests }));
    return world.queue.nowMs - beganMs;
  };
  const [unused, inUse] = [await tookMs(false), await tookMs(true)];
  assert.ok(3 * unused < inUse, `${unused.toFixed(0)} ms, ${inUse.toFixed(0)} in use`);
});
