/** Tests the results of statements that are large enough to take other paths, and the errors of those past a limit. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { list } from '../../scaling/shape.ts';
import { SqlHarness } from '../support/sql-harness.ts';

let sql: SqlHarness;
const rowsOf = async (query: string): Promise<string> => (await sql.query(query)).rows.join(' ');

before(async () => {
  sql = await SqlHarness.open();
  for (const statement of [
    'CREATE DATABASE d',
    'USE d',
    'CREATE TABLE t (id INT PRIMARY KEY, a INT DEFAULT 7)',
    'INSERT INTO t VALUES (1, 2), (2, 1), (3, NULL)',
  ])
    await sql.query(statement);
});

after(() => sql.close());

test('512 tables can be joined, and 513 are refused', async () => {
  const chain = (tables: number): string =>
    `SELECT t0.id, t${tables - 1}.id FROM t t0 ${list(tables - 1, 'JOIN t t§ ON t§.id = t#.a', ' ')} ORDER BY 1`;
  assert.equal(await rowsOf(chain(512)), '1,2 2,1');
  await assert.rejects(sql.query(chain(513)), { errno: 1116, message: /only use 512 tables/ });
  await assert.rejects(sql.query(`SELECT 1 FROM ${list(513, 'missing t#')}`), { errno: 1116 });
});

test('joins that are nested as deeply as the parser allows do not overflow the stack', async () => {
  const joins = (first: string, count: number): string =>
    `SELECT t0.id FROM ${first} t0 ${list(count, 'LEFT JOIN t t§ ON t§.id = t0.id', ' ')}`;
  assert.equal(await rowsOf(`${joins(`(${joins('t', 500)})`, 200)} ORDER BY 1`), '1 2 3');
});

test('each of many subqueries filters the rows', async () => {
  const conditions = list(200, 'NOT EXISTS (SELECT 1 FROM t u WHERE u.a = t.id + 197 - # AND u.id + # < 199)', ' AND ');
  assert.equal(await rowsOf(`SELECT id FROM t WHERE ${conditions}`), '3');
});

test('a long expression is bound with its subqueries, aggregates and DEFAULT', async () => {
  const padding = `/* ${'.'.repeat(2000)} */`;
  const having = `SUM(a) = (SELECT ${padding} MAX(u.a) FROM t u WHERE u.id <> t.id) + 1 OR ${padding} COUNT(a) = 0`;
  assert.equal(await rowsOf(`SELECT id FROM t GROUP BY id HAVING ${having} ORDER BY id`), '1 3');
  assert.equal(await rowsOf(`SELECT id FROM t WHERE (id, a) = ${padding} (2, 1)`), '2');
  assert.equal(await rowsOf(`SELECT CONCAT(DEFAULT(${padding} a), id) FROM t WHERE id = 1`), '71');
});

test('the members of a long ENUM are compared in its collation', async () => {
  const members = list(100, "'m#'");
  await assert.rejects(sql.query(`CREATE TABLE e (a ENUM(${members}, 'M99'))`), { errno: 1291 });
  await sql.query(`CREATE TABLE e (a ENUM(${members}), KEY (a))`);
  await sql.query("INSERT INTO e VALUES ('M70'), ('m0')");
  assert.equal(await rowsOf("SELECT a + 0 FROM e WHERE a = 'M70'"), '71');
  await assert.rejects(sql.query("INSERT INTO e VALUES ('m100')"), { errno: 1265 });
});

test('a long list of keys finds its rows in many partitions', async () => {
  const ranges = `RANGE (id) SUBPARTITION BY HASH (id) SUBPARTITIONS 2 (${list(300, 'PARTITION p# VALUES LESS THAN (§0)')})`;
  for (const method of [
    'HASH (id) PARTITIONS 600',
    'KEY (id) PARTITIONS 600',
    'HASH (id DIV 7) PARTITIONS 600',
    ranges,
  ]) {
    await sql.query(`CREATE TABLE p (id INT PRIMARY KEY, a INT, b INT, KEY (a), KEY (b, id)) PARTITION BY ${method}`);
    await sql.query(`INSERT INTO p VALUES ${list(3000, '(#, #, # % 2)')}`);
    for (const column of ['id', 'a', 'b = 1 AND id'])
      assert.equal(
        await rowsOf(`SELECT COUNT(*), SUM(id) FROM p WHERE ${column} IN (${list(500, '#1')}, NULL)`),
        '300,448800',
      );
    await sql.query('DROP TABLE p');
  }
});

test('the counts of a definition are checked before its parts', async () => {
  for (const [statement, errno] of [
    [`CREATE TABLE x (${list(4097, "c# INT DEFAULT 'x'")})`, 1117],
    [`ALTER TABLE t ${list(4097, "ADD c# INT DEFAULT 'x'")}`, 1117],
    [`CREATE VIEW x AS SELECT ${list(4097, '1')}`, 1117],
    [`ALTER TABLE t ${list(2000, 'ADD KEY (missing)')}`, 1069],
  ] as const)
    await assert.rejects(sql.query(statement), { errno });
});

test('a JSON function with many changes leaves its argument as it was', async () => {
  const changed = "JSON_SET(j, '$.b.z', 1, '$.b.a', 2, '$.a', 3, '$.c[5]', 4, '$.c[0]', 5)";
  assert.equal(
    await rowsOf(`SELECT ${changed}, j FROM (SELECT CAST('{"b": {"m": 0}, "c": [1]}' AS JSON) j LIMIT 1) d`),
    '{"a": 3, "b": {"a": 2, "m": 0, "z": 1}, "c": [5, 4]},{"b": {"m": 0}, "c": [1]}',
  );
});

test('the error for too many savepoints names the limit', async () => {
  await sql.query('BEGIN');
  for (let i = 0; i < 10_000; i++) await sql.query(`SAVEPOINT s${i}`);
  await assert.rejects(sql.query('SAVEPOINT more'), { errno: 1041, message: /savepoints.*10000/ });
  await sql.query('ROLLBACK');
});
