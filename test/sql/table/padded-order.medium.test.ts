/** Tests that ordered scans return PAD SPACE strings in the order in which they compare, and that they stop early. */

import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { Choices } from '../../fuzz/choices.ts';
import { SqlHarness } from '../support/sql-harness.ts';

const harness = await SqlHarness.open();
after(() => harness.close());
const rowsOf = async (sql: string): Promise<string> => (await harness.query(sql)).rows.join(' ');
await rowsOf('CREATE DATABASE padded');
await rowsOf('USE padded');

const FRAGMENTS = ['a', 'a', 'B', '\t', '\r', '\x01', '-', ' ', '     '];
const LAYOUTS = [
  ['PRIMARY KEY (id), KEY k (a))', 'a, id'],
  ['PRIMARY KEY (id), KEY k (a DESC, b))', 'a DESC, b, id'],
  ['PRIMARY KEY (a, b, id))', 'a, b, id'],
  ['PRIMARY KEY (a, id), KEY k (b))', 'b, a, id'],
  ['PRIMARY KEY (a, id), UNIQUE k (b, id))', 'b, id, a'],
  ['KEY k (a, id)) PARTITION BY KEY (id) PARTITIONS 3', 'a, id'],
  ['KEY k (a, id) GLOBAL) PARTITION BY KEY (id) PARTITIONS 3', 'a, id'],
  [
    "KEY k (a, id)) PARTITION BY RANGE COLUMNS (a) (PARTITION p VALUES LESS THAN ('a'), PARTITION q VALUES LESS THAN (MAXVALUE))",
    'a, id',
  ],
] as const;

function reversed(order: string): string {
  return order.replace(/(\w+)( DESC)?/g, (_, name, descending) => (descending ? name : `${name} DESC`));
}

for (const [seed, collation] of [
  'utf8mb4_bin',
  'utf8mb4_general_ci',
  'utf8mb4_unicode_ci',
  'latin7_general_ci',
  'gbk_chinese_ci',
].entries()) {
  test(`ordered scans and ranges agree with a sort under ${collation}`, async () => {
    const choices = new Choices(seed + 1);
    // Under UCA, '\x01' has no weight, so it would make equal strings with different keys.
    const fragments = FRAGMENTS.filter((each) => each !== '\x01' || !collation.includes('unicode'));
    const text = (): string => `'${choices.some(choices.between(0, 4), () => choices.of(fragments)).join('')}'`;
    const columns = `id BIGINT UNSIGNED, a VARCHAR(20) COLLATE ${collation}, b VARCHAR(20) COLLATE ${collation}`;
    for (const [keys, keyOrder] of LAYOUTS) {
      await rowsOf('DROP TABLE IF EXISTS t, plain');
      await rowsOf(`CREATE TABLE t (${columns}, ${keys}`);
      const rows = choices.some(
        300,
        (i) => `(${i % 5 === 0 ? '~' : ''}${i}, ${text()}, ${choices.once(9) ? 'NULL' : text()})`,
      );
      await rowsOf(`INSERT IGNORE INTO t VALUES ${rows.join()}`);
      await rowsOf('CREATE TABLE plain SELECT * FROM t');
      for (let i = 0; i < 30; i++) {
        const range = (): string => `a ${choices.of(['<', '<=', '>', '>=', '<>', '='])} ${text()}`;
        const where = choices.of([
          'TRUE',
          range(),
          `${range()} AND ${range()}`,
          `${range()} OR ${range()}`,
          `a IN (${choices.some(6, text).join()})`,
          `a LIKE CONCAT(${text()}, '%')`,
          'id % 17 = 0',
        ]);
        const order = choices.once(2) ? keyOrder : reversed(keyOrder);
        const rest = `WHERE ${where} ORDER BY ${order} LIMIT ${choices.of([1, 2, 7, 40, 999])}${choices.once(4) ? ' FOR UPDATE' : ''}`;
        await rowsOf(`SET shoal_coprocessor = ${choices.of(['ON', 'OFF'])}`);
        const found = await rowsOf(`SELECT id FROM t FORCE INDEX (${keys.includes(' k ') ? 'k' : 'PRIMARY'}) ${rest}`);
        assert.equal(found, await rowsOf(`SELECT id FROM plain ${rest}`), JSON.stringify([keys, rest]));
      }
    }
  });
}

test('ORDER BY … LIMIT, keyset paging, MIN and MAX read few rows, however many strings are equal', async () => {
  await rowsOf('CREATE TABLE big (id INT PRIMARY KEY, g INT, s VARCHAR(9) COLLATE utf8mb4_bin, KEY (s), KEY (g, s))');
  const strings = ['a', 'a\n', 'b', 'b\n'];
  const rows = Array.from({ length: 4000 }, (_, id) => `(${id}, ${id % 3}, '${strings[id % 4]}')`);
  await rowsOf(`INSERT INTO big VALUES ${rows.join()}, (-1, 0, 'ab'), (-2, 0, 'ab\n')`);
  await rowsOf('ANALYZE TABLE big');
  for (const [query, expected] of [
    ['SELECT id FROM big ORDER BY s, id LIMIT 2', '1 5'],
    ['SELECT id FROM big ORDER BY s DESC, id DESC LIMIT 2', '3998 3994'],
    ["SELECT id FROM big WHERE s > 'ab\n' ORDER BY s, id LIMIT 2", '-1 3'],
    ['SELECT MIN(s), MAX(s) FROM big', 'a\n,b'],
    ['SELECT MIN(s), MAX(s) FROM big GROUP BY g', 'a\n,b a\n,b a\n,b'],
  ] as const) {
    assert.equal(await rowsOf(query), expected);
    const plan = await rowsOf(`EXPLAIN ANALYZE ${query}`);
    const counts = [...plan.matchAll(/actual [^)]*rows=(\d+)/g)].map(([, count]) => Number(count));
    assert.ok(counts.length > 0 && Math.max(...counts) < 50 && !plan.includes('Sort'), plan);
  }
});

test('a scan orders a chain of strings of which each extends the one before it', async () => {
  await rowsOf('CREATE TABLE chain (s VARCHAR(1000) CHARSET latin1 PRIMARY KEY)');
  await rowsOf(`INSERT INTO chain VALUES ${Array.from({ length: 1000 }, (_, i) => `(REPEAT('\t', ${i}))`).join()}`);
  assert.equal(await rowsOf('SELECT LENGTH(s) FROM chain ORDER BY s LIMIT 3'), '999 998 997');
  assert.equal(await rowsOf('SELECT LENGTH(s) FROM chain ORDER BY s DESC LIMIT 3'), '0 1 2');
});
