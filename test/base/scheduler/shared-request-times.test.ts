import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Scheduler } from '../../../base/scheduler/scheduler.ts';
import { HandTimers } from '../../support/hand-timers.ts';

test("the schedulers of two threads see the requests of each other's clients", async () => {
  const [clock, timers] = [{ monotonicMs: () => 100 }, new HandTimers()];
  const [first, second] = [new Scheduler(clock, timers), new Scheduler(clock, timers)];
  first.noteAnswer(50);
  second.shareRequestTimes(structuredClone(first.shareRequestTimes()));
  assert.deepEqual([second.hasOvertaken(40), second.hasOvertaken(60)], [true, false]);

  second.noteRequest();
  const waited = first.waitWhileClientsAreActive(1).then(() => 'done');
  assert.equal(await Promise.race([waited, new Promise((resolve) => setImmediate(resolve, 'waiting'))]), 'waiting');
  timers.ring();
  await waited;
});
