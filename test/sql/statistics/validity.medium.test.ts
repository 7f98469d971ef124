/** Properties: sampling yields valid statistics, invalid ones are repaired, and the planner finds a plan whatever the estimates are. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defined, realEnv } from '../../../base/index.ts';
import { fieldTypes, stableTableId } from '../../../engine/index.ts';
import { openSql, type SqlLayer } from '../../../sql/index.ts';
import { tableRowCountKey, tableStatisticsKey } from '../../../sql/metadata/meta-keys.ts';
import { inTransaction } from '../../../sql/metadata/metadata-transaction.ts';
import type { ColumnEstimates, TableEstimates } from '../../../sql/schema/statistics/table-estimates.ts';
import { validateTableStatistics } from '../../../sql/schema/statistics/valid-statistics.ts';
import type { Storage } from '../../../tikv-lite/index.ts';
import { fc } from '../../support/fast-check.ts';
import { openMemoryStore } from '../support/memory-store.ts';
import { SqlHarness } from '../support/sql-harness.ts';
import { collectRows } from './sampled-table.ts';

test('sampling estimates a plausible row count for any integer keys', async () => {
  const int = fieldTypes.bigint();
  const keys = fc.record({
    count: fc.integer({ min: 300, max: 3000 }),
    first: fc.constantFrom(0, 1, -700, 65_000, 2 ** 40),
    step: fc.constantFrom(1, 1, 1, 2, 256, 100_003),
    seed: fc.nat(),
  });
  const property = fc.asyncProperty(keys, async ({ count, first, step, seed }) => {
    const looking = { wantedRows: 100, expectedRows: count, seed };
    const { collected } = await collectRows([int, int], count, (i) => [first + i * step, i % 7], [[1]], looking);
    assert.equal(validateTableStatistics(collected).wasRepaired, false);
    assert.ok(collected.rows > count / 2 && collected.rows < count * 2, `${collected.rows} rows instead of ${count}`);
  });
  await fc.assert(property, { seed: 1, numRuns: 40 });
});

function openLayer(storage: Storage): Promise<SqlLayer> {
  return openSql({ env: realEnv, storage, version: '0.1.0', systemTimeZone: 'UTC', variables: {} });
}

const TABLES = [
  'CREATE DATABASE d',
  'CREATE TABLE d.a (id INT PRIMARY KEY, k INT, KEY (k))',
  'CREATE TABLE d.b (id INT PRIMARY KEY, k INT, KEY (k))',
  'INSERT INTO d.a VALUES (1, 1), (2, 1), (3, 2), (4, NULL)',
  'INSERT INTO d.b VALUES (1, 3), (2, 3), (5, 1)',
];

const QUERIES: readonly (readonly [sql: string, answer: string])[] = [
  ['SELECT COUNT(*) FROM d.a JOIN d.b ON b.id = a.k', '3'],
  ['SELECT COUNT(*) FROM d.a JOIN d.b ON b.k = a.id JOIN d.a c ON c.k = b.id WHERE c.id > 1', '2'],
  ['SELECT COUNT(*) FROM d.a LEFT JOIN d.b ON b.k = a.id WHERE a.k IN (SELECT id FROM d.b WHERE k > 2)', '4'],
  ['SELECT COUNT(*) FROM d.a WHERE NOT EXISTS (SELECT * FROM d.b WHERE b.k = a.id)', '2'],
  ['SELECT a.id FROM d.a JOIN d.b ON b.id = a.k WHERE a.k = 2 OR a.id = 1 ORDER BY a.k DESC LIMIT 1', '3'],
  ['SELECT MAX(n) FROM (SELECT k, COUNT(*) n FROM d.a GROUP BY k) g JOIN d.b ON b.id = g.k', '2'],
  ['SELECT SUM((SELECT COUNT(*) FROM d.b WHERE b.k = a.id)) FROM d.a', '3'],
];

/** `tag` makes the SQL text unique, so that no cached plan is used. */
async function assertAnswers(sql: SqlHarness, tag: number): Promise<void> {
  for (const [query, answer] of QUERIES) {
    const { rows } = await sql.query(query.replace(' FROM', ` AS c${tag} FROM`));
    assert.deepEqual(rows, [[answer]], query);
  }
}

