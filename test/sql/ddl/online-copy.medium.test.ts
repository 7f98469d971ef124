/** Tests online table copies under concurrent writes. The new table must contain the final rows. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Connection } from 'mysql2/promise';
import { SeededRandom } from '../../../base/index.ts';
import { rowsOf, type SqlServer } from '../session/sql-server.ts';
import { startStoreServer } from '../support/store-server.ts';

const ROWS = 1200;
let server: SqlServer;
let changer: Connection;

before(async () => {
  server = await startStoreServer();
  changer = await server.connect();
  await changer.query('CREATE DATABASE d');
  await changer.query('USE d');
});

after(() => server.close());

async function makeTable(name: string): Promise<void> {
  await changer.query(
    `CREATE TABLE ${name} (id INT PRIMARY KEY, v INT, w VARCHAR(20), UNIQUE by_id (id), UNIQUE by_v (v))`,
  );
  const rows = Array.from({ length: ROWS }, (_, i) => `(${i}, ${i * 7}, 'row ${i}')`);
  await changer.query(`INSERT INTO ${name} VALUES ${rows.join(', ')}`);
}

/** Changes rows and mirrors the changes to a second table in the same transactions, until `isOver`. */
async function write(table: string, seed: number, isOver: () => boolean): Promise<number> {
  const random = new SeededRandom(seed);
  const writer = await server.connect({ database: 'd' });
  let transactions = 0;
  for (; !isOver(); transactions++) {
    const id = seed + 10 * random.below(ROWS / 5);
    const other = seed + 10 * random.below(ROWS / 5);
    const value = 100_000 + seed + 10 * random.below(1_000_000);
    const change = [
      (name: string) => `REPLACE INTO ${name} (id, v, w) VALUES (${id}, ${value}, 'new')`,
      (name: string) => `UPDATE ${name} SET v = ${value} WHERE id = ${id}`,
      (name: string) => `DELETE FROM ${name} WHERE id = ${id}`,
      (name: string) => `UPDATE ${name} SET w = 'same' WHERE id IN (${id}, ${other})`,
      (name: string) => `UPDATE IGNORE ${name} SET id = ${other} WHERE id = ${id}`,
    ][random.below(5)] as (name: string) => string;
    await writer.query('BEGIN');
    await writer.query(change(table));
    await writer.query(change(`${table}_twin`));
    await writer.query(random.below(5) === 0 ? 'ROLLBACK' : 'COMMIT');
  }
  await writer.end();
  return transactions;
}

async function assertTwins(table: string, index: string, change = ''): Promise<void> {
  await changer.query('START TRANSACTION WITH CONSISTENT SNAPSHOT');
  const sums = 'COUNT(*) AS n, SUM(CRC32(CONCAT_WS("-", id, v, w))) AS checksum';
  const [twin] = await rowsOf(changer, `SELECT ${sums} FROM ${table}_twin`);
  assert.deepEqual(await rowsOf(changer, `SELECT ${sums} FROM ${table}`), [twin], change);
  const keys = 'COUNT(*) AS n, SUM(CRC32(v)) AS checksum';
  const [fromTwin] = await rowsOf(changer, `SELECT ${keys} FROM ${table}_twin`);
  const fromIndex = await rowsOf(
    changer,
    `SELECT ${keys} FROM ${table} FORCE INDEX (${index}) WHERE v > '' OR v IS NULL`,
  );
  assert.deepEqual(fromIndex, [fromTwin], change);
  await changer.query('COMMIT');
}

test('a copying ALTER TABLE with concurrent writers keeps every row up to date', async () => {
  await makeTable('a');
  await makeTable('a_twin');
  let isOver = false;
  const writers = [1, 2, 3].map((seed) => write('a', seed, () => isOver));
  try {
    for (const change of [
      'MODIFY v VARCHAR(20)',
      'DROP PRIMARY KEY, ADD PRIMARY KEY (v, id)',
      'DROP PRIMARY KEY',
      'ADD COLUMN x INT AS (id + 1) STORED, ADD INDEX by_x (x), ADD PRIMARY KEY (id)',
      'CONVERT TO CHARACTER SET latin1, DROP COLUMN x',
    ]) {
      if (change.startsWith('DROP PRIMARY KEY,')) await changer.query('DELETE FROM a WHERE v IS NULL');
      await changer.query(`ALTER TABLE a ${change}`);
      await assertTwins('a', 'by_v', change);
    }
  } finally {
    isOver = true;
  }
  for (const transactions of await Promise.all(writers)) assert(transactions > 10);
  await assertTwins('a', 'by_v');
  const jobs = await rowsOf(changer, "ADMIN SHOW DDL JOBS 5 WHERE table_name = 'a'");
  assert(jobs.every(({ STATE, ROW_COUNT }) => STATE === 'synced' && Number(ROW_COUNT) > 0));
});
