import assert from 'node:assert/strict';
import { test } from 'node:test';
import { planDrivers, runDrivers } from '../drivers/run.ts';

test('the simulation of three PD members passes for fixed seeds', async () => {
  for (let seed = 1; seed <= 4; seed++) {
    const { failure, tail, acknowledged } = await runDrivers(planDrivers(seed, 10));
    assert.equal(failure, undefined, `seed ${seed}\n${tail.join('\n')}`);
    assert.ok(acknowledged > 100, `seed ${seed} got something done: ${acknowledged}`);
  }
});

test('the simulation of three PD members is deterministic for a seed', async () => {
  const first = await runDrivers(planDrivers(9, 6));
  const second = await runDrivers(planDrivers(9, 6));
  assert.deepEqual(second, first);
});
