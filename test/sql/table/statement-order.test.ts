/** Tests that row changes are numbered by statement and row, regardless of the outcome of the statements in between. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { keyOf, prefixRange, realEnv } from '../../../base/index.ts';
import { decodeIntHandle, fieldTypes, handleOfRecordKey, isIndexKey, isRecordKey } from '../../../engine/index.ts';
import { type LoadData, parse } from '../../../parser/index.ts';
import { LoadTotals } from '../../../sql/execution/dml/load-rows.ts';
import { statementNumberOf } from '../../../tikv-lite/index.ts';
import { openMemoryStore } from '../support/memory-store.ts';
import { SqlHarness } from '../support/sql-harness.ts';

let store: Awaited<ReturnType<typeof openMemoryStore>>;
let sql: SqlHarness;

before(async () => {
  store = await openMemoryStore();
  sql = await SqlHarness.open(store.storage, realEnv, { log_bin: 1 });
  await sql.query('CREATE DATABASE d');
  await sql.query('USE d');
});

after(async () => {
  await sql.close();
  await store.close();
});

async function run(...statements: string[]): Promise<void> {
  for (const statement of statements) await sql.query(statement);
}

/** What the last transaction did to rows, by their numbers: `statement.row +handle` or `-handle`. */
async function lastChanges(): Promise<string[]> {
  const versions = await store.committed(prefixRange(keyOf('t')));
  const newest = versions.reduce((ts, { startTs }) => (startTs > ts ? startTs : ts), 0n);
  const records = versions.filter(({ key, startTs }) => startTs === newest && isRecordKey(key));
  return records
    .sort((a, b) => (a.order ?? 0) - (b.order ?? 0))
    .map(({ key, order = 0, value }) => {
      const sign = value === undefined ? '-' : '+';
      return `${statementNumberOf(order)}.${order % 2 ** 28} ${sign}${decodeIntHandle(handleOfRecordKey(key))}`;
    });
}

test('row changes are numbered within each statement; the delete and insert of a primary key update share a number', async () => {
  await run('CREATE TABLE t (id INT PRIMARY KEY, u INT UNIQUE, v INT)');
  await run('INSERT INTO t VALUES (1, 1, 1), (2, 2, 2), (3, 3, 3)');
  assert.deepEqual(await lastChanges(), ['1.1 +1', '1.2 +2', '1.3 +3']);
  await run('BEGIN', 'INSERT INTO t VALUES (5, 5, 5), (4, 4, 4)', 'SELECT 1', 'UPDATE t SET v = v WHERE id = 1');
  await run('UPDATE t SET id = 9 WHERE id = 1', 'COMMIT');
  assert.deepEqual(await lastChanges(), ['1.1 +5', '1.2 +4', '2.1 -1', '2.1 +9']);
  const entries = (await store.committed(prefixRange(keyOf('t')))).filter(({ key }) => isIndexKey(key));
  assert.ok(entries.length > 0 && entries.every(({ order }) => order === undefined));
});

test('REPLACE is recorded as an update if it conflicts only on the last unique key', async () => {
  await run('CREATE TABLE r (id INT PRIMARY KEY, u INT UNIQUE)', 'INSERT INTO r VALUES (1, 1), (2, 2), (3, 3)');
  await run('REPLACE INTO r VALUES (7, 2)');
  assert.deepEqual(await lastChanges(), ['1.1 -2', '1.1 +7']);
  await run('REPLACE INTO r VALUES (7, 3)');
  assert.deepEqual(await lastChanges(), ['1.2 -3', '1.2 +7']);
  await run('REPLACE INTO r VALUES (7, 4)');
  assert.deepEqual(await lastChanges(), ['1.2 +7']);
});

test('rolled-back statements leave no gaps in the statement numbers of a transaction', async () => {
  await run('CREATE TABLE undone (id INT PRIMARY KEY)', 'BEGIN', 'INSERT INTO undone VALUES (1)');
  await assert.rejects(sql.query('INSERT INTO undone VALUES (2), (3), (1)'), { errno: 1062 });
  await run('INSERT INTO undone VALUES (4)', 'SAVEPOINT s', 'INSERT INTO undone VALUES (5)', 'ROLLBACK TO s');
  await run('INSERT INTO undone VALUES (6)');
  await assert.rejects(sql.query('INSERT INTO undone VALUES (1)'), { errno: 1062 });
  await run('INSERT INTO undone VALUES (7)', 'COMMIT');
  assert.deepEqual(await lastChanges(), ['1.1 +1', '2.1 +4', '4.1 +6', '5.1 +7'], 'SAVEPOINT is the third');
});

test('all batches of a LOAD DATA are recorded for the binlog as one statement', async () => {
  await run('CREATE TABLE filled (id INT PRIMARY KEY)', 'BEGIN', 'INSERT INTO filled VALUES (1)');
  const statement = parse(Buffer.from("LOAD DATA LOCAL INFILE 'f' INTO TABLE filled")) as LoadData;
  const totals = new LoadTotals();
  for (const id of ['1', '2', '3']) {
    const batch = { count: 1, fieldType: fieldTypes.varchar(9), totals, fields: () => [id] };
    await sql.session.session.statements.loadRows(statement, true, batch);
  }
  await run('INSERT INTO filled VALUES (4)', 'COMMIT');
  assert.deepEqual(await lastChanges(), ['1.1 +1', '2.1 +2', '2.2 +3', '3.1 +4']);
});

test('foreign key cascades are recorded for the binlog as part of the statement that caused them', async () => {
  await run('CREATE TABLE parent (id INT PRIMARY KEY)');
  await run('CREATE TABLE child (id INT PRIMARY KEY, p INT, FOREIGN KEY (p) REFERENCES parent (id) ON DELETE CASCADE)');
  await run('INSERT INTO parent VALUES (1)', 'INSERT INTO child VALUES (11, 1), (12, 1)');
  await run('BEGIN', 'INSERT INTO parent VALUES (2)', 'DELETE FROM parent WHERE id = 1', 'COMMIT');
  const changes = await lastChanges();
  assert.deepEqual([...changes].sort(), ['1.1 +2', '2.1 -11', '2.2 -12', '2.3 -1'], changes.join());
});
