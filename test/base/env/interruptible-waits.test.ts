import assert from 'node:assert/strict';
import { test } from 'node:test';
import { InterruptibleWaits, pause } from '../../../base/index.ts';
import { SimulatedWorld } from '../../simulation/env/index.ts';

const KILLED = new Error('killed');

function newWaits() {
  const world = new SimulatedWorld(1);
  const { timers } = world.machine('a');
  return { world, timers, waits: new InterruptibleWaits(timers) };
}

test('an interrupted wait rejects within 100 ms, and a later rejection of the awaited promise is ignored', async () => {
  const { world, timers, waits } = newWaits();
  let isKilled = false;
  const check = (): void => {
    if (isKilled) throw KILLED;
  };
  const fails = pause(timers, 5000).then(() => {
    throw new Error('too late to matter');
  });
  const wait = Promise.resolve(waits.waitFor(fails, check)).then(assert.fail, (error: unknown) => error);
  await world.run(1000);
  isKilled = true;
  const killedAtMs = world.queue.nowMs;
  assert.equal(await world.settle(wait), KILLED);
  assert.ok(world.queue.nowMs - killedAtMs <= 100);
  await world.run(10_000);
});

test('interrupting one wait does not affect the others', async () => {
  const { world, timers, waits } = newWaits();
  const killed = Promise.resolve(
    waits.waitFor(pause(timers, 1000), () => {
      throw KILLED;
    }),
  );
  const other = waits.waitFor(
    pause(timers, 1000).then(() => 7),
    () => undefined,
  );
  await assert.rejects(world.settle(killed), KILLED);
  assert.equal(await world.settle(Promise.resolve(other)), 7);
});

test('the timer that checks waits for interruption stops when no wait is pending', async () => {
  const { world, timers, waits } = newWaits();
  await world.settle(Promise.resolve(waits.waitFor(pause(timers, 250), () => undefined)));
  await world.run(1000);
  let timersSet = 0;
  const counting = new InterruptibleWaits({
    ...timers,
    after: (delayMs, callback) => {
      timersSet++;
      return timers.after(delayMs, callback);
    },
    nextTurn: (callback) => timers.nextTurn(callback),
    scheduler: timers.scheduler,
  });
  await world.settle(Promise.resolve(counting.waitFor(pause(timers, 250), () => undefined)));
  await world.run(10_000);
  assert.equal(timersSet, 3);
  assert.equal(
    counting.waitFor(1, () => undefined),
    1,
  );
});
