/** Tests that sessions share cached plans, but never a plan that was built under different settings. */

import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Connection, QueryResult, ResultSetHeader, RowDataPacket } from 'mysql2/promise';
import { rowsOf, type SqlServer, startSqlServer } from './sql-server.ts';

/** A statement is planned on first use, cached on the second, and read from the cache after that. */
const TIMES_UNTIL_CACHED = 3;

type Way = 'query' | 'execute';
type Value = string | number | null;

async function run<T extends QueryResult>(connection: Connection, way: Way, sql: string): Promise<T> {
  const [result] = way === 'query' ? await connection.query<T>(sql) : await connection.execute<T>(sql);
  return result;
}

describe('the plan cache shared by sessions', () => {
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
    it(`${way}: each session uses its own div_precision_increment`, async () => {
      const sql = 'SELECT n / 3 FROM item WHERE id = 1';
      assert.equal(await value(one, way, sql), '2.3333');
      await other.query('SET div_precision_increment = 8');
      assert.equal(await value(other, way, sql), '2.33333333');
      assert.equal(await value(one, way, sql), '2.3333');
      await other.query('SET div_precision_increment = DEFAULT');
      // As in MySQL, a statement keeps the precision with which it was prepared.
      other.unprepare(sql);
      assert.equal(await value(other, way, sql), '2.3333');
    });

    it(`${way}: affected rows follow each session's CLIENT_FOUND_ROWS flag`, async () => {
      const count = async (connection: Connection): Promise<number> => {
        const sql = 'UPDATE item SET n = 7 WHERE id < 3';
        return (await run<ResultSetHeader>(connection, way, sql)).affectedRows;
      };
      for (let i = 0; i < TIMES_UNTIL_CACHED; i++) {
        assert.equal(await count(one), 2);
        assert.equal(await count(other), 0);
      }
    });

    it(`${way}: a cached plan reads the current values of user and system variables`, async () => {
      for (const limit of [1, 2, 3, 4]) {
        await one.query(`SET @limit = ${limit}, max_join_size = ${limit}, group_concat_max_len = ${limit + 4}`);
        assert.equal(Number(await value(one, way, 'SELECT @limit')), limit);
        assert.equal(Number(await value(one, way, 'SELECT @@max_join_size')), limit);
        assert.equal(Number(await value(one, way, 'SELECT @@group_concat_max_len')), limit + 4);
      }
    });
  }

  /** Returns how often the server ran the planner during `work`. */
  const countPlanning = async (work: () => Promise<unknown>): Promise<number> => {
    const { sharedPlanner: planner } = server.sql.context;
    const { plan } = planner;
    let made = 0;
    planner.plan = (...request) => {
      made++;
      return plan.apply(planner, request);
    };
    try {
      await work();
    } finally {
      planner.plan = plan;
    }
    return made;
  };

  /** Runs a statement on a new connection, closes both, and returns the first value. */
  const once = async (sql: string, values: Value[], setup: string[] = [], user = 'root'): Promise<unknown> => {
    const connection = await server.connect({ database: 'shop', user });
    for (const statement of setup) await connection.query(statement);
    const [rows] = await connection.execute<RowDataPacket[]>(sql, values);
    connection.unprepare(sql);
    await connection.ping();
    await connection.end();
    return Object.values(rows[0] ?? {})[0];
  };

  it('a statement that is closed and prepared again reuses its cached plan', async () => {
    const run = (): Promise<unknown> => once('SELECT n FROM item WHERE id = ? AND n > 1', [1]);
    // The first connection plans once to describe the statement, and once for the types of its values.
    assert.deepEqual([await countPlanning(run), await countPlanning(run)], [2, 0]);
  });

  it('a text statement is not planned again on a new connection', async () => {
    const run = async (): Promise<void> => {
      const connection = await server.connect({ database: 'shop' });
      await connection.query('SELECT n FROM item WHERE id = 1 AND n > 2');
    };
    assert.deepEqual([await countPlanning(run), await countPlanning(run), await countPlanning(run)], [1, 1, 0]);
  });

  it('the statements of a multi-statement text use cached plans', async () => {
    const connection = await server.connect({ database: 'shop', multipleStatements: true });
    const run = (id: number) => async (): Promise<void> => {
      const text = `BEGIN; SELECT id, ${id} FROM item WHERE id = ${id} FOR UPDATE; SELECT -id AS v FROM item WHERE id = ${id}; ROLLBACK`;
      const [[, first, second]] = await connection.query<RowDataPacket[][]>(text);
      assert.deepEqual([first, second], [[{ id, [id]: id }], [{ v: -id }]]);
    };
    for (let i = 0; i < TIMES_UNTIL_CACHED; i++) for (const id of [1, 2]) await run(id)();
    assert.deepEqual([await countPlanning(run(1)), await countPlanning(run(2))], [0, 0]);
  });

  it('a prepared statement keeps a cached plan for each of several parameter types', async () => {
    const run = async (): Promise<void> => {
      for (const text of ['a', 'a longer text', null, 5]) {
        assert.equal(await once('SELECT CONCAT(?, n) FROM item WHERE id = 1', [text]), text && `${text}7`);
      }
    };
    assert.deepEqual([await countPlanning(run), await countPlanning(run)], [5, 0]);
  });

  it('statements prepared with SQL PREPARE reuse cached plans, also with DECIMAL parameters', async () => {
    const run = async (): Promise<void> => {
      await one.query("PREPARE s FROM 'SELECT n * ? AS v FROM item WHERE id = 1'");
      assert.deepEqual(await rowsOf(one, 'EXECUTE s USING @factor'), [{ v: '10.5' }]);
      await one.query('DEALLOCATE PREPARE s');
    };
    await one.query('SET @factor = 1.5');
    await run();
    await one.query('SET @factor = 1.5');
    assert.equal(await countPlanning(run), 0);
  });

  it('the cached plan of a closed prepared statement is not reused under other session settings', async () => {
    await one.query('CREATE DATABASE depot');
    await one.query('CREATE TABLE depot.item (id INT PRIMARY KEY)');
    const cases: [sql: string, setup: string, usual: unknown, changed: unknown][] = [
      ['SELECT COUNT(*) FROM item', 'USE depot', 2, 0],
      ["SELECT '1' || '2'", "SET sql_mode = 'PIPES_AS_CONCAT'", 1, '12'],
      ["SELECT 'a' = 'A'", 'SET NAMES utf8mb4 COLLATE utf8mb4_bin', 1, 0],
      ["SELECT CHARSET('a')", 'SET NAMES latin1', 'utf8mb4', 'latin1'],
      ['SELECT HOUR(FROM_UNIXTIME(0))', "SET time_zone = '+02:00'", 0, 2],
      ["SELECT MONTHNAME('2020-05-01')", "SET lc_time_names = 'de_DE'", 'May', 'Mai'],
      ['SELECT COUNT(*) FROM item WHERE id > 0', 'CREATE TEMPORARY TABLE item (id INT)', 2, 0],
    ];
    for (const [sql, setup, usual, changed] of cases) {
      const found = [await once(sql, []), await once(sql, [], [setup]), await once(sql, [])];
      assert.deepEqual(found, [usual, changed, usual], sql);
    }
  });

  it('sessions with different temporary tables do not share plans', async () => {
    const sql = 'SELECT * FROM item LIMIT 1';
    const connections = [await server.connect({ database: 'shop' }), await server.connect({ database: 'shop' })];
    for (const connection of connections) await connection.execute(sql);
    for (const [i, connection] of connections.entries()) {
      await connection.query(`CREATE TEMPORARY TABLE item SELECT ${i} AS c${i}`);
      assert.deepEqual((await connection.execute(sql))[0], [{ [`c${i}`]: i }]);
    }
    assert.equal(await once(sql, []), 1);
  });

  it('a statement that is closed and prepared again reflects changes of the schema and statistics', async () => {
    const sql = 'SELECT * FROM stock WHERE a > ?';
    await one.query('CREATE TABLE stock (a INT, KEY (a)) SELECT 1 AS a');
    assert.equal(await once(sql, [0]), 1);
    await one.query('ALTER TABLE stock ADD b INT DEFAULT 9 FIRST');
    assert.equal(await once(sql, [0]), 9);
    await one.query('ANALYZE TABLE stock');
    assert.notEqual(await countPlanning(() => once(sql, [0])), 0);
    await one.query('DROP TABLE stock');
    await assert.rejects(one.prepare(sql), { errno: 1146 });
  });

  it('privileges and roles are checked when a closed statement is prepared again', async () => {
    const sql = 'SELECT n + 1 FROM item WHERE id = ?';
    for (const statement of [
      'CREATE USER clerk',
      'CREATE ROLE reader',
      'GRANT SELECT (id) ON shop.item TO clerk',
      'GRANT SELECT ON shop.item TO reader',
      'GRANT reader TO clerk',
    ]) {
      await one.query(statement);
    }
    assert.equal(await once(sql, [1], ['SET ROLE reader'], 'clerk'), 8);
    const clerk = await server.connect({ database: 'shop', user: 'clerk' });
    await assert.rejects(clerk.prepare(sql), { errno: 1143 });
    await clerk.query('SET ROLE reader');
    const statement = await clerk.prepare(sql);
    await clerk.query('SET ROLE NONE');
    await assert.rejects(statement.execute([1]), { errno: 1143 });
  });

  it('two connections can execute the same cached plan concurrently', async () => {
    const sql = 'SELECT SUM(a.n * ?) FROM item a JOIN item b ON a.n = b.n WHERE a.id = ? FOR UPDATE OF a';
    await once(sql, [1, 1]);
    await one.query('BEGIN');
    await one.query('SELECT n FROM item WHERE id = 1 FOR UPDATE');
    const [first, second] = [await server.connect({ database: 'shop' }), await server.connect({ database: 'shop' })];
    const made = await countPlanning(async () => {
      const statement = await first.prepare(sql);
      const waiting = statement.execute([10, 1]);
      assert.deepEqual(Object.values((await second.execute<RowDataPacket[]>(sql, [100, 2]))[0][0] ?? {}), ['1400']);
      await one.query('COMMIT');
      assert.deepEqual(Object.values(((await waiting)[0] as RowDataPacket[])[0] ?? {}), ['140']);
    });
    assert.equal(made, 0);
  });

  it('a prepared statement keeps the sql_mode that its session had when preparing it', async () => {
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

  it('a temporary table hides a base table only in its own session', async () => {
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

  it('a statement that another session has prepared still needs the SELECT privilege', async () => {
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
