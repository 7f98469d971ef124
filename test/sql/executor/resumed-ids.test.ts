/** Tests that AUTO_INCREMENT continues with the next id after a crash. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf } from '../../../base/index.ts';
import { idRecoveryMarkKey, idRecoveryMarksRange } from '../../../sql/metadata/meta-keys.ts';
import { changeKeys } from '../../../sql/metadata/metadata-transaction.ts';
import { scanLatest } from '../../../sql/metadata/range-scans.ts';
import { TransactionError } from '../../../tikv-lite/index.ts';
import { SqlHarness } from '../support/sql-harness.ts';
import { openTestStorage } from '../support/test-storage.ts';

/** Runs the statements, abandons the server, and returns the id of the next row of `t`. */
async function nextId(...statements: readonly string[]): Promise<number | bigint> {
  const storage = await openTestStorage();
  const lost = await SqlHarness.open(storage);
  for (const statement of ['CREATE DATABASE d', 'USE d', ...statements]) await lost.query(statement);
  const sql = await SqlHarness.open(storage);
  await sql.query('USE d');
  const { lastInsertId } = await sql.query('INSERT INTO t (v) VALUES (0)');
  await sql.close();
  await lost.close();
  return lastInsertId;
}

const TABLE = 'CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, v INT)';
const ROWS = 'INSERT INTO t (v) VALUES (1), (2), (3)';

test('AUTO_INCREMENT continues without a gap after a crash', async () => {
  assert.equal(await nextId(TABLE, ROWS), 4);
  assert.equal(await nextId('CREATE TABLE t (v INT, id BIGINT AUTO_INCREMENT, KEY (id DESC, v))', ROWS), 4);
  assert.equal(await nextId('CREATE TABLE t (id INT AUTO_INCREMENT, v INT, PRIMARY KEY (id, v))', ROWS), 4);
});

test('the AUTO_INCREMENT id of a row that was deleted before a crash is not reused', async () => {
  assert.equal(await nextId(TABLE, ROWS, 'DELETE FROM t'), 4);
  assert.equal(await nextId(TABLE, ROWS, 'DELETE FROM t WHERE id = 3', 'INSERT INTO t (v) VALUES (4)'), 5);
  assert.equal(await nextId(TABLE, ROWS, 'UPDATE t SET id = 2 - id WHERE id = 3'), 4);
  assert.equal(await nextId(TABLE, ROWS, 'REPLACE INTO t VALUES (3, 1)', 'DELETE FROM t WHERE id > 1'), 4);
  const inAndOut = Array.from({ length: 20 }, () => ['INSERT INTO t (v) VALUES (1)', 'DELETE FROM t']).flat();
  assert.ok((await nextId(TABLE, ...inAndOut)) >= 21);
});

test('after a crash, AUTO_INCREMENT continues above explicitly inserted ids', async () => {
  const given = Array.from({ length: 50 }, (_, i) => `INSERT INTO t VALUES (${2 * i + 1}, 1)`);
  assert.equal(await nextId(TABLE, ...given), 100);
  assert.equal(await nextId(TABLE, ...given, 'DELETE FROM t WHERE id > 90'), 100);
  assert.equal(await nextId(TABLE, ...given, 'INSERT INTO t (v) VALUES (1)'), 101);
  assert.equal(await nextId(TABLE, ...given, 'INSERT INTO t VALUES (3000, 1)', 'INSERT INTO t (v) VALUES (1)'), 3002);
});

test('inserting thousands of explicit ids updates the AUTO_INCREMENT counter in few transactions', async () => {
  const storage = await openTestStorage();
  const sql = await SqlHarness.open(storage);
  for (const statement of ['CREATE DATABASE d', 'USE d', TABLE]) await sql.query(statement);
  const begin = storage.begin.bind(storage);
  let begun = 0;
  storage.begin = (...given) => {
    begun++;
    return begin(...given);
  };
  await sql.query(`INSERT INTO t VALUES ${Array.from({ length: 5000 }, (_, i) => `(${i + 1}, 1)`).join()}`);
  assert.ok(begun < 20, `${begun} transactions`);
  await sql.close();
});

test('an AUTO_INCREMENT value that a statement has set survives a crash', async () => {
  assert.equal(await nextId(`${TABLE} AUTO_INCREMENT = 100`, ROWS), 103);
  assert.equal(await nextId(TABLE, ROWS, 'ALTER TABLE t AUTO_INCREMENT = 500'), 500);
  assert.equal(await nextId(TABLE, ROWS, 'INSERT INTO t VALUES (5000, 1)'), 5001);
  assert.equal(await nextId(TABLE, ROWS, 'TRUNCATE TABLE t'), 1);
});

test('a table that is dropped or truncated leaves no recovery mark', async (t) => {
  const storage = await openTestStorage();
  const sql = await SqlHarness.open(storage);
  t.after(() => sql.close());
  await sql.query('CREATE DATABASE other');
  for (const end of [
    ['DROP TABLE t'],
    ['TRUNCATE t'],
    ['RENAME TABLE t TO other.t', 'DROP TABLE other.t'],
    ['DROP DATABASE d'],
  ]) {
    for (const statement of ['DROP DATABASE IF EXISTS d', 'CREATE DATABASE d', 'USE d', TABLE, ROWS, ...end])
      await sql.query(statement);
    assert.deepEqual(await scanLatest(storage, idRecoveryMarksRange), [], end.join('; '));
  }
});

for (const obstacle of ['many other marks', 'a full disk']) {
  test(`a deleted id is not generated again if crash recovery meets ${obstacle}`, async (t) => {
    const storage = await openTestStorage();
    const servers = [await SqlHarness.open(storage)];
    t.after(async () => {
      for (const server of servers.reverse()) await server.close();
    });
    const run = (statement: string) => servers.at(-1)!.query(statement);
    for (const statement of ['CREATE DATABASE d', 'USE d', TABLE, ROWS]) await run(statement);
    const begin = storage.begin.bind(storage);
    if (obstacle === 'a full disk') {
      storage.begin = (...given) => {
        const transaction = begin(...given);
        const commit = transaction.commit.bind(transaction);
        transaction.commit = () =>
          transaction.isDirty ? Promise.reject(new TransactionError('disk-full', '')) : commit();
        return transaction;
      };
    } else {
      const keys = Array.from({ length: 1100 }, (_, i) => idRecoveryMarkKey(keyOf(`a${i}`)));
      await changeKeys(
        storage,
        keys.map((key) => ({ key, value: Buffer.from('1 1000') })),
      );
    }
    servers.push(await SqlHarness.open(storage));
    storage.begin = begin;
    await run('DELETE FROM d.t WHERE id > 1');
    servers.push(await SqlHarness.open(storage));
    assert.equal((await run('INSERT INTO d.t (v) VALUES (0)')).lastInsertId, obstacle === 'a full disk' ? 1001 : 4);
  });
}
