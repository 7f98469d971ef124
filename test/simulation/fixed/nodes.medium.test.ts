import assert from 'node:assert/strict';
import { test } from 'node:test';
import { planCluster } from '../cluster/faults.ts';
import { runTransactions } from '../cluster/transactions-run.ts';

test('a fixed seed passes on nodes with local calls, and two runs of it are the same', async () => {
  const run = () => runTransactions(planCluster(4, 4), { hasNodes: true });
  const first = await run();
  assert.equal(first.failure, undefined, first.tail.join('\n'));
  for (const mark of ['local reply at once', 'local reply later']) assert.ok(first.marks.has(mark), `no ${mark}`);
  assert.deepEqual(await run(), first);
});
