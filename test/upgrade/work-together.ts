/** Two gateways alternately run DDL and DML on the same tables, and each must see the other's changes. */

import assert from 'node:assert/strict';
import { type Connection, createConnection, type RowDataPacket } from 'mysql2/promise';

/** The statements that the two gateways run alternately. */
const STEPS: readonly string[] = [
  'CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, v INT, w VARCHAR(20))',
  "INSERT INTO t (v, w) VALUES (1, 'one'), (2, 'two'), (3, 'three')",
  'ALTER TABLE t ADD KEY by_v (v)',
  'UPDATE t SET v = v + 10 WHERE id < 3',
  'ALTER TABLE t ADD COLUMN x INT NOT NULL DEFAULT 5 AFTER v, ADD UNIQUE KEY by_w (w)',
  "INSERT INTO t (v, w) VALUES (4, 'four')",
  'ALTER TABLE t MODIFY v BIGINT NOT NULL',
  'UPDATE t SET w = UPPER(w), v = v + 1 WHERE v > 3',
  'DELETE FROM t WHERE id = 2',
  'ALTER TABLE t DROP KEY by_w',
  'CREATE TABLE child (id INT PRIMARY KEY, t_id INT, FOREIGN KEY (t_id) REFERENCES t (id) ON DELETE CASCADE)',
  'INSERT INTO child VALUES (1, 1), (3, 3)',
  'DELETE FROM t WHERE id = 3',
  'CREATE TABLE emptied (id INT AUTO_INCREMENT PRIMARY KEY, v INT, KEY (v))',
  'INSERT INTO emptied (v) VALUES (1), (2)',
  'TRUNCATE TABLE emptied',
  'INSERT INTO emptied (v) VALUES (3)',
  'ALTER TABLE emptied ADD KEY again (v, id)',
  'INSERT INTO emptied (v) VALUES (4)',
  'RENAME TABLE emptied TO renamed',
  'INSERT INTO renamed (v) VALUES (5)',
  'CREATE VIEW seen AS SELECT v, w FROM t',
  'ANALYZE TABLE t',
  'CREATE TABLE words (w VARCHAR(20) COLLATE utf8mb4_swedish_ci PRIMARY KEY)',
  "INSERT INTO words VALUES ('ål'), ('bok')",
  "INSERT INTO words VALUES ('ö'), ('zebra')",
];

const QUESTIONS: Readonly<Record<string, readonly (readonly unknown[])[]>> = {
  'SELECT v, x, w FROM t ORDER BY id': [
    [12, 5, 'ONE'],
    [5, 5, 'FOUR'],
  ],
  'SELECT v FROM t FORCE INDEX (by_v) WHERE v > 0 ORDER BY v': [[5], [12]],
  'SELECT id, t_id FROM child': [[1, 1]],
  'SELECT v FROM renamed ORDER BY v': [[3], [4], [5]],
  'SELECT v FROM renamed FORCE INDEX (again) WHERE v < 5 ORDER BY v': [[3], [4]],
  "SELECT w FROM words WHERE w IN ('ål', 'ö')": [['ål'], ['ö']],
  'SELECT w FROM seen ORDER BY w': [['FOUR'], ['ONE']],
};

/** In a database of its own. */
export async function workTogether(urls: readonly string[], name: string): Promise<void> {
  const connections: Connection[] = [];
  try {
    for (const uri of urls) connections.push(await createConnection({ uri, rowsAsArray: true }));
    await connections[0]?.query(`CREATE DATABASE together_${name}`);
    // A gateway that was cut off from PD catches up on its next read.
    for (const connection of connections) await connection.query('SELECT COUNT(*) FROM d.account');
    for (const connection of connections) await connection.query(`USE together_${name}`);
    for (const [i, sql] of STEPS.entries()) {
      await connections[i % connections.length]?.query(sql).catch((error: unknown) => {
        throw new Error(`${sql}: ${String(error)}`, { cause: error });
      });
    }
    for (const [sql, expected] of Object.entries(QUESTIONS)) {
      for (const connection of connections) {
        const [rows] = await connection.query<RowDataPacket[]>(sql);
        assert.deepEqual(rows, expected, sql);
      }
    }
  } finally {
    for (const connection of connections) connection.destroy();
  }
}
