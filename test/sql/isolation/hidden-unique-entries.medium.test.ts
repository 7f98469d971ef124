/**
 * A transaction writes a unique value that, in its snapshot, still belongs to another row. Every access path must then
 * return the rows that a table scan returns.
 */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Connection } from 'mysql2/promise';
import { rowsOf, type SqlServer } from '../session/sql-server.ts';
import { startStoreServer } from '../support/store-server.ts';

let server: SqlServer;
let reader: Connection;
let other: Connection;

before(async () => {
  server = await startStoreServer();
  [reader, other] = [await server.connect(), await server.connect()];
  await other.query('CREATE DATABASE hidden');
  for (const connection of [reader, other]) await connection.query('USE hidden');
  await other.query('CREATE TABLE probe (n INT PRIMARY KEY)');
  await other.query('INSERT INTO probe VALUES (1), (2), (3)');
});

after(async () => {
  assert.deepEqual(server.internalErrors, []);
  await server.close();
});

const LAYOUTS: Readonly<Record<string, string>> = {
  'an integer key': '(id INT PRIMARY KEY, k INT NOT NULL, pad TEXT, UNIQUE KEY k (k))',
  'a hidden row id': '(id INT, k INT, pad TEXT, UNIQUE KEY k (k DESC))',
  'string keys':
    '(id VARCHAR(9) PRIMARY KEY, k VARCHAR(9) COLLATE utf8mb4_general_ci NOT NULL, pad TEXT, UNIQUE KEY k (k))',
  'a local index':
    '(id INT, k INT NOT NULL, pad TEXT, KEY (id), UNIQUE KEY k (k), UNIQUE (id, k)) PARTITION BY HASH (k) PARTITIONS 2',
  'a global index':
    '(id INT PRIMARY KEY, k INT NOT NULL, pad TEXT, UNIQUE KEY k (k) GLOBAL) PARTITION BY HASH (id) PARTITIONS 3',
};

/** `{u}` stands for the table, or for a copy of what a scan of it returns. */
const QUERIES = [
  'SELECT COUNT(*), SUM(k), MIN(k), COUNT(DISTINCT k) FROM {u}',
  'SELECT id FROM {u} ORDER BY k, id',
  'SELECT id FROM {u} ORDER BY k DESC, id DESC',
  'SELECT k FROM {u} ORDER BY k LIMIT 2',
  'SELECT k FROM {u} ORDER BY k DESC LIMIT 1, 3',
  "SELECT id, pad FROM {u} WHERE k = '1' ORDER BY id",
  "SELECT id FROM {u} WHERE k = '1' AND id > '1' ORDER BY id",
  "SELECT id, pad FROM {u} WHERE k IN ('1', '2') ORDER BY id",
  "SELECT COUNT(*) FROM {u} WHERE k <= '1'",
  "SELECT COUNT(*) FROM {u} WHERE k > '1' AND k < '9'",
  "SELECT id FROM {u} WHERE k = '1' OR id = '3' ORDER BY id",
  'SELECT DISTINCT k FROM {u} ORDER BY k',
  'SELECT k, COUNT(*) FROM {u} GROUP BY k ORDER BY k',
  'SELECT n, id, pad FROM probe STRAIGHT_JOIN {u} ON k = n ORDER BY n, id',
  'SELECT n FROM probe LEFT JOIN {u} ON k = n ORDER BY n',
  'SELECT n FROM probe WHERE n IN (SELECT k FROM {u}) ORDER BY n',
  'SELECT n, (SELECT COUNT(*) FROM {u} WHERE k = n) FROM probe ORDER BY n',
];

