import assert from 'node:assert/strict';
import { test } from 'node:test';
import { planCluster } from '../cluster/faults.ts';
import { runRegions } from '../cluster/regions-run.ts';
import { runTransactions } from '../cluster/transactions-run.ts';

test('the multi-region simulation passes for a fixed seed', async () => {
  const { failure, tail, acknowledged } = await runRegions(planCluster(1, 8));
  assert.equal(failure, undefined, tail.join('\n'));
  assert.ok(acknowledged > 50, `got something done: ${acknowledged}`);
});

test('the full cluster simulation passes for a fixed seed', async () => {
  const { failure, tail, acknowledged } = await runTransactions(planCluster(1, 8));
  assert.equal(failure, undefined, tail.join('\n'));
  assert.ok(acknowledged > 50, `got something done: ${acknowledged}`);
});

test('the full cluster simulation is deterministic for a seed', async () => {
  const first = await runTransactions(planCluster(7, 5));
  const second = await runTransactions(planCluster(7, 5));
  assert.deepEqual(second, first);
});
