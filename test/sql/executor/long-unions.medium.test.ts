import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { SqlHarness } from '../support/sql-harness.ts';

let sql: SqlHarness;

before(async () => {
  sql = await SqlHarness.open();
  await sql.query('CREATE DATABASE d');
  await sql.query('USE d');
});

after(() => sql.close());

function union(operator: string, values: readonly (number | string)[]): string {
  return values.map((value) => `SELECT ${value} AS a`).join(` ${operator} `);
}

async function valuesOf(query: string): Promise<readonly string[]> {
  return (await sql.query(query)).rows.map(String);
}

const numbers = Array.from({ length: 2000 }, (_, i) => i);

test('thousands of UNION ALL branches return their rows in order', async () => {
  assert.deepEqual(await valuesOf(union('UNION ALL', numbers)), numbers.map(String));
});

test('a long chain of UNION and EXCEPT is evaluated from left to right', async () => {
  const some = numbers.slice(0, 300);
  const chain = `${union('UNION ALL', some)} UNION ${union('UNION', some)} EXCEPT SELECT 7 UNION ALL ${union('UNION ALL', some)}`;
  assert.deepEqual(await valuesOf(`SELECT COUNT(*), SUM(a = 7) FROM (${chain}) u`), ['599,1']);
});

test('the column type of a long UNION is derived from all branches together, also in a view', async () => {
  const values = ["'x'", ...numbers.slice(0, 600), '1.5'];
  const expected = ['x', ...numbers.slice(0, 600).map(String), '1.5'];
  assert.deepEqual(await valuesOf(union('UNION ALL', values)), expected);
  await sql.query(`CREATE VIEW v AS ${union('UNION ALL', values)}`);
  assert.deepEqual(await valuesOf('SELECT * FROM v'), expected);
});

test('a plan too deep for the optimizer is refused with 1436 instead of overflowing the stack', async () => {
  await sql.query('CREATE TABLE high (id INT PRIMARY KEY)');
  const subqueries = numbers.map(() => '(SELECT id)').join();
  await assert.rejects(sql.query(`SELECT COALESCE(${subqueries}) FROM high`), { errno: 1436 });
});
