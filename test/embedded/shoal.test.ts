/** Tests the public API of the embedded library. */

import { deepEqual, equal, rejects } from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { createConnection, createPool } from 'mysql2/promise';
import { Shoal, Snapshot } from '../../embedded/index.ts';

const ITEMS = `
  CREATE TABLE item (id INT PRIMARY KEY AUTO_INCREMENT, name VARCHAR(20) UNIQUE, stock INT);
  INSERT INTO item (name, stock) VALUES ('tea', 3), ('scones', 5);
`;

async function stockOf(db: Pick<Shoal, 'query'>, name: string): Promise<unknown> {
  return (await db.query('SELECT stock FROM item WHERE name = ?', [name])).rows[0]?.['stock'];
}

test('parameters and results have the same JavaScript types as in mysql2', async () => {
  const db = await Shoal.create();
  await db.run(
    'CREATE TABLE v (i BIGINT, d DECIMAL(9,2), t DATETIME(3), b BLOB, j JSON, e ENUM("x","y"), f BIT(9), s TEXT)',
  );
  const at = new Date('2024-02-03T04:05:06.789Z');
  const values = [2n ** 60n, '1.50', at, Buffer.from([0, 255]), { a: [1, null] }, 'y', 257, 'ä%\'"\\'];
  const { affectedRows } = await db.query('INSERT INTO v VALUES (?,?,?,?,?,?,?,?)', values);
  equal(affectedRows, 1);
  const { rows } = await db.query('SELECT * FROM v');
  deepEqual(rows, [
    {
      i: 2n ** 60n,
      d: '1.50',
      t: at,
      b: Buffer.from([0, 255]),
      j: { a: [1, null] },
      e: 'y',
      f: Buffer.from([1, 1]),
      s: 'ä%\'"\\',
    },
  ]);
  await db.close();
});

test('an array parameter expands in IN, and an empty array matches no row', async () => {
  const db = await Shoal.create();
  await db.run(ITEMS);
  const count = async (list: readonly string[]) =>
    (await db.query("SELECT COUNT(*) AS n FROM item WHERE '?' <> name AND name IN (?) AND stock > ?", [list, 1]))
      .rows[0]?.['n'];
  equal(await count(['tea', 'scones', 'jam']), 2);
  equal(await count([]), 0);
  await db.close();
});

test('a transaction either commits its writes or rolls all of them back', async () => {
  const db = await Shoal.create();
  await db.run(ITEMS);
  await db.transaction(async (session) => void (await session.query("UPDATE item SET stock = 4 WHERE name = 'tea'")));
  const broken = db.transaction(async (session) => {
    await session.query('DELETE FROM item');
    throw new Error('in the middle');
  });
  await rejects(broken, /in the middle/);
  equal(await stockOf(db, 'tea'), 4);
  await db.close();
});

test('a row lock of one session blocks another session until the rollback', async () => {
  const db = await Shoal.create();
  await db.run(ITEMS);
  await using one = await db.session();
  await using other = await db.session();
  await one.run("BEGIN; SELECT * FROM item WHERE name = 'tea' FOR UPDATE");
  await rejects(other.query("SELECT * FROM item WHERE name = 'tea' FOR UPDATE NOWAIT"), { errno: 3572 });
  await one.run('ROLLBACK');
  equal((await other.query("SELECT * FROM item WHERE name = 'tea' FOR UPDATE NOWAIT")).rows.length, 1);
});

test('writes to a forked database and to the original do not affect each other', async () => {
  const db = await Shoal.create();
  await db.run(ITEMS);
  const fork = await db.fork();
  await fork.run('DROP TABLE item');
  await db.run("UPDATE item SET stock = 9 WHERE name = 'tea'");
  await rejects(fork.query('SELECT * FROM item'), { errno: 1146 });
  equal(await stockOf(db, 'tea'), 9);
  await Promise.all([db.close(), fork.close()]);
});

test('reset() restores a snapshot, and an open pool keeps working', async () => {
  const db = await Shoal.create();
  await db.run(ITEMS);
  const filled = await db.snapshot();
  const pool = createPool(db.mysql2);
  await pool.query('DELETE FROM item');
  await db.reset(filled);
  const [rows] = await pool.query('SELECT name FROM item ORDER BY id');
  deepEqual(rows, [{ name: 'tea' }, { name: 'scones' }]);
  await db.reset();
  deepEqual((await db.query('SHOW TABLES')).rows, []);
  await pool.end();
  await db.close();
});

