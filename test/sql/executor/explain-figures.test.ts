/** Tests the row counts in EXPLAIN: the estimates from statistics, and the actual counts of EXPLAIN ANALYZE. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { SqlHarness } from '../support/sql-harness.ts';

let sql: SqlHarness;

before(async () => {
  sql = await SqlHarness.open();
  for (const statement of [
    'CREATE DATABASE db',
    'USE db',
    'CREATE TABLE item (id INT PRIMARY KEY, shop INT, kind VARCHAR(10) NOT NULL, price DECIMAL(8,2), KEY (shop), KEY (kind, shop))',
    'CREATE TABLE shop (id INT PRIMARY KEY, town VARCHAR(20))',
    "INSERT INTO item WITH RECURSIVE n AS (SELECT 0 i UNION ALL SELECT i + 1 FROM n WHERE i < 999) SELECT i, i % 10, IF(i % 100 = 0, 'rare', 'often'), i FROM n",
    "INSERT INTO shop VALUES (0, 'Rom'), (1, 'Bonn'), (2, 'Rom'), (3, 'Oslo')",
    'ANALYZE TABLE item, shop',
  ]) {
    await sql.query(statement);
  }
});

after(() => sql.close());

async function linesOf(statement: string): Promise<readonly string[]> {
  const { rows } = await sql.query(statement);
  const text = rows[0]?.[0] ?? '';
  return text
    .replace(/cost=\S+ /g, '')
    .replace(/actual time=\S+ /g, 'actual ')
    .trimEnd()
    .split('\n');
}

test('EXPLAIN ANALYZE shows the estimated and the actual row count of each plan step', async () => {
  assert.deepEqual(await linesOf("EXPLAIN ANALYZE SELECT shop, COUNT(*) FROM item WHERE kind = 'rare' GROUP BY shop"), [
    '-> Group aggregate: count(0)  (rows=6) (actual rows=1 loops=1)',
    "    -> Covering index lookup on item using kind (kind = 'rare')  (rows=10) (actual rows=10 loops=1)",
  ]);
  assert.deepEqual(await linesOf('EXPLAIN ANALYZE SELECT * FROM item WHERE shop = 3 AND price < 100'), [
    '-> Filter: (item.price < 100)  (rows=10) (actual rows=10 loops=1)',
    '    -> Index lookup on item using shop (shop = 3)  (rows=100) (actual rows=100 loops=1)',
  ]);
});

test('a constant condition does not lower the row estimate in EXPLAIN', async () => {
  const [top] = await linesOf('EXPLAIN FORMAT=TREE SELECT * FROM item WHERE 1 = 1 AND shop = 3');
  assert.match(top ?? '', /\(rows=100\)$/);
});

test('EXPLAIN ANALYZE shows the average rows per loop of a repeated lookup', async () => {
  const lines = await linesOf(
    'EXPLAIN ANALYZE SELECT (SELECT b.price FROM item b WHERE b.id = a.price * 200) FROM item a WHERE a.id < 10',
  );
  const lookup = lines.find((line) => line.includes('lookup on b'));
  assert.match(lookup ?? '', /\(id = \(a\.price \* 200\)\).*\(actual rows=0\.5 loops=10\)/, lines.join('\n'));
});

test('EXPLAIN ANALYZE handles empty inputs, does not run a DELETE, and refuses FORMAT=JSON', async () => {
  const lines = await linesOf(
    'EXPLAIN ANALYZE SELECT * FROM item WHERE id < 0 AND shop IN (SELECT id + price FROM item)',
  );
  assert.ok(lines.length > 1);
  await sql.query('EXPLAIN ANALYZE DELETE FROM item');
  assert.deepEqual((await sql.query('SELECT COUNT(*) FROM item')).rows, [['1000']]);
  await assert.rejects(sql.query('EXPLAIN ANALYZE FORMAT=JSON SELECT 1'), { errno: 1235 });
});

test('FORMAT=TRADITIONAL has the columns of MySQL', async () => {
  const { columns, rows } = await sql.query(
    'EXPLAIN FORMAT=TRADITIONAL SELECT * FROM item WHERE shop = 3 AND price < 100 ORDER BY kind',
  );
  assert.deepEqual(
    columns.join(),
    'id,select_type,table,partitions,type,possible_keys,key,key_len,ref,rows,filtered,Extra',
  );
  const expected = [
    '1',
    'SIMPLE',
    'item',
    null,
    'ref',
    'shop',
    'shop',
    '5',
    'const',
    '100',
    '10.00',
    'Using where; Using filesort',
  ];
  assert.deepEqual(rows, [expected]);
});

test('plain EXPLAIN has the columns of MySQL, and shows the exact row count of a key range without statistics', async () => {
  await sql.query('CREATE TABLE pair (a INT, b INT, PRIMARY KEY (a, b))');
  await sql.query('INSERT INTO pair SELECT id DIV 10, id FROM item');
  const figures = async (statement: string): Promise<readonly unknown[]> => {
    const { columns, rows } = await sql.query(`EXPLAIN ${statement}`);
    return rows.map((row) =>
      ['select_type', 'key', 'key_len', 'rows'].map((name) => row[columns.indexOf(name)]).join(),
    );
  };
  const chunk = 'FROM pair WHERE (a > 10 OR (a = 10 AND b >= 105)) AND (a < 20 OR (a = 20 AND b < 203))';
  assert.deepEqual(await figures(`SELECT * ${chunk}`), ['SIMPLE,PRIMARY,8,98']);
  assert.deepEqual(await figures('DELETE FROM pair WHERE a >= 3'), ['DELETE,PRIMARY,4,970']);
  assert.deepEqual(await figures(`INSERT INTO shop SELECT b, a ${chunk}`), ['INSERT,,,', 'SIMPLE,PRIMARY,8,98']);
});

test('explain_format chooses the format of a plain EXPLAIN', async () => {
  for (const [format, first] of [
    ['BRIEF', 'estRows'],
    ['TREE', 'EXPLAIN'],
    ['TRADITIONAL', 'select_type'],
  ] as const) {
    await sql.query(`SET explain_format = '${format}'`);
    assert.ok((await sql.query('EXPLAIN SELECT * FROM shop')).columns.includes(first), format);
  }
});
