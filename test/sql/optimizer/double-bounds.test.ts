import assert from 'node:assert/strict';
import { it } from 'node:test';
import { SqlHarness } from '../support/sql-harness.ts';

// This is no corpus case, because MySQL finds these rows only without the index.
it('an index lookup by a DOUBLE finds all the BIGINT values that convert to that DOUBLE', async (context) => {
  const sql = await SqlHarness.open();
  context.after(() => sql.close());
  for (const statement of [
    'CREATE DATABASE d',
    'USE d',
    'CREATE TABLE big (i BIGINT PRIMARY KEY)',
    'INSERT INTO big VALUES (7), (9007199254740992), (9007199254740993), (9223372036854775807)',
    'CREATE TABLE approximate (d DOUBLE)',
    'INSERT INTO approximate VALUES (7), (9007199254740992), (9223372036854775807), (1.7976931348623157e308)',
  ])
    await sql.query(statement);
  const counts = ['=', '<=>', '<=', '>='].map(
    (test) => `(SELECT COUNT(*) FROM big FORCE INDEX (PRIMARY) WHERE i ${test} d)`,
  );
  const { rows } = await sql.query(`SELECT ${counts.join()} FROM approximate ORDER BY d`);
  assert.deepEqual(
    rows.map((row) => row.join()),
    ['1,1,1,4', '2,2,3,3', '1,1,4,1', '0,0,4,0'],
  );
});
