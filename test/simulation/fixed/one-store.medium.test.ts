import assert from 'node:assert/strict';
import { test } from 'node:test';
import { planOneStore, runOneStore } from '../one-store/run.ts';

test('the single-store simulation passes for fixed seeds', async () => {
  for (let seed = 1; seed <= 2; seed++) {
    const { failure, tail, acknowledged } = await runOneStore(planOneStore(seed, 2));
    assert.equal(failure, undefined, `seed ${seed}\n${tail.join('\n')}`);
    assert.ok(acknowledged > 50, `seed ${seed} got something done: ${acknowledged}`);
  }
});

test('the single-store simulation is deterministic for a seed, and differs between seeds', async () => {
  const first = await runOneStore(planOneStore(7, 1));
  const second = await runOneStore(planOneStore(7, 1));
  const other = await runOneStore(planOneStore(8, 1));
  assert.deepEqual(second, first);
  assert.notEqual(other.fingerprint, first.fingerprint);
});
