import assert from 'node:assert/strict';
import { test } from 'node:test';
import { planCluster } from '../cluster/faults.ts';
import { runColumnar } from '../columnar/run.ts';

test('columnar replicas match the row store, and the simulation is deterministic for a seed', async () => {
  const first = await runColumnar(planCluster(3, 5));
  assert.equal(first.failure, undefined, first.tail.join('\n'));
  assert.ok((first.marks.get('columns compared with rows') ?? 0) > 3, 'they were compared');
  assert.deepEqual(await runColumnar(planCluster(3, 5)), first);
});
