import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { PARTIAL_FAULTS, planPartial } from '../partial/run.ts';
import { Pool } from '../support/pool.ts';

/** Runs in a worker thread, because the test runner tracks every promise of the main thread. */
const pool = new Pool(1);

after(() => pool.close());

/** CI runs the simulator with the seeds 1 to 6, which begin with the other kinds of fault. */
for (const seed of [7, 8, 9]) {
  const plan = planPartial(seed, 10);
  test(`the cluster copes with ${PARTIAL_FAULTS[seed % PARTIAL_FAULTS.length]}`, async () => {
    const { failure, tail, marks } = await pool.run('partial', plan);
    assert.equal(failure, undefined, tail.join('\n'));
    assert.equal(marks.get(plan.faults[0]?.kind ?? ''), 1);
  });
}
