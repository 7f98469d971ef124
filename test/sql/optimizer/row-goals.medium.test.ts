/** Tests that LIMIT, MIN, MAX and EXISTS stop early, and that few rows look their matches up in any plan. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { PlanChecker } from './plan-checker.ts';
import { openShop } from './shop-tables.ts';

let checker: PlanChecker;

before(async () => {
  checker = await openShop();
});

after(() => checker.close());

async function allExamine(maxRows: number, statements: readonly string[]): Promise<void> {
  for (const statement of statements) await checker.examines(maxRows, statement);
}

test('index order is used through DISTINCT, GROUP BY, views, joins and subqueries', () =>
  allExamine(100, [
    'SELECT DISTINCT s.* FROM sale s ORDER BY s.id DESC LIMIT 5',
    'SELECT DISTINCT b.id FROM buyer b JOIN sale s ON s.buyer = b.id ORDER BY b.id DESC LIMIT 5',
    'SELECT b.id, b.name, COUNT(s.id) FROM buyer b LEFT JOIN sale s ON s.buyer = b.id GROUP BY b.id ORDER BY b.id LIMIT 2, 3',
    'SELECT s.id, s.code FROM sale s JOIN buyer b ON b.id = s.buyer GROUP BY s.id ORDER BY s.code DESC LIMIT 5',
    'SELECT s.id FROM sale s LEFT JOIN buyer b ON b.id = s.buyer WHERE b.id IS NULL AND s.id > 120 ORDER BY s.id LIMIT 3',
    'SELECT s.id, b.name FROM sale s JOIN buyer b ON b.id = s.buyer ORDER BY s.id, b.name LIMIT 5',
    'SELECT DISTINCT s.id, b.name FROM sale s LEFT JOIN buyer b ON b.id = s.buyer ORDER BY s.id DESC LIMIT 5',
    'SELECT * FROM (SELECT id FROM sale UNION ALL SELECT id FROM buyer) u WHERE id > 898 ORDER BY id LIMIT 5',
    'SELECT id FROM pick WHERE id NOT IN (SELECT shop FROM sale)',
    'SELECT number FROM live ORDER BY number DESC LIMIT 5',
    'SELECT b.id, v.name FROM buyer b JOIN sold v ON v.id = b.id ORDER BY b.id LIMIT 2',
    'SELECT id FROM buyer WHERE boss = 0 OR id IN (SELECT buyer FROM sale) ORDER BY id LIMIT 3',
    'SELECT id FROM buyer WHERE boss NOT IN (SELECT buyer FROM sale WHERE total < 9) ORDER BY id LIMIT 3',
    'SELECT EXISTS (SELECT 1 FROM sale s JOIN buyer b ON b.id = s.buyer)',
  ]));

test('a cached plan is replaced when its LIMIT grows', async () => {
  const page = (count: number): string =>
    `SELECT s.id, b.name FROM sale s JOIN buyer b ON b.id = s.buyer ORDER BY s.id LIMIT ${count}`;
  for (const count of [1, 60, 1000]) await checker.agrees(page(count));
  await checker.examines(20, page(1));
});

test('a join with ORDER BY … LIMIT 1 FOR UPDATE uses index order and examines few rows', async () => {
  const next = 'SELECT s.id FROM sale s JOIN buyer b ON b.id = s.buyer WHERE s.shop = 1 ORDER BY s.at, s.id LIMIT 1';
  await checker.examines(40, `${next} FOR UPDATE OF s SKIP LOCKED`);
});

test('ORDER BY … LIMIT on a partitioned table uses index order and examines few rows', async () => {
  await checker.run('BEGIN');
  await checker.run('INSERT INTO hashed (id, buyer, shop, code) VALUES (2000, 1, 1, 9999), (2001, 1, 1, NULL)');
  await allExamine(40, [
    'SELECT id FROM ranged ORDER BY id DESC LIMIT 5',
    'SELECT id FROM ranged WHERE id > 397 ORDER BY id LIMIT 5',
    'SELECT id, total FROM ranged ORDER BY at DESC LIMIT 5',
    'SELECT id FROM ranged ORDER BY at, id LIMIT 5',
    'SELECT id FROM hashed ORDER BY id DESC LIMIT 3, 5',
    'SELECT code FROM hashed ORDER BY code DESC LIMIT 5',
    'SELECT code FROM hashed ORDER BY code LIMIT 5',
    'SELECT MIN(code), MAX(code), MAX(id) FROM hashed',
    'DELETE FROM ranged WHERE id < 1000 ORDER BY id LIMIT 5',
    'DELETE FROM hashed ORDER BY id DESC LIMIT 5',
  ]);
  await checker.agrees('SELECT id FROM ranged ORDER BY id DESC');
  await checker.agrees('SELECT id FROM hashed ORDER BY id LIMIT 1100');
  await checker.run('ROLLBACK');
});

test('MIN and MAX of an indexed column stop reading at the first matching row', async () => {
  await allExamine(30, [
    "SELECT MAX(at), MIN(at) FROM sale WHERE shop = 1 AND at < '2024-02-01'",
    'SELECT MAX(at), MIN(at) FROM sale WHERE shop = 1',
    'SELECT MAX(number) FROM live',
    'SELECT MAX(id) FROM sale FOR UPDATE',
    'SELECT MIN(code) FROM sold',
    'SELECT MAX(at) FROM ranged',
    'SELECT MAX(s.id), MIN(p.x) FROM sale s, pick p',
    'SELECT MAX(s.id), MIN(p.x) FROM sale s, pick p WHERE p.id = 3',
    'SELECT MAX(s.id) FROM sale s, pick p WHERE p.id > 9',
  ]);
});

test('a small outer table uses index lookups into views, joins and nested subqueries', () =>
  allExamine(40, [
    'SELECT p.id, v.name FROM pick p JOIN offered v ON v.id = p.x',
    'SELECT p.id, v.name FROM pick p LEFT JOIN sold v ON v.id = p.x',
    'SELECT p.id, b.name FROM pick p LEFT JOIN (sale s JOIN buyer b ON b.id = s.buyer) ON b.id = p.x',
    'SELECT p.id, u.id FROM pick p JOIN (SELECT id FROM sale UNION ALL SELECT id FROM buyer) u ON u.id = p.x',
    `SELECT b.id FROM buyer b WHERE b.id = 78
      AND EXISTS (SELECT 1 FROM sale s WHERE s.buyer = b.id AND EXISTS (SELECT 1 FROM buyer c WHERE c.id = s.total))`,
    'SELECT p.id, EXISTS (SELECT 1 FROM sale s JOIN buyer b ON b.id = s.total WHERE s.buyer = p.x) FROM pick p',
    `WITH RECURSIVE up AS (SELECT id, boss FROM buyer WHERE id = 800 UNION ALL SELECT b.id, b.boss FROM up JOIN buyer b ON b.id = up.boss)
      SELECT COUNT(*) FROM sale WHERE id IN (SELECT id FROM up)`,
  ]));

test('IN and NOT IN subqueries use lookups for few outer rows, and distinguish NULL from FALSE', async () => {
  const subqueries = ['SELECT buyer FROM sale', 'SELECT code FROM sale', 'SELECT id FROM sold'];
  for (const subquery of subqueries) {
    await allExamine(40, [
      `SELECT id, x IN (${subquery}) FROM pick`,
      `SELECT id FROM pick WHERE x NOT IN (${subquery})`,
      `SELECT id FROM pick WHERE id = 4 OR x IN (${subquery})`,
    ]);
  }
  assert.deepEqual(await checker.rows('SELECT x IN (SELECT code FROM sale) FROM pick'), [
    '["1"]',
    '[null]',
    '[null]',
    '[null]',
  ]);
  await checker.agrees('SELECT id FROM pick WHERE x NOT IN (SELECT buyer FROM sale WHERE total < 0)');
});

test('a join under DISTINCT stops at the first match if it selects no column of the inner table', async () => {
  const joined = 'FROM buyer b JOIN sale s ON s.shop = b.id';
  await allExamine(100, [
    `SELECT DISTINCT b.id, b.name ${joined} ORDER BY b.id LIMIT 1`,
    `SELECT b.id, MAX(b.name) ${joined} GROUP BY b.id ORDER BY b.id LIMIT 1`,
  ]);
  await checker.agrees(`SELECT b.id, COUNT(*) ${joined} GROUP BY b.id ORDER BY b.id LIMIT 2`);
  await checker.agrees(`SELECT b.id, MAX(s.total) ${joined} GROUP BY b.id ORDER BY b.id LIMIT 2`);
  await checker.agrees(`SELECT DISTINCT b.id, s.total ${joined} ORDER BY b.id, s.total LIMIT 5`);
});

test('a range condition on one side of a join equality also narrows the scan of the other side', async () => {
  await checker.examines(
    60,
    'SELECT b.id FROM buyer b WHERE EXISTS (SELECT 1 FROM sale s WHERE s.id = b.id AND s.id > 890)',
  );
  await checker.examines(20, 'SELECT EXISTS (SELECT 1 FROM buyer b JOIN sale s ON s.shop = b.id WHERE b.id > 500)');
  await checker.agrees('SELECT b.id, s.id FROM buyer b LEFT JOIN sale s ON s.id = b.id AND s.id > 890');
});

test('an ordered join looks unique keys up in batches, and keeps the order when a batch spills', async () => {
  const page = 'SELECT s.id, b.name FROM sale s LEFT JOIN buyer b ON b.id = s.buyer ORDER BY s.id DESC LIMIT 40';
  await checker.examines(100, page);
  const [analyzed] = await checker.rows(`EXPLAIN ANALYZE ${page}`);
  assert.match(analyzed ?? '', /lookup on b [^\\]* loops=1\)/);
  // A limit stays above an inner join.
  const plan = await checker.plan(page.replace('LEFT JOIN', 'STRAIGHT_JOIN'));
  const [limit, join] = [...plan.matchAll(/(?:Limit|inner join).*?cost=([\d.]+)/g)].map(([, cost]) => Number(cost));
  assert.ok((limit ?? 0) * 10 < (join ?? 0), `the LIMIT costs ${limit}, and the whole join ${join}`);
  await checker.run('SET join_buffer_size = 128');
  await checker.agrees(page);
});

test('a column that equals a constant does not prevent ORDER BY from using index order', async () => {
  await checker.examines(300, 'SELECT id FROM sale WHERE total = 5 ORDER BY total, id DESC LIMIT 2');
  await checker.agrees('SELECT id, name FROM buyer WHERE name = 0 ORDER BY name, id LIMIT 5');
});
