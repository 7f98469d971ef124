import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SqlHarness } from '../support/sql-harness.ts';

const rows = Array.from({ length: 9000 }, (_, id) => ({ g: Math.floor(id / 4500), id, k: (id * 7919) % 1000 }));

test('GROUP_CONCAT and JSON_OBJECTAGG sort large groups stably', async () => {
  const sql = await SqlHarness.open();
  try {
    for (const text of [
      'CREATE DATABASE d',
      'USE d',
      'SET group_concat_max_len = 1000000',
      'CREATE TABLE t (g INT, id INT, k INT, PRIMARY KEY (g, id))',
      `INSERT INTO t VALUES ${rows.map(({ g, id, k }) => `(${g},${id},${k})`)}`,
    ])
      await sql.query(text);
    const expected = [0, 1].map((group) => {
      const own = rows.filter(({ g }) => g === group);
      const ids = own.toSorted((left, right) => left.k - right.k || right.id - left.id).map(({ id }) => id);
      const lastIds = Object.entries(Object.fromEntries(own.map(({ k, id }) => [k, id])));
      return [ids.join(), `{${lastIds.map(([k, id]) => `"${k}": ${id}`).join(', ')}}`];
    });
    // In the order of the key, and by hash.
    for (const by of ['g', 'g + 0']) {
      const found = await sql.query(`SELECT GROUP_CONCAT(id ORDER BY k), JSON_OBJECTAGG(k, id) FROM t GROUP BY ${by}`);
      assert.deepEqual(found.rows, expected);
    }
  } finally {
    await sql.close();
  }
});
