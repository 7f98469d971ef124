import assert from 'node:assert/strict';
import { test } from 'node:test';
import { planBinlogCluster, runBinlogCluster } from '../binlog/cluster-run.ts';

test('replaying the binlog reproduces the rows of a cluster, and two nodes write identical files', async () => {
  const marks = new Set<string>();
  for (let seed = 1; seed <= 4; seed++) {
    const { failure, tail, marks: reached } = await runBinlogCluster(planBinlogCluster(seed, 4));
    assert.equal(failure, undefined, `seed ${seed}\n${tail.join('\n')}`);
    for (const mark of reached.keys()) marks.add(mark);
  }
  for (const mark of ['split', 'merge', 'one phase', 'async commit'])
    assert.ok(marks.has(mark), `there was no ${mark}`);
});

test('the cluster binlog simulation is deterministic for a seed', async () => {
  assert.deepEqual(await runBinlogCluster(planBinlogCluster(7, 3)), await runBinlogCluster(planBinlogCluster(7, 3)));
});

test('a binlog node that was removed from the cluster recovers its binlog once the second binlog node is back', async () => {
  const { failure, tail } = await runBinlogCluster(planBinlogCluster(82, 4));
  assert.equal(failure, undefined, tail.join('\n'));
});

test('replaying the binlog reproduces the rows of a cluster in the TiKV-only mode', async () => {
  for (let seed = 1; seed <= 2; seed++) {
    const { failure, tail } = await runBinlogCluster(planBinlogCluster(seed, 4), { isTikvOnly: true });
    assert.equal(failure, undefined, `seed ${seed}\n${tail.join('\n')}`);
  }
});
