import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DeferredBulkWrites } from '../../../tikv-lite/leveldb/deferred-bulk-writes.ts';
import { SimulatedWorld } from '../../simulation/env/index.ts';

const LITTLE = { sizeBytes: 1 << 20 };

function open() {
  const world = new SimulatedWorld(1);
  const seen = { releases: 0 };
  const bursts = new DeferredBulkWrites(world.machine('store').timers, () => seen.releases++);
  const runsFor = async (ms: number): Promise<void> => {
    for (let at = 0; at < ms; at += 10) {
      bursts.noteRun();
      await world.run(10);
    }
  };
  return { world, seen, bursts, runsFor };
}

test('runs are held while more of them come, and let go soon after the last', async () => {
  const { world, seen, bursts, runsFor } = open();
  for (const releases of [1, 2]) {
    await runsFor(200);
    assert.equal(bursts.holds(LITTLE), true);
    await world.run(70);
    assert.deepEqual([bursts.holds(LITTLE), seen.releases], [false, releases]);
  }
});

test('a burst that lasts is held for half a second, and once', async () => {
  const { seen, bursts, runsFor } = open();
  for (const ms of [520, 2000]) {
    await runsFor(ms);
    assert.deepEqual([bursts.holds(LITTLE), seen.releases], [false, 1]);
  }
});

test('a burst that has filled the queue is not held again', async () => {
  const { bursts, runsFor } = open();
  await runsFor(50);
  assert.equal(bursts.holds({ sizeBytes: 16 << 20 }), false);
  await runsFor(100);
  assert.equal(bursts.holds(LITTLE), false);
});
