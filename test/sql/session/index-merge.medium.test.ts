/** Tests index merge: an OR over several indexes uses them and returns the same rows as a full scan. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RowDataPacket } from 'mysql2/promise';
import { startSqlServer } from './sql-server.ts';

const COLUMNS = 'a INT, b VARCHAR(9), c INT, KEY a (a DESC), KEY b (b(3), c)';
const TABLES = [
  `(id INT PRIMARY KEY, ${COLUMNS})`,
  `(id INT, ${COLUMNS}, PRIMARY KEY (id, c))`,
  `(id INT PRIMARY KEY, ${COLUMNS}) PARTITION BY HASH (id) PARTITIONS 3`,
];
const CONDITIONS = [
  ['a,b', "a = 7 OR b = '12x'"],
  ['a,b', "(a IN (1, 2) OR b IN ('300x', '30x') OR a IS NULL) AND c < 2"],
  ['PRIMARY,a', 'id BETWEEN 5 AND 12 OR a = 7 OR id BETWEEN 10 AND 15 OR id = 507'],
  ['b,a', "(b = '7X' AND c = 1) OR (a > 497 AND c <> 1)"],
] as const;

for (const definition of TABLES) {
  test(`an index merge finds the same rows as a full scan: ${definition}`, async (t) => {
    const server = await startSqlServer();
    t.after(() => server.close());
    const connection = await server.connect({ multipleStatements: true });
    const rows = async (sql: string) => (await connection.query<RowDataPacket[]>(sql))[0];
    const values = Array.from({ length: 2000 }, (_, id) => [id, id % 500 || null, `${id % 400}x`, id % 3]);
    await connection.query(`CREATE DATABASE d; USE d; CREATE TABLE t ${definition}; INSERT INTO t VALUES ?`, [values]);
    await connection.query('ANALYZE TABLE t; BEGIN');
    await connection.query("UPDATE t SET a = a + 1 WHERE a = 6 OR b = '6x'; DELETE FROM t WHERE a = 2 OR id = 12");
    for (const [keys, condition] of CONDITIONS) {
      const [plan] = await rows(`EXPLAIN FORMAT=TRADITIONAL SELECT * FROM t WHERE ${condition}`);
      assert.deepEqual([plan?.['type'], plan?.['key']], ['index_merge', keys], condition);
      const expected = await rows(`SELECT * FROM t USE INDEX () WHERE ${condition} ORDER BY id DESC`);
      assert.ok(expected.length > 1, condition);
      assert.deepEqual(await rows(`SELECT * FROM t WHERE ${condition} ORDER BY id DESC`), expected);
      assert.deepEqual(await rows(`SELECT * FROM t WHERE ${condition} ORDER BY id + 0 DESC FOR UPDATE`), expected);
    }
    const counted = (hint: string) =>
      rows(`SELECT (SELECT COUNT(*) FROM t u ${hint} WHERE u.a = t.a OR u.id = t.a) n FROM t WHERE id < 9 ORDER BY id`);
    assert.deepEqual(await counted(''), await counted('USE INDEX ()'));
    const [plan] = await rows('EXPLAIN FORMAT=TRADITIONAL SELECT * FROM t WHERE a = 7 OR c = 1');
    assert.equal(plan?.['type'], 'ALL');
  });
}
