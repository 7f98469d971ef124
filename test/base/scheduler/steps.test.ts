import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mapInSteps, runSteps, runToCompletion } from '../../../base/index.ts';

/** Each item takes a millisecond. */
function squares(count: number) {
  let nowMs = 0;
  const restsAtMs: number[] = [];
  const env = {
    clock: { monotonicMs: () => nowMs, nowMs: () => 0, nowMicros: () => 0 },
    timers: {
      after(_: number, callback: () => void) {
        restsAtMs.push(nowMs);
        queueMicrotask(callback);
        return { cancel: () => undefined };
      },
      nextTurn: queueMicrotask,
    },
  };
  const steps = mapInSteps(new Array(count).fill(0), (_, at) => {
    if (++nowMs === 1000) throw new Error('too many');
    return at * at;
  });
  return { env, steps, restsAtMs };
}

test('steps that take long have rests between them, and the result that they have at once', async () => {
  const { env, steps, restsAtMs } = squares(200);
  assert.deepEqual(await runSteps(steps, env, () => 0), runToCompletion(squares(200).steps));
  assert.deepEqual(restsAtMs, [64, 128, 192]);
});

test('a rest goes on while others are served, for a quarter of the work at most', async () => {
  for (const [others, rounds] of [
    [1, 2],
    [100, 4],
  ] as const) {
    const { env, steps, restsAtMs } = squares(100);
    await runSteps(steps, env, () => Math.min(others, restsAtMs.length));
    assert.deepEqual(restsAtMs, new Array(rounds).fill(64));
  }
});

test('short work makes no promise', () => {
  const { env, steps } = squares(3);
  assert.deepEqual(
    runSteps(steps, env, () => 0),
    [0, 1, 4],
  );
});

test('a step that fails after a rest rejects', async () => {
  const { env, steps } = squares(2000);
  await assert.rejects(async () => runSteps(steps, env, () => 0), /too many/);
});
