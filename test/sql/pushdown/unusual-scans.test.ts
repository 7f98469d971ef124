import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { KeyRange } from '../../../base/index.ts';
import { splitRangesAtRegion } from '../../../tikv-lite/client/dag-stream.ts';
import { SqlHarness } from '../support/sql-harness.ts';

let sql: SqlHarness;

before(async () => {
  sql = await SqlHarness.open();
  for (const text of ['CREATE DATABASE d', 'USE d', "SET shoal_coprocessor = 'ON'"]) await sql.query(text);
});
after(() => sql.close());

test('a scan reads each partition once even if the internal partition ids are not in ascending order', async () => {
  await sql.query('CREATE TABLE h (id INT) PARTITION BY HASH (id) PARTITIONS 4');
  await sql.query('INSERT INTO h VALUES (1), (2), (11), (21), (6)');
  await sql.query('ALTER TABLE h ADD PARTITION PARTITIONS 2');
  assert.deepEqual((await sql.query('SELECT COUNT(*), SUM(id) FROM h WHERE id > 0')).rows, [['5', '41']]);
  const [a, b, c] = ['ab', 'cd', 'ef'].map(([start, end]) => ({ start, end }) as KeyRange) as [
    KeyRange,
    KeyRange,
    KeyRange,
  ];
  const region = { start: '' } as KeyRange;
  assert.deepEqual(splitRangesAtRegion([b, c, a], region, false), { inside: [b, c], outside: [a] });
  assert.deepEqual(splitRangesAtRegion([c, a, b], region, true), { inside: [a, b], outside: [c] });
});

test('an index lookup can return the hidden row id', async () => {
  await sql.query('CREATE TABLE n (a INT, b INT, KEY (b))');
  await sql.query('INSERT INTO n VALUES (3, 2), (4, 1)');
  assert.deepEqual((await sql.query('SELECT _tidb_rowid, a FROM n FORCE INDEX (b) WHERE b = 1')).rows, [['2', '4']]);
});
