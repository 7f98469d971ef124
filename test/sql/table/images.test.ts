/**
 * Tests that a transaction that changes a row several times records the intermediate row images as well as the final
 * state.
 */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { keyOf, prefixRange, realEnv } from '../../../base/index.ts';
import { isRecordKey } from '../../../engine/index.ts';
import {
  binlogMetadataRange,
  binlogMetadataRangeOf,
  decodeBinlogMetadata,
  metadataPositionOfKey,
} from '../../../sql/index.ts';
import { statementNumberOf } from '../../../tikv-lite/index.ts';
import { type CommittedVersion, openMemoryStore } from '../support/memory-store.ts';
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

/** Rows have one byte as their only stored column. */
function change(order: number | undefined, value: Uint8Array | undefined): string {
  assert.ok(order !== undefined);
  return `${statementNumberOf(order)}.${order % 2 ** 28}=${value === undefined ? 'gone' : value.at(-1)}`;
}

/** All states of the rows that the last transaction changed, images first. */
async function states(): Promise<{ readonly images: string[]; readonly last: string[] }> {
  const rows = (await store.committed(prefixRange(keyOf('t')))).filter(({ key }) => isRecordKey(key));
  const newest = rows.reduce((a, b) => (b.startTs > a.startTs ? b : a));
  const notes = await store.committed(binlogMetadataRangeOf(newest.startTs));
  return {
    images: notes.flatMap(({ key, value }) => {
      const note = decodeBinlogMetadata(key, value ?? new Uint8Array());
      return note.kind === 'image' ? change(metadataPositionOfKey(key)?.order, note.value) : [];
    }),
    last: rows.filter(isOf(newest)).map(({ order, value }) => change(order, value)),
  };
}

function isOf({ startTs }: CommittedVersion): (other: CommittedVersion) => boolean {
  return (other) => other.startTs === startTs;
}

test('no intermediate row image is stored for the binlog if a transaction changes a row only once', async () => {
  await run(
    'CREATE TABLE t (id INT PRIMARY KEY, v TINYINT)',
    'INSERT INTO t VALUES (1, 10), (2, 20), (3, 30), (4, 40)',
  );
  assert.deepEqual(await states(), { images: [], last: ['1.1=10', '1.2=20', '1.3=30', '1.4=40'] });
});

test('if a transaction changes a row several times, each intermediate state is stored for the binlog', async () => {
  await run(
    'BEGIN',
    'INSERT INTO t VALUES (5, 50)',
    'UPDATE t SET v = 51 WHERE id = 5',
    'UPDATE t SET v = 52 WHERE id = 5',
  );
  await run('COMMIT');
  assert.deepEqual(await states(), { images: ['1.1=50', '2.1=51'], last: ['3.1=52'] });
  await run('BEGIN', 'DELETE FROM t WHERE id = 5', 'INSERT INTO t VALUES (5, 53)', 'COMMIT');
  assert.deepEqual(await states(), { images: ['1.1=gone'], last: ['2.1=53'] });
  await run('BEGIN', 'INSERT INTO t VALUES (6, 60)', 'DELETE FROM t WHERE id = 6', 'COMMIT');
  assert.deepEqual(await states(), { images: ['1.1=60'], last: ['2.1=gone'] });
});

test('if one UPDATE frees and reuses a primary key, the deletion in between is stored for the binlog', async () => {
  await run('CREATE TABLE moving (id INT PRIMARY KEY, v TINYINT)', 'INSERT INTO moving VALUES (1, 10), (2, 20)');
  await run('UPDATE moving SET id = id + 1 ORDER BY id DESC');
  assert.deepEqual(await states(), { images: ['1.1=gone'], last: ['1.2=gone', '1.2=10', '1.1=20'] });
});

test('a statement or savepoint rollback discards the row images that it had stored for the binlog', async () => {
  await run(
    'CREATE TABLE undone (id INT PRIMARY KEY, v TINYINT)',
    'BEGIN',
    'INSERT INTO undone VALUES (1, 10), (2, 20)',
  );
  await run('SAVEPOINT s', 'UPDATE undone SET v = 11 WHERE id = 1', 'ROLLBACK TO s');
  await assert.rejects(sql.query('UPDATE undone SET id = 3 ORDER BY id'), { errno: 1062 });
  await run('UPDATE undone SET v = 21 WHERE id = 2', 'COMMIT');
  assert.deepEqual(await states(), { images: ['1.2=20'], last: ['1.1=10', '3.1=21'] });
});

test('the binlog_row_image setting of an UPDATE IGNORE is recorded even if its first row is rolled back', async () => {
  await run('CREATE TABLE parent (id INT PRIMARY KEY, v TINYINT)', 'INSERT INTO parent VALUES (1, 1), (2, 2)');
  await run('CREATE TABLE child (id INT PRIMARY KEY, p INT, FOREIGN KEY (p) REFERENCES parent (id) ON UPDATE CASCADE)');
  await run('INSERT INTO child VALUES (10, 1)', "SET binlog_row_image = 'minimal'");
  // The child follows before its parent is refused.
  await run('UPDATE IGNORE parent SET id = IF(id = 1, 2, 7) ORDER BY id', "SET binlog_row_image = 'full'");
  const notes = await store.committed(binlogMetadataRange);
  const last = notes.at(-1);
  assert.ok(last?.value !== undefined);
  assert.deepEqual(decodeBinlogMetadata(last.key, last.value), { kind: 'statement', rowImage: 'minimal' });
  assert.deepEqual((await sql.query('SELECT id FROM parent')).rows, [['1'], ['7']]);
});

test('a large transaction stores intermediate row states for the binlog just as a small one does', async () => {
  await run('CREATE TABLE large (id INT PRIMARY KEY, v TINYINT)', 'SET cte_max_recursion_depth = 9999', 'BEGIN');
  await run(
    'INSERT INTO large WITH RECURSIVE n AS (SELECT 1 i UNION ALL SELECT i + 1 FROM n WHERE i < 5000) SELECT i, 1 FROM n',
  );
  await run('UPDATE large SET v = 2 WHERE id > 4998', 'UPDATE large SET v = 3 WHERE id = 4999', 'COMMIT');
  const { images, last } = await states();
  assert.deepEqual(images, ['1.4999=1', '1.5000=1', '2.1=2']);
  assert.deepEqual([last.length, ...last.slice(-3)], [5000, '1.4998=1', '3.1=3', '2.2=2']);
});

test('sql_log_bin and binlog_format cannot be set inside a transaction', async () => {
  await run('BEGIN');
  await assert.rejects(sql.query('SET sql_log_bin = 0'), { errno: 1694 });
  await assert.rejects(sql.query('SET binlog_format = ROW'), { errno: 1679 });
  await run('COMMIT', 'SET sql_log_bin = 1');
});

test('no row images are stored for temporary tables, or while sql_log_bin is off', async () => {
  await run(
    'CREATE TEMPORARY TABLE own (id INT PRIMARY KEY, v TINYINT)',
    'CREATE TABLE shared (id INT PRIMARY KEY, v TINYINT)',
  );
  await run(
    'BEGIN',
    'INSERT INTO shared VALUES (1, 10)',
    'INSERT INTO own VALUES (1, 10)',
    'UPDATE own SET v = 11',
    'COMMIT',
  );
  assert.deepEqual(await states(), { images: [], last: ['1.1=10'] });
  await run('SET sql_log_bin = 0', 'BEGIN', 'INSERT INTO shared VALUES (2, 20)', 'UPDATE shared SET v = 21', 'COMMIT');
  assert.deepEqual((await states()).images, []);
  await run('SET sql_log_bin = 1');
});
