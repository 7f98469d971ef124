/** The timestamps of a PD group in which one member's wall clock is wrong. */

import { test } from 'node:test';
import { NAMES, openGroup } from './clocked-group.ts';

const HOUR_MS = 3_600_000;

for (const byMs of [HOUR_MS, -HOUR_MS, 4000, -4000]) {
  test(`a jump of the leader's clock by ${byMs} ms moves no timestamp, also with a member down`, async () => {
    const { kill, leader, jump, checkTime } = await openGroup(1);
    const wrong = await leader();
    jump(wrong, byMs);
    await checkTime();
    kill(NAMES.find((name) => name !== wrong)!);
    await checkTime();
  });

  test(`a follower that restarts ${byMs} ms off just before an election moves no timestamp`, async () => {
    for (const index of [0, 1]) {
      const { start, kill, leader, jump, checkTime } = await openGroup(2);
      const former = await leader();
      const wrong = NAMES.filter((name) => name !== former)[index]!;
      kill(former);
      kill(wrong);
      jump(wrong, byMs);
      await start(wrong);
      await checkTime();
    }
  });
}

test('after a power cut, two members find the time although one clock is an hour off', async () => {
  for (const byMs of [HOUR_MS, -HOUR_MS]) {
    for (const wrong of ['a', 'b']) {
      const { world, start, kill, jump, checkTime } = await openGroup(3);
      for (const name of NAMES) kill(name);
      await world.run(60_000);
      jump(wrong, byMs);
      for (const name of ['a', 'b']) await start(name);
      await checkTime();
    }
  }
});

test('timestamps follow a majority of the clocks against the leader', async () => {
  const { world, reference, leader, jump, checkTime } = await openGroup(4);
  const slow = await leader();
  for (const name of NAMES) if (name !== slow) jump(name, HOUR_MS);
  reference.jumpClock(HOUR_MS);
  await world.run(4000);
  await checkTime();
});
