import assert from 'node:assert/strict';
import { test } from 'node:test';
import { planLocks, runLocks } from '../locks/run.ts';

test('locking transactions are serializable, and two runs of one seed are the same', async () => {
  const first = await runLocks(planLocks(3, 6));
  assert.equal(first.failure, undefined, first.tail.join('\n'));
  for (const mark of ['lockRanges', 'checkRanges', 'split']) assert.ok(first.marks.has(mark), `there was no ${mark}`);
  assert.deepEqual(await runLocks(planLocks(3, 6)), first);
});

test('on TiKV, locking transactions are serializable and foreign keys leave no orphan rows', async () => {
  // Not every run has a conflict that only the commit finds.
  for (let seed = 4; seed < 12; seed++) {
    const { failure, tail, marks } = await runLocks(planLocks(seed, 4), { isTikvOnly: true, raceShare: 0.5 });
    assert.equal(failure, undefined, tail.join('\n'));
    assert.ok(!marks.has('lockRanges'));
    if (marks.has('commit rejected')) return;
  }
  assert.fail('no run has rejected a commit');
});
