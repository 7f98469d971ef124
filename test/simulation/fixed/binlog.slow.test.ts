import assert from 'node:assert/strict';
import { test } from 'node:test';
import { planBinlog, runBinlog } from '../binlog/run.ts';

test('replaying the binlog reproduces the rows of the tables', async () => {
  for (let seed = 1; seed <= 3; seed++) {
    const { failure, tail, acknowledged } = await runBinlog(planBinlog(seed, 6));
    assert.equal(failure, undefined, `seed ${seed}\n${tail.join('\n')}`);
    assert.ok(acknowledged > 100, `seed ${seed} got something done: ${acknowledged}`);
  }
});

test('the binlog simulation is deterministic for a seed', async () => {
  assert.deepEqual(await runBinlog(planBinlog(7, 3)), await runBinlog(planBinlog(7, 3)));
});
