/** Tests that a cascading DELETE searches and locks children in batches, and orders its changes as it does row by row. */

import assert from 'node:assert/strict';
import { after, before, mock, test } from 'node:test';
import { keyOf, prefixRange, realEnv } from '../../../base/index.ts';
import { decodeIntHandle, handleOfRecordKey, isRecordKey } from '../../../engine/index.ts';
import { SnapshotReader } from '../../../tikv-lite/client/snapshot.ts';
import { LeaderRangeLocks } from '../../../tikv-lite/txn/leader-range-locks.ts';
import { openMemoryStore } from '../support/memory-store.ts';
import { SqlHarness } from '../support/sql-harness.ts';

let store: Awaited<ReturnType<typeof openMemoryStore>>;
let sql: SqlHarness;
let databases = 0;

before(async () => {
  store = await openMemoryStore();
  sql = await SqlHarness.open(store.storage, realEnv, { log_bin: 1 });
});

after(async () => {
  await sql.close();
  await store.close();
});

async function run(...statements: string[]): Promise<void> {
  for (const statement of statements) await sql.query(statement);
}

/** Parent `i` has the children 10000 + i and 20000 + i, the grandchild 30000 + i, and the note 40000 + i. */
async function createFamilies(parents: number): Promise<void> {
  const table = (name: string, parent: string, action: string): string =>
    `CREATE TABLE ${name} (id INT PRIMARY KEY, up INT, FOREIGN KEY (up) REFERENCES ${parent} (id) ON DELETE ${action})`;
  await run(`CREATE DATABASE d${++databases}`, `USE d${databases}`, 'CREATE TABLE parent (id INT PRIMARY KEY)');
  await run(table('child', 'parent', 'CASCADE'), table('grandchild', 'child', 'CASCADE'));
  await run(table('note', 'parent', 'SET NULL'), table('unused', 'parent', 'RESTRICT'));
  await run(
    `INSERT INTO parent VALUES ${Array.from({ length: parents }, (_, i) => `(${i + 1})`)}`,
    'INSERT INTO child SELECT 10000 + id, id FROM parent UNION ALL SELECT 20000 + id, id FROM parent',
    'INSERT INTO grandchild SELECT 30000 + id, 10000 + id FROM parent',
    'INSERT INTO note SELECT 40000 + id, id FROM parent',
  );
}

/** Returns the scans and the range lock requests of a statement, without its commit. */
async function requestsOf(statement: string): Promise<{ scans: number; locks: number }> {
  await run('BEGIN');
  const scans = mock.method(SnapshotReader.prototype, 'scan');
  const locks = mock.method(LeaderRangeLocks.prototype, 'lock');
  await run(statement).finally(() => mock.restoreAll());
  const counts = { scans: scans.mock.callCount(), locks: locks.mock.callCount() };
  await run('ROLLBACK');
  return counts;
}

/** Returns the ids of the rows that the last transaction changed, in the order of the binlog. */
async function changedIds(): Promise<number[]> {
  const versions = (await store.committed(prefixRange(keyOf('t')))).filter(({ key }) => isRecordKey(key));
  const newest = versions.reduce((ts, { startTs }) => (startTs > ts ? startTs : ts), 0n);
  return versions
    .filter(({ startTs }) => startTs === newest)
    .sort((a, b) => (a.order ?? 0) - (b.order ?? 0))
    .map(({ key }) => Number(decodeIntHandle(handleOfRecordKey(key))));
}

for (const parents of [200, 2000]) {
  test(`deleting every other of ${parents} parents needs a few scans and lock requests for each batch`, async () => {
    await createFamilies(parents);
    const { scans, locks } = await requestsOf('DELETE FROM parent WHERE id % 2 = 0');
    const batches = Math.ceil(parents / 2 / 256);
    assert.ok(scans <= 30 * batches && locks <= 30 * batches, `${scans} scans and ${locks} lock requests`);
  });

  test(`the ${parents} children of one parent are deleted in batches`, async () => {
    await createFamilies(parents);
    await run('UPDATE child SET up = 1 WHERE id < 20000');
    const { scans, locks } = await requestsOf('DELETE FROM parent WHERE id = 1');
    const batches = Math.ceil(parents / 256);
    assert.ok(scans <= 20 * batches && locks <= 20 * batches, `${scans} scans and ${locks} lock requests`);
  });
}

test('a batch logs its changes in the order of single deletions', async () => {
  await createFamilies(20);
  await run('BEGIN', ...Array.from({ length: 20 }, (_, i) => `DELETE FROM parent WHERE id = ${20 - i}`), 'COMMIT');
  const oneByOne = await changedIds();
  assert.equal(oneByOne.length, 100);
  await createFamilies(20);
  await run('DELETE FROM parent ORDER BY id DESC');
  assert.deepEqual(await changedIds(), oneByOne);
});

test('parents with more children than a batch holds are deleted whole', async () => {
  await createFamilies(20);
  await run(
    `INSERT INTO child SELECT 50000 + a.id * 400 + b.id * 20 + c.id, a.id % 5 + 1 FROM parent a, parent b, parent c`,
  );
  await run('DELETE FROM parent WHERE id < 20', 'ADMIN CHECK TABLE child, grandchild, note');
  const { rows } = await sql.query('SELECT (SELECT COUNT(*) FROM child), COUNT(up) FROM note');
  assert.deepEqual(rows, [['2', '1']]);
});

test('a statement reads each parent once, and again after it has changed it', async () => {
  await createFamilies(3);
  const readsOf = async (count: number): Promise<number> => {
    await run('BEGIN');
    const reads = mock.method(SnapshotReader.prototype, 'get');
    const rows = Array.from({ length: count }, (_, i) => `(${i}, ${1 + (i % 3)})`);
    await run(`INSERT INTO note VALUES ${rows}`).finally(() => mock.restoreAll());
    await run('ROLLBACK');
    return reads.mock.callCount();
  };
  assert.equal(await readsOf(300), await readsOf(30));
  await run('CREATE TRIGGER gone BEFORE INSERT ON note FOR EACH ROW DELETE FROM parent WHERE id = NEW.id');
  await assert.rejects(run('INSERT INTO note VALUES (100, 2), (2, 2)'), { errno: 1452 });
});
