import assert from 'node:assert/strict';
import { test } from 'node:test';
import { planOperations, runOperations } from '../operations/run.ts';

test('the simulation with DDL, store replacement and rule changes passes for fixed seeds', async () => {
  const marks = new Set<string>();
  for (let seed = 1; seed <= 5; seed++) {
    const { failure, tail, marks: reached } = await runOperations(planOperations(seed, 5));
    assert.equal(failure, undefined, `seed ${seed}\n${tail.join('\n')}`);
    for (const mark of reached.keys()) marks.add(mark);
  }
  for (const mark of [
    'a placement driver leads',
    'a definition changed',
    'replace-store',
    'drain-store',
    'change-rule',
  ])
    assert.ok(marks.has(mark), `there was no ${mark}`);
});

test('the simulation with administrative operations is deterministic for a seed', async () => {
  assert.deepEqual(await runOperations(planOperations(7, 4)), await runOperations(planOperations(7, 4)));
});
