import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { SqlHarness } from '../support/sql-harness.ts';

let sql: SqlHarness;

before(async () => {
  sql = await SqlHarness.open();
  await sql.query('CREATE DATABASE db');
  await sql.query('USE db');
  await sql.query('CREATE TABLE item (id INT PRIMARY KEY, shop INT, price INT, KEY (shop))');
});

after(() => sql.close());

/** The plan without the figures of its tables. */
async function planOf(query: string): Promise<unknown> {
  const { columns, rows } = await sql.query(`EXPLAIN FORMAT=JSON ${query}`);
  assert.deepEqual(columns, ['EXPLAIN']);
  return JSON.parse(rows[0]?.[0] ?? '', (name, value: unknown) =>
    /^(rows_|filtered|used_columns|attached|cost_info)/.test(name) ? undefined : value,
  );
}

test("EXPLAIN FORMAT=JSON returns one document with MySQL's field names", async () => {
  const byKey = { table_name: 'item', access_type: 'const', key: 'PRIMARY', used_key_parts: ['id'] };
  assert.deepEqual(await planOf('SELECT * FROM item WHERE id = 1'), { query_block: { select_id: 1, table: byKey } });
  const grouped = {
    using_temporary_table: true,
    using_filesort: false,
    table: { table_name: 'i', access_type: 'ALL' },
  };
  assert.deepEqual(await planOf('SELECT price, COUNT(*) FROM item i GROUP BY price ORDER BY 2'), {
    query_block: { select_id: 1, ordering_operation: { using_filesort: true, grouping_operation: grouped } },
  });
});

test('EXPLAIN FORMAT=JSON lists the tables of a join, and its uncorrelated subquery as optimized away', async () => {
  const plan = (await planOf(
    'SELECT * FROM item a JOIN item b ON a.shop = b.price JOIN item c ON c.price = b.shop WHERE a.id > (SELECT MAX(id) FROM item)',
  )) as { query_block: { nested_loop: { table: { table_name: string } }[]; optimized_away_subqueries: unknown[] } };
  assert.deepEqual(plan.query_block.nested_loop.map(({ table }) => table.table_name).sort(), ['a', 'b', 'c']);
  assert.equal(plan.query_block.optimized_away_subqueries.length, 1);
});

test('EXPLAIN FORMAT=JSON shows ref for equalities on two key parts, and range for an IN list', async () => {
  await sql.query('CREATE TABLE pair (a INT, b INT, KEY ab (a, b))');
  const planText = async (where: string) =>
    JSON.stringify(await planOf(`SELECT a FROM pair FORCE INDEX (ab) WHERE ${where}`));
  assert.match(await planText('a = 1 AND b = 2'), /"access_type":"ref"/);
  assert.match(await planText('a IN (1, 2)'), /"access_type":"range"/);
});
