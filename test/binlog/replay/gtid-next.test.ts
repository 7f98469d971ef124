/**
 * Tests GTID_NEXT: the GTIDs that transactions get in the binlog, which transactions are skipped, and MySQL's errors.
 */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { SqlError } from '../../../engine/index.ts';
import { openLoggedServer } from '../statements/logged-server.ts';

const SOURCE = '30aa5796-e557-11f1-b560-02fc00000009';
let server: Awaited<ReturnType<typeof openLoggedServer>>;

before(async () => {
  server = await openLoggedServer();
  for (const sql of ['CREATE DATABASE d', 'USE d', 'CREATE TABLE t (id INT)']) await server.sql.query(sql);
});

after(() => server.close());

async function run(...statements: readonly string[]): Promise<void> {
  for (const statement of statements) await server.sql.query(statement);
}

const next = (number: number | string): string => `SET GTID_NEXT = '${SOURCE}:${number}'`;

async function refusal(sql: string): Promise<number> {
  const error = await server.sql.query(sql).catch((failure: unknown) => failure);
  assert.ok(error instanceof SqlError, `${sql}: ${String(error)}`);
  return error.errno;
}

async function executed(): Promise<string> {
  const { rows } = await server.sql.query('SELECT @@GLOBAL.gtid_executed');
  return /30aa5796[^,]*/.exec(rows[0]?.[0] ?? '')?.[0] ?? '';
}

test('a transaction is logged under its GTID_NEXT, and skipped if that GTID was already executed', async () => {
  await run(next(1), 'INSERT INTO t VALUES (1)', next(1), 'INSERT INTO t VALUES (2)');
  await run(next(2), 'BEGIN', 'INSERT INTO t VALUES (3)', 'COMMIT');
  await run(next(2), 'BEGIN', 'INSERT INTO t VALUES (4)', 'UPDATE t SET id = 9', 'COMMIT');
  await run(next(3), 'CREATE TABLE u (id INT)', next(3), 'DROP TABLE u');
  await run(next(5), 'BEGIN', 'COMMIT', next(6), 'ANALYZE TABLE t');
  await run(next(8), 'BEGIN', 'INSERT INTO t VALUES (5)', 'ROLLBACK', 'SET GTID_NEXT = AUTOMATIC');
  assert.equal(await executed(), `${SOURCE}:1-3:5-6`);
  assert.deepEqual((await server.sql.query('SELECT id FROM t ORDER BY id')).rows.flat(), ['1', '3']);
  assert.deepEqual((await server.sql.query('SHOW TABLES')).rows.flat(), ['t', 'u']);
});

test('CREATE TABLE … START TRANSACTION shares one GTID with the rows inserted into the table', async () => {
  await run(next(10), 'BEGIN', 'CREATE TABLE c (id INT) START TRANSACTION', 'INSERT INTO c VALUES (1)', 'COMMIT');
  await run(next(10), 'BEGIN', 'CREATE TABLE e (id INT) START TRANSACTION', 'INSERT INTO e VALUES (1)', 'COMMIT');
  await run('SET GTID_NEXT = AUTOMATIC');
  assert.equal(await executed(), `${SOURCE}:1-3:5-6:10`);
  assert.deepEqual((await server.sql.query("SHOW TABLES LIKE '_'")).rows.flat(), ['c', 't', 'u']);
});

test("invalid values and uses of GTID_NEXT fail with MySQL's errors", async () => {
  assert.equal(await refusal(next('x')), 1774);
  assert.equal(await refusal(next(0)), 1774);
  assert.equal(await refusal("SET GTID_NEXT = 'ANONYMOUS'"), 1782);
  await run(next(20), 'INSERT INTO t VALUES (20)');
  assert.equal(await refusal('INSERT INTO t VALUES (21)'), 1837);
  await run('SELECT * FROM t', next(21));
  assert.equal(await refusal(next(22)), 1790);
  await run('SET GTID_NEXT = AUTOMATIC', 'BEGIN');
  assert.equal(await refusal(next(22)), 1766);
  await run('ROLLBACK');
});

test('GTID_NEXT accepts a tag, and AUTOMATIC keeps a separate sequence for each tag', async () => {
  await run('TRUNCATE t', next('Fix:7'), 'INSERT INTO t VALUES (1)', next('fix:7'), 'INSERT INTO t VALUES (2)');
  await run("SET GTID_NEXT = 'automatic:Own'", 'INSERT INTO t VALUES (3)', 'CREATE TABLE tagged (id INT)');
  await run('SET GTID_NEXT = AUTOMATIC', `SET GLOBAL gtid_purged = '+${SOURCE}:fix:1-2'`);
  const { rows } = await server.sql.query('SELECT @@GLOBAL.gtid_executed, SUM(id) FROM t');
  assert.match(rows.join(), /:own:1-2,.*4$/s);
  assert.match(await executed(), /:20:fix:1-2:7$/);
  for (const sql of [next('1a:1'), next('a:b:1'), next(':1'), "SET GTID_NEXT = 'AUTOMATIC:'"])
    assert.equal(await refusal(sql), 1774);
});
