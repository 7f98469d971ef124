import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mapInSteps, runSteps, runToCompletion, type Steps, type Timers, withScheduler } from '../../../base/index.ts';

/** Each item takes a millisecond. */
function squares(count: number, activeRounds = 0) {
  let nowMs = 0;
  let pausedMs = 0;
  const pausesAtMs: number[] = [];
  const clock = { monotonicMs: () => nowMs + pausedMs, nowMs: () => 0, nowMicros: () => 0 };
  const timers: Timers = withScheduler(clock, {
    after(delayMs, callback) {
      pausedMs += delayMs;
      if (pausesAtMs.push(nowMs) <= activeRounds) timers.scheduler.noteRequest();
      queueMicrotask(callback);
      return { cancel: () => undefined };
    },
    nextTurn: queueMicrotask,
  });
  const env = { clock, timers };
  const steps = mapInSteps(new Array(count).fill(0), (_, at) => {
    if (++nowMs === 1000) throw new Error('too many');
    return at * at;
  });
  return { env, steps, pausesAtMs };
}

test('runSteps pauses during long work and returns the same result as an uninterrupted run', async () => {
  const { env, steps, pausesAtMs } = squares(200);
  assert.deepEqual(await runSteps(steps, env), runToCompletion(squares(200).steps));
  assert.deepEqual(pausesAtMs, [64, 128, 192]);
});

test('a long task pauses longer while other requests keep completing, up to a quarter of the time that it ran', async () => {
  // One pause of 5 ms, then pauses of 1 ms: until 5 ms after the last request, or up to 16 ms in all.
  for (const [others, rounds] of [
    [1, 6],
    [100, 12],
  ] as const) {
    const { env, steps, pausesAtMs } = squares(100, others);
    await runSteps(steps, env);
    assert.deepEqual(pausesAtMs, new Array(rounds).fill(64));
  }
});

test('an interruption ends the steps at a pause, and runs their finally blocks but not their catch blocks', async () => {
  const { env, steps, pausesAtMs } = squares(200);
  const blocks: string[] = [];
  function* guarded(): Steps<void> {
    try {
      yield* steps;
    } catch {
      blocks.push('catch');
    } finally {
      blocks.push('finally');
    }
  }
  const interrupt = (): void => assert.ok(pausesAtMs.length < 2, 'killed');
  await assert.rejects(async () => runSteps(guarded(), env, interrupt), /killed/);
  assert.deepEqual([pausesAtMs, blocks], [[64, 128], ['finally']]);
});

test('runSteps returns synchronously for short work', () => {
  const { env, steps } = squares(3);
  assert.deepEqual(runSteps(steps, env), [0, 1, 4]);
});

test('runSteps rejects if a step throws after a pause', async () => {
  const { env, steps } = squares(2000);
  await assert.rejects(async () => runSteps(steps, env), /too many/);
});
