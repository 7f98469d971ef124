/** A range deletion takes effect in the order of the Raft log. */

import assert from 'node:assert/strict';
import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { defined, type Key, keyOf, realEnv } from '../../../base/index.ts';
import { openStore } from '../../../tikv-lite/index.ts';
import type { RegionKv } from '../../../tikv-lite/raftstore/region-kv.ts';
import { put, readable } from '../kv/engine-conformance.ts';
import { temporaryDirectory } from '../kv/temporary-directory.ts';
import { Cluster, FIRST_REGION } from './cluster.ts';

const RANGE = { start: keyOf('dk'), end: keyOf('dl') };
const ALL_ROWS = { start: 'd' as Key, end: 'e' as Key };
const KEPT = ['dk7=new', 'dk9999=new', 'dl=outside'];

/** More keys than the engine deletes in one step. */
function fill(region: RegionKv): Promise<void> {
  const keys = Array.from({ length: 10_000 }, (_, at) => keyOf(`dk${at}`));
  return region.propose([...keys.map((key) => put(key, 'old')), put(keyOf('dl'), 'outside')]);
}

function rewrite(region: RegionKv): Promise<void> {
  return region.propose([put(keyOf('dk7'), 'new'), put(keyOf('dk9999'), 'new')]);
}

test('a follower that applies a range deletion and later writes together keeps those writes', async () => {
  const cluster = await Cluster.start({ seed: 1, stores: 3 });
  const leader = await cluster.untilLed(FIRST_REGION);
  const follower = (leader.peer.storeId % 3) + 1;
  await cluster.world.settle(fill(leader));
  cluster.isolate(follower);
  await cluster.world.settle(leader.destroyRange(RANGE));
  await cluster.world.settle(rewrite(leader));
  cluster.heal();
  const { store } = cluster.node(follower);
  await cluster.until(
    'the follower catches up',
    () => store.region(FIRST_REGION)?.appliedIndex === leader.appliedIndex,
  );
  assert.deepEqual(readable(await store.engine.scan(ALL_ROWS, 10, false)), KEPT);
});

test('writes neither wait for a range deletion nor are deleted by it, also when the log is replayed', async (context) => {
  const { path, remove } = await temporaryDirectory();
  const [directory, crashed] = [join(path, 'running'), join(path, 'crashed')];
  const store = await openStore(realEnv, { directory });
  context.after(() => store.close().then(remove));
  const region = defined(store.regionOf(keyOf('k')), 'the only region');
  await fill(region);
  const deleted = region.destroyRange(RANGE).then(() => 'the deletion');
  assert.equal(await Promise.race([deleted, rewrite(region).then(() => 'the write')]), 'the write');
  assert.deepEqual(readable(await region.read().scan(ALL_ROWS, 10, false)), KEPT);
  await deleted;
  // The copy has no checkpoint, as after kill -9.
  await cp(directory, crashed, { recursive: true, filter: (file) => !file.endsWith('LOCK') });
  for (const start of ['the replay', 'the next start']) {
    const restarted = await openStore(realEnv, { directory: crashed });
    const rows = readable(await restarted.engine.scan(ALL_ROWS, 10, false));
    await restarted.close();
    assert.deepEqual(rows, KEPT, start);
  }
});
