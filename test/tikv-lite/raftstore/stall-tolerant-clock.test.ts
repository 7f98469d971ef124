/** Tests that a store does not count its own stall as silence of its peers. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { StallTolerantClock } from '../../../tikv-lite/raftstore/stall-tolerant-clock.ts';

test('the clock follows real time while it is ticked, and advances only 200 ms across a stall', () => {
  let nowMs = 5000;
  const clock = new StallTolerantClock(() => nowMs);
  const beganMs = clock.nowMs;
  for (let i = 0; i < 10; i++) {
    nowMs += 100;
    clock.tick();
  }
  nowMs += 30;
  assert.equal(clock.nowMs - beganMs, 1030);
  nowMs += 3000;
  assert.equal(clock.nowMs - beganMs, 1200);
  clock.tick();
  nowMs += 100;
  assert.equal(clock.nowMs - beganMs, 1300);
});
