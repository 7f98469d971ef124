/** Statements that earlier versions accepted keep working with a warning, and follow MySQL under strict compatibility. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { SqlHarness } from '../support/sql-harness.ts';

let sql: SqlHarness;

async function run(...statements: readonly string[]): Promise<void> {
  for (const statement of statements) await sql.query(statement);
}

async function rowsOf(query: string): Promise<readonly string[]> {
  return (await sql.query(query)).rows.map((row) => row.join(' '));
}

async function warningNumbers(): Promise<readonly number[]> {
  return (await sql.query('SHOW WARNINGS')).rows.map(([, errno]) => Number(errno));
}

before(async () => {
  sql = await SqlHarness.open();
  await run(
    'CREATE DATABASE d',
    'USE d',
    `CREATE TABLE t (id INT PRIMARY KEY, l VARCHAR(9) CHARSET latin1, m VARCHAR(9) CHARSET utf8mb3,
       g VARCHAR(9) COLLATE utf8mb4_general_ci)`,
    "INSERT INTO t VALUES (1, '?', '?', 'Key')",
    'CREATE PROCEDURE find(v VARCHAR(9)) SELECT COUNT(*) INTO @result FROM t WHERE g = TRIM(v)',
    "CREATE FUNCTION word() RETURNS CHAR(3) CHARSET utf8mb4 COLLATE utf8mb4_general_ci NO SQL RETURN 'Key'",
  );
});
after(() => sql.close());

const TOLERATED: readonly (readonly [statement: string, errno: number, result: string])[] = [
  ["SELECT CONCAT(l, '表') INTO @result FROM t", 1267, '?表'],
  ["SELECT COUNT(*) INTO @result FROM t WHERE m = '😀'", 1267, '0'],
  ["CALL find('key')", 1267, '1'],
  ["SELECT word() <> 'key' INTO @result", 1267, '0'],
  [
    "INSERT INTO t (id) SELECT id FROM (SELECT 1 id, 'new' g) s ON DUPLICATE KEY UPDATE g = (@result := g)",
    1052,
    'Key',
  ],
];

for (const [statement, errno, result] of TOLERATED) {
  test(`${statement} warns, and is refused under strict compatibility`, async () => {
    await run('SET shoal_strict_compatibility = ON');
    await assert.rejects(sql.query(statement), { errno });
    await run('SET shoal_strict_compatibility = OFF', statement);
    assert.deepEqual(await warningNumbers(), [errno]);
    assert.deepEqual(await rowsOf('SELECT @result'), [result]);
  });
}

test('a case-sensitive variable never gives way to the collation of a column', async () => {
  await run('CREATE PROCEDURE exact(v CHAR(3) CHARSET utf8mb4 COLLATE utf8mb4_0900_as_cs) DELETE FROM t WHERE g = v');
  await assert.rejects(sql.query("CALL exact('KEY')"), { errno: 1267 });
});

test('qualified names, and the names of a grouped source, are not ambiguous in ON DUPLICATE KEY UPDATE', async () => {
  for (const rest of ['ON DUPLICATE KEY UPDATE g = IFNULL(t.g, s.g)', 'GROUP BY id ON DUPLICATE KEY UPDATE g = g']) {
    await run(`INSERT INTO t (id) SELECT id FROM t s ${rest}`);
    assert.deepEqual(await warningNumbers(), []);
  }
});

test('REFERENCES in a column definition warns, and creates no foreign key under strict compatibility', async () => {
  for (const [mode, errno, keys] of [
    ['ON', 1618, '0'],
    ['OFF', 1235, '2'],
  ] as const) {
    await run(`SET shoal_strict_compatibility = ${mode}`);
    for (const statement of ['CREATE TABLE c (a INT REFERENCES t (id))', 'ALTER TABLE c ADD b INT REFERENCES t (id)']) {
      await run(statement);
      assert.deepEqual(await warningNumbers(), [errno]);
    }
    assert.deepEqual(await rowsOf('SELECT COUNT(*) FROM information_schema.referential_constraints'), [keys]);
    await run('DROP TABLE c');
  }
});
