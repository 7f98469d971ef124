import assert from 'node:assert/strict';
import { test } from 'node:test';
import { planProgress, runProgress } from '../progress/run.ts';

for (const isTikvOnly of [false, true]) {
  test(`scanning writes commit beside steady reads and inserts, on ${isTikvOnly ? 'TiKV' : "Shoal's stores"}`, async () => {
    const { failure, tail, acknowledged } = await runProgress(planProgress(1, 1), { isTikvOnly });
    assert.equal(failure, undefined, tail.join('\n'));
    assert.ok(acknowledged > 20);
  });
}
