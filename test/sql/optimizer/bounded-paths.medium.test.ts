/** Tests that access paths with a bounded worst case are chosen whatever the statistics say. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { PlanChecker } from './plan-checker.ts';

let checker: PlanChecker;

before(async () => {
  checker = await PlanChecker.open([
    {
      name: 'job',
      columns: 'id INT, state VARCHAR(8), owner INT, note INT',
      keys: 'PRIMARY KEY (id), KEY (state), KEY (owner)',
      row: "n, 'new', n % 300, n",
      rowCount: 1500,
    },
    {
      name: 'line',
      columns: 'shop INT, till INT, id INT, buyer INT, code VARCHAR(8), part INT',
      keys: 'PRIMARY KEY (shop, till, id), KEY (shop, till, buyer, id), UNIQUE KEY (code DESC, part)',
      row: "1, n % 3, n DIV 3, n % 50, CONCAT('c', n DIV 2), n % 2",
      rowCount: 600,
    },
    {
      name: 'tiny',
      columns: 'id INT, k INT, v INT',
      keys: 'PRIMARY KEY (id), KEY (k)',
      row: 'n, n DIV 3, n',
      rowCount: 5,
    },
  ]);
});

after(() => checker.close());

test('a query on a job queue table uses the index on its state column even with stale statistics', async () => {
  await checker.run('BEGIN');
  await checker.run("UPDATE job SET state = 'done' WHERE id <= 1200");
  for (const locking of ['FOR UPDATE SKIP LOCKED', 'FOR UPDATE'])
    await checker.examines(8, `SELECT * FROM job WHERE state = 'new' ORDER BY id LIMIT 1 ${locking}`);
  assert.match(await checker.plan("SELECT * FROM job WHERE state = 'new' ORDER BY id LIMIT 1"), /using state/);
  await checker.run('ROLLBACK');
});

test('a locking read sorts a few rows instead of scanning the table in order', async () => {
  await checker.examines(5, 'SELECT * FROM job WHERE owner = 7 ORDER BY state, id FOR UPDATE');
  await checker.examines(10, 'SELECT * FROM job WHERE owner IN (298, 299) ORDER BY id LIMIT 1 FOR UPDATE');
});

test('a condition that lists complete key values reads exactly those keys', async () => {
  for (const locking of ['', 'FOR UPDATE']) {
    const lines = (condition: string): string => `SELECT buyer FROM line WHERE ${condition} ${locking}`;
    await checker.examines(3, lines('(shop, till, id) IN ((1, 1, 5), (1, 1, 6), (1, 2, 7), (1, 1, 5), (2, 2, 2))'));
    await checker.examines(2, lines('(shop, till, id) IN ((1, 1, 5), (1, 2, 7)) ORDER BY shop, till, buyer LIMIT 1'));
    await checker.examines(
      2,
      lines('(shop, till, id) IN ((1, 1, 5), (1, 1, 6)) ORDER BY shop DESC, till DESC, id DESC'),
    );
    await checker.examines(0, lines('(shop, till, id) IN ((1, 1, NULL), (1, NULL, 6))'));
    await checker.examines(3, lines("(code, part) IN (('C5', 0), ('c5', 1), ('c7', 1), ('none', 1))"));
    await checker.examines(2, `SELECT id FROM job WHERE (id = 5 AND note = 5) OR (id = 6 AND note = 6) ${locking}`);
    assert.match(await checker.plan(`SELECT * FROM tiny WHERE id IN (1, 2, 3, 4) ${locking}`), /using PRIMARY/);
  }
});

test('a statement that locks rows uses an index instead of a full scan, even on a small table', async () => {
  await checker.examines(2, 'SELECT * FROM tiny WHERE k = 0 FOR UPDATE');
  await checker.examines(3, 'UPDATE tiny SET v = v + 1 WHERE k > 0');
  await checker.examines(3, 'DELETE FROM tiny WHERE k >= 1 ORDER BY id LIMIT 1');
});
