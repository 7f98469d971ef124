import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Key, Ts } from '../../../base/index.ts';
import { GcPass, LOW_PRIORITY_SLICES, PAUSE_MS } from '../../../tikv-lite/txn/gc-pass.ts';
import { SimulatedWorld } from '../../simulation/env/index.ts';

/** Returns the simulated time of a pass over regions with these numbers of slices. */
async function passMs(regions: number[], hasClients: boolean) {
  const world = new SimulatedWorld(1);
  const { timers, clock } = world.machine('server');
  const pass = new GcPass(timers, 1n as Ts, () => false);
  const run = async () => {
    const startMs = clock.monotonicMs();
    for (let left of regions) {
      const collectGarbage = () => {
        if (hasClients) timers.scheduler.noteRequest();
        return { next: --left > 0 ? ('next' as Key) : undefined, removedRecords: 1 };
      };
      assert.ok(await pass.clean({ collectGarbage }));
    }
    return clock.monotonicMs() - startMs;
  };
  const ms = await world.settle(run());
  assert.equal(
    pass.removedRecords,
    regions.reduce((sum, slices) => sum + slices),
  );
  return ms;
}

test('garbage collection waits between its slices only while clients are active', async () => {
  assert.equal(await passMs([11], false), 0);
  assert.equal(await passMs([11], true), 10 * PAUSE_MS);
});

test('garbage collection does not wait for regions without garbage', async () => {
  assert.equal(await passMs(Array(100).fill(1), true), 0);
});

test('the total wait of a pass does not grow with the amount of garbage', async () => {
  const boundMs = PAUSE_MS * LOW_PRIORITY_SLICES;
  assert.equal(await passMs([2 * LOW_PRIORITY_SLICES], true), boundMs);
  assert.equal(await passMs(Array(4).fill(LOW_PRIORITY_SLICES), true), boundMs);
});
