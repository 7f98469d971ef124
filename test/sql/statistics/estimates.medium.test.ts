/**
 * Collects statistics on tables with known contents and checks the error of the cardinality estimates (the q-error).
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../../base/index.ts';
import { type Datum, type Expression, type FieldType, fieldTypes } from '../../../engine/index.ts';
import { CollectedEstimates } from '../../../sql/schema/statistics/collected-estimates.ts';
import { decodeTableStatistics, encodeTableStatistics } from '../../../sql/schema/statistics/collected-table.ts';
import { constantPlanValues, type TableEstimates } from '../../../sql/schema/statistics/table-estimates.ts';
import { collectRows } from './sampled-table.ts';

const int = fieldTypes.bigint();
const text = fieldTypes.varchar(40);

function constant(value: Datum, type: FieldType = int): Expression {
  return { kind: 'constant', value, type };
}

/** An estimate of less than one row is one of one row. */
function assertWithin(factor: number, estimate: number, actual: number, what: string): void {
  const [left, right] = [Math.max(1, estimate), Math.max(1, actual)];
  const error = Math.max(left / right, right / left);
  assert.ok(error <= factor, `${what}: ${estimate} instead of ${actual}`);
}

interface Known {
  readonly figures: TableEstimates;
  /** Rows whose values at `offset` pass. */
  count(offset: number, passes: (value: Datum) => boolean): number;
}

async function known(
  types: readonly FieldType[],
  count: number,
  row: (i: number) => readonly Datum[],
  indexes: readonly (readonly number[])[] = [],
): Promise<Known> {
  const rows = Array.from({ length: count }, (_, i) => row(i));
  const { table, collected } = await collectRows(types, count, (i) => rows[i] as readonly Datum[], indexes);
  const stored = decodeTableStatistics(encodeTableStatistics(collected));
  assert.deepEqual(stored, collected, 'the KV gives back what it was given');
  return {
    figures: new CollectedEstimates(table, collected, collected.rows, constantPlanValues),
    count: (offset, passes) => rows.filter((values) => passes(values[offset] as Datum)).length,
  };
}

test('the statistics of a small table have exact counts', async () => {
  const { figures, count } = await known([int, int, text], 1000, (i) => [i, i % 7, i % 3 === 0 ? null : `v${i % 5}`]);
  assert.equal(figures.rows, 1000);
  assert.equal(figures.column(1).distinct, 7);
  assert.equal(
    figures.column(1).rowsIn([constant(3)]),
    count(1, (value) => value === 3),
  );
  assert.equal(figures.column(1).rowsIn([constant(9)]), 0);
  assert.equal(figures.column(1).rowsIn([constant(null)]), 0);
  assert.equal(figures.column(2).nullRows, 334);
  const one = figures.column(2).rowsIn([constant('V1', text)]);
  assert.equal(
    Math.round(one),
    count(2, (value) => value === 'v1'),
    'the collation does not tell the cases apart',
  );
  assertWithin(1.01, figures.column(0).rowsIn([constant(12)]), 1, 'a key');
  assertWithin(
    1.05,
    figures.column(0).rowsBetween({ value: constant(100), open: false }, { value: constant(299), open: false }),
    200,
    'a range of keys',
  );
});

test('estimates are exact for empty and one-row tables, and for constant and all-NULL columns', async () => {
  const empty = (await known([int, int], 0, (i) => [i, i])).figures;
  assert.deepEqual([empty.rows, empty.distinct([0, 1]), empty.column(1).rowsIn([constant(1)])], [0, 0, 0]);
  assert.equal(
    empty.rowsInKey([0], { points: [{ values: [constant(1)], nullSafe: false }], low: undefined, high: undefined }),
    0,
  );
  const single = (await known([int, int], 1, (i) => [i, 5])).figures;
  assert.deepEqual([single.rows, single.column(1).rowsIn([constant(5)])], [1, 1]);
  const { figures } = await known([int, int, int], 500, (i) => [i, 5, null]);
  assert.equal(figures.column(1).rowsIn([constant(5)]), 500);
  assert.equal(figures.column(1).rowsBetween({ value: constant(5), open: true }, undefined), 0);
  assert.deepEqual([figures.column(2).distinct, figures.column(2).nullRows], [0, 500]);
  assert.equal(figures.column(2).rowsBetween(undefined, { value: constant(5), open: false }), 0);
});

