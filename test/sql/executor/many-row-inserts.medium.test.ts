/**
 * Tests that multi-row INSERTs, which defer uniqueness checks to commit, behave for clients as if each key had been
 * locked first.
 */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { realEnv, yieldNow } from '../../../base/index.ts';
import { openSql, type SqlLayer } from '../../../sql/index.ts';
import { openMemoryStore } from '../support/memory-store.ts';
import { SqlHarness } from '../support/sql-harness.ts';

let store: Awaited<ReturnType<typeof openMemoryStore>>;
let layer: SqlLayer;
let sql: SqlHarness;

before(async () => {
  store = await openMemoryStore();
  const { storage } = store;
  layer = await openSql({ env: realEnv, storage, version: '0.1.0', systemTimeZone: 'UTC', variables: {} });
  sql = SqlHarness.over(layer);
  await sql.query('CREATE DATABASE db');
  await sql.query('USE db');
});

after(async () => {
  await sql.close();
  await store.close();
});

/** Rows with the ids from 1 on, some of which are others. */
function rows(others: Readonly<Record<number, string>> = {}): string {
  return Array.from({ length: 40 }, (_, i) => others[i + 1] ?? `(${i + 1}, ${i + 1}, 'a')`).join();
}

async function outcome(work: () => Promise<unknown>): Promise<unknown> {
  try {
    return await work();
  } catch (error) {
    return String(error);
  }
}

/** Returns everything that a client can observe of the INSERT. */
async function seen(insert: string, inside: boolean): Promise<unknown> {
  await sql.query('DROP TABLE IF EXISTS t');
  await sql.query('CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, u INT UNIQUE, c VARCHAR(3), KEY (c))');
  await sql.query("INSERT INTO t VALUES (500, 500, 'old')");
  await sql.query('SELECT LAST_INSERT_ID(0)');
  if (inside) await sql.query('BEGIN');
  const answer = await outcome(async () => {
    const { affectedRows, info, lastInsertId } = await sql.query(insert);
    return { affectedRows, info, lastInsertId };
  });
  const warnings = (await sql.query('SHOW WARNINGS')).rows;
  if (inside) await sql.query('COMMIT');
  const last = (await sql.query('SELECT LAST_INSERT_ID()')).rows;
  const { lastInsertId } = await sql.query("INSERT INTO t VALUES (NULL, NULL, 'new')");
  const found = [await sql.query('SELECT * FROM t'), await sql.query('SELECT c, id FROM t ORDER BY c, id')];
  return { answer, warnings, last, next: lastInsertId, found: found.map((result) => result.rows) };
}

test('an INSERT of many rows commits in batches only beside short statements', async (t) => {
  await sql.query('CREATE TABLE s (id INT PRIMARY KEY)');
  const other = SqlHarness.over(layer, 2);
  const writes = t.mock.method(store.engine, 'write');
  const writesOfInsert = async (first: number, count: number, isAlone: boolean): Promise<number> => {
    writes.mock.resetCalls();
    let isOver = false;
    const ids = Array.from({ length: count }, (_, i) => `(${first + i})`).join();
    const inserted = sql.query(`INSERT INTO s VALUES ${ids}`).finally(() => (isOver = true));
    const ask = async (): Promise<void> => {
      while (!isAlone && !isOver) await other.query('SELECT 1').then(() => yieldNow(realEnv.timers));
    };
    await Promise.all([inserted, ask()]);
    return writes.mock.callCount();
  };
  assert.ok((await writesOfInsert(0, 20_000, true)) < 20_000 / 4096);
  assert.ok((await writesOfInsert(20_000, 20_000, false)) >= 20_000 / 4096);
  assert.ok((await writesOfInsert(40_000, 40_000, false)) >= 40_000 / 4096);
  await assert.rejects(writesOfInsert(-19_999, 20_000, false), /Duplicate entry '0' for key 's.PRIMARY'/);
  assert.deepEqual((await sql.query('SELECT COUNT(*), MIN(id) FROM s')).rows, [['80000', '0']]);
  await other.session.close();
});

