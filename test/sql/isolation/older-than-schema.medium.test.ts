/**
 * Tests snapshots older than the current schema in cases that have no MySQL equivalent: either MySQL would make the DDL
 * wait for the reader, or Shoal does without an index that MySQL would require.
 */

import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { after, before, beforeEach, test } from 'node:test';
import type { Connection } from 'mysql2/promise';
import { rowsOf, type SqlServer } from '../session/sql-server.ts';
import { startStoreServer } from '../support/store-server.ts';

let server: SqlServer;
let reader: Connection;
let writer: Connection;
let other: string;

before(async () => {
  server = await startStoreServer();
  [reader, writer] = [await server.connect(), await server.connect()];
  await writer.query('CREATE DATABASE older');
  for (const connection of [reader, writer]) await connection.query('USE older');
});

after(async () => {
  assert.deepEqual(server.internalErrors, []);
  await server.close();
});

beforeEach(async () => {
  await reader.query('ROLLBACK');
  await writer.query('DROP TABLE IF EXISTS t, u, t2');
  await writer.query('CREATE TABLE t (id INT PRIMARY KEY, v INT, w INT)');
  await writer.query('INSERT INTO t VALUES (1, 10, 100), (2, 20, 200), (3, 30, 300)');
  await writer.query('CREATE TABLE u (a INT)');
  await writer.query('INSERT INTO u VALUES (10), (30)');
  other = 'SELECT 1 FROM u LIMIT 1';
});

const changed = { errno: 1412, sqlMessage: 'Table definition has changed, please retry transaction' };
const all = [
  { id: 1, v: 10, w: 100 },
  { id: 2, v: 20, w: 200 },
  { id: 3, v: 30, w: 300 },
];

test('no plan uses an index that was created after the snapshot', async () => {
  await reader.query('BEGIN');
  await reader.query(other);
  await writer.query('ALTER TABLE t ADD INDEX by_v (v), ADD UNIQUE by_w (w)');
  for (const [sql, ids] of [
    ['SELECT id FROM t WHERE v = 20', [2]],
    ['SELECT id FROM t WHERE w = 300', [3]],
    ['SELECT id FROM t ORDER BY v DESC LIMIT 1', [3]],
    ['SELECT id FROM t USE INDEX (by_v) WHERE v > 15', [2, 3]],
    ['SELECT t.id FROM u JOIN t ON t.v = u.a ORDER BY t.id', [1, 3]],
    ['SELECT (SELECT id FROM t WHERE w = 100) AS id', [1]],
    ['SELECT id FROM t WHERE v IN (SELECT a FROM u) ORDER BY id', [1, 3]],
  ] as const) {
    for (let i = 0; i < 3; i++) {
      assert.deepEqual(
        (await rowsOf(reader, sql)).map((row) => row['id']),
        ids,
        sql,
      );
      const [rows] = await reader.execute(sql);
      assert.deepEqual(
        (rows as { id: number }[]).map(({ id }) => id),
        ids,
        `prepared: ${sql}`,
      );
    }
  }
  const plan = JSON.stringify(await rowsOf(reader, 'EXPLAIN FORMAT=BRIEF SELECT id FROM t WHERE v = 20'));
  assert.doesNotMatch(plan, /by_v/);
  await reader.query('COMMIT');
  assert.match(JSON.stringify(await rowsOf(reader, 'EXPLAIN FORMAT=BRIEF SELECT id FROM t WHERE v = 20')), /by_v/);
});

test('a snapshot older than the schema shares no cached plans with newer transactions', async () => {
  const sql = 'SELECT id FROM t WHERE v = ?';
  const ids = async (connection: Connection): Promise<unknown> => (await connection.execute(sql, [20]))[0];
  await reader.query('BEGIN');
  await reader.query(other);
  for (let i = 0; i < 3; i++) assert.deepEqual(await ids(reader), [{ id: 2 }]);
  await writer.query('ALTER TABLE t ADD INDEX by_v (v)');
  await writer.query('UPDATE t SET v = 20 WHERE id = 1');
  for (let i = 0; i < 3; i++) {
    assert.deepEqual(await ids(writer), [{ id: 1 }, { id: 2 }]);
    assert.deepEqual(await ids(reader), [{ id: 2 }]);
  }
  await reader.query('COMMIT');
  assert.deepEqual(await ids(reader), [{ id: 1 }, { id: 2 }]);
});

test('locking reads and writes use the newest schema, even under an older snapshot', async () => {
  await reader.query('BEGIN');
  await reader.query(other);
  await writer.query('ALTER TABLE t ADD INDEX by_v (v), ADD COLUMN x INT DEFAULT 5');
  assert.deepEqual(await rowsOf(reader, 'SELECT id, x FROM t FORCE INDEX (by_v) WHERE v = 20 FOR UPDATE'), [
    { id: 2, x: 5 },
  ]);
  await reader.query('UPDATE t FORCE INDEX (by_v) SET x = 6 WHERE v = 20');
  await assert.rejects(reader.query('SELECT * FROM t'), changed);
  await reader.query('COMMIT');
  assert.deepEqual(await rowsOf(reader, 'SELECT x FROM t ORDER BY id'), [{ x: 5 }, { x: 6 }, { x: 5 }]);
});

