import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { planAged } from '../aged/run.ts';
import { Pool } from '../support/pool.ts';

/** Runs in a worker thread, because the test runner tracks every promise of the main thread. */
const pool = new Pool(1);

after(() => pool.close());

for (const [scenario, seed] of [
  ['aged', 1],
  ['aged-nodes', 2],
] as const) {
  test(`a cluster with a past keeps its rows and its binlog while it ages under faults: ${scenario}`, async () => {
    const { failure, tail, acknowledged } = await pool.run(scenario, planAged(seed, 40));
    assert.equal(failure, undefined, tail.join('\n'));
    assert.ok(acknowledged > 0);
  });
}
