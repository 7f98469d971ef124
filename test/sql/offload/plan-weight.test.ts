import assert from 'node:assert/strict';
import { test } from 'node:test';
import { offloadableCpuMicros } from '../../../sql/offload/plan-weight.ts';
import type { PreparedPlan } from '../../../sql/planning/binder/prepare-query.ts';

const FIRST = { kind: 'parameter', index: 0 };

function prepared(plan: object): PreparedPlan {
  return { plan, initial: [], slotCount: 0 } as unknown as PreparedPlan;
}

/** Returns a scan of the whole table, or of a range that is estimated at 100 rows. */
function scan(isWhole: boolean): object {
  const low = isWhole ? undefined : { expression: FIRST, open: false };
  const ranges = { points: [], low, high: undefined, condition: undefined };
  return { kind: 'scan', conditions: [], table: { id: 7, indexes: [] }, ranges, estimatedRows: 100 };
}

function sort(child: object): object {
  return { kind: 'sort', child, estimatedRows: 100 };
}

test('the cost of a cached full-scan plan rises when its table grows', () => {
  const plan = prepared(sort(scan(true)));
  const before = offloadableCpuMicros(plan, [], () => 100);
  assert.ok(offloadableCpuMicros(plan, [], () => 300) > before);
});

test('the cost of a cached plan rises with its LIMIT parameter', () => {
  const rows = { kind: 'apply', left: scan(false), right: sort(scan(false)), isRepeated: true, estimatedRows: 100 };
  const plan = prepared({ kind: 'limit', child: rows, count: FIRST, offset: undefined, estimatedRows: 10 });
  const few = offloadableCpuMicros(plan, [1], () => 0);
  assert.ok(offloadableCpuMicros(plan, [100], () => 0) > few);
});

test('the cost of a cached range-scan plan does not change with the table size', () => {
  const plan = prepared(sort(scan(false)));
  const weight = offloadableCpuMicros(plan, [1], () => 1000);
  assert.ok(weight > 0);
  const later = offloadableCpuMicros(plan, [2], () => 1_000_000);
  assert.equal(later, weight);
});

test('a join that looks up one primary key for each row stays in the server', () => {
  const estimatedRows = 100_000;
  const ranges = { points: [{ values: [FIRST], nullSafe: false }] };
  const left = { ...scan(false), estimatedRows };
  const right = { ...scan(false), ranges, estimatedRows: 1 };
  const plan = prepared({ kind: 'index-join', left, right, estimatedRows });
  assert.equal(
    offloadableCpuMicros(plan, [1], () => estimatedRows),
    0,
  );
});
