/** Tests that a multi-valued index finds the same rows as a full scan after any DML. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RowDataPacket } from 'mysql2/promise';
import { SeededRandom } from '../../../base/index.ts';
import { startSqlServer } from './sql-server.ts';

const KEYS = `KEY numbers ((CAST(j->'$.n' AS SIGNED ARRAY))), KEY words (g, (CAST(j->'$.w' AS CHAR(4) ARRAY)), id)`;
const TABLES = [
  `(id INT PRIMARY KEY, g INT, j JSON, ${KEYS})`,
  `(id VARCHAR(9) PRIMARY KEY, g INT, j JSON, ${KEYS})`,
  `(id INT, g INT, j JSON, ${KEYS}) PARTITION BY HASH (id) PARTITIONS 3`,
];
const CONDITIONS = [
  ['numbers', "? MEMBER OF (j->'$.n')", [1, -2, 2.0, '1', 1.5, null, 1e30]],
  ['numbers', "JSON_CONTAINS(j->'$.n', ?)", ['[1, 2]', '[]', '3', '[[1]]', '["1"]', '{"a": 1}']],
  ['numbers', "JSON_OVERLAPS(?, j->'$.n')", ['[1, 2, 3]', '[]', '[null, 2]', '["x", 1.5]']],
  ['words', "g IN (0, 1) AND ? MEMBER OF (j->'$.w')", ['a', 'A', 'a ', 'too long', 1]],
  ['words', "g = 1 AND JSON_OVERLAPS(j->'$.w', ?)", ['["a", "é"]', '[1.0]']],
] as const;

for (const definition of TABLES) {
  test(`a multi-valued index finds the same rows as a full scan after DML: ${definition}`, async (t) => {
    const server = await startSqlServer();
    t.after(() => server.close());
    const connection = await server.connect({ multipleStatements: true });
    await connection.query(`CREATE DATABASE d; USE d; CREATE TABLE t ${definition}`);
    const random = new SeededRandom(1);
    const some = (values: readonly unknown[]) => values.filter(() => random.below(3) === 0);
    const document = () => JSON.stringify({ n: some([1, 1, 2, 3, -2, '1', 1.5]), w: some(['a', 'A', 'a ', 'é', 1]) });
    for (let id = 0; id < 60; id++) await connection.query('INSERT INTO t VALUES (?, ?, ?)', [id, id % 3, document()]);
    await connection.query('BEGIN');
    await connection.query("UPDATE t SET j = ? WHERE 3 MEMBER OF (j->'$.n')", [document()]);
    await connection.query("UPDATE t SET id = id + 100, g = 1 WHERE JSON_OVERLAPS(j->'$.n', '[2, -2]')");
    await connection.query("DELETE FROM t WHERE g = 0 AND 'A' MEMBER OF (j->'$.w')");
    let found = 0;
    for (const [index, condition, values] of CONDITIONS) {
      const query = (hint: string) => `SELECT id FROM t ${hint} WHERE ${condition} ORDER BY id`;
      const [plan] = await connection.query(`EXPLAIN FORMAT=BRIEF ${query('')}`, [values[0]]);
      assert.match(JSON.stringify(plan), new RegExp(`index:${index}`));
      for (const value of values) {
        const [expected] = await connection.execute<RowDataPacket[]>(query(`IGNORE INDEX (${index})`), [value]);
        assert.deepEqual((await connection.execute(query(''), [value]))[0], expected, `${condition}: ${value}`);
        assert.deepEqual((await connection.query(`${query('')} FOR UPDATE`, [value]))[0], expected);
        found += expected.length;
      }
    }
    assert.ok(found > 100);
    await connection.query('COMMIT');
    const [[check]] = await connection.query<RowDataPacket[]>('CHECK TABLE t');
    assert.equal(check?.['Msg_text'], 'OK');
  });
}
