/** Tests skip scans, loose index scans, index merge over a multi-valued index and comparisons of MATCH. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { PlanChecker } from './plan-checker.ts';

let checker: PlanChecker;

/** Shop 2 has no code at all, and the kinds differ only in case. */
const VISIT = {
  columns: 'id INT NOT NULL, shop INT, kind VARCHAR(4) NOT NULL, code INT, total INT',
  row: "n, NULLIF(n % 3, 0), ELT(1 + n % 4, 'a', 'A', 'ab', 'AB'), IF(n % 3 = 2 OR n % 10 = 0, NULL, n), n % 7",
  rowCount: 1200,
};

before(async () => {
  checker = await PlanChecker.open([
    { name: 'visit', keys: 'PRIMARY KEY (id), KEY (shop, code), KEY (kind, total)', ...VISIT },
    { name: 'reversed', keys: 'PRIMARY KEY (kind, id), KEY (shop DESC, code DESC)', ...VISIT },
    {
      name: 'parted',
      keys: 'KEY (shop, code), KEY (kind(1), id)',
      partitions: 'PARTITION BY HASH (id) PARTITIONS 2',
      ...VISIT,
    },
    {
      name: 'doc',
      columns: 'id INT, j JSON, body TEXT',
      keys: "PRIMARY KEY (id), KEY tags ((CAST(j->'$.tags' AS UNSIGNED ARRAY))), FULLTEXT (body)",
      row: "n, JSON_OBJECT('tags', JSON_ARRAY(n % 100, n % 101)), CONCAT('word', n % 100)",
      rowCount: 200,
    },
  ]);
});

after(() => checker.close());

test('a loose index scan reads a few rows of each group', async () => {
  for (const table of ['visit', 'reversed', 'parted']) {
    for (const query of [
      `SELECT DISTINCT shop FROM ${table}`,
      `SELECT COUNT(DISTINCT shop) FROM ${table}`,
      `SELECT shop, MAX(code) FROM ${table} GROUP BY shop ORDER BY shop DESC`,
      `SELECT shop, MIN(code) FROM ${table} GROUP BY shop`,
      `SELECT shop, MIN(code), MAX(code) FROM ${table} WHERE code <> 1 AND code < 900 GROUP BY shop`,
      `SELECT MAX(code) FROM ${table}`,
    ])
      await checker.examines(100, query);
    await checker.agrees(`SELECT shop, MAX(code) FROM ${table} WHERE total = 3 GROUP BY shop`);
    await checker.agrees(`SELECT shop, MAX(code), COUNT(*) FROM ${table} GROUP BY shop`);
    await checker.agrees(`SELECT COUNT(DISTINCT kind), MAX(id) FROM ${table}`);
  }
  await checker.examines(10, 'SELECT LOWER(kind), MAX(id) FROM reversed GROUP BY kind');
});

test('a skip scan reads the range of the second column for each value of the first', async () => {
  for (const table of ['visit', 'reversed', 'parted']) {
    for (const condition of ['code BETWEEN 10 AND 20', 'code IN (3, 4, NULL)', 'code > 1190', 'code < 5 OR code = 700'])
      await checker.examines(20, `SELECT * FROM ${table} WHERE ${condition}`);
  }
  await checker.examines(5, 'SELECT * FROM reversed WHERE id = 77');
  await checker.examines(5, 'SELECT * FROM parted WHERE id = 77');
  assert.doesNotMatch(await checker.plan('SELECT * FROM visit WHERE code = 3 FOR UPDATE'), /skip scan/);
});

test('a skip scan sees uncommitted writes, and stops skipping if there are far more groups than estimated', async () => {
  await checker.run('BEGIN');
  await checker.run('UPDATE visit SET shop = id, code = 15 WHERE id <= 200');
  for (const query of ['SELECT id FROM visit WHERE code = 15', 'SELECT shop, MIN(code) FROM visit GROUP BY shop']) {
    assert.match(await checker.plan(query), /skip scan/);
    await checker.agrees(query);
  }
  await checker.run('ROLLBACK');
});

test('a multi-valued index serves the branches of an OR', async () => {
  const tagged = (tag: string): string => `${tag} MEMBER OF (j->'$.tags')`;
  await checker.examines(20, `SELECT id FROM doc WHERE ${tagged('7')} OR ${tagged('8')} OR id = 100`);
  await checker.agrees(`SELECT id FROM doc WHERE ${tagged('7')} OR ${tagged('NULL')}`);
  await checker.agrees(`SELECT id FROM doc WHERE ${tagged('7')} OR JSON_CONTAINS(j->'$.tags', '[]')`);
});

test('MATCH … > 0 uses the full-text index, and other comparisons of MATCH return the right row counts', async () => {
  const matching = (comparison: string): string =>
    `SELECT id FROM doc WHERE MATCH (body) AGAINST ('word77') ${comparison}`;
  assert.match(await checker.plan(matching('> 0')), /rows=10\b/);
  const counts = { '> 0': 2, '>= 1': 2, '>= 0': 200, '<> 0': 2, '= 0': 198, '<> 1': 200 };
  for (const [comparison, count] of Object.entries(counts))
    assert.equal((await checker.rows(matching(comparison))).length, count, comparison);
});
