import assert from 'node:assert/strict';
import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, sep } from 'node:path';
import { test } from 'node:test';
import { realOutsideFiles } from '../../../base/index.ts';
import { SqlHarness } from '../support/sql-harness.ts';

test('vectors are exported as lists to Parquet and as strings to text files, and are imported again unchanged', async (t) => {
  const folder = mkdtempSync(join(realpathSync(tmpdir()), 'shoal-vectors-'));
  const sql = await SqlHarness.open(
    undefined,
    undefined,
    { secure_file_priv: folder + sep },
    { outsideFiles: realOutsideFiles },
  );
  t.after(() => sql.close().then(() => rmSync(folder, { recursive: true })));
  const rows = [
    ['1', '[0.1,-2,3e-9]'],
    ['2', null],
    ['3', '[]'],
  ];
  for (const statement of [
    'CREATE DATABASE d',
    'USE d',
    'CREATE TABLE t (id INT PRIMARY KEY, e VECTOR)',
    "INSERT INTO t VALUES (1, '[0.1,-2,3e-9]'), (2, NULL), (3, '[]')",
    `SELECT * FROM t INTO OUTFILE '${folder}/t.parquet' FORMAT PARQUET`,
    `SELECT * FROM t INTO OUTFILE '${folder}/t.txt'`,
    'CREATE TABLE j (id INT PRIMARY KEY, e JSON)',
    `IMPORT INTO j FROM '${folder}/t.parquet' FORMAT 'parquet'`,
  ])
    await sql.query(statement);
  assert.deepEqual((await sql.query('SELECT JSON_LENGTH(e) FROM j')).rows, [['3'], [null], ['0']]);
  for (const load of [
    `IMPORT INTO t FROM '${folder}/t.parquet' FORMAT 'parquet'`,
    `LOAD DATA INFILE '${folder}/t.txt' INTO TABLE t`,
  ]) {
    await sql.query('DELETE FROM t');
    await sql.query(load);
    assert.deepEqual((await sql.query('SELECT * FROM t')).rows, rows);
  }
});
