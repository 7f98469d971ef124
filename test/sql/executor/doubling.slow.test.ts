/**
 * Tests short statements whose cost would double with each nesting level. Without a bound, these tests would not
 * finish.
 */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { SqlHarness } from '../support/sql-harness.ts';

let sql: SqlHarness;

before(async () => {
  sql = await SqlHarness.open();
  for (const text of ['CREATE DATABASE d', 'USE d', 'CREATE TABLE t (a BIGINT)', 'INSERT INTO t VALUES (1)'])
    await sql.query(text);
});

after(() => sql.close());

const nested = (levels: number, around: (inner: string) => string, core = 'a'): string =>
  levels === 0 ? core : around(nested(levels - 1, around, core));

const EXPRESSIONS: Readonly<Record<string, (inner: string) => string>> = {
  NULLIF: (inner) => `NULLIF(${inner}, 7)`,
  BETWEEN: (inner) => `(${inner} BETWEEN 0 AND 5)`,
  'rows in a list': (inner) => `((${inner}, 1) IN ((1, 1), (2, 2)))`,
};

for (const [name, around] of Object.entries(EXPRESSIONS)) {
  test(`10 levels of nesting work, and 40 fail with error 1436: ${name}`, async () => {
    assert.deepEqual((await sql.query(`SELECT ${nested(10, around)} FROM t`)).rows, [['1']]);
    await assert.rejects(sql.query(`SELECT ${nested(40, around)} FROM t`), { errno: 1436 });
  });
}

test('a condition is not pushed into nested derived tables that would double its size at each level', async () => {
  for (const rest of ['', 'GROUP BY 1']) {
    const from = nested(40, (inner) => `(SELECT a + a AS a FROM ${inner} ${rest}) q`, 't');
    assert.deepEqual((await sql.query(`SELECT a FROM ${from} WHERE a > 0`)).rows, [[String(2 ** 40)]]);
  }
});

test('chained common table expressions work, but fail with error 1436 if they expand exponentially', async () => {
  const chain = (levels: number, from: (before: string) => string): string => {
    const tables = Array.from({ length: levels }, (_, i) => `c${i + 1} AS (SELECT x.a FROM ${from(`c${i}`)})`);
    return `WITH c0 AS (SELECT a FROM t), ${tables} SELECT a FROM c${levels}`;
  };
  const twice = (name: string): string => `${name} x, ${name} y`;
  assert.deepEqual((await sql.query(chain(300, (name) => `${name} x`))).rows, [['1']]);
  assert.deepEqual((await sql.query(chain(10, twice))).rows, [['1']]);
  await assert.rejects(sql.query(chain(40, twice)), { errno: 1436 });
});

test('chained views that expand exponentially fail with error 1436', async () => {
  await sql.query('CREATE VIEW v0 AS SELECT a FROM t');
  const makeAll = async (): Promise<void> => {
    for (let i = 0; i < 40; i++)
      await sql.query(`CREATE VIEW v${i + 1} AS SELECT a FROM v${i} UNION SELECT a FROM v${i}`);
  };
  await assert.rejects(makeAll(), { errno: 1436 });
  assert.deepEqual((await sql.query('SELECT a FROM v8')).rows, [['1']]);
});
