import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BatchSizer, type Priority, Task } from '../../../base/index.ts';
import { SimulatedWorld } from '../../simulation/env/index.ts';

function server() {
  const world = new SimulatedWorld(1);
  return { world, env: world.machine('server') };
}

/** Returns how long a task waits after a slice of 2 ms. */
async function waitMs(priority: Priority, hasClients: boolean): Promise<number> {
  const { world, env } = server();
  const task = new Task(env, { priority });
  assert.equal(task.yieldIfDue(), undefined);
  await world.run(2);
  if (hasClients) env.timers.scheduler.noteRequest();
  const resumedAt = task.yieldIfDue()?.then(() => env.clock.monotonicMs());
  await world.run(200);
  return Number(await resumedAt) - 2;
}

test('the priority of a task decides how long it waits after using up its time slice', async () => {
  assert.equal(await waitMs('high', true), 0);
  assert.equal(await waitMs('normal', true), 0);
  assert.equal(await waitMs('low', false), 0);
  assert.equal(await waitMs('low', true), 3);
  assert.equal(await waitMs('background', false), 18);
});

test('a yield point throws once the task is killed', async () => {
  const { world, env } = server();
  const yieldPoint = new Task(env, { checkKilled: () => assert.fail('killed') }).yieldPoint();
  assert.equal(yieldPoint(), undefined);
  await world.run(1);
  await assert.rejects(world.settle(Promise.resolve(yieldPoint())), /killed/);
});

test('a task with a deadline is interrupted when the deadline passes, or earlier if expire() is called', async () => {
  const { world, env } = server();
  const deadline = { atMs: 10, error: () => new Error('too late') };
  const [timed, expired, untimed] = [new Task(env, {}, deadline), new Task(env, {}, deadline), new Task(env)];
  await world.run(9);
  expired.expire();
  untimed.expire();
  timed.checkInterrupted();
  assert.throws(() => expired.checkInterrupted(), /too late/);
  await world.run(1);
  assert.throws(() => timed.checkInterrupted(), /too late/);
  untimed.checkInterrupted();
});

test('the batch size doubles up to its maximum while batches are fast, and drops at once after a slow one', () => {
  const batches = new BatchSizer({ firstSize: 10, maxSize: 60, slices: 2 });
  const sizes = [0, 0, 0, 20, 2, 1000].map((elapsedMs) => {
    batches.record(elapsedMs);
    return batches.size;
  });
  assert.deepEqual(sizes, [20, 40, 60, 6, 6, 1]);
});
