/** Tests that sessions share cached plans, but never a plan that was built under different settings. */

import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Connection, QueryResult, ResultSetHeader, RowDataPacket } from 'mysql2/promise';
import { type SqlServer, startSqlServer } from './sql-server.ts';

/** A statement is planned on first use, cached on the second, and read from the cache after that. */
const TIMES_UNTIL_CACHED = 3;

type Way = 'query' | 'execute';

async function run<T extends QueryResult>(connection: Connection, way: Way, sql: string): Promise<T> {
  const [result] = way === 'query' ? await connection.query<T>(sql) : await connection.execute<T>(sql);
  return result;
}

describe('plans of several sessions', () => {
  let server: SqlServer;
  let one: Connection;
  let other: Connection;

  before(async () => {
    server = await startSqlServer();
    one = await server.connect({ flags: ['FOUND_ROWS'] });
    await one.query('CREATE DATABASE shop');
    await one.query('USE shop');
    await one.query('CREATE TABLE item (id INT PRIMARY KEY, n INT)');
    await one.query('INSERT INTO item VALUES (1, 7), (2, 7)');
    other = await server.connect({ database: 'shop', flags: ['-FOUND_ROWS'] });
  });
  after(() => server.close());

  const value = async (connection: Connection, way: Way, sql: string): Promise<unknown> => {
    let found: unknown;
    for (let i = 0; i < TIMES_UNTIL_CACHED; i++) {
      const [row] = await run<RowDataPacket[]>(connection, way, sql);
      found = Object.values(row ?? {})[0];
    }
    return found;
  };

  for (const way of ['query', 'execute'] as const) {
    it(`${way}: each session divides as precisely as it asked for`, async () => {
      const sql = 'SELECT n / 3 FROM item WHERE id = 1';
      assert.equal(await value(one, way, sql), '2.3333');
      await other.query('SET div_precision_increment = 8');
      assert.equal(await value(other, way, sql), '2.33333333');
      assert.equal(await value(one, way, sql), '2.3333');
      await other.query('SET div_precision_increment = DEFAULT');
      assert.equal(await value(other, way, sql), '2.3333');
    });

    it(`${way}: found rows are counted for those who asked for them`, async () => {
      const count = async (connection: Connection): Promise<number> => {
        const sql = 'UPDATE item SET n = 7 WHERE id < 3';
        return (await run<ResultSetHeader>(connection, way, sql)).affectedRows;
      };
      for (let i = 0; i < TIMES_UNTIL_CACHED; i++) {
        assert.equal(await count(one), 2);
        assert.equal(await count(other), 0);
      }
    });

    it(`${way}: a variable in a statement has its newest value`, async () => {
      for (const limit of [1, 2, 3, 4]) {
        await one.query(`SET @limit = ${limit}, max_join_size = ${limit}, group_concat_max_len = ${limit + 4}`);
        assert.equal(Number(await value(one, way, 'SELECT @limit')), limit);
        assert.equal(Number(await value(one, way, 'SELECT @@max_join_size')), limit);
        assert.equal(Number(await value(one, way, 'SELECT @@group_concat_max_len')), limit + 4);
      }
    });
  }

  it('one session plans a prepared statement for all', async () => {
    const { sharedPlanner: planner } = server.sql.context;
    const { plan } = planner;
    let made = 0;
    planner.plan = (...request) => {
      made++;
      return plan.apply(planner, request);
    };
    const counts = [];
    for (const connection of [await server.connect({ database: 'shop' }), await server.connect({ database: 'shop' })]) {
      await connection.execute('SELECT n FROM item WHERE id = ? AND n > 1', [1]);
      counts.push(made);
    }
    planner.plan = plan;
    // Once to describe it, once for the types of its values.
    assert.deepEqual(counts, [2, 2]);
  });

  it('a prepared text means to each session what it meant when that prepared it', async () => {
    const sql = 'SELECT "n" AS found FROM item WHERE id = 1';
    const found = async (connection: Connection): Promise<unknown> => {
      const [rows] = await connection.execute<RowDataPacket[]>(sql);
      return rows[0]?.['found'];
    };
    await one.query("SET sql_mode = CONCAT(@@sql_mode, ',ANSI_QUOTES')");
    assert.equal(await found(one), 7);
    assert.equal(await found(other), 'n');
    await one.query('SET sql_mode = DEFAULT');
    assert.equal(await found(one), 7);
    const late = await server.connect({ database: 'shop', flags: ['FOUND_ROWS'] });
    assert.equal(await found(late), 'n');
  });

  it('a temporary table is in the way of its own session only', async () => {
    const sql = 'SELECT COUNT(*) AS found FROM item WHERE id > ?';
    const found = async (connection: Connection): Promise<unknown> => {
      const [rows] = await connection.execute<RowDataPacket[]>(sql, [0]);
      return rows[0]?.['found'];
    };
    assert.equal(await found(one), 2);
    await one.query('CREATE TEMPORARY TABLE item (id INT PRIMARY KEY)');
    assert.equal(await found(one), 0);
    assert.equal(await found(other), 2);
    await one.query('DROP TEMPORARY TABLE item');
    assert.equal(await found(one), 2);
  });

  it('whoever may not read a table is refused what others have prepared', async () => {
    const sql = 'SELECT n FROM item WHERE id = ?';
    await one.execute(sql, [1]);
    await one.query('CREATE USER guest');
    const guest = await server.connect({ user: 'guest' });
    await assert.rejects(guest.execute('SELECT n FROM shop.item WHERE id = ?', [1]), { errno: 1142 });
    await one.query('GRANT SELECT (id) ON shop.item TO guest');
    await guest.query('USE shop');
    await assert.rejects(guest.execute(sql, [1]), { errno: 1143 });
  });
});
