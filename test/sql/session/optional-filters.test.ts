/**
 * Tests optional filters such as `? IS NULL OR column = ?`. The supplied filters select the index, and a cached plan is
 * correct for all values.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RowDataPacket } from 'mysql2/promise';
import { startSqlServer } from './sql-server.ts';

const ROWS = Array.from({ length: 2000 }, (_, id) => [id, id % 500 || null, id % 400] as const);
const FILTERS = 'WHERE (? = 0 OR a = ?) AND (? IS NULL OR b = ?) AND (? < 0 OR id BETWEEN ? AND 9)';
const VALUES = [
  ['a', 7, null, -1],
  ['b', 0, 8, -1],
  [null, 0, null, -1],
  ['PRIMARY', 0, null, 4],
  ['a', 9, null, -1],
] as const;

for (const partitions of [
  '',
  'PARTITION BY RANGE (id) (PARTITION p VALUES LESS THAN (50), PARTITION q VALUES LESS THAN MAXVALUE)',
]) {
  test(`conditions enabled or disabled by parameter values return the correct rows ${partitions}`, async (t) => {
    const server = await startSqlServer();
    t.after(() => server.close());
    const connection = await server.connect({ multipleStatements: true });
    await connection.query(
      `CREATE DATABASE d; USE d; CREATE TABLE t (id INT PRIMARY KEY, a INT, b INT, KEY (a), KEY (b DESC)) ${partitions};
       INSERT INTO t VALUES ?; ANALYZE TABLE t`,
      [ROWS],
    );
    for (const [key, a, b, low] of VALUES) {
      const values = [a, a, b, b, low, low];
      const [[plan]] = await connection.query<RowDataPacket[]>(
        `EXPLAIN FORMAT=TRADITIONAL SELECT * FROM t ${FILTERS}`,
        values,
      );
      assert.equal(plan?.['key'], key, values.join());
      const expected = ROWS.filter(
        (row) =>
          (a === 0 || row[1] === a) && (b === null || row[2] === b) && (low < 0 || (row[0] >= low && row[0] <= 9)),
      );
      const query = { sql: `SELECT * FROM t ${FILTERS} ORDER BY id + 0`, rowsAsArray: true };
      assert.deepEqual((await connection.query(query, values))[0], expected);
      assert.deepEqual((await connection.execute(query, values))[0], expected);
    }
  });
}

test('a cached plan stays correct with 40 conditions that depend only on parameters', async (t) => {
  const server = await startSqlServer();
  t.after(() => server.close());
  const connection = await server.connect({ multipleStatements: true });
  await connection.query(
    'CREATE DATABASE d; USE d; CREATE TABLE t (id INT PRIMARY KEY, a INT, b INT, KEY (a)); INSERT INTO t VALUES ?',
    [ROWS],
  );
  const sql = `SELECT COUNT(*) n FROM t WHERE a = 7${' OR ? = 1'.repeat(40)}`;
  const off = new Array<number>(39).fill(0);
  assert.deepEqual((await connection.execute(sql, [...off, 0]))[0], [{ n: 4 }]);
  assert.deepEqual((await connection.execute(sql, [...off, 1]))[0], [{ n: ROWS.length }]);
});