const STATEMENTS: Readonly<Record<string, string>> = {
  'no duplicates': `INSERT INTO t VALUES ${rows()}`,
  'generated ids': `INSERT INTO t (u) VALUES ${Array.from({ length: 40 }, (_, i) => `(${i})`).join()}`,
  'an existing id': `INSERT INTO t VALUES ${rows({ 20: "(500, 20, 'a')" })}`,
  'an existing unique value': `INSERT INTO t VALUES ${rows({ 20: "(20, 500, 'a')" })}`,
  'an existing id before a repeated id': `INSERT INTO t VALUES ${rows({ 9: "(500, 9, 'a')", 20: "(1, 20, 'a')" })}`,
  'a repeated id before an existing id': `INSERT INTO t VALUES ${rows({ 9: "(1, 9, 'a')", 20: "(500, 20, 'a')" })}`,
  'an existing id before an overlong value': `INSERT INTO t VALUES ${rows({ 9: "(500, 9, 'a')", 20: "(20, 20, 'long')" })}`,
  'a higher id after a duplicate': `INSERT INTO t VALUES ${rows({ 9: "(500, 9, 'a')", 20: "(900, 20, 'a')" })}`,
  'generated ids and a duplicate': `INSERT INTO t VALUES ${rows({ 1: "(NULL, 1, 'a')", 20: "(NULL, 500, 'a')" })}`,
  'a warning before a duplicate': `INSERT INTO t VALUES ${rows({ 2: "(2, 2, CAST('1x' AS SIGNED))", 20: "(500, 20, 'a')" })}`,
};

for (const [name, insert] of Object.entries(STATEMENTS)) {
  test(`a multi-row INSERT acts the same in autocommit and in a transaction: ${name}`, async () => {
    assert.deepEqual(await seen(insert, false), await seen(insert, true));
  });
}

test('an INSERT of 20,000 rows commits, or inserts nothing if one row is a duplicate', async () => {
  await sql.query('CREATE TABLE m (id INT PRIMARY KEY, k INT)');
  const insert = (first: number): Promise<unknown> =>
    sql.query(`INSERT INTO m VALUES ${Array.from({ length: 20_000 }, (_, i) => `(${first + i}, ${i})`).join()}`);
  await insert(1);
  await assert.rejects(insert(-19_999 + 1), /Duplicate entry '1' for key 'm.PRIMARY'/);
  assert.deepEqual((await sql.query('SELECT COUNT(*), SUM(k) FROM m')).rows, [['20000', '199990000']]);
});

test('a multi-row INSERT waits for a transaction that has locked one of its keys', async () => {
  await sql.query('CREATE TABLE w (id INT PRIMARY KEY)');
  const other = SqlHarness.over(layer, 2);
  await other.query('USE db');
  const ids = Array.from({ length: 40 }, (_, i) => `(${i})`).join();
  for (const [end, expected] of [
    ['ROLLBACK', '40'],
    ['COMMIT', '1'],
  ] as const) {
    await sql.query('TRUNCATE TABLE w');
    await other.query('BEGIN');
    await other.query('INSERT INTO w VALUES (7)');
    const inserted = outcome(() => sql.query(`INSERT INTO w VALUES ${ids}`));
    let isOver = false;
    void inserted.then(() => (isOver = true));
    while (!isOver && store.storage.state.waiting === 0) await yieldNow(realEnv.timers);
    assert.equal(isOver, false);
    await other.query(end);
    const late = String(await inserted);
    assert.equal(late.includes("Duplicate entry '7' for key 'w.PRIMARY'"), end === 'COMMIT', late);
    assert.deepEqual((await sql.query('SELECT COUNT(*) FROM w')).rows, [[expected]]);
  }
  await other.session.close();
});
