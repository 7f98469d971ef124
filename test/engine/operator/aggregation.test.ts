import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  bigintType,
  compileExpression,
  Distinct,
  doubleType,
  HashAggregation,
  Limit,
  Projection,
  SetOperation,
  Sort,
  StreamingAggregation,
  TopN,
  UnionAll,
  Values,
} from '../../../engine/index.ts';
import { testContext } from '../expression/context.ts';
import { aggregate, column, compiledColumn, ints, rowsOf } from './harness.ts';

const table = () => ints([1, 10], [2, null], [1, 20], [2, 5], [null, 1], [1, 20]);

const aggregates = [
  aggregate('count', []),
  aggregate('count', [column(1)]),
  aggregate('count', [column(1)], { distinct: true }),
  aggregate('sum', [column(1)]),
  aggregate('avg', [column(1)]),
  aggregate('min', [column(1)]),
  aggregate('max', [column(1)]),
  aggregate('group_concat', [column(1)], {
    separator: '|',
    orderBy: [{ expression: column(1), descending: true }],
  }),
];

const expected = [
  [1, 3, 3, 2, '50', '16.666666666', 10, 20, '20|20|10'],
  [2, 2, 1, 1, '5', '5.000000000', 5, 5, '5'],
  [null, 1, 1, 1, '1', '1.000000000', 1, 1, '1'],
];

test('hash aggregation returns one row per group, and treats NULL as one group', async () => {
  assert.deepEqual(
    await rowsOf(new HashAggregation(table(), [compiledColumn(0)], aggregates, testContext())),
    expected,
  );
});

test('streaming aggregation over sorted input returns the same rows as hash aggregation', async () => {
  const context = testContext();
  const sorted = new Sort(table(), [{ expression: compiledColumn(0), descending: false }], context);
  const rows = await rowsOf(new StreamingAggregation(sorted, [compiledColumn(0)], aggregates, context));
  assert.deepEqual(rows, [expected[2], expected[0], expected[1]]);
});

test('streaming aggregation handles groups that span several batches', async () => {
  // Groups of one to four rows, some of them across batches, more than one set of accumulators holds.
  const rows = Array.from({ length: 30_000 }, (_, i) => [Math.floor(i / 4) + (i % 4 === 3 ? 1 : 0), i]);
  const sorted = () => ints(...rows.sort(([a = 0], [b = 0]) => a - b));
  for (const chosen of [[aggregate('count', []), aggregate('sum', [column(1)])], aggregates]) {
    const streamed = await rowsOf(new StreamingAggregation(sorted(), [compiledColumn(0)], chosen, testContext()));
    assert.deepEqual(streamed, await rowsOf(new HashAggregation(sorted(), [compiledColumn(0)], chosen, testContext())));
    assert.equal(streamed.length, 7501);
  }
});

test('aggregation without GROUP BY returns one row for empty input', async () => {
  const empty = () => new Limit(table(), { count: 0, offset: 0 }, testContext());
  const over = [aggregate('count', []), aggregate('sum', [column(1)]), aggregate('bit_and', [column(1)])];
  const nothing = [[0, null, '18446744073709551615']];
  assert.deepEqual(await rowsOf(new HashAggregation(empty(), [], over, testContext())), nothing);
  assert.deepEqual(await rowsOf(new StreamingAggregation(empty(), [], over, testContext())), nothing);
});

test('sorting is stable and puts NULLs first, and a top-N sort gives the same order', async () => {
  const items = [{ expression: compiledColumn(0), descending: true }];
  const sorted = await rowsOf(new Sort(table(), items, testContext()));
  assert.deepEqual(sorted, [
    [2, null],
    [2, 5],
    [1, 10],
    [1, 20],
    [1, 20],
    [null, 1],
  ]);
  const top = await rowsOf(new TopN(table(), items, { count: 3, offset: 1 }, testContext()));
  assert.deepEqual(top, sorted.slice(1, 4));
});

test('sort orders adjacent and extreme doubles correctly, and keeps the order of equal ones', async () => {
  for (const keys of [
    [5e-324, 0, 5e-324, 0],
    [1.5, 1.5, 1.5],
    [1e308, -1e308, 0.5],
  ]) {
    const rows = keys.map((key, row) => [key, row]);
    const source = new Values([doubleType(), bigintType()], rows);
    const items = [{ expression: compileExpression(column(0, doubleType())), descending: false }];
    const expected = [...rows].sort((left, right) => left[0]! - right[0]!);
    assert.deepEqual(await rowsOf(new Sort(source, items, testContext())), expected);
  }
});

test('DISTINCT, UNION ALL, INTERSECT and EXCEPT handle duplicates and treat NULLs as equal', async () => {
  const context = testContext();
  const output = table().output;
  const one = () => new Projection(ints([1], [2], [2], [null]), [compiledColumn(0)], context);
  const two = () => new Projection(ints([2], [null], [3]), [compiledColumn(0)], context);
  assert.equal((await rowsOf(new UnionAll([one(), two()], output.slice(0, 1)))).length, 7);
  assert.deepEqual(await rowsOf(new Distinct(one(), context)), [[1], [2], [null]]);
  const set = (kind: 'intersect' | 'except', all: boolean) =>
    rowsOf(new SetOperation(one(), two(), { kind, all }, context));
  assert.deepEqual(await set('intersect', false), [[2], [null]]);
  assert.deepEqual(await set('intersect', true), [[2], [null]]);
  assert.deepEqual(await set('except', false), [[1]]);
  assert.deepEqual(await set('except', true), [[1], [2]]);
});
