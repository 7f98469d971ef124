import assert from 'node:assert/strict';
import { test } from 'node:test';
import { realEnv, yieldNow } from '../../../base/index.ts';
import { SimulatedWorld } from '../../simulation/env/index.ts';

test('long tasks take turns, and other event-loop callbacks run between any two time slices', async () => {
  const { timers } = realEnv;
  let order = '';
  const short = (left: number): void => {
    order += '.';
    if (left > 0) timers.nextTurn(() => short(left - 1));
  };
  const long = async (name: string): Promise<void> => {
    for (let slice = 0; slice < 2; slice++) {
      await yieldNow(timers);
      order += name;
    }
  };
  const works = Promise.all([long('a'), long('b'), long('c')]);
  short(5);
  await works;
  assert.equal(order, '.a.b.c.a.b.c');
});

/** Long work that asks for a slice every millisecond. */
function sliced() {
  const world = new SimulatedWorld(1);
  const { timers } = world.machine('server');
  const { scheduler } = timers;
  let slices = 0;
  const slice = (): void => {
    slices++;
    timers.after(1, () => void scheduler.yield().then(slice));
  };
  slice();
  const slicesIn = async (ms: number): Promise<number> => {
    slices = 0;
    await world.run(ms);
    return slices;
  };
  return { scheduler, slicesIn };
}

test('long tasks pause when latency-sensitive work has been pending too long, and resume when it ends', async () => {
  const { scheduler, slicesIn } = sliced();
  const ended = scheduler.beginUrgentWork();
  await slicesIn(5);
  assert.equal(await slicesIn(50), 0);
  ended();
  assert.ok((await slicesIn(5)) >= 4);
});

test('latency-sensitive work that never finishes pauses long tasks for only a quarter of the time', async () => {
  const { scheduler, slicesIn } = sliced();
  const alone = await slicesIn(1000);
  scheduler.beginUrgentWork();
  await slicesIn(1000);
  assert.ok(Math.abs((await slicesIn(1000)) / alone - 0.75) < 0.02);
});

test('latency-sensitive work that always finishes quickly does not pause long tasks', async () => {
  const { scheduler, slicesIn } = sliced();
  const alone = await slicesIn(100);
  scheduler.beginUrgentWork();
  let beside = 0;
  for (let ms = 0; ms < 100; ms++) {
    const ended = scheduler.beginUrgentWork();
    beside += await slicesIn(1);
    ended();
  }
  assert.ok(beside >= alone - 1);
});

test('a waiting task is postponed at most 16 times in a row, however often other work asks to go first', async () => {
  const world = new SimulatedWorld(1);
  const { timers } = world.machine('server');
  const { scheduler } = timers;
  let order = '';
  const accept = (): void => {
    order += '.';
    scheduler.skipNextSlice();
    if (order.length < 35) timers.nextTurn(accept);
  };
  timers.nextTurn(accept);
  for (const name of 'ab')
    void scheduler.yield().then(() => {
      order += name;
    });
  await world.run(1);
  assert.equal(order, `${'.'.repeat(17)}a${'.'.repeat(17)}b`);
});

test('after a simulated crash, the scheduler discards the waiting tasks and still runs new ones', async () => {
  const world = new SimulatedWorld(1);
  const machine = world.machine('server');
  const resumed: string[] = [];
  void yieldNow(machine.timers).then(() => resumed.push('before'));
  machine.crash();
  void yieldNow(machine.timers).then(() => resumed.push('after'));
  await world.run(1);
  assert.deepEqual(resumed, ['after']);
});
