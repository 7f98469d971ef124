/** Tests that the `history` scenario passes, and that it detects planted bugs in GC and metadata locks. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { composeTs, physicalMsOf } from '../../../base/index.ts';
import type { PdClient } from '../../../pd/index.ts';
import { SelectPlan } from '../../../sql/execution/executor/select-plan.ts';
import type { ClusterStorage } from '../../../tikv-lite/index.ts';
import { type HistoryOptions, NEEDS, planHistory, runHistory } from '../history/run.ts';

const SECONDS = 40;
const MAX_RUNS = 6;

/** Searches the seeds in which `need` is what needs the history. */
async function failureOf(need: (typeof NEEDS)[number], options: HistoryOptions): Promise<string> {
  for (let run = 1; run <= MAX_RUNS; run++) {
    const { failure } = await runHistory(planHistory(run * NEEDS.length + NEEDS.indexOf(need), SECONDS), options);
    if (failure !== undefined) return failure;
  }
  return assert.fail(`not found by ${MAX_RUNS} runs`);
}

/** Discarded ranges are destroyed by their age, whatever the safe point is. */
function destroysByAge(storage: ClusterStorage): ClusterStorage {
  const afterRound = storage.garbage.afterRound.bind(storage.garbage);
  storage.garbage.afterRound = (listener) =>
    afterRound(async () => listener(composeTs(physicalMsOf(await storage.currentTs()) + 10_000, 0)));
  return storage;
}

/** PD does not hear of a gateway's readers. */
function withoutReaderBarriers(pd: PdClient): PdClient {
  const set = pd.setGcBarrier.bind(pd);
  pd.setGcBarrier = async (name, ts, ttl) => (name.startsWith('shoal-readers') ? undefined : set(name, ts, ttl));
  return pd;
}

test('without injected bugs, GC keeps the versions that readers, backups and a binlog node need', async () => {
  const marks = new Set<string>();
  for (let seed = 3; seed < 3 + NEEDS.length; seed++) {
    const { failure, tail, marks: reached } = await runHistory(planHistory(seed, SECONDS));
    assert.equal(failure, undefined, `seed ${seed}\n${tail.join('\n')}`);
    for (const mark of reached.keys()) marks.add(mark);
  }
  for (const mark of ['transfer', 'copying ALTER', 'long reader', 'late backup']) assert.ok(marks.has(mark), mark);
});

test('the simulation detects a table missing from a backup when GC deletes old key ranges by age alone', async () => {
  assert.match(await failureOf('backup', { storage: destroysByAge }), /a backup lacks/);
});

test('the simulation detects rows missing from the binlog when GC deletes old key ranges by age alone', async () => {
  assert.match(await failureOf('binlog', { storage: destroysByAge }), /only in the table|the log changes|has no row/);
});

test('the simulation detects GC on one gateway that ignores the readers of another', async () => {
  assert.match(await failureOf('reader', { pd: withoutReaderBarriers }), /lost its snapshot/);
});

test('the simulation detects a copying ALTER that does not wait for rows locked FOR UPDATE', async (t) => {
  t.mock.method(SelectPlan.prototype, 'withMetadataLocks', function (this: SelectPlan) {
    return this;
  });
  assert.match(await failureOf('reader', {}), /an update was lost/);
});
