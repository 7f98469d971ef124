/** Tests COUNT over a whole table: when it needs no scan, and that it is correct in either case. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Connection } from 'mysql2/promise';
import { openMemoryStore } from '../support/memory-store.ts';
import { rowsOf, type SqlServer, startSqlServer } from './sql-server.ts';

let store: Awaited<ReturnType<typeof openMemoryStore>>;
let server: SqlServer;
let root: Connection;
let client: Connection;

before(async () => {
  store = await openMemoryStore();
  server = await startSqlServer(undefined, { storage: store.storage });
  root = await server.connect({ multipleStatements: true });
  await root.query("CREATE DATABASE d; USE d; SET GLOBAL log_output = 'TABLE', slow_query_log = ON");
  client = await server.connect({ database: 'd' });
  await client.query('SET long_query_time = 0');
});

after(async () => {
  await server.close();
  await store.close();
});

async function makeTable(name: string): Promise<void> {
  await root.query(`CREATE TABLE ${name} (id INT PRIMARY KEY, k INT, KEY (k))`);
  await root.query(`INSERT INTO ${name} VALUES (1, 1), (2, NULL), (3, 1)`);
}

/** Returns the result and the number of rows examined. */
async function counted(query: string, parameters: (number | null)[] = []): Promise<readonly unknown[]> {
  await root.query('TRUNCATE TABLE mysql.slow_log');
  const [rows] = await client.execute({ sql: `SELECT ${query}`, rowsAsArray: true }, parameters);
  await client.ping();
  const [logged] = await rowsOf(root, 'SELECT MAX(rows_examined) AS n FROM mysql.slow_log');
  return [rows.toString(), logged?.['n']];
}

test('COUNT(*) of a new table reads no rows, and stays correct after every kind of write', async () => {
  await makeTable('t');
  assert.deepEqual(await counted('COUNT(*), COUNT(1), COUNT(id) + 1 FROM t'), ['3,3,4', 0]);
  await root.query(
    'REPLACE INTO t VALUES (3, 3), (4, 4); UPDATE t SET id = 9 WHERE id = 1; DELETE FROM t WHERE id = 2',
  );
  await assert.rejects(root.query('INSERT INTO t VALUES (5, 5), (4, 4)'), { errno: 1062 });
  await root.query('BEGIN; INSERT INTO t VALUES (6, 6); ROLLBACK; INSERT IGNORE INTO t VALUES (7, 7), (4, 4)');
  assert.deepEqual(await counted('COUNT(*) FROM t'), ['4', 0]);
  await root.query('TRUNCATE t; INSERT INTO t VALUES (1, 1)');
  assert.deepEqual(await counted('COUNT(*) FROM t'), ['1', 0]);
});

test('COUNT(*) of a rebuilt table scans it only the first time', async () => {
  await makeTable('u');
  await root.query('ALTER TABLE u MODIFY k VARCHAR(5)');
  assert.deepEqual(await counted('COUNT(*) FROM u'), ['3', 3]);
  await root.query('DELETE FROM u WHERE id = 1');
  assert.deepEqual(await counted('COUNT(*) FROM u'), ['2', 0]);
});

test('COUNT scans rows with a nullable argument, DISTINCT, WHERE, FOR UPDATE or an index hint', async () => {
  await makeTable('v');
  assert.deepEqual(await counted('COUNT(*), COUNT(k) FROM v'), ['3,2', 3]);
  assert.deepEqual(await counted('COUNT(DISTINCT 1) FROM v'), ['1', 3]);
  assert.deepEqual(await counted('COUNT(?) FROM v', [null]), ['0', 3]);
  assert.deepEqual(await counted('COUNT(*) FROM v WHERE id > 1'), ['2', 2]);
  assert.deepEqual(await counted('COUNT(*) FROM v FOR UPDATE'), ['3', 3]);
  assert.deepEqual(await counted('COUNT(*) FROM v FORCE INDEX (k)'), ['3', 3]);
});

test('COUNT(*) in a transaction reflects its snapshot and its own writes', async () => {
  await makeTable('w');
  await client.query('START TRANSACTION WITH CONSISTENT SNAPSHOT');
  await root.query('INSERT INTO w VALUES (4, 4), (5, 5)');
  assert.deepEqual(await counted('COUNT(*) FROM w'), ['3', 0]);
  await client.query('DELETE FROM w WHERE id = 1');
  assert.deepEqual(await counted('COUNT(*) FROM w'), ['2', 2]);
  await client.query('COMMIT');
  assert.deepEqual(await counted('COUNT(*) FROM w'), ['4', 0]);
});
