import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type KeyRange, keyOf, MEGABYTE } from '../../../base/index.ts';
import { compactionDebt, writeRateAt } from '../../../tikv-lite/leveldb/compaction-debt.ts';
import { planCompactions } from '../../../tikv-lite/leveldb/compaction-plan.ts';
import { MAX_ENGINE_PENDING_BYTES } from '../../../tikv-lite/raftstore/limits.ts';

function debtOf(files: number, levelsMb: readonly number[], pendingMb = 0): number {
  const levels = levelsMb.map((mb) => ({ files, bytes: mb * MEGABYTE }));
  return compactionDebt(levels, 32 * MEGABYTE, pendingMb * MEGABYTE);
}

test('levels that LevelDB would not compact never limit the write rate', () => {
  assert.equal(writeRateAt(debtOf(3, [3000, 10, 100, 1000])), undefined);
});

test('the write rate falls with each table in level 0, and never reaches zero', () => {
  const rates = [8, 9, 10, 11, 12, 20].map((files) => writeRateAt(debtOf(files, [1, 0, 0]))! / MEGABYTE);
  assert.deepEqual(
    rates.map((rate) => rate.toPrecision(2)),
    ['37', '11', '3.0', '0.87', '0.25', '0.25'],
  );
});

test('moving level 0 into level 1 pays no debt, and a lagging flush adds some', () => {
  assert.ok(debtOf(7, [224, 20, 200]) > 0);
  assert.equal(debtOf(0, [0, 244, 200]), debtOf(7, [224, 20, 200]));
  assert.equal(debtOf(0, [0, 0, 0], 42), 0.5);
});

test('with the write buffer of the smallest budget, fewer writes may wait for a flush', () => {
  const levels = [0, 0, 0].map(() => ({ files: 0, bytes: 0 }));
  assert.deepEqual(
    [12, 21].map((pendingMb) => compactionDebt(levels, 8 * MEGABYTE, pendingMb * MEGABYTE)),
    [0, 1],
  );
});

test('a flush can lag for half a minute at the lowest rate before the store stops all writes', () => {
  const lowestRate = writeRateAt(1)!;
  assert.equal(debtOf(0, [0, 0, 0], (MAX_ENGINE_PENDING_BYTES - 30 * lowestRate) / MEGABYTE), 1);
});

test('ranges that share a table are compacted together, and only if they free enough', () => {
  // There is one table for each first letter.
  const sizeOfTablesIn = ({ start, end }: KeyRange): number => 1000 * (end!.charCodeAt(0) - start.charCodeAt(0) + 1);
  const range = (start: string, end: string, garbageBytes = 20) => ({
    start: keyOf(start),
    end: keyOf(end),
    garbageBytes,
  });
  const ranges = [range('a5', 'a6'), range('k1', 'k2'), range('a1', 'a2'), range('x1', 'y1', 900)];
  assert.deepEqual(planCompactions(ranges, { sizeOfTablesIn }), {
    worthwhile: [range('a1', 'a6', 40), range('x1', 'y1', 900)],
    postponed: [range('k1', 'k2')],
  });
});
