/** Tests the requests that a client sends to PD while its region cache is cold. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Key, keyOf, type PeerId, type RegionId, type StoreId } from '../../../base/index.ts';
import type { PdClient, RegionWithLeader } from '../../../pd/index.ts';
import { clusterViewOf } from '../../../tikv-lite/client/cluster-view.ts';
import { RegionCache } from '../../../tikv-lite/client/region-cache.ts';
import { regionKeyOf } from '../../../tikv-lite/raftstore/region-keys.ts';
import type { StoreClient } from '../../../tikv-lite/txn/kv-service.ts';
import { SimulatedWorld } from '../../simulation/env/index.ts';

const REGIONS = 1000;
const ANSWER_MS = 5;

function keyAt(i: number): Key {
  return keyOf(`row-${String(i).padStart(4, '0')}`);
}

function regionAt(i: number): RegionWithLeader {
  const leader = { peerId: (10_000 + i) as PeerId, storeId: 1 as StoreId, role: 'voter' as const };
  const start = i === 0 ? ('' as Key) : regionKeyOf(keyAt(i));
  const range = i === REGIONS - 1 ? { start } : { start, end: regionKeyOf(keyAt(i + 1)) };
  return {
    region: { regionId: (i + 1) as RegionId, range, epoch: { confVer: 1, version: 1 }, peers: [leader] },
    leader,
  };
}

/** A fake PD with a thousand regions of one row each, which counts its requests. */
function start() {
  const world = new SimulatedWorld(1);
  const env = world.machine('client');
  const all = Array.from({ length: REGIONS }, (_, i) => regionAt(i));
  const asked = { scans: 0, splits: 0 };
  const pd = {
    scanRegions: async ({ start: from }: { readonly start: Key }, limit: number) => {
      asked.scans++;
      await new Promise<void>((resolve) => {
        env.timers.after(ANSWER_MS, resolve);
      });
      const first = all.findLastIndex(({ region }) => region.range.start <= from);
      return all.slice(first, first + limit);
    },
    splitRegions: async (keys: readonly Key[]) => {
      asked.splits++;
      return { regionIds: keys.map((_, i) => (i + 1) as RegionId), isComplete: asked.splits > 2 };
    },
  };
  return { world, env, asked, pd: pd as unknown as PdClient };
}

test('concurrent lookups of distant uncached regions each send one request to PD, with no backoff delay', async () => {
  const { world, env, asked, pd } = start();
  const cache = new RegionCache({ ...env, pd, stores: {} as StoreClient });
  const beganMs = world.queue.nowMs;
  const wanted = Array.from({ length: 8 }, (_, i) => keyAt(i * 120));
  const found = await world.settle(Promise.all(wanted.map(async (key) => await cache.locate(key))));
  assert.deepEqual(
    found.map(({ range }) => range.start),
    wanted.map((key, i) => (i === 0 ? '' : key)),
  );
  assert.equal(asked.scans, 8);
  assert.ok(world.queue.nowMs - beganMs <= 8 * ANSWER_MS + 1, `${world.queue.nowMs - beganMs} ms`);
});

test('a split at many keys scans the existing regions once and repeats until all keys are split', async () => {
  const { world, asked, pd } = start();
  const keys = Array.from({ length: 800 }, (_, i) => (i < 500 ? keyAt(i + 1) : (`${keyAt(i + 1)}-` as Key)));
  const { newRegions, regionIds } = await world.settle(clusterViewOf(pd).split(keys));
  assert.equal(regionIds.length, 800);
  assert.equal(newRegions, 300);
  assert.deepEqual(asked, { scans: 1, splits: 3 });
});
