import assert from 'node:assert/strict';
import { test } from 'node:test';
import { wallClock } from '../../../base/env/real/wall-clock.ts';

test('the time of day follows the system clock when it is set', () => {
  let monotonicMs = 0;
  let offsetMs = 1_700_000_000_000;
  const nowMicros = wallClock(
    () => Math.floor(offsetMs + monotonicMs),
    () => monotonicMs,
  );
  assert.equal(nowMicros(), 1_700_000_000_000_000);
  monotonicMs = 0.25;
  assert.equal(nowMicros(), 1_700_000_000_000_250);
  offsetMs += 3_600_000;
  assert.equal(nowMicros(), 1_700_003_600_000_000);
  offsetMs -= 7_200_000;
  monotonicMs = 10;
  assert.equal(nowMicros(), 1_699_996_400_010_000);
});

test('the time does not go back if the system clock ticks between two readings', () => {
  let trueMs = 0;
  const read = (): number => (trueMs += 0.375);
  const nowMicros = wallClock(() => Math.floor(read()), read, 0);
  for (let count = 0; count < 20; count++) {
    const beforeMs = trueMs;
    assert.ok(nowMicros() >= beforeMs * 1000);
  }
});
