/** Reads of the past: AS OF TIMESTAMP in queries and transactions, tidb_snapshot, tidb_read_staleness. */

import assert from 'node:assert/strict';
import { after, before, beforeEach, test } from 'node:test';
import type { Connection } from 'mysql2/promise';
import { rowsOf, type SqlServer } from '../session/sql-server.ts';
import { startStoreServer } from '../support/store-server.ts';
import { openClockedServer } from './clocked-server.ts';

let server: SqlServer;
let connection: Connection;
let other: Connection;
/** Between the first row and the second. */
let early: string;
let number = 0;
let table: string;

before(async () => {
  server = await startStoreServer();
  connection = await server.connect({ dateStrings: true });
  other = await server.connect();
  await connection.query('CREATE DATABASE past');
  for (const one of [connection, other]) await one.query('USE past');
});

after(async () => {
  assert.deepEqual(server.internalErrors, []);
  await server.close();
});

/** A time later than everything committed so far, and earlier than everything after it. */
async function now(): Promise<string> {
  const at = async () => (await rowsOf(connection, 'SELECT NOW(3) AS at'))[0]?.['at'] as string;
  const start = await at();
  for (let time = start; ; time = await at()) if (time > start) return time;
}

async function untilAfter(time: string): Promise<void> {
  while ((await now()) <= time);
}

beforeEach(async () => {
  table = `t${++number}`;
  await connection.query(`CREATE TABLE ${table} (id INT PRIMARY KEY, v INT)`);
  await connection.query(`INSERT INTO ${table} VALUES (1, 10)`);
  early = await now();
  await untilAfter(early);
  await connection.query(`UPDATE ${table} SET v = 11 WHERE id = 1`);
  await connection.query(`INSERT INTO ${table} VALUES (2, 20)`);
});

const values = async (sql: string): Promise<unknown[]> => (await rowsOf(connection, sql)).map((row) => row['v']);

async function fails(sql: string, errno: number, message: string | RegExp): Promise<void> {
  await assert.rejects(connection.query(sql), (error: { errno?: number; sqlMessage?: string }) => {
    assert.equal(error.errno, errno, error.sqlMessage);
    if (typeof message === 'string') assert.equal(error.sqlMessage, message);
    else assert.match(error.sqlMessage ?? '', message);
    return true;
  });
}

test('AS OF TIMESTAMP applies to point reads, scans, joins, subqueries and prepared statements', async () => {
  const asOf = `AS OF TIMESTAMP '${early}'`;
  assert.deepEqual(await values(`SELECT v FROM ${table} ${asOf}`), [10]);
  assert.deepEqual(await values(`SELECT v FROM ${table} ${asOf} WHERE id = 1`), [10]);
  assert.deepEqual(await values(`SELECT v FROM ${table} ${asOf} WHERE id = 2`), []);
  assert.deepEqual(await values(`SELECT b.v FROM ${table} ${asOf} AS a JOIN ${table} ${asOf} AS b USING (id)`), [10]);
  assert.deepEqual(await values(`SELECT (SELECT MAX(v) FROM ${table} ${asOf}) AS v`), [10]);
  const [rows] = await connection.execute(`SELECT v FROM ${table} ${asOf} WHERE id = ?`, [1]);
  assert.deepEqual(rows, [{ v: 10 }]);
  assert.deepEqual(await values(`SELECT v FROM ${table} ORDER BY id`), [11, 20], 'the next query reads the present');
  assert.deepEqual(
    await values(`SELECT v FROM ${table} AS OF TIMESTAMP NOW(6) - INTERVAL 0 SECOND WHERE id = 1`),
    [11],
  );
  assert.deepEqual(
    await values(`SELECT v FROM ${table} AS OF TIMESTAMP TIDB_BOUNDED_STALENESS('${early}', '${early}')`),
    [10],
  );
});

test('a historical read uses the schema of its timestamp', async () => {
  await connection.query(`ALTER TABLE ${table} ADD COLUMN w INT DEFAULT 7, ADD INDEX (v)`);
  assert.deepEqual(await rowsOf(connection, `SELECT * FROM ${table} AS OF TIMESTAMP '${early}' WHERE v = 10`), [
    { id: 1, v: 10 },
  ]);
  await fails(`SELECT w FROM ${table} AS OF TIMESTAMP '${early}'`, 1054, /Unknown column 'w'/);
  await connection.query(`DROP TABLE ${table}`);
  assert.deepEqual(await values(`SELECT v FROM ${table} AS OF TIMESTAMP '${early}'`), [10]);
});