const hostile = fc.constantFrom(Number.NaN, Infinity, -Infinity, -48, 0, 1e-300, 1, 1000, 1e308);

test('the planner finds a correct plan whatever the estimates are', async (t) => {
  const store = await openMemoryStore();
  const layer = await openLayer(store.storage);
  const sql = SqlHarness.over(layer);
  t.after(() => sql.close().then(() => store.close()));
  for (const statement of TABLES) await sql.query(statement);
  let runs = 0;
  const property = fc.asyncProperty(fc.array(hostile, { minLength: 1, maxLength: 7 }), async (figures) => {
    let asked = 0;
    const next = (): number => figures[asked++ % figures.length] as number;
    const column = (): ColumnEstimates => ({
      distinct: next(),
      nullRows: next(),
      rowsIn: next,
      rowsBetween: next,
      rowsLike: next,
    });
    layer.context.sharedPlanner.statistics.estimatesOf = (): TableEstimates => ({
      rows: next(),
      isCollected: true,
      isOutgrown: false,
      column,
      distinct: next,
      rowsInKey: next,
      isFalse: () => false,
      rowsOfLimit: () => undefined,
    });
    await assertAnswers(sql, runs++);
    assert.ok(asked > 0);
  });
  await fc.assert(property, { seed: 1, numRuns: 30 });
});

test('invalid statistics that an earlier version stored are repaired, and keep their histograms', async (t) => {
  const store = await openMemoryStore();
  t.after(() => store.close());
  const { storage } = store;
  const first = await openLayer(storage);
  const writer = SqlHarness.over(first);
  for (const statement of [...TABLES, 'ANALYZE TABLE d.a UPDATE HISTOGRAM ON k', 'ANALYZE TABLE d.b'])
    await writer.query(statement);
  const table = defined(first.catalog.snapshot().table('d', 'a'), 'the table exists');
  await writer.close();
  const keys = [tableStatisticsKey(stableTableId(table)), tableRowCountKey(table.id)];
  const stored = await Promise.all(
    keys.map(async (key) => Buffer.from(defined(await storage.getLatest(key), 'it is stored')).toString()),
  );
  let runs = 0;
  const property = fc.asyncProperty(fc.array(hostile, { minLength: 1, maxLength: 5 }), async (figures) => {
    let replaced = 0;
    const spoil = (): string => JSON.stringify(figures[replaced++ % figures.length]);
    await inTransaction(storage, (transaction) => {
      for (const [i, key] of keys.entries()) {
        const text = (stored[i] as string).replace(
          /(?<="(?:rows|distinct|nulls|rowBytes|entryBytes)":\[?)[\d.]+/g,
          spoil,
        );
        transaction.put(key, Buffer.from(text));
      }
    });
    const layer = await openLayer(storage);
    const sql = SqlHarness.over(layer);
    try {
      const loaded = defined(
        layer.context.sharedPlanner.statistics.collectedStatistics(table),
        'the statistics are loaded',
      );
      assert.equal(validateTableStatistics(loaded).wasRepaired, false);
      await assertAnswers(sql, runs++);
      const shown = await sql.query("SELECT cardinality FROM information_schema.statistics WHERE table_schema = 'd'");
      for (const [cardinality] of shown.rows) assert.match(String(cardinality), /^\d{1,4}$/);
      assert.deepEqual((await sql.query('SELECT column_name FROM information_schema.column_statistics')).rows, [['k']]);
    } finally {
      await sql.close();
    }
  });
  await fc.assert(property, { seed: 1, numRuns: 8 });
});
