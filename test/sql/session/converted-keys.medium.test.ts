/** Tests that a column compared as another type uses its index whenever that cannot miss rows. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RowDataPacket } from 'mysql2/promise';
import { startSqlServer } from './sql-server.ts';

interface Case {
  readonly type: string;
  readonly values: readonly unknown[];
  /** Most rows have this. */
  readonly common: unknown;
  readonly withKey: readonly string[];
  readonly others: readonly string[];
}

const TEXTS = ['a', 'A', 'a ', 'ab', 'Ab', 'ä', 'äb', '', null];
const AS_BYTES = ["c = BINARY 'a'", "c LIKE BINARY 'a%'"];
const CUT = [
  "BINARY c = 'A'",
  "CAST(c AS BINARY(1)) = 'a'",
  "CAST(c AS CHAR(1)) = BINARY 'a'",
  "LEFT(c, 1) LIKE BINARY 'a'",
];
const ODD_BYTES = [
  "c IN (BINARY 'a ', BINARY 'ab')",
  "c = x'c3'",
  "c LIKE CONCAT(x'c3', BINARY '%')",
  "c = BINARY 'ä'",
  "c = x'e4'",
  "c > BINARY 'a'",
];

const CASES: readonly Case[] = [
  {
    type: "ENUM('b', 'a', '3', 'z')",
    values: ['a', 'b', '3', 'wrong', null],
    common: 'z',
    withKey: ["c = 'A'", "c IN ('b', '3', 'none')", "c = ''", "c <=> 'a'", "c = 'a' OR c IS NULL"],
    others: ['c = 3', "c < 'b'", "c LIKE 'a%'", "c <> 'z'", "c = 'A' COLLATE utf8mb4_bin", 'c <=> NULL', "c = 'a '"],
  },
  { type: "ENUM('', 'a', 'z')", values: ['', 'a', 'wrong'], common: 'z', withKey: [], others: ["c = ''"] },
  {
    type: "ENUM('a', 'A', 'z') COLLATE utf8mb4_bin",
    values: ['a', 'A'],
    common: 'z',
    withKey: ["c = 'A'"],
    others: ["c = 'a' COLLATE utf8mb4_0900_ai_ci"],
  },
  {
    type: 'VARCHAR(9)',
    values: TEXTS,
    common: 'z',
    withKey: [...AS_BYTES, "c = 'a' COLLATE utf8mb4_0900_bin"],
    others: [...CUT, ...ODD_BYTES, "c = 'a' COLLATE utf8mb4_bin", "CONVERT(c USING ascii) = BINARY '?'"],
  },
  {
    type: 'VARCHAR(9) COLLATE utf8mb4_general_ci',
    values: TEXTS,
    common: 'z',
    withKey: [...AS_BYTES, "c = 'a' COLLATE utf8mb4_bin"],
    others: [...CUT, ...ODD_BYTES, "c LIKE 'a%' COLLATE utf8mb4_bin"],
  },
  { type: 'CHAR(9) CHARSET latin1', values: TEXTS, common: 'z', withKey: AS_BYTES, others: [...CUT, ...ODD_BYTES] },
  { type: 'CHAR(9) CHARSET utf16', values: TEXTS, common: 'z', withKey: [], others: [...AS_BYTES, "c = x'0061'"] },
  {
    type: 'DECIMAL(10, 2)',
    values: [0.1, 0.3, -0.1, 19.99, null],
    common: 500,
    withKey: ["c = '19.99'", 'c = 1e-1', "c <= '0.1'", 'c < 3e-1', "c BETWEEN '0.1' AND '0.3'"],
    others: ['c = 1e-1 + 2e-1', "c > '0.1'", 'c < 1e300', "c = 'text'"],
  },
  { type: 'TINYINT(1)', values: [1, -1, 2, null], common: 0, withKey: ['c'], others: ['NOT c', 'c IS NOT TRUE'] },
  { type: 'TINYINT(1)', values: [0, null], common: 1, withKey: ['NOT c'], others: ['c', 'NOT NOT c', 'c OR id = 1'] },
  { type: 'BIT(1)', values: [1, null], common: 0, withKey: ['c IS NULL', 'c', 'c = 1'], others: ['NOT c'] },
  {
    type: 'BIT(64)',
    values: [1, 5, 256, 2n ** 63n, 2n ** 64n - 1n],
    common: 0,
    withKey: ['c = 5', 'c > 5', 'c = 18446744073709551615', 'c IN (1, -1, 256)'],
    others: ["c = b'101'", 'c > -1', 'c < 256', "c = '5'", 'c = 5.0', 'c <> 0'],
  },
];

test('an index on a column that is compared with another type returns the same rows as a full scan', async (t) => {
  const server = await startSqlServer();
  t.after(() => server.close());
  const connection = await server.connect({ multipleStatements: true, charset: 'UTF8MB4_0900_AI_CI' });
  const rows = async (sql: string) => (await connection.query<RowDataPacket[]>(sql))[0];
  await connection.query('CREATE DATABASE d; USE d');
  for (const { type, values, common, withKey, others } of CASES) {
    const all = [...values, ...Array.from({ length: 500 }, () => common)].map((value, id) => [id, value]);
    await connection.query(
      `DROP TABLE IF EXISTS t, u; CREATE TABLE t (id INT PRIMARY KEY, c ${type}, pad INT, KEY (c));
       CREATE TABLE u (id INT PRIMARY KEY, c ${type}, UNIQUE (c));
       INSERT IGNORE INTO t (id, c) VALUES ?; INSERT IGNORE INTO u SELECT id, c FROM t; ANALYZE TABLE t`,
      [all],
    );
    for (const condition of withKey) {
      const [plan] = await rows(`EXPLAIN FORMAT=TRADITIONAL SELECT * FROM t WHERE ${condition}`);
      assert.equal(plan?.['key'], 'c', `${type}: ${condition}`);
    }
    for (const condition of [...withKey, ...others]) {
      for (const table of ['t', 'u']) {
        const found = (hint: string) => rows(`SELECT * FROM ${table} ${hint} WHERE ${condition} ORDER BY id + 0`);
        assert.deepEqual(await found('FORCE INDEX (c)'), await found('USE INDEX ()'), `${type}: ${condition}`);
      }
    }
  }
});
