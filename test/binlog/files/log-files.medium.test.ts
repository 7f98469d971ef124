import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pause, SeededRandom } from '../../../base/index.ts';
import { readEvents } from '../../../binlog/index.ts';
import { SimulatedWorld } from '../../simulation/env/index.ts';
import { type Commit, filesOf, openLog, randomHistory, writeHistory } from './histories.ts';

/** Writes the history in a simulation without faults. */
async function calmWorld(history: readonly Commit[]) {
  const world = new SimulatedWorld(1);
  const machine = world.machine('calm');
  const log = await world.settle(openLog(machine));
  await world.settle(writeHistory(log, history));
  await world.settle(log.close());
  return { world, disk: machine.disk };
}

test('the binlog files have the same bytes after crashes at any point', async () => {
  for (let seed = 1; seed <= 30; seed++) {
    const random = new SeededRandom(seed);
    const history = randomHistory(random, 150);
    const world = new SimulatedWorld(seed);
    const machine = world.machine('node');
    let isDone = false;
    const live = async (): Promise<void> => {
      const log = await openLog(machine);
      await writeHistory(log, history, () => pause(machine.timers, random.below(100)));
      await log.close();
      isDone = true;
    };
    for (let life = 0; life < 8 && !isDone; life++) {
      void live();
      if (!(await world.run(random.below(3000), () => isDone))) machine.crash();
    }
    if (!isDone) await world.settle(live());
    const calm = await calmWorld(history);
    const expected = await calm.world.settle(filesOf(calm.disk));
    assert.deepEqual(await world.settle(filesOf(machine.disk)), expected, `seed ${seed}`);
  }
});

test('in each binlog file, every event has the position of the next one', async () => {
  const { world, disk } = await calmWorld(randomHistory(new SeededRandom(5), 100));
  const names = (await world.settle(disk.list('/binlog'))).filter((name) => name.startsWith('binlog.0'));
  assert.ok(names.length > 3);
  for (const name of names) {
    const bytes = Buffer.from((await world.settle(disk.readFile(`/binlog/${name}`))) ?? []);
    const events = [...readEvents(bytes)];
    assert.deepEqual(
      events.map((event) => event.nextPosition),
      [...events.slice(1).map((event) => event.at), bytes.length],
      name,
    );
  }
});