test('a snapshot can be saved to a file and loaded again', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'shoal-snapshot-'));
  const db = await Shoal.create({ database: 'shop' });
  await db.run(ITEMS);
  await (await db.snapshot()).save(join(directory, 'items'));
  await db.close();
  const from = await Snapshot.load(join(directory, 'items'));
  // Writes to one copy are never visible in the next, even after it is closed.
  for (let i = 0; i < 3; i++) {
    const copy = await Shoal.create({ from });
    equal(await stockOf(copy, 'scones'), 5);
    await copy.run('DROP TABLE item');
    await copy.close();
  }
  await rm(directory, { recursive: true });
});

test('a snapshot file of an earlier version opens', async () => {
  const file = join(import.meta.dirname, '..', '..', '..', 'test', 'embedded', 'format-1.snapshot');
  await using db = await Shoal.create({ from: await Snapshot.load(file) });
  await db.query("INSERT INTO shop.item (name) VALUES ('jam')");
  deepEqual((await db.query('SELECT id, name, price FROM item ORDER BY id')).rows, [
    { id: 1, name: 'tea', price: '4.20' },
    { id: 2, name: 'scones', price: '4.80' },
    { id: 3, name: 'jam', price: null },
  ]);
  deepEqual((await db.query('SHOW TABLES')).rows.length, 1);
});

test('a new database reports MySQL 8.4, and one from an older Shoal release reports 8.0 until mysqlVersion is set', async () => {
  const announced = async (db: Shoal) =>
    (await db.query('SELECT LEFT(VERSION(), 3) AS version, 0 /*!80400 + 1 */ /*!90000 + 2 */ AS ran')).rows;
  await using fresh = await Shoal.create();
  deepEqual(await announced(fresh), [{ version: '8.4', ran: 1 }]);
  const from = await Snapshot.load(
    join(import.meta.dirname, '..', '..', '..', 'test', 'embedded', 'format-1.snapshot'),
  );
  await using old = await Shoal.create({ from });
  deepEqual(await announced(old), [{ version: '8.0', ran: 0 }]);
  await using changed = await Shoal.create({ from, mysqlVersion: '8.4' });
  await using reopened = await Shoal.create({ from: await changed.snapshot() });
  deepEqual(await announced(reopened), [{ version: '8.4', ran: 1 }]);
});

test('twenty concurrent transactions on a pool of five connections lose no update', async () => {
  const db = await Shoal.create();
  await db.run(ITEMS);
  const pool = createPool({ ...db.mysql2, connectionLimit: 5 });
  const add = async (): Promise<void> => {
    const connection = await pool.getConnection();
    await connection.beginTransaction();
    const [rows] = await connection.query("SELECT stock FROM item WHERE name = 'tea' FOR UPDATE");
    const [{ stock }] = rows as [{ stock: number }];
    await connection.query("UPDATE item SET stock = ? WHERE name = 'tea'", [stock + 1]);
    await connection.commit();
    connection.release();
  };
  await Promise.all(Array.from({ length: 20 }, add));
  equal(await stockOf(db, 'tea'), 23);
  await pool.end();
  await db.close();
});

test('a closed database refuses queries and forks, and a second close() succeeds', async () => {
  const db = await Shoal.create();
  await db.close();
  await db.close();
  await rejects(db.query('SELECT 1'), /the database is closed/);
  await rejects(db.fork(), /the database is closed/);
});

test('close() also disconnects TCP clients', async () => {
  const db = await Shoal.create();
  const { url } = await db.listen();
  const connection = await createConnection(url);
  connection.on('error', () => undefined);
  await connection.query('SELECT 1');
  await db.close();
  await rejects(connection.query('SELECT 1'));
  await rejects(createConnection(url), { code: 'ECONNREFUSED' });
});

test('a forked database has neither the writes nor the locks of transactions that are open in the original', async () => {
  const db = await Shoal.create();
  await db.run(ITEMS);
  await using writer = await db.session();
  await writer.run("BEGIN; UPDATE item SET stock = 0 WHERE name = 'tea'");
  const fork = await db.fork();
  equal(await stockOf(fork, 'tea'), 3);
  await fork.run("SET innodb_lock_wait_timeout = 1; UPDATE item SET stock = 7 WHERE name = 'tea'");
  equal(await stockOf(fork, 'tea'), 7);
  await fork.close();
  await writer.run('COMMIT');
  equal(await stockOf(db, 'tea'), 0);
  await db.close();
});
