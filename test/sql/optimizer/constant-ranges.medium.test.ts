/** Tests that every condition that is constant during a statement narrows what it reads. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { PlanChecker } from './plan-checker.ts';

let checker: PlanChecker;

before(async () => {
  checker = await PlanChecker.open([
    {
      name: 'doc',
      columns:
        "id INT, voided INT, j JSON, sku VARCHAR(20) AS (j->>'$.sku'), twice BIGINT AS (id * 2), half INT AS (id / 2)",
      keys: `PRIMARY KEY (id), KEY (voided DESC), KEY (sku), KEY (twice), KEY (half),
        KEY code ((CAST(j->>'$.code' AS CHAR(20)) COLLATE utf8mb4_bin))`,
      row: "n, IF(n % 100 = 0, n, NULL), JSON_OBJECT('sku', CONCAT(ELT(1 + n % 2, 's', 'S'), n DIV 2), 'code', CONCAT('c', n))",
      rowCount: 400,
    },
  ]);
});

after(() => checker.close());

test('LAST_INSERT_ID() and user variables allow a range scan unless the statement assigns them', async () => {
  await checker.run('SET last_insert_id = 7, @wanted = 9, @count = 0');
  await checker.examines(1, 'SELECT * FROM doc WHERE id = LAST_INSERT_ID()');
  await checker.run('SET last_insert_id = 8');
  await checker.examines(1, 'SELECT * FROM doc WHERE id = LAST_INSERT_ID()');
  await checker.examines(1, 'UPDATE doc SET voided = voided + (@count := @count + 1) WHERE id = @wanted');
  const chained = await checker.rows(
    'SELECT COUNT(*) FROM doc WHERE id = LAST_INSERT_ID(id) AND id = LAST_INSERT_ID()',
  );
  assert.deepEqual(chained, ['["400"]']);
});

test('with both an IN list and a range on an indexed column, only the values in the range are read', async () => {
  await checker.examines(2, 'SELECT * FROM doc WHERE id IN (1, 2, 3, 4, 5, 6, 7, 8) AND id > 6');
  await checker.examines(1, 'SELECT * FROM doc WHERE twice IN (2, 4, 6, 8, 10) AND twice BETWEEN 5 AND 7');
  await checker.examines(1, 'SELECT * FROM doc WHERE voided IN (100, 200, 300, NULL) AND voided < 200 ORDER BY voided');
  await checker.examines(1, 'UPDATE doc SET j = j WHERE id IN (1, 2, 3, 4) AND id >= 4');
});

test('IS NOT NULL on an indexed column uses a range scan', async () => {
  await checker.examines(4, 'SELECT * FROM doc WHERE voided IS NOT NULL');
  await checker.agrees('SELECT id FROM doc WHERE NOT (voided IS NOT NULL)');
});

test('a condition that repeats the expression of an indexed generated column uses that index', async () => {
  await checker.examines(4, "SELECT id FROM doc WHERE j->>'$.sku' = 's77'");
  assert.deepEqual(await checker.rows("SELECT id FROM doc WHERE j->>'$.sku' = 's77'"), ['["154"]']);
  await checker.examines(4, "SELECT id FROM doc WHERE sku = 'S77' COLLATE utf8mb4_bin");
  await checker.run(`INSERT INTO doc (id, j) VALUES (-1, '{"sku": "s77  "}'), (-2, '{"sku": "s77 a"}')`);
  assert.equal((await checker.rows("SELECT id FROM doc WHERE sku = 's77 ' COLLATE utf8mb4_bin")).length, 2);
  await checker.run('DELETE FROM doc WHERE id < 0');
  await checker.examines(4, "SELECT id FROM doc WHERE j->>'$.code' IN ('c5', 'C6')");
  await checker.examines(3, 'SELECT id FROM doc WHERE id * 2 BETWEEN 10 AND 14');
  await checker.agrees('SELECT id FROM doc WHERE id * 3 BETWEEN 10 AND 14');
  // The column rounds the quotient, so it cannot replace the expression.
  await checker.agrees('SELECT id FROM doc WHERE id / 2 = 3');
  await checker.agrees('SELECT id * 2 FROM doc WHERE id < 5 GROUP BY id * 2 ORDER BY id * 2');
});

test('a false constant condition reads no rows, and the cached plan works when new values make it true', async () => {
  const report = (condition: string): string =>
    `SELECT * FROM (SELECT voided, COUNT(*) FROM doc GROUP BY voided) report WHERE ${condition}`;
  for (const value of [0, 1, 0]) await checker.examines(value * 400, report(`${value} = 1`));
  await checker.examines(0, 'SELECT COUNT(*) FROM doc a LEFT JOIN doc b ON a.voided = b.id WHERE NULL');
  await checker.examines(1, report('(SELECT voided FROM doc WHERE id = 1) = 5'));
  await checker.examines(0, 'DELETE FROM doc WHERE 1 = 0');
});

test('a CTE with several references computes only the rows that pass the filters of those references', async () => {
  const totals = 'WITH totals AS (SELECT id, SUM(twice) total FROM doc GROUP BY id)';
  const both = `${totals} SELECT * FROM totals a, totals b WHERE a.id = 5 AND a.total > 0`;
  await checker.examines(3, `${both} AND b.id IN (6, 7) AND b.total > 12`);
  assert.equal((await checker.rows(`${both} AND b.id IN (6, 7) AND b.total > 12`)).length, 1);
  assert.equal((await checker.rows(both)).length, 400);
  const third = await checker.rows(`${totals} SELECT (SELECT COUNT(*) FROM totals) FROM totals WHERE id = 5`);
  assert.deepEqual(third, ['["400"]']);
});

test('row estimates are within a factor of 3 for outer joins, unions and join keys inside an OR', async () => {
  const estimates: readonly (readonly [string, number])[] = [
    ['SELECT a.id FROM doc a LEFT JOIN doc b ON b.voided = a.id WHERE b.id IS NULL', 396],
    ['SELECT a.id FROM doc a, doc b WHERE (a.id = b.id AND a.half < 100) OR (a.id = b.id AND b.half >= 100)', 400],
    [
      'SELECT u.id FROM (SELECT id FROM doc UNION ALL SELECT id FROM doc) u JOIN doc b ON b.id = u.id WHERE b.half < 5',
      16,
    ],
    ['SELECT a.id FROM doc a JOIN doc b ON b.half = a.half WHERE b.half <= 20', 80],
  ];
  for (const [query, rows] of estimates) {
    const estimated = Number(/rows=(\d+)/.exec(await checker.plan(query))?.[1]);
    assert.ok(estimated > rows / 3 && estimated < rows * 3, `${query}: ${estimated} rows instead of ${rows}`);
  }
});

test('EXISTS becomes a join in any order of the conditions, unless its result is also selected', async () => {
  const plain = 'EXISTS (SELECT 1 FROM doc b WHERE b.j = a.j)';
  const alternative = '(a.half = 1 OR EXISTS (SELECT 1 FROM doc c WHERE c.half = a.id))';
  for (const condition of [`${plain} AND ${alternative}`, `${alternative} AND ${plain}`])
    await checker.examines(1200, `SELECT COUNT(*) FROM doc a WHERE ${condition}`);
  for (const subquery of ['a.id IN (SELECT voided FROM doc)', 'EXISTS (SELECT 1 FROM doc b WHERE b.voided = a.id)']) {
    const marked = `SELECT id, ${subquery} AS found FROM doc a WHERE id < 150`;
    assert.deepEqual(await checker.rows(`SELECT * FROM (${marked}) q WHERE found`), ['["100","1"]']);
    assert.deepEqual(await checker.rows(`${marked} HAVING found`), ['["100","1"]']);
  }
});
