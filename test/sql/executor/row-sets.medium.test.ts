/** A long list of rows in IN is bound as a set. It must behave like the OR that a short list becomes. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { SeededRandom } from '../../../base/index.ts';
import { SqlHarness } from '../support/sql-harness.ts';

/** Each column's type, the values that it stores, and further values that it is compared with. */
const COLUMNS = [
  ['INT', '0|1|2|-1', "'1'|1.0|1.5|2e0|TRUE|0x02|18446744073709551615"],
  ['BIGINT UNSIGNED', '1|9007199254740993|18446744073709551615', "-1|'9007199254740993'|9007199254740992"],
  ['DECIMAL(6, 2)', '1|1.5|0', "1.500|'1.5'|1e0|-0e0"],
  ['VARCHAR(9)', "'a'|'Á'|'a '|'1'", "'A' COLLATE utf8mb4_bin|_binary'a'|1"],
  ['VARCHAR(9) CHARSET latin1', "'a'|'B'|'é'", "'A  '|'b'"],
  ['VARBINARY(9)', "'a'|'A'|'a '", '0x61'],
  ["ENUM('x', 'y')", "'x'|'y'", "1|'Y'|'z'"],
  ['DATE', "'2024-01-01'|'2024-01-02'", "20240101|'2024-1-2 00:00:00'|'2024-01-01 01:00'"],
  ['TIMESTAMP', "'2024-10-27 02:30:00'|'2024-01-02'", "'2024-03-31 02:30:00'"],
  ['TIME', "'01:00'|'00:00:01'", "1|'1:00:00'"],
  ['YEAR', '2024|1999', "24|'99'"],
  ['JSON', `'1'|'"a"'`, "1|'a'"],
] as const;
const LIST_ROWS = 256;
let sql: SqlHarness;
const rowsOf = async (text: string) => (await sql.query(text)).rows;
const listOf = (length: number, item: (i: number) => string): string[] => Array.from({ length }, (_, i) => item(i));

before(async () => {
  sql = await SqlHarness.open();
  for (const text of ['CREATE DATABASE d', 'USE d', "SET time_zone = 'Europe/Berlin'"]) await sql.query(text);
});
after(() => sql.close());

test('a set has the NULL, type and collation semantics of single comparisons', async () => {
  const random = new SeededRandom(1);
  const pick = (values: string): string => values.split('|')[random.below(values.split('|').length)]!;
  for (const [i, a] of COLUMNS.entries()) {
    const b = COLUMNS[(5 * i + 3) % (COLUMNS.length - 1)]!;
    await sql.query(`CREATE TABLE t${i} (id SERIAL, a ${a[0]}, b ${b[0]}, KEY k (b${a[0] === 'JSON' ? '' : ', a'}))`);
    const stored = `${a[1]}|NULL`.split('|').flatMap((x) => `${b[1]}|NULL`.split('|').map((y) => `(${x}, ${y})`));
    await sql.query(`INSERT INTO t${i} (a, b) VALUES ${stored}`);
    for (let round = 0; round < 6; round++) {
      await sql.query(`SET shoal_coprocessor = ${round % 2 === 0 ? 'ON' : 'OFF'}`);
      const valueFor = ([, own, other]: readonly string[]): string =>
        pick(round < 3 ? `${own}|NULL` : `${own}|${other}|NULL`);
      const short = listOf(2 + round, () => `(${valueFor(a)}, ${valueFor(b)})`);
      const long = listOf(LIST_ROWS, (at) => short[at % short.length]!);
      for (const query of [
        `SELECT (a, b) IN (?) FROM t${i} ORDER BY id`,
        `SELECT id FROM t${i} ${round % 3 === 0 ? 'IGNORE' : 'FORCE'} INDEX (k) WHERE (a, b) IN (?) ORDER BY id`,
        `SELECT x.id FROM t${i} x LEFT JOIN t${i} y ON y.id = x.id + 5 WHERE (x.a, y.b) ${round % 2 === 0 ? 'NOT' : ''} IN (?) ORDER BY 1`,
      ]) {
        const expected = query.replace('?', short.join());
        assert.deepEqual(await rowsOf(query.replace('?', long.join())), await rowsOf(expected), expected);
      }
    }
  }
});

test('a set gives ranges over all its key columns, and counts as a key condition for sql_safe_updates', async () => {
  await sql.query('CREATE TABLE pair (a INT, s VARCHAR(9), v INT, PRIMARY KEY (a, s))');
  await sql.query(`INSERT INTO pair VALUES ${listOf(4000, (i) => `(${i % 40}, 's${Math.floor(i / 40)}', 0)`)}`);
  const condition = `(a, s) IN (${listOf(300, (i) => `(${i % 40}, 'S${i % 99}')`)})`;
  const plan = String(await rowsOf(`EXPLAIN FORMAT=TREE SELECT v FROM pair WHERE ${condition}`));
  assert.match(plan, /row in/);
  const [access] = await rowsOf(`EXPLAIN SELECT v FROM pair WHERE ${condition}`);
  assert.deepEqual(access?.slice(4, 8), ['range', 'PRIMARY', 'PRIMARY', '42']);
  await sql.query('SET sql_safe_updates = ON');
  assert.equal((await sql.query(`UPDATE pair SET v = 1 WHERE ${condition}`)).affectedRows, 300);
  await assert.rejects(sql.query(`SELECT 1 FROM pair WHERE ${condition.slice(0, -1)}, (1, 2, 3))`), { errno: 1241 });
});

test('a set prunes partitions and locks only its own keys, not the other combinations of its values', async (t) => {
  await sql.query('CREATE TABLE grid (a INT, b INT, PRIMARY KEY (a, b DESC)) PARTITION BY HASH (a) PARTITIONS 4');
  await sql.query(`INSERT INTO grid VALUES ${listOf(1600, (i) => `(${i % 40}, ${Math.floor(i / 40)})`)}`);
  const query = `SELECT COUNT(*) FROM grid FORCE INDEX (PRIMARY) WHERE (a, b) IN (${listOf(LIST_ROWS, (i) => `(${2 * (i % 20)}, ${i % 20})`)})`;
  assert.equal((await rowsOf(`EXPLAIN ${query}`))[0]?.[3], 'p0,p2');
  await sql.query('BEGIN');
  t.after(() => sql.query('ROLLBACK'));
  assert.deepEqual(await rowsOf(`${query} FOR UPDATE`), [['20']]);
  const other = await SqlHarness.open(sql.session.session.server.storage);
  t.after(() => other.close());
  await other.query('SELECT * FROM d.grid WHERE a = 2 AND b = 10 FOR UPDATE NOWAIT');
  await assert.rejects(other.query('SELECT * FROM d.grid WHERE a = 2 AND b = 1 FOR UPDATE NOWAIT'), { errno: 3572 });
});