test('a transaction with AS OF TIMESTAMP reads only at that timestamp, and cannot write', async () => {
  await connection.query(`START TRANSACTION READ ONLY AS OF TIMESTAMP '${early}'`);
  assert.deepEqual(await values(`SELECT v FROM ${table}`), [10]);
  assert.deepEqual(await values(`SELECT v FROM ${table} WHERE id = 1`), [10]);
  await other.query(`UPDATE ${table} SET v = 12 WHERE id = 1`);
  assert.deepEqual(await values(`SELECT v FROM ${table} WHERE id = 1`), [10]);
  await fails(`UPDATE ${table} SET v = 1`, 1792, /READ ONLY transaction/);
  await fails(
    `SELECT v FROM ${table} AS OF TIMESTAMP '${early}'`,
    8135,
    "invalid as of timestamp: as of timestamp can't be set in transaction.",
  );
  await connection.query('COMMIT');
  assert.deepEqual(await values(`SELECT v FROM ${table} WHERE id = 1`), [12]);
});

test('SET TRANSACTION … AS OF TIMESTAMP applies only to the next transaction or query', async () => {
  await connection.query(`SET TRANSACTION READ ONLY AS OF TIMESTAMP '${early}'`);
  assert.deepEqual(await values(`SELECT v FROM ${table}`), [10]);
  assert.deepEqual(await values(`SELECT v FROM ${table} ORDER BY id`), [11, 20]);
  await connection.query(`SET TRANSACTION READ ONLY AS OF TIMESTAMP '${early}'`);
  await connection.query('BEGIN');
  assert.deepEqual(await values(`SELECT v FROM ${table}`), [10]);
  assert.deepEqual(await values(`SELECT v FROM ${table}`), [10]);
  await connection.query('COMMIT');
  assert.deepEqual(await values(`SELECT v FROM ${table} ORDER BY id`), [11, 20]);
});

test('tidb_snapshot makes the session read at a past time until it is cleared', async () => {
  await connection.query(`SET tidb_snapshot = '${early}'`);
  assert.deepEqual(await values(`SELECT v FROM ${table}`), [10]);
  await fails(
    `INSERT INTO ${table} VALUES (3, 30)`,
    1105,
    "can not execute write statement when 'tidb_snapshot' is set",
  );
  assert.deepEqual(await rowsOf(connection, 'SELECT @@tidb_snapshot AS at'), [{ at: early }]);
  await connection.query("SET tidb_snapshot = ''");
  assert.deepEqual(await values(`SELECT v FROM ${table} ORDER BY id`), [11, 20]);
  await fails("SET tidb_snapshot = '2999-01-01 00:00:00'", 9006, 'cannot set read timestamp to a future time.');
  assert.deepEqual(await values(`SELECT v FROM ${table} ORDER BY id`), [11, 20]);
});

test('tidb_read_staleness makes reads outside transactions stale, and does not affect writes', async () => {
  await connection.query('SET tidb_read_staleness = -3600');
  await fails(`SELECT v FROM ${table}`, 1049, /Unknown database/);
  await connection.query(`UPDATE past.${table} SET v = v + 1 WHERE id = 1`).then(
    () => undefined,
    (error: unknown) => assert.fail(String(error)),
  );
  await connection.query('BEGIN');
  assert.deepEqual(await values(`SELECT v FROM ${table} WHERE id = 1`), [12]);
  await connection.query('COMMIT');
  await connection.query('SET tidb_read_staleness = 0');
  assert.deepEqual(await values(`SELECT v FROM ${table} WHERE id = 1`), [12]);
});

test('AS OF TIMESTAMP refuses invalid and future times, locking reads and open transactions', async () => {
  await fails(
    `SELECT v FROM ${table} AS OF TIMESTAMP NOW() + INTERVAL 1 HOUR`,
    9006,
    'cannot set read timestamp to a future time.',
  );
  await fails(
    `START TRANSACTION READ ONLY AS OF TIMESTAMP '2999-01-01'`,
    9006,
    'cannot set read timestamp to a future time.',
  );
  await fails(
    `SELECT v FROM ${table} AS OF TIMESTAMP NULL`,
    8135,
    'invalid as of timestamp: as of timestamp cannot be NULL',
  );
  await fails(
    `SELECT 1 FROM ${table} AS OF TIMESTAMP '${early}' AS a, ${table} AS OF TIMESTAMP '2020-01-01' AS b`,
    8135,
    'invalid as of timestamp: can not set different time in the as of',
  );
  await fails(`UPDATE ${table} SET v = (SELECT 1 FROM t1 AS OF TIMESTAMP '${early}' AS a)`, 8135, /standalone query/);
  await fails(`SELECT v FROM ${table} AS OF TIMESTAMP '${early}' FOR UPDATE`, 1792, /READ ONLY transaction/);
  await connection.query('BEGIN');
  await fails(
    `SELECT v FROM ${table} AS OF TIMESTAMP '${early}'`,
    8135,
    "invalid as of timestamp: as of timestamp can't be set in transaction.",
  );
  await connection.query('ROLLBACK');
});

