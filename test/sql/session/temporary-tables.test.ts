/**
 * Tests that temporary tables are private to a session in their plans, memory and lifetime. Query results are tested in
 * the SQL cases.
 */

import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Connection, RowDataPacket } from 'mysql2/promise';
import { type SqlServer, startSqlServer } from './sql-server.ts';

describe('temporary tables', () => {
  let server: SqlServer;
  let one: Connection;
  let other: Connection;

  before(async () => {
    server = await startSqlServer();
    one = await server.connect();
    await one.query('CREATE DATABASE shop');
    await one.query('USE shop');
    await one.query('CREATE TABLE item (id INT PRIMARY KEY, n INT)');
    await one.query('INSERT INTO item VALUES (1, 7)');
    other = await server.connect({ database: 'shop' });
  });
  after(() => server.close());

  const read = async (connection: Connection, sql = 'SELECT n FROM item WHERE id = 1'): Promise<unknown[]> => {
    const [[rows], [prepared]] = [
      await connection.query<RowDataPacket[]>(sql),
      await connection.execute<RowDataPacket[]>(sql),
    ];
    assert.deepEqual(rows, prepared);
    return rows.map((row) => Object.values(row)[0]);
  };

  it('a temporary table hides a table of the same name only in its own session, despite cached plans', async () => {
    for (let i = 0; i < 3; i++) assert.deepEqual([await read(one), await read(other)], [[7], [7]]);
    await one.query('CREATE TEMPORARY TABLE item (id INT PRIMARY KEY, n INT)');
    assert.deepEqual([await read(one), await read(other)], [[], [7]]);
    await one.query('INSERT INTO item VALUES (1, 8)');
    for (let i = 0; i < 3; i++) assert.deepEqual([await read(one), await read(other)], [[8], [7]]);
    await one.query('DROP TEMPORARY TABLE item');
    assert.deepEqual([await read(one), await read(other)], [[7], [7]]);
  });

  it('COM_RESET_CONNECTION drops temporary tables', async () => {
    await one.query('CREATE TEMPORARY TABLE item (id INT PRIMARY KEY, n INT)');
    assert.deepEqual(await read(one), []);
    await one.reset();
    assert.deepEqual(await read(one), [7]);
  });

  it('temporary tables are full when their total size exceeds temptable_max_ram, and release their memory', async () => {
    await one.query('SET GLOBAL temptable_max_ram = 2097152');
    const fill = async (connection: Connection): Promise<void> => {
      await connection.query('CREATE TEMPORARY TABLE heap (id INT AUTO_INCREMENT PRIMARY KEY, t LONGTEXT)');
      await connection.query("INSERT INTO heap (t) VALUES (REPEAT('a', 1500000))");
    };
    try {
      await fill(one);
      await assert.rejects(fill(other), { errno: 1114, message: "The table 'heap' is full" });
      assert.deepEqual(await read(other, 'SELECT COUNT(*) FROM heap'), [0]);
      await one.query('DROP TABLE heap');
      await other.query('DROP TABLE heap');
      await fill(other);
      assert.deepEqual(await read(other, 'SELECT LENGTH(t) FROM heap'), [1_500_000]);
    } finally {
      await one.query('SET GLOBAL temptable_max_ram = DEFAULT');
    }
  });
});
