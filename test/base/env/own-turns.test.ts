import assert from 'node:assert/strict';
import { test } from 'node:test';
import { realEnv, untilNextTurn } from '../../../base/index.ts';

test('long works take turns, and short work comes between any two of their slices', async () => {
  const { timers } = realEnv;
  let order = '';
  const short = (left: number): void => {
    order += '.';
    if (left > 0) timers.nextTurn(() => short(left - 1));
  };
  const long = async (name: string): Promise<void> => {
    for (let slice = 0; slice < 2; slice++) {
      await untilNextTurn(timers);
      order += name;
    }
  };
  const works = Promise.all([long('a'), long('b'), long('c')]);
  short(5);
  await works;
  assert.equal(order, '.a.b.c.a.b.c');
});
