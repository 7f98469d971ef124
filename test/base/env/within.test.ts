import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pause, type TimerHandle, withTimeout } from '../../../base/index.ts';
import { SimulatedWorld } from '../../simulation/env/index.ts';

const LIMIT_MS = 100;

/** Returns a machine whose timers track which of them are pending. */
function newMachine() {
  const world = new SimulatedWorld(1);
  const { timers, clock } = world.machine('a');
  const pending = new Set<TimerHandle>();
  const watched = {
    after: (delayMs: number, callback: () => void): TimerHandle => {
      const timer = timers.after(delayMs, () => {
        pending.delete(handle);
        callback();
      });
      const handle = {
        cancel: (): void => {
          pending.delete(handle);
          timer.cancel();
        },
      };
      pending.add(handle);
      return handle;
    },
    nextTurn: (callback: () => void): void => timers.nextTurn(callback),
    scheduler: timers.scheduler,
  };
  return { world, clock, timers, watched, pending };
}

test('a promise that resolves before the timeout returns its value and cancels the timer', async () => {
  const { world, clock, timers, watched, pending } = newMachine();
  const startMs = clock.monotonicMs();
  const answer = withTimeout(
    watched,
    LIMIT_MS,
    pause(timers, LIMIT_MS - 1).then(() => 7),
  ).then((value) => ({ value, atMs: clock.monotonicMs() - startMs, pending: pending.size }));
  assert.equal(pending.size, 1);
  await world.run(1000);
  assert.deepEqual(await answer, { value: 7, atMs: LIMIT_MS - 1, pending: 0 });
});

test('a promise that rejects before the timeout passes its error on and cancels the timer', async () => {
  const { watched, pending } = newMachine();
  await assert.rejects(withTimeout(watched, LIMIT_MS, Promise.reject(new Error('broken'))), /broken/);
  assert.equal(pending.size, 0);
});

test('a timeout returns undefined, and a later rejection is ignored', async () => {
  const { world, clock, timers, watched, pending } = newMachine();
  const startMs = clock.monotonicMs();
  const failing = pause(timers, LIMIT_MS + 1).then(() => Promise.reject(new Error('too late')));
  const answer = withTimeout(watched, LIMIT_MS, failing).then((value) => [value, clock.monotonicMs() - startMs]);
  await world.run(1000);
  assert.deepEqual(await answer, [undefined, LIMIT_MS]);
  assert.equal(pending.size, 0);
});