test('a sample of a large table gives close estimates for uniform, Zipf and clustered values', async () => {
  const rows = 120_000;
  const random = new SeededRandom(3);
  const zipf = (): number => Math.floor(10_000 ** random.float());
  const { figures, count } = await known([int, int, int, int], rows, (i) => [i * 3, random.below(500), zipf(), i >> 2]);
  assertWithin(1.05, figures.rows, rows, 'rows');
  assertWithin(1.01, figures.column(1).distinct, 500, 'distinct uniform values');
  assertWithin(
    2,
    figures.column(2).distinct,
    new Set(Array.from({ length: rows }, zipf)).size,
    'distinct values of a Zipf distribution',
  );
  assertWithin(1.1, figures.column(3).distinct, rows / 4, 'distinct values of neighbours');
  for (const value of [1, 2, 10, 100]) {
    assertWithin(
      1.5,
      figures.column(2).rowsIn([constant(value)]),
      count(2, (found) => found === value),
      `rows with ${value}`,
    );
  }
  for (const [low, high] of [
    [1, 10],
    [50, 500],
    [5000, 9999],
  ] as const) {
    const between = figures
      .column(2)
      .rowsBetween({ value: constant(low), open: false }, { value: constant(high), open: false });
    const actual = count(2, (found) => (found as number) >= low && (found as number) <= high);
    assertWithin(1.2, between, actual, `rows from ${low} to ${high}`);
  }
  const first = figures.column(0).rowsBetween(undefined, { value: constant(300), open: true });
  assertWithin(1.3, first, 100, 'the first keys');
  const half = figures.column(0).rowsBetween(undefined, { value: constant((rows * 3) / 2), open: true });
  assertWithin(1.05, half, rows / 2, 'half of the keys');
});

test('multi-column statistics give close estimates for correlated columns', async () => {
  const cities = 200;
  const { figures } = await known([int, int, int], 20_000, (i) => [i, i % cities, Math.floor((i % cities) / 10)], [
    [1, 2],
  ]);
  assertWithin(1.01, figures.distinct([2, 1]), cities, 'cities and their countries');
  const point = (value: number) => ({ values: [constant(value)], nullSafe: false });
  const both = figures.rowsInKey([1, 2], { points: [point(55), point(5)], low: undefined, high: undefined });
  assertWithin(1.1, both, 20_000 / cities, 'a city and its country');
});

test('estimates are close for string keys and for integer keys with large gaps', async () => {
  const named = (await known([text], 40_000, (i) => [`user${String(i).padStart(9, '0')}`])).figures;
  assert.equal(named.rows, 40_000);
  const from = { value: constant('user000010000', text), open: false };
  assertWithin(1.1, named.column(0).rowsBetween(from, undefined), 30_000, 'names from one on');
  const { figures } = await known([int], 60_000, (i) => [i < 30_000 ? i : i * 1_000_000]);
  assertWithin(1.05, figures.rows, 60_000, 'rows in two clouds');
});

test('row estimates use the sort order of a column when it is compared with a constant of another type', async () => {
  const decimal = fieldTypes.double();
  const { figures } = await known([int, int], 1000, (i) => [i, i % 10]);
  const column = figures.column(1);
  assert.equal(column.rowsIn([constant(2.5, decimal)]), 0);
  assert.equal(Math.round(column.rowsBetween({ value: constant(2.5, decimal), open: false }, undefined)), 700);
  assert.equal(column.rowsBetween({ value: constant(1e300, decimal), open: false }, undefined), 0);
  const unknown: Expression = { kind: 'parameter', index: 0, type: int };
  assert.equal(Math.round(column.rowsIn([unknown])), 100);
});

