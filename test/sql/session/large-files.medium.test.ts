/** Tests LOAD DATA with files large enough to fill an empty table through a shadow table. */

import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { after, before, test } from 'node:test';
import type { Connection, ResultSetHeader } from 'mysql2/promise';
import { type SqlServer, startSqlServer } from './sql-server.ts';

const ROWS = 2600;
const PADDING = 'x'.repeat(450);

let server: SqlServer;
let connection: Connection;

before(async () => {
  server = await startSqlServer();
  connection = await server.connect({ rowsAsArray: true, multipleStatements: true });
  await connection.query('CREATE DATABASE db; USE db; SET GLOBAL local_infile = 1');
});

after(() => server.close());

/** The lines of a file of more than 1 MB, in pieces. */
function* lines(line: (i: number) => string): Generator<Buffer> {
  for (let from = 0; from < ROWS; from += 200) {
    yield Buffer.from(Array.from({ length: 200 }, (_, i) => line(from + i)).join(''));
  }
}

async function load(into: string, file: Iterable<Buffer> | AsyncIterable<Buffer>, from = connection): Promise<string> {
  const [result] = await from.query({
    sql: `LOAD DATA LOCAL INFILE 'x' ${into}`,
    infileStreamFactory: () => Readable.from(file),
  });
  return (result as ResultSetHeader).info;
}

async function row(sql: string, from = connection): Promise<unknown> {
  const [rows] = await from.query(sql);
  return (rows as unknown[])[0];
}

test('a bulk load generates ids, skips duplicates within the file, and leaves the table writable', async () => {
  await connection.query(
    'CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, u INT UNIQUE, k INT, t VARCHAR(450), KEY (k)); ' +
      'INSERT INTO t (u) VALUES (1), (2), (3); DELETE FROM t',
  );
  const info = await load(
    'INTO TABLE t (u, k, t)',
    lines((i) => `${i === 2001 ? 2000 : i === 2400 ? 3 : i}\t${i % 7}\t${PADDING}\n`),
  );
  assert.equal(info, `Records: ${ROWS}  Deleted: 0  Skipped: 2  Warnings: 2`);
  assert.deepEqual(await row('SHOW WARNINGS'), ['Warning', 1062, "Duplicate entry '2000' for key 't.u'"]);
  assert.deepEqual(await row('SELECT COUNT(*), MIN(id), SUM(k = 3) FROM t'), [ROWS - 2, 4, '371']);
  assert.deepEqual(await row('SELECT COUNT(*) FROM t FORCE INDEX (k) WHERE k = 3'), [371]);
  assert.deepEqual(await row('SELECT k FROM t WHERE u = 2599'), [2]);
  const [inserted] = await connection.query('INSERT INTO t (u) VALUES (-1)');
  const { insertId } = inserted as ResultSetHeader;
  assert.ok(insertId > ROWS && insertId < ROWS + 3000, `${insertId}`);
  const second = await load(
    'REPLACE INTO TABLE t (u, t)',
    lines((i) => `${i}\t${PADDING}\n`),
  );
  assert.equal(second, `Records: ${ROWS}  Deleted: ${ROWS - 2}  Skipped: 0  Warnings: 0`);
});

test('a bulk load of unsorted rows with duplicates builds correct secondary indexes', async () => {
  await connection.query(
    'CREATE TABLE o (id INT PRIMARY KEY, k INT, t VARCHAR(450), KEY (k DESC, id), KEY prefix (t(3)), KEY (k, t))',
  );
  const file = (): Generator<Buffer> =>
    lines((i) => `${i % 100 === 99 ? i - 98 : i % 100 === 50 ? -i : i}\t${i % 7}\t${i % 10}${PADDING.slice(1)}\n`);
  const info = await load('INTO TABLE o', file());
  assert.equal(info, `Records: ${ROWS}  Deleted: 0  Skipped: 26  Warnings: 26`);
  const replaced = 'SELECT k FROM o WHERE id = 1';
  assert.deepEqual(await row(replaced), [1]);
  for (const index of ['PRIMARY', 'k', 'prefix', 'k_2']) {
    const forced = `SELECT COUNT(*), SUM(id), SUM(k) FROM o FORCE INDEX (${index}) WHERE k > 2 AND t LIKE '3%'`;
    assert.deepEqual(
      await row(forced),
      await row(forced.replace(/FORCE INDEX .*? WHERE/, 'IGNORE INDEX (k, prefix, k_2) WHERE')),
    );
  }
  assert.deepEqual(await row('SELECT COUNT(*) FROM o FORCE INDEX (k) WHERE k >= 0'), [ROWS - 26]);
  await connection.query('TRUNCATE o');
  assert.equal(await load('REPLACE INTO TABLE o', file()), `Records: ${ROWS}  Deleted: 26  Skipped: 0  Warnings: 0`);
  assert.deepEqual(await row(replaced), [99 % 7]);
  assert.deepEqual(await row('SELECT COUNT(*), COUNT(DISTINCT id) FROM o FORCE INDEX (k) WHERE k >= 0'), [
    ROWS - 26,
    ROWS - 26,
  ]);
});

