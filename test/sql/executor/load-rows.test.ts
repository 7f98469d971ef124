/** Tests inserting batches of rows as LOAD DATA supplies them. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { type Datum, fieldTypes } from '../../../engine/index.ts';
import { type LoadData, parse } from '../../../parser/index.ts';
import { LoadTotals } from '../../../sql/execution/dml/load-rows.ts';
import { SqlHarness } from '../support/sql-harness.ts';

let sql: SqlHarness;

before(async () => {
  sql = await SqlHarness.open();
  await sql.query('CREATE DATABASE files');
  await sql.query('USE files');
  await sql.query(
    'CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, a INT DEFAULT 7, b VARCHAR(9) UNIQUE, c INT, g INT AS (a + 1))',
  );
});

after(async () => sql.close());

type Fields = readonly (Datum | undefined)[];

async function load(text: string, ignore: boolean, batches: readonly (readonly Fields[])[]): Promise<LoadTotals> {
  const statement = parse(Buffer.from(text), { sqlMode: sql.session.session.state.sqlMode }) as LoadData;
  const totals = new LoadTotals();
  for (const rows of batches) {
    const fields = (at: number): Fields => {
      sql.session.session.state.userVariables.set('extra', { value: at, type: fieldTypes.bigint() });
      return rows[at] as Fields;
    };
    await sql.session.session.statements.loadRows(statement, ignore, {
      count: rows.length,
      fieldType: fieldTypes.varchar(99),
      totals,
      fields,
    });
  }
  return totals;
}

test('LOAD DATA keeps its counts, first insert id and row numbers across batches', async () => {
  const into = "LOAD DATA LOCAL INFILE 'f' INTO TABLE t (a, b, @extra) SET c = a * 10 + @extra";
  const totals = await load(into, true, [
    [
      ['1', 'one'],
      ['2', 'two'],
    ],
    [
      ['x', 'three'],
      ['4', 'one'],
      [undefined, null],
    ],
  ]);
  assert.deepEqual({ ...totals }, { records: 5, deleted: 0, skipped: 1, affectedRows: 4, lastInsertId: 1 });
  const warnings = (await sql.query('SHOW WARNINGS')).rows.map(([, , message]) => message);
  assert.deepEqual(warnings, [
    "Incorrect integer value: 'x' for column 'a' at row 3",
    "Duplicate entry 'one' for key 't.b'",
    "Row 5 doesn't contain data for all columns",
  ]);
  const { rows } = await sql.query('SELECT * FROM t ORDER BY id');
  assert.deepEqual(rows, [
    ['1', '1', 'one', '10', '2'],
    ['2', '2', 'two', '21', '3'],
    ['3', '0', 'three', '0', '1'],
    ['4', '0', null, '2', '1'],
  ]);
  assert.deepEqual((await sql.query('SELECT LAST_INSERT_ID()')).rows, [['1']]);
});

test('LOAD DATA REPLACE deletes conflicting rows, and an error names the row of the file', async () => {
  const into = "LOAD DATA INFILE 'f' REPLACE INTO TABLE t (a, b)";
  const totals = await load(into, false, [[['8', 'one']], [['9', 'new']]]);
  assert.deepEqual({ ...totals }, { records: 2, deleted: 1, skipped: 0, affectedRows: 3, lastInsertId: 5 });
  await assert.rejects(load(into, false, [[['8', 'y']], [['z', 'new']]]), /Incorrect integer value: 'z' .* at row 2/);
});