/** The statements of another session, those of the transaction, and the ids that it then sees with the value 1. */
const HISTORIES: readonly (readonly [readonly string[], readonly string[], string])[] = [
  [['DELETE FROM u WHERE id = 1'], ["INSERT INTO u VALUES (5, 1, 'new')"], '1,5'],
  [['DELETE FROM u WHERE id = 1'], ["INSERT INTO u VALUES (5, 1, 'new')", 'DELETE FROM u WHERE id = 5'], '1'],
  [['UPDATE u SET k = 7 WHERE id = 1'], ['UPDATE u SET k = 1 WHERE id = 3'], '1,3'],
  [
    ['UPDATE u SET k = 7 WHERE id = 1'],
    ['UPDATE u SET k = 1 WHERE id = 3', 'check', "UPDATE u SET pad = 'x' WHERE k = 7"],
    '3',
  ],
  [
    ['DELETE FROM u WHERE id = 1', "INSERT INTO u VALUES (5, 1, 'new')"],
    ["UPDATE u SET pad = 'x' WHERE id = 5"],
    '1,5',
  ],
  [['DELETE FROM u WHERE id = 1', "INSERT INTO u VALUES (5, 1, 'new')"], ['UPDATE u SET k = 8 WHERE id = 5'], '1'],
  [
    ['DELETE FROM u WHERE id = 1'],
    ['SAVEPOINT s', "INSERT INTO u VALUES (5, 1, 'new')", 'check', 'ROLLBACK TO s'],
    '1',
  ],
];

async function checkAllPaths(): Promise<void> {
  for (const query of QUERIES) {
    const expected = await rowsOf(reader, query.replace('{u}', '(SELECT * FROM u USE INDEX () LIMIT 99999) u'));
    for (const table of ['u', 'u FORCE INDEX (k)']) {
      const sql = query.replace('{u}', table);
      const values = (rows: unknown): unknown[] => (rows as object[]).map((row) => Object.values(row));
      assert.deepEqual(values((await reader.execute(sql))[0]), values(expected), `prepared: ${sql}`);
      assert.deepEqual(values(await rowsOf(reader, sql)), values(expected), sql);
    }
  }
}

async function beginOn(layout: string): Promise<void> {
  await reader.query('ROLLBACK');
  await other.query('DROP TABLE IF EXISTS u');
  await other.query(`CREATE TABLE u ${layout}`);
  await other.query("INSERT INTO u VALUES (1, 1, 'a'), (2, 2, 'b'), (3, 3, 'c')");
  await reader.query('BEGIN');
  // This opens the view, and caches plans that rely on the index being unique.
  await checkAllPaths();
}

async function idsWithValueOne(): Promise<string> {
  return (await rowsOf(reader, "SELECT id FROM u WHERE k = '1' ORDER BY id")).map((row) => row['id']).join();
}

for (const [i, [name, layout]] of Object.entries(LAYOUTS).entries()) {
  test(`a unique index of a table with ${name} returns the snapshot's row and the written one`, async () => {
    await reader.query(`SET shoal_coprocessor = ${i % 2 === 0 ? 'ON' : 'OFF'}`);
    for (const [foreign, own, ids] of HISTORIES) {
      await beginOn(layout);
      for (const sql of foreign) await other.query(sql);
      for (const sql of own) await (sql === 'check' ? checkAllPaths() : reader.query(sql));
      assert.equal(await idsWithValueOne(), ids, own.join());
      await checkAllPaths();
      await reader.query('COMMIT');
      await other.query('ADMIN CHECK TABLE u');
    }
  });
}

test('the hidden entries of a large transaction are found, and a lookup still reads only its entries', async () => {
  await beginOn(LAYOUTS['an integer key']!);
  await other.query('DELETE FROM u');
  await reader.query(`INSERT INTO u VALUES ${Array.from({ length: 5000 }, (_, k) => `(${k + 10}, ${k}, '')`)}`);
  await reader.query('DELETE FROM u WHERE k = 2');
  await checkAllPaths();
  const reads = async (): Promise<number> =>
    (await rowsOf(reader, "SHOW STATUS LIKE 'Handler_read%next'")).reduce((sum, row) => sum + Number(row['Value']), 0);
  const start = await reads();
  assert.equal(await idsWithValueOne(), '1,11');
  assert.ok((await reads()) - start < 100);
});

test('a stored function finds both rows', async () => {
  await other.query('CREATE FUNCTION ones() RETURNS INT READS SQL DATA RETURN (SELECT COUNT(*) FROM u WHERE k = 1)');
  await beginOn(LAYOUTS['an integer key']!);
  assert.deepEqual(await rowsOf(reader, 'SELECT ones() AS n'), [{ n: 1 }]);
  await other.query('DELETE FROM u');
  await reader.query("INSERT INTO u VALUES (5, 1, 'new')");
  assert.deepEqual(await rowsOf(reader, 'SELECT ones() AS n'), [{ n: 2 }]);
});
