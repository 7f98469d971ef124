/** The correction of a machine's wall clock by the time that PD reports. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { composeTs } from '../../../base/index.ts';
import { ClusterTime, openClusterClock } from '../../../tikv-lite/client/cluster-time.ts';

const HOUR_MS = 3_600_000;

async function open({ hasMajority = true, timestampsAheadMs = 0 }) {
  const state = { realMs: Date.UTC(2026, 0, 1), shiftMs: 0 };
  const nowMs = (): number => state.realMs + state.shiftMs;
  const machine = { nowMs, nowMicros: () => nowMs() * 1000, monotonicMs: () => state.realMs };
  const time = new ClusterTime(machine);
  const currentTs = (latencyMs = 0) => {
    const askedMs = state.realMs;
    state.realMs += latencyMs;
    return time.observe(composeTs(askedMs + timestampsAheadMs, 0), hasMajority ? askedMs : undefined, askedMs);
  };
  const clock = await openClusterClock(machine, { time, currentTs });
  const errorAt = (shiftMs: number): number => {
    state.shiftMs = shiftMs;
    assert.equal(clock.nowMicros(), clock.nowMs() * 1000);
    return clock.nowMs() - state.realMs;
  };
  return { currentTs, errorAt };
}

test("a wrong clock is corrected to the majority's time at once, even while timestamps are ahead", async () => {
  const { errorAt } = await open({ timestampsAheadMs: HOUR_MS });
  assert.deepEqual([HOUR_MS, -HOUR_MS, 3000, -3000, 0, 300].map(errorAt), [0, 0, 0, 0, 0, 300]);
});

test('without a majority, the earlier of the clock and the timestamps counts', async () => {
  assert.deepEqual([HOUR_MS, 0].map((await open({ hasMajority: false })).errorAt), [0, 0]);
  assert.equal((await open({ hasMajority: false, timestampsAheadMs: HOUR_MS })).errorAt(0), 0);
});

test('a delayed timestamp does not set the time back', async () => {
  for (const shiftMs of [0, HOUR_MS]) {
    const { currentTs, errorAt } = await open({});
    errorAt(shiftMs);
    currentTs(8000);
    assert.equal(errorAt(shiftMs), 0);
  }
});
