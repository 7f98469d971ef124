import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { KeyRange } from '../../../base/index.ts';
import type { Reader, Scanner, ScanOptions, Storage } from '../../../tikv-lite/index.ts';
import { SqlHarness } from '../support/sql-harness.ts';
import { openTestStorage } from '../support/test-storage.ts';

const PAGE = 3;

/** Makes scanners return fewer pairs than requested, as they do at region boundaries. */
function withShortPages<T extends Reader>(reader: T): T {
  const scan = reader.scan.bind(reader);
  reader.scan = (range: KeyRange, options: ScanOptions): Scanner => {
    const scanner = scan(range, options);
    return { next: (maxPairs) => scanner.next(Math.min(PAGE, maxPairs)), close: () => scanner.close() };
  };
  return reader;
}

async function openWithShortPages(): Promise<Storage> {
  const storage: Storage = await openTestStorage();
  const [snapshot, begin] = [storage.snapshot.bind(storage), storage.begin.bind(storage)];
  storage.snapshot = (ts, reads) => withShortPages(snapshot(ts, reads));
  storage.begin = (startTs, options) => withShortPages(begin(startTs, options));
  return storage;
}

test('an index over many regions has an entry for every row', async () => {
  const sql = await SqlHarness.open(await openWithShortPages());
  await sql.query('CREATE DATABASE d');
  await sql.query('USE d');
  await sql.query('CREATE TABLE t (id INT PRIMARY KEY, v INT)');
  const rows = Array.from({ length: 20 }, (_, i) => `(${i}, ${i % 7})`);
  await sql.query(`INSERT INTO t VALUES ${rows.join(', ')}`);
  await sql.query('CREATE INDEX by_v ON t (v)');
  assert.equal((await sql.query('SELECT v, id FROM t FORCE INDEX (by_v)')).rows.length, 20);
  await sql.query('ALTER TABLE t MODIFY v VARCHAR(10)');
  assert.deepEqual((await sql.query('SELECT COUNT(*) FROM t')).rows, [['20']]);
  await sql.close();
});
