/** Tests plan bindings: which statements they match, which hints they apply, and that cached plans follow them. */

import assert from 'node:assert/strict';
import { after, afterEach, before, beforeEach, describe, it } from 'node:test';
import type { Connection } from 'mysql2/promise';
import { MAX_BINDING_BYTES, MAX_SESSION_BINDINGS } from '../../../sql/session/plan-bindings/limits.ts';
import { rowsOf, type SqlServer, startSqlServer } from './sql-server.ts';

const QUERY = 'SELECT c FROM t WHERE a = 1 AND b > 0';
const HINTED = 'SELECT c FROM t FORCE INDEX (b) WHERE a = 1 AND b > 0';

describe('plan bindings', () => {
  let server: SqlServer;
  let one: Connection;

  before(async () => {
    server = await startSqlServer();
    const setup = await server.connect({ multipleStatements: true });
    await setup.query(`CREATE DATABASE shop; USE shop;
      CREATE TABLE t (id INT PRIMARY KEY, a INT, b INT, c INT, status INT, KEY (a), KEY (b));
      CREATE TABLE u (id INT PRIMARY KEY, c INT);
      INSERT INTO t (id, a, b, c) VALUES (1, 1, 3, 10), (2, 1, 2, 20), (3, 2, 1, 30);
      INSERT INTO t (id, a, b, c) WITH RECURSIVE s (n) AS (SELECT 4 UNION ALL SELECT n + 1 FROM s WHERE n < 300)
        SELECT n, n, n, 0 FROM s;
      INSERT INTO u SELECT id, c FROM t;
      ANALYZE TABLE t, u;
      CREATE DATABASE depot; CREATE TABLE depot.t LIKE t`);
  });
  beforeEach(async () => {
    one = await server.connect({ database: 'shop' });
  });
  afterEach(async () => {
    for (const row of await rowsOf(one, 'SHOW GLOBAL BINDINGS')) {
      await one.query(`DROP GLOBAL BINDING FOR SQL DIGEST '${row['Sql_digest']}'`);
    }
  });
  after(() => server.close());

  const column = async (sql: string, name: string): Promise<unknown[]> =>
    (await rowsOf(one, sql)).map((row) => row[name]);
  const keyOf = async (sql: string): Promise<unknown> =>
    (await rowsOf(one, `EXPLAIN ${sql}`)).find((row) => row['table'] === 't')?.['key'];
  const wasBound = async (connection = one): Promise<boolean> =>
    (await rowsOf(connection, 'SELECT @@last_plan_from_binding AS bound'))[0]?.['bound'] === 1;
  const isBound = async (sql: string, connection = one): Promise<boolean> => {
    await connection.query(sql);
    return wasBound(connection);
  };

  it('a plan binding applies index hints and optimizer hints to every kind of statement', async () => {
    const where = 'WHERE a = 1 AND b > 0';
    for (const form of [
      `SELECT <hint> c FROM t <index> ${where}`,
      `WITH w AS (SELECT <hint> c FROM t <index> ${where}) SELECT * FROM w`,
      `(SELECT <hint> c FROM t <index> ${where}) UNION (SELECT 5)`,
      `UPDATE <hint> t <index> SET c = c ${where}`,
      `DELETE <hint> t FROM t <index> ${where}`,
      `DELETE <hint> FROM t USING t <index> ${where}`,
      `INSERT INTO u SELECT <hint> id, c FROM t <index> ${where}`,
    ]) {
      const text = (hint: string, index: string): string => form.replace('<hint>', hint).replace('<index>', index);
      const plain = text('', '');
      for (const hinted of [
        text('', 'IGNORE INDEX (a) FORCE KEY (b)'),
        text('/*+ INDEX(t b) */', ''),
        text('/*+ use_index(shop.t, b) */', ''),
      ]) {
        assert.equal(await keyOf(plain), 'a', plain);
        await one.query(`CREATE BINDING FOR ${plain} USING ${hinted}`);
        assert.deepEqual(await rowsOf(one, 'SHOW WARNINGS'), [], hinted);
        assert.equal(await keyOf(plain), 'b', hinted);
        await one.query(`DROP BINDING FOR ${plain}`);
      }
    }
  });

  it('a plan binding can force the join order', async () => {
    const plain = 'SELECT t.c FROM u INNER JOIN t ON t.c = u.id WHERE t.a = 1';
    assert.deepEqual(await column(`EXPLAIN ${plain}`, 'table'), ['t', 'u']);
    for (const hinted of [
      plain.replace('INNER JOIN', 'STRAIGHT_JOIN'),
      plain.replace('SELECT', 'SELECT STRAIGHT_JOIN'),
      plain.replace('SELECT', 'SELECT /*+ JOIN_ORDER(u, t) */'),
    ]) {
      await one.query(`CREATE BINDING FOR ${plain} USING ${hinted}`);
      assert.deepEqual(await column(`EXPLAIN ${plain}`, 'table'), ['u', 't'], hinted);
    }
    const three = 'SELECT * FROM t JOIN u USING (id) JOIN u v ON v.c = t.c WHERE t.b < 9 ORDER BY t.id';
    const rows = await rowsOf(one, three);
    await one.query(`CREATE BINDING FOR ${three} USING ${three.replace('*', '/*+ LEADING(u, t, v) */ *')}`);
    assert.deepEqual(await column(`EXPLAIN ${three}`, 'table'), ['u', 't', 'v']);
    assert.deepEqual(await rowsOf(one, three), rows);
  });

  it('a plan binding matches in its database regardless of literals, quotes, case, comments and hints', async () => {
    await one.query('CREATE BINDING USING SELECT status FROM t FORCE INDEX (b) WHERE a IN (?) AND b > ?');
    const other = 'select /*+ INDEX(t a) */ `status` from `t` /* page */ where A in (1, 2, 3) and b > -4;';
    assert.equal(await isBound(other), true);
    assert.equal(await keyOf(other), 'b');
    assert.equal(await isBound('SELECT status FROM t WHERE a IN (1) AND b >= 4'), false);
    await one.query('USE depot');
    assert.equal(await isBound(other), false);
  });

  it('a plan binding replaces the cached plans of text statements, prepared statements and procedures', async () => {
    const other = await server.connect({ database: 'shop' });
    await one.query(`CREATE PROCEDURE p() ${QUERY}`);
    await other.query(`PREPARE s FROM '${QUERY}'`);
    const check = async (isExpected: boolean): Promise<void> => {
      // Without ORDER BY, the order of the rows shows which index was read.
      const rows = isExpected ? [{ c: 20 }, { c: 10 }] : [{ c: 10 }, { c: 20 }];
      for (const sql of [QUERY, QUERY, QUERY, 'EXECUTE s']) {
        assert.deepEqual(await rowsOf(other, sql), rows, sql);
        assert.equal(await wasBound(other), isExpected, sql);
      }
      assert.deepEqual((await other.execute('SELECT c FROM t WHERE a = ? AND b > ?', [1, 0]))[0], rows);
      assert.equal(await isBound('CALL p()', other), isExpected);
    };
    await check(false);
    await one.query(`CREATE GLOBAL BINDING FOR ${QUERY} USING ${HINTED}`);
    await check(true);
    await one.query(`SET BINDING DISABLED FOR ${QUERY}`);
    await check(false);
    await one.query(`SET BINDING ENABLED FOR ${QUERY}`);
    await check(true);
    await other.query('SET tidb_use_plan_baselines = OFF');
    await check(false);
    await other.query('SET tidb_use_plan_baselines = ON');
    await one.query(`DROP GLOBAL BINDING FOR ${QUERY}`);
    await check(false);
  });

  it('a session plan binding applies only to its session, where it overrides the global one', async () => {
    const other = await server.connect({ database: 'shop' });
    await one.query(`CREATE SESSION BINDING USING ${HINTED}`);
    for (let i = 0; i < 3; i++) assert.deepEqual([await isBound(QUERY), await isBound(QUERY, other)], [true, false]);
    await one.query(`CREATE GLOBAL BINDING USING ${HINTED.replace('(b)', '(PRIMARY)')}`);
    assert.equal(await keyOf(QUERY), 'b');
    await one.changeUser({ user: 'root', database: 'shop' });
    assert.notEqual(await keyOf(QUERY), 'b');
    assert.equal(await isBound(QUERY), true);
  });

  it('a statement still succeeds if its plan binding names a dropped index', async () => {
    await one.query('CREATE TABLE v (a INT, b INT, KEY (a), KEY (b)) SELECT a, b FROM t');
    await one.query('CREATE BINDING USING SELECT * FROM v FORCE INDEX (b) WHERE a = 1');
    await one.query('CREATE BINDING USING SELECT /*+ INDEX(v b) */ b FROM v WHERE a = 1');
    await one.query('ALTER TABLE v DROP KEY b');
    assert.equal(await isBound('SELECT * FROM v WHERE a = 1'), false);
    assert.deepEqual(await column('EXPLAIN SELECT b FROM v WHERE a = 1', 'key'), ['a']);
    await one.query('ALTER TABLE v ADD KEY (b)');
    assert.equal(await isBound('SELECT * FROM v WHERE a = 1'), true);
  });

  it('a plan binding can set the execution time limit of a statement', async () => {
    await one.query('CREATE BINDING USING SELECT /*+ MAX_EXECUTION_TIME(1) */ SLEEP(0) FROM t');
    assert.deepEqual(await rowsOf(one, 'SHOW WARNINGS'), []);
    await assert.rejects(one.query('SELECT SLEEP(100) FROM t'), { errno: 3024 });
  });

  it('hints without effect in a plan binding raise a warning only when the binding is created', async () => {
    const hints = '/*+ HASH_JOIN(t) INDEX(t none) INDEX(x a) SET_VAR(sort_buffer_size=1M) */';
    const create = `CREATE BINDING USING SELECT ${hints} c FROM t USE INDEX FOR ORDER BY (a)`;
    await one.query(create);
    const named = (await column('SHOW WARNINGS', 'Message')).map((text) => /<(.*) hint>/.exec(String(text))?.[1]);
    assert.deepEqual(named, [
      'USE INDEX FOR ORDER BY (a)',
      'HASH_JOIN(t)',
      'INDEX(t none)',
      'INDEX(x a)',
      'SET_VAR(sort_buffer_size=1M)',
    ]);
    assert.equal(await isBound('SELECT c FROM t'), true);
    await assert.rejects(one.query(create.replace('sort_buffer_size=1M', 'sql_mode=ANSI')), { errno: 1235 });
  });

  it('SHOW BINDINGS lists the plan bindings', async () => {
    await one.query(`CREATE GLOBAL BINDING USING ${HINTED}`);
    await one.query("CREATE GLOBAL BINDING USING DELETE FROM u WHERE c = 'it''s \\\\'");
    const [row] = await rowsOf(one, "SHOW GLOBAL BINDINGS LIKE 'select%'");
    assert.deepEqual(Object.values(row ?? {}).slice(0, 4), [
      'select `c` from `t` where `a` = ? and `b` > ?',
      HINTED,
      'shop',
      'enabled',
    ]);
    await one.query(`SET BINDING DISABLED FOR SQL DIGEST '${row?.['Sql_digest']}'`);
    assert.deepEqual(await column("SHOW GLOBAL BINDINGS WHERE Status = 'enabled'", 'Bind_sql'), [
      "DELETE FROM u WHERE c = 'it''s \\\\'",
    ]);
    assert.deepEqual(await rowsOf(one, 'SHOW BINDINGS'), []);
  });

  it('creating an invalid plan binding fails', async () => {
    for (const [sql, errno] of [
      [`CREATE BINDING FOR ${QUERY} USING SELECT c FROM t WHERE a = 1`, 1105],
      ['CREATE BINDING USING INSERT INTO u VALUES (1, 1)', 1105],
      [`CREATE BINDING USING SELECT '${'x'.repeat(MAX_BINDING_BYTES)}'`, 1105],
      ['CREATE BINDING USING SELECT c FROM t USE INDEX (none)', 1176],
      ['CREATE BINDING USING SELECT c FROM none', 1146],
      ['CREATE BINDING USING SELECT c FROM', 1064],
      [`CREATE BINDING FOR ${QUERY}`, 1064],
      ["CREATE BINDING FROM HISTORY USING PLAN DIGEST 'a'", 1235],
    ] as const) {
      await assert.rejects(one.query(sql), { errno }, sql.slice(0, 80));
    }
    await one.query(`DROP BINDING FOR ${QUERY}`);
    assert.deepEqual(await column('SHOW WARNINGS', 'Message'), ['There is no session binding for this statement']);
  });

  it('creating more plan bindings than the limit fails', async () => {
    for (let i = 0; i < MAX_SESSION_BINDINGS; i++) await one.query(`CREATE BINDING USING SELECT 1 AS c${i}`);
    await assert.rejects(one.query('CREATE BINDING USING SELECT 1 AS more'), { errno: 1105 });
    await one.query('CREATE BINDING USING SELECT 2 AS c0');
    assert.equal((await rowsOf(one, 'SHOW BINDINGS')).length, MAX_SESSION_BINDINGS);
  });

  it('privileges are still checked for a statement that has a plan binding', async () => {
    await one.query(`CREATE GLOBAL BINDING USING ${HINTED}`);
    await one.query('CREATE USER guest');
    await one.query('GRANT SELECT (a, b) ON shop.t TO guest');
    const guest = await server.connect({ user: 'guest', database: 'shop' });
    await assert.rejects(guest.query(QUERY), { errno: 1143 });
    await one.query('GRANT SELECT (c) ON shop.t TO guest');
    assert.equal(await isBound(QUERY, guest), true);
  });
});