for (const start of ['BEGIN', 'START TRANSACTION WITH CONSISTENT SNAPSHOT', 'SET autocommit = 0', "XA START 'x'"]) {
  test(`tidb_snapshot applies to every statement after ${start}`, async () => {
    const session = await server.connect({ database: 'past' });
    await session.query(`SET tidb_snapshot = '${early}'`);
    await session.query(start);
    for (const where of ['', 'WHERE id = 1'])
      assert.deepEqual(await rowsOf(session, `SELECT v FROM ${table} ${where}`), [{ v: 10 }]);
    await assert.rejects(session.query(`DELETE FROM ${table}`), { errno: 1105 });
    await assert.rejects(session.query(`SELECT v FROM ${table} FOR UPDATE`), { errno: 1792 });
    await session.end();
  });
}

test('under tidb_snapshot, CHECKSUM TABLE reads old data, and IMPORT, CREATE USER and OPTIMIZE fail', async () => {
  const checksums = async () => [
    await rowsOf(connection, `CHECKSUM TABLE ${table}`),
    await rowsOf(connection, `ADMIN CHECKSUM TABLE ${table}`),
  ];
  const [expected, time] = [await checksums(), await now()];
  await untilAfter(time);
  await connection.query(`TRUNCATE ${table}`);
  await connection.query(`SET tidb_snapshot = '${time}'`);
  assert.deepEqual(await checksums(), expected);
  for (const write of [`IMPORT INTO ${table} FROM STREAM`, 'CREATE USER late', `OPTIMIZE TABLE ${table}`])
    await fails(write, 1105, /tidb_snapshot/);
  await connection.query("SET tidb_snapshot = ''");
});

test('AS OF works with comments between its keywords, in stored functions, and after COMMIT AND CHAIN', async () => {
  assert.deepEqual(await values(`SELECT v FROM ${table} AS /* a */ OF -- b\n TIMESTAMP '${early}'`), [10]);
  await connection.query(`START TRANSACTION READ ONLY AS OF TIMESTAMP '${early}'`);
  await connection.query('COMMIT AND CHAIN');
  assert.deepEqual(await values(`SELECT v FROM ${table}`), [10]);
  await connection.query('COMMIT');
  await fails(`SET SESSION TRANSACTION READ ONLY AS OF TIMESTAMP '${early}'`, 8135, /next transaction/);

  await connection.query(`CREATE FUNCTION total() RETURNS INT READS SQL DATA RETURN (SELECT SUM(v) FROM ${table})`);
  const time = await now();
  await untilAfter(time);
  await connection.query(`TRUNCATE ${table}`);
  assert.deepEqual(await values(`SELECT total() AS v FROM ${table} AS OF TIMESTAMP '${time}'`), [31, 31]);
});

test('tidb_read_staleness does not apply to the queries of a trigger', async () => {
  await connection.query('CREATE TABLE counted (v INT)');
  await connection.query(
    `CREATE TRIGGER counts BEFORE INSERT ON counted FOR EACH ROW SET NEW.v = (SELECT COUNT(*) FROM ${table})`,
  );
  await connection.query('SET tidb_read_staleness = -3600');
  await connection.query('INSERT INTO counted VALUES (0)');
  await connection.query('SET tidb_read_staleness = 0');
  assert.deepEqual(await values('SELECT v FROM counted'), [2]);
});

test('a historical read at an ambiguous local time uses the later instant, unless an offset is given', async (t) => {
  const { run, pass, check } = await openClockedServer(t);
  await pass(Date.UTC(2026, 9, 25, 0, 10) - Date.UTC(2026, 0, 1));
  await run("SET GLOBAL tidb_gc_life_time = '24h'; SET time_zone = 'Europe/Berlin'");
  await run('CREATE DATABASE autumn; CREATE TABLE autumn.t (v INT); INSERT INTO autumn.t VALUES (1)');
  await pass(3_600_000);
  await run('UPDATE autumn.t SET v = 2');
  await pass(600_000);
  await check('SELECT v FROM autumn.t AS OF TIMESTAMP NOW() - INTERVAL 5 MINUTE', '2');
  await check('SELECT @@warning_count', '1');
  await check("SELECT v FROM autumn.t AS OF TIMESTAMP '2026-10-25 02:15:00+02:00'", '1');
  await check("SELECT v FROM autumn.t AS OF TIMESTAMP '2026-10-25 02:45:00'", '1');
});
