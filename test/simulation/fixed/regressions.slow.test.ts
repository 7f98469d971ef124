import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { sampleOf } from '../../support/sample.ts';
import { Pool } from '../support/pool.ts';
import { readRegressions } from '../support/regression.ts';

/** Runs in a worker thread, because the test runner tracks every promise of the main thread. */
const pool = new Pool(1);

after(() => pool.close());

for (const { name, regression } of sampleOf(readRegressions())) {
  test(`a simulation that once failed passes: ${name}`, async () => {
    const { failure, tail } = await pool.run(regression.scenario, regression);
    assert.equal(failure, undefined, tail.join('\n'));
  });
}
