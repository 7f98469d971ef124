/** Random DML and DDL for the tests of `db.changes()`. Many statements fail, because they ignore the current schema. */

import type { Random } from '../../base/index.ts';

const TABLES = ['test.a', 'test.b', 'test.c', 'other.a'];
const TYPES = [
  'INT',
  'BIGINT UNSIGNED',
  'DECIMAL(6,1)',
  'DECIMAL(7,2)',
  'FLOAT',
  'DOUBLE',
  'CHAR(9)',
  'VARCHAR(20)',
  'VARBINARY(20)',
  'TEXT',
  'JSON',
  'BIT(16)',
  'BIT(32)',
  'TIME',
  'TIME(2)',
  'YEAR',
  "ENUM('1','2','3')",
  "ENUM('3','2','1','4')",
];
const RANGES = 'PARTITION BY RANGE (id) (PARTITION p0 VALUES LESS THAN (20), PARTITION p1 VALUES LESS THAN MAXVALUE)';
const PARTITIONINGS = [RANGES, 'PARTITION BY HASH (id) PARTITIONS 3'];

/** Without `changesColumns`, no statement adds, drops or renames a column of an existing table. */
export function randomStatement(random: Random, changesColumns: boolean): string {
  const below = (limit: number): number => Math.floor(random.float() * limit);
  const pick = (choices: readonly string[]): string => choices[below(choices.length)] as string;
  const [table, other] = [pick(TABLES), pick(TABLES)];
  const rows = Array.from(
    { length: 6 },
    () => `(${below(40)}, ${pick(["'1'", "'2'", "'3'", "'2.5'", 'NULL'])}, ${below(9)})`,
  ).join();
  const writes = [
    `CREATE TABLE ${table} (id INT ${pick(['PRIMARY KEY', 'PRIMARY KEY', ''])}, v INT, w INT) ${pick(['', '', ...PARTITIONINGS])}`,
    `INSERT IGNORE INTO ${table} (id, v, w) VALUES ${rows}`,
    `REPLACE INTO ${table} (id, v, w) VALUES ${rows}`,
    `INSERT IGNORE INTO ${table} SELECT * FROM ${other} LIMIT 20`,
    `UPDATE ${table} SET ${pick(["v = '3'", 'w = id', 'id = id + 7'])} WHERE id % 3 = ${below(3)}`,
    `BEGIN; DELETE FROM ${table} WHERE id % 4 = ${below(4)}; UPDATE ${other} SET w = 1 LIMIT 2; ${pick(['COMMIT', 'ROLLBACK'])}`,
  ];
  const tableChanges = [
    `TRUNCATE ${table}`,
    `DROP TABLE ${table}`,
    `DROP TABLE ${table}; CREATE TABLE ${table} SELECT * FROM ${other}`,
    `FLASHBACK TABLE ${table}`,
    `RENAME TABLE ${table} TO ${other}`,
    `RENAME TABLE ${table} TO swap, ${other} TO ${table}, swap TO ${other}`,
    `OPTIMIZE TABLE ${table}`,
    `DROP DATABASE other; ${pick(['CREATE', 'FLASHBACK'])} DATABASE other`,
    `DROP TABLE IF EXISTS ${other}; CREATE TABLE ${other} LIKE ${table}; ALTER TABLE ${other} REMOVE PARTITIONING;
      INSERT INTO ${other} (id) VALUES (3), (6); ALTER TABLE ${table} EXCHANGE PARTITION p0 WITH TABLE ${other}`,
  ];
  const alterations = [
    `MODIFY v ${pick(TYPES)}`,
    `MODIFY v ${pick(TYPES)} ${pick(['NOT NULL', 'FIRST', `, RENAME TO ${other}`])}`,
    `MODIFY id ${pick(['INT', 'VARCHAR(9)', 'INT AUTO_INCREMENT'])}`,
    `MODIFY w INT ${pick(['', 'AS (id + 1) STORED'])}`,
    `CONVERT TO CHARACTER SET ${pick(['latin1', 'binary', 'utf8mb4'])}`,
    `DROP w, ADD w INT DEFAULT ${below(9)}`,
    'RENAME COLUMN v TO w, RENAME COLUMN w TO v',
    pick(['ADD PRIMARY KEY (id)', 'DROP PRIMARY KEY', 'ORDER BY w']),
    pick(['ADD INDEX i (w)', 'ADD INDEX i ((id + 1))', 'ADD UNIQUE i (id, w) GLOBAL', 'DROP INDEX i']),
    `ADD FOREIGN KEY (w) REFERENCES ${other} (id) ON DELETE CASCADE ON UPDATE SET NULL`,
    pick([...PARTITIONINGS, 'REMOVE PARTITIONING', 'COALESCE PARTITION 1']),
    `${pick(['DROP', 'TRUNCATE', 'REBUILD'])} PARTITION p0`,
    `EXCHANGE PARTITION p0 WITH TABLE ${other}`,
  ];
  if (changesColumns)
    alterations.push(
      `ADD x ${pick(['INT DEFAULT 5', 'INT AS (id * 2)', 'DATETIME DEFAULT NOW()', 'CHAR(36) DEFAULT (UUID())'])}`,
      `DROP ${pick(['x', 'y'])}`,
      'RENAME COLUMN x TO y',
    );
  return pick([
    pick(writes),
    pick(writes),
    pick(writes),
    pick(tableChanges),
    `ALTER TABLE ${table} ${pick(alterations)}`,
    `ALTER TABLE ${table} ${pick(alterations)}`,
  ]);
}
