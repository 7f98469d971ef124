import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SqlHarness } from '../support/sql-harness.ts';
import { openTestStorage } from '../support/test-storage.ts';

const STATEMENTS = [
  `CREATE TABLE d.defaults (
    bits BIT(10) DEFAULT b'1000000001', one BIT(1) DEFAULT b'0', bin BINARY(3) DEFAULT 'a', raw VARBINARY(3) DEFAULT x'00FF',
    price DECIMAL(5,2) DEFAULT 1.5, big BIGINT UNSIGNED DEFAULT 18446744073709551615, f FLOAT DEFAULT 0.1, y YEAR DEFAULT 2020,
    at DATETIME(3) DEFAULT '2020-01-02 03:04:05.678', day DATE DEFAULT '2020-01-02', t TIME DEFAULT '-10:11:12',
    e ENUM('a', 'b,c') DEFAULT 'b,c', s SET('x', 'y') DEFAULT 'x,y', z INT(5) ZEROFILL DEFAULT 7, txt VARCHAR(9) DEFAULT 'ü''\\\\',
    computed INT DEFAULT (1 + 2), now TIMESTAMP NULL DEFAULT CURRENT_TIMESTAMP ON UPDATE CURRENT_TIMESTAMP)`,
  `CREATE TABLE d.parts (id INT PRIMARY KEY, name VARCHAR(9) COLLATE utf8mb4_0900_ai_ci INVISIBLE, place POINT,
    up VARCHAR(9) AS (UPPER(name)), parent INT, KEY low ((LOWER(name)) DESC), CHECK (id > 0), FOREIGN KEY (parent) REFERENCES parts (id))`,
  `CREATE TABLE d.ranges (a INT, b VARCHAR(9)) PARTITION BY RANGE COLUMNS (a, b) SUBPARTITION BY KEY (b) SUBPARTITIONS 2
    (PARTITION p0 VALUES LESS THAN (1, 'it''s') COMMENT 'old', PARTITION p1 VALUES LESS THAN (MAXVALUE, 'x') MAX_ROWS = 3)`,
  "INSERT INTO d.ranges VALUES (0, 'a'), (7, 'b')",
  'CREATE VIEW d.shown (a) AS SELECT id FROM d.parts WHERE id > 1 WITH LOCAL CHECK OPTION',
];

test('a schema reads the same after a restart', async () => {
  const storage = await openTestStorage();
  const texts: string[] = [];
  for (const isFirst of [true, false]) {
    const sql = await SqlHarness.open(storage);
    if (isFirst) for (const statement of ['CREATE DATABASE d', ...STATEMENTS]) await sql.query(statement);
    const shown = [];
    for (const name of ['TABLE d.defaults', 'TABLE d.parts', 'TABLE d.ranges', 'VIEW d.shown']) {
      shown.push((await sql.query(`SHOW CREATE ${name}`)).rows);
    }
    shown.push((await sql.query('SELECT * FROM d.ranges PARTITION (p1)')).rows);
    texts.push(JSON.stringify(shown));
    await sql.close();
  }
  assert.equal(texts[1], texts[0]);
  assert.match(String(texts[0]), /DEFAULT b'1000000001'/);
  assert.match(String(texts[1]), /\["?7"?,"b"\]/);
});