test('other sessions see an empty table until a bulk load ends, and a failed load leaves it empty', async () => {
  await connection.query('CREATE TABLE s (id INT PRIMARY KEY, t VARCHAR(450))');
  const other = await server.connect({ database: 'db', rowsAsArray: true });
  const seen: unknown[] = [];
  async function* watched(last: string): AsyncGenerator<Buffer> {
    for (const piece of lines((i) => `${i}\t${PADDING}\n`)) {
      yield piece;
      seen.push(await row('SELECT COUNT(*) FROM s', other));
    }
    if (last !== '') yield Buffer.from(last);
  }
  await assert.rejects(load('REPLACE INTO TABLE s', watched('wrong\tx\n')), { errno: 1366 });
  assert.deepEqual(await row('SELECT COUNT(*) FROM s'), [0]);
  await load('INTO TABLE s', watched(''));
  assert.deepEqual(new Set(seen.map(String)), new Set(['0']));
  assert.deepEqual(await row('SELECT COUNT(*) FROM s', other), [ROWS]);
});

test('KILL or a client disconnect rolls back a bulk load and releases the table', async () => {
  await connection.query('CREATE TABLE k (id INT PRIMARY KEY, t VARCHAR(450))');
  for (const end of ['kill', 'leave'] as const) {
    const client = await server.connect({ database: 'db' });
    client.on('error', () => undefined);
    await new Promise<void>((sent) => {
      async function* unfinished(): AsyncGenerator<Buffer> {
        yield* lines((i) => `${i}\t${PADDING}\n`);
        sent();
        await new Promise(() => undefined);
      }
      client
        .query({
          sql: "LOAD DATA LOCAL INFILE 'x' INTO TABLE k",
          infileStreamFactory: () => Readable.from(unfinished()),
        })
        .catch(() => undefined);
    });
    if (end === 'kill') await connection.query(`KILL ${client.threadId}`);
    client.destroy();
    // The table is free again.
    await connection.query('INSERT INTO k (id) VALUES (-1); DELETE FROM k');
    assert.deepEqual(await row('SELECT COUNT(*) FROM k'), [0]);
  }
});

test('a bulk load checks column privileges and READ ONLY like a small load', async () => {
  await connection.query(
    'CREATE TABLE r (id INT PRIMARY KEY, t VARCHAR(450)); CREATE USER app@localhost; GRANT INSERT (id) ON r TO app@localhost',
  );
  const file = (): Generator<Buffer> => lines((i) => `${i}\t${PADDING}\n`);
  const app = await server.connect({ user: 'app', database: 'db' });
  await assert.rejects(load('INTO TABLE r', file(), app), { errno: 1142 });
  await assert.rejects(load('INTO TABLE r (id, t)', file(), app), { errno: 1143 });
  await load('INTO TABLE r (id, @t)', file(), app);
  await connection.query('TRUNCATE r; SET SESSION TRANSACTION READ ONLY');
  await assert.rejects(load('INTO TABLE r', file()), { errno: 1792 });
  await connection.query('SET SESSION TRANSACTION READ WRITE');
  assert.deepEqual(await row('SELECT COUNT(*) FROM r'), [0]);
});

test('LOAD DATA detects and skips a duplicate primary key at the boundary between two insert batches', async () => {
  await connection.query('CREATE TABLE batch_start (id INT PRIMARY KEY, n INT, t VARCHAR(450))');
  const info = await load(
    'INTO TABLE batch_start',
    lines((i) => `${i === 128 ? 5 : i}\t${i}\t${PADDING}\n`),
  );
  assert.equal(info, `Records: ${ROWS}  Deleted: 0  Skipped: 1  Warnings: 1`);
  assert.deepEqual(await row('SELECT n FROM batch_start WHERE id = 5'), [5]);
});

test('duplicate rows that LOAD DATA skips leave no gaps in the AUTO_INCREMENT ids', async () => {
  await connection.query('CREATE TABLE no_gaps (id INT AUTO_INCREMENT PRIMARY KEY, u INT UNIQUE)');
  await connection.query('INSERT INTO no_gaps (u) VALUES (10)');
  await load('INTO TABLE no_gaps (u)', [Buffer.from('1\n10\n2\n2\n3\n')]);
  assert.deepEqual(await row('SELECT GROUP_CONCAT(id, ":", u ORDER BY id) FROM no_gaps'), ['1:10,2:1,3:2,4:3']);
});

test('LOAD DATA uses its bulk path for a table with foreign keys only if foreign_key_checks is off', async () => {
  await connection.query(`CREATE TABLE parent (id INT PRIMARY KEY, t VARCHAR(450));
    CREATE TABLE child (id INT PRIMARY KEY, p INT, t VARCHAR(450), FOREIGN KEY (p) REFERENCES parent (id) ON DELETE CASCADE)`);
  const children = (): Iterable<Buffer> => lines((i) => `${i}\t${i % 10}\t${PADDING}\n`);
  // The shadow table replaces the empty one, and has another id.
  const idOfChild = (): unknown => server.sql.catalog.snapshot().table('db', 'child')?.id;
  const emptyId = idOfChild();
  assert.match(await load('INTO TABLE child', children()), new RegExp(`Skipped: ${ROWS}`));
  assert.deepEqual(idOfChild(), emptyId);
  await connection.query('SET foreign_key_checks = 0');
  await load('INTO TABLE child', children());
  await load(
    'INTO TABLE parent',
    lines((i) => `${i}\t${PADDING}\n`),
  );
  assert.notDeepEqual(idOfChild(), emptyId);
  await connection.query('SET foreign_key_checks = 1; DELETE FROM parent WHERE id = 3');
  assert.deepEqual(await row('SELECT COUNT(*) FROM child'), [ROWS * 0.9]);
  await assert.rejects(connection.query("INSERT INTO child VALUES (-1, 3, '')"), { errno: 1452 });
});