test('sampling a table with LONGTEXT gives close row and distinct counts', async () => {
  const long = fieldTypes.longtext();
  const { figures } = await known([int, long], 50_000, (i) => [i, `text ${i % 100}`]);
  assertWithin(1.05, figures.rows, 50_000, 'rows');
  assertWithin(1.05, figures.column(1).distinct, 100, 'different texts');
});

test('sampling reads fewer rows when the row count is already known', async () => {
  const row = (i: number): readonly Datum[] => [i, i % 100];
  const look = (expectedRows?: number) =>
    collectRows([int, int], 60_000, row, [], {
      wantedRows: 10_000,
      ...(expectedRows === undefined ? {} : { expectedRows }),
    });
  const [counted, unknown] = [await look(60_000), await look()];
  assert.ok(counted.readRows + 9_000 < unknown.readRows, `${counted.readRows} and ${unknown.readRows} rows`);
  for (const { collected } of [counted, unknown]) {
    assertWithin(1.05, collected.rows, 60_000, 'rows');
    assertWithin(1.01, collected.columns.get(2)?.distribution.distinct ?? 0, 100, 'values');
  }
});

test('the row estimate for a value that spans many histogram buckets reflects the number of buckets', async () => {
  // 'paid' is less frequent than the average value, and 'new' on a single page makes the sample look incomplete.
  const stateOf = (i: number): string => (i < 5 ? 'new' : i % 199 === 0 ? 'failed' : i % 7 === 0 ? 'paid' : 'done');
  const { figures, count } = await known([int, text], 50_000, (i) => [i, stateOf(i)]);
  for (const state of ['paid', 'failed', 'done']) {
    const actual = count(1, (value) => value === state);
    assertWithin(1.5, figures.column(1).rowsIn([constant(state, text)]), actual, state);
  }
});

test('estimates are close for unsampled values of a column that is correlated with the primary key', async () => {
  const row = (i: number): readonly Datum[] => [i, Math.floor(i / 365)];
  const { table, collected } = await collectRows([int, int], 73_000, row, [], { wantedRows: 10_000 });
  const years = new CollectedEstimates(table, collected, collected.rows, constantPlanValues).column(1);
  assertWithin(1.5, years.distinct, 200, 'distinct years');
  for (let year = 0; year < 200; year++) assertWithin(4, years.rowsIn([constant(year)]), 365, `year ${year}`);
});

test('sampling estimates the row count of a table with both negative and positive primary keys', async () => {
  for (const negatives of [100, 10_000]) {
    const looking = { wantedRows: 2000, expectedRows: 20_000 };
    const { collected } = await collectRows([int], 20_000, (i) => [i - negatives], [], looking);
    assertWithin(1.1, collected.rows, 20_000, `${negatives} negative keys`);
  }
});

test('a sample estimates the distinct values of a column in which a few values fill most rows', async () => {
  const random = new SeededRandom(3);
  const rows = Array.from({ length: 40_000 }, (_, i) => [
    i,
    random.float() < 0.8 ? -(i % 50) - 1 : i,
    Math.floor(1e6 ** random.float()),
  ]);
  const looking = { wantedRows: 3000, expectedRows: rows.length };
  const { table, collected } = await collectRows([int, int, int], rows.length, (i) => rows[i] ?? [], [], looking);
  const figures = new CollectedEstimates(table, collected, collected.rows, constantPlanValues);
  for (const offset of [1, 2])
    assertWithin(
      1.6,
      figures.column(offset).distinct,
      new Set(rows.map((row) => row[offset])).size,
      `column ${offset}`,
    );
});

test('a sample does not overestimate the newest values of an ascending column', async () => {
  const { table, collected } = await collectRows([int], 30_000, (i) => [i], [], {
    wantedRows: 2000,
    expectedRows: 30_000,
  });
  const column = new CollectedEstimates(table, collected, collected.rows, constantPlanValues).column(0);
  const rows = column.rowsBetween({ value: constant(29_950), open: false }, undefined);
  assert.ok(rows > 0 && rows < 100, `${rows} instead of 50`);
});