for (const change of [
  'ALTER TABLE t ADD COLUMN x INT DEFAULT 5',
  'ALTER TABLE t DROP COLUMN v',
  'ALTER TABLE t MODIFY v VARCHAR(20)',
  'ALTER TABLE t DROP PRIMARY KEY',
  'TRUNCATE TABLE t',
  'DROP TABLE t',
  'RENAME TABLE t TO t2',
]) {
  test(`a transaction that has read a table still reads the same rows after ${change}`, async () => {
    await reader.query('BEGIN');
    assert.deepEqual(await rowsOf(reader, 'SELECT * FROM t'), all);
    await writer.query(change);
    if (change === 'DROP TABLE t') await writer.query('CREATE TABLE t (z INT)');
    assert.deepEqual(await rowsOf(reader, 'SELECT * FROM t'), all);
    assert.deepEqual(await rowsOf(reader, 'SELECT v FROM t WHERE id = 2'), [{ v: 20 }]);
    await reader.query('COMMIT');
  });
}

test('a transaction that writes a table after its columns changed reads it with the new columns', async () => {
  await reader.query('BEGIN');
  await rowsOf(reader, 'SELECT * FROM t');
  await writer.query('ALTER TABLE t DROP COLUMN v, ADD COLUMN x INT DEFAULT 5');
  await writer.query('UPDATE t SET w = 0');
  await reader.query('INSERT INTO t VALUES (4, 400, 6)');
  assert.deepEqual(await rowsOf(reader, 'SELECT * FROM t WHERE id > 2'), [
    { id: 3, w: 300, x: 5 },
    { id: 4, w: 400, x: 6 },
  ]);
});

for (const change of [
  'ALTER TABLE t MODIFY v VARCHAR(20)',
  'TRUNCATE TABLE t',
  'RENAME TABLE t TO x, t2 TO t, x TO t2',
]) {
  for (const read of ['SELECT * FROM t', 'SELECT rows_of_t()']) {
    test(`if ${change} runs between a read and a write of a transaction, ${read} rolls it back with 1213`, async () => {
      await writer.query('CREATE TABLE t2 LIKE t');
      await writer.query(
        'CREATE FUNCTION IF NOT EXISTS rows_of_t() RETURNS INT READS SQL DATA BEGIN DECLARE n INT; SELECT COUNT(*) INTO n FROM t; RETURN n; END',
      );
      await reader.query('BEGIN');
      await rowsOf(reader, 'SELECT * FROM t');
      await writer.query(change);
      await reader.query('INSERT INTO t VALUES (4, 40, 400)');
      await assert.rejects(reader.query(read), { errno: 1213 });
      await reader.query('COMMIT');
      assert.deepEqual(await rowsOf(reader, 'SELECT * FROM t WHERE id = 4'), []);
    });
  }
}

test('after a concurrent ADD INDEX, a transaction sees both its snapshot and its own writes', async () => {
  await reader.query('BEGIN');
  await rowsOf(reader, 'SELECT * FROM t');
  await writer.query('ALTER TABLE t ADD INDEX by_v (v)');
  await reader.query('INSERT INTO t VALUES (4, 20, 400)');
  assert.deepEqual(await rowsOf(reader, 'SELECT id FROM t WHERE v = 20 ORDER BY id'), [{ id: 2 }, { id: 4 }]);
  await reader.query('COMMIT');
});

test('a table that was bulk loaded after a snapshot is empty in that snapshot', async () => {
  await writer.query('CREATE TABLE t2 (id INT PRIMARY KEY, v VARCHAR(1000))');
  await writer.query('SET GLOBAL local_infile = 1');
  await reader.query('START TRANSACTION WITH CONSISTENT SNAPSHOT');
  const file = Array.from({ length: 1200 }, (_, i) => `${i}\t${'x'.repeat(1000)}\n`).join('');
  await writer.query({
    sql: "LOAD DATA LOCAL INFILE 'x' INTO TABLE t2",
    infileStreamFactory: () => Readable.from([Buffer.from(file)]),
  });
  assert.deepEqual(await rowsOf(reader, 'SELECT id FROM t2'), []);
  await assert.rejects(reader.query("INSERT INTO t2 VALUES (7, '')"), { errno: 1062 });
  await reader.query('COMMIT');
  assert.deepEqual(await rowsOf(reader, 'SELECT COUNT(*) AS n FROM t2'), [{ n: 1200 }]);
});
