/** Tests that ORDER BY, LIMIT and OFFSET come before the joins that cannot change them. */

import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { openMemoryStore } from '../support/memory-store.ts';
import { PlanChecker } from './plan-checker.ts';

const OWNERS = 2000;

for (const [items, isCached] of [
  [300, false],
  [1200, true],
] as const) {
  describe(`pages of ${items} rows, ${isCached ? 'with' : 'without'} the range cache`, () => {
    let store: Awaited<ReturnType<typeof openMemoryStore>> | undefined;
    let checker: PlanChecker;

    before(async () => {
      store = isCached ? await openMemoryStore() : undefined;
      checker = await PlanChecker.open(
        [
          {
            name: 'owner',
            columns: 'id INT, name VARCHAR(20)',
            keys: 'PRIMARY KEY (id)',
            row: "n, CONCAT('é', n)",
            rowCount: OWNERS,
          },
          {
            name: 'item',
            columns: 'id INT, owner INT, at INT, score INT, title VARCHAR(20)',
            keys: 'PRIMARY KEY (id), KEY (at)',
            // One owner in ten is NULL, and one does not exist.
            row: `n, CASE n % 10 WHEN 3 THEN NULL WHEN 7 THEN -n ELSE n * 7 % ${OWNERS} + 1 END, 5000 - n, n * 37 % 1201, CONCAT('t', n)`,
            rowCount: items,
          },
        ],
        store?.storage,
      );
    });

    after(async () => {
      await checker.close();
      await store?.close();
    });

    const page = (join: string, order: string, limit: string): string =>
      `SELECT i.*, UPPER(i.title), o.name FROM item i ${join} owner o ON o.id = i.owner ORDER BY ${order} LIMIT ${limit}`;

    test('a left join looks up only the rows of the page', async () => {
      await checker.examines(items + 10, page('LEFT JOIN', 'i.score', '40, 10'));
      await checker.examines(50 + 10, page('LEFT JOIN', 'i.at DESC', '40, 10'));
    });

    test('an inner join follows the sort, and stops after the page', async () => {
      await checker.examines(items + 60, page('JOIN', 'i.score DESC', '40, 10'));
    });

    test('a late page is still read in the order of an index', async () => {
      const statement = page('JOIN', 'i.id DESC', `${items * 0.6}, 10`);
      assert.doesNotMatch(await checker.plan(statement), /Sort/);
      await checker.agrees(statement);
    });

    test('rows that an OFFSET discards do not change the page', async () => {
      for (const limit of ['0, 10', '9, 1', '100, 20', '230, 200', '1030, 50', '5000, 1'])
        for (const order of ['i.at', 'i.id DESC']) {
          await checker.agrees(page('JOIN', order, limit));
          await checker.agrees(`SELECT * FROM item i ORDER BY ${order} LIMIT ${limit}`);
          await checker.agrees(`SELECT title, id FROM item i WHERE score > 300 ORDER BY ${order} LIMIT ${limit}`);
        }
    });

    test('a join that can repeat rows, or that the order depends on, comes first', async () => {
      await checker.agrees(
        'SELECT o.id, i.id FROM owner o LEFT JOIN item i ON i.owner = o.id ORDER BY o.name, i.id LIMIT 5, 9',
      );
      await checker.agrees(page('LEFT JOIN', 'o.name, i.id', '40, 10'));
    });

    test('a transaction reads its own changes among the stored rows', async () => {
      await checker.run('BEGIN');
      await checker.run("UPDATE item SET title = 'own', at = at + 7000 WHERE id IN (20, 21)");
      await checker.run('DELETE FROM owner WHERE id < 400');
      await checker.run('UPDATE item SET score = 0 WHERE id = 290');
      for (const order of ['i.at', 'i.at DESC']) await checker.agrees(page('JOIN', order, '1, 250'));
      await checker.agrees('SELECT * FROM item WHERE at IN (4710, 4711, 4980, 11980)');
      await checker.run('ROLLBACK');
    });

    test('the rule can be turned off', async () => {
      const statement = page('LEFT JOIN', 'i.score', '40, 10');
      assert.match(await checker.plan(statement), /left join.*Sort/s);
      await checker.run("SET shoal_disabled_optimizer_rules = 'late_joins'");
      assert.match(await checker.plan(statement), /Sort.*left (hash )?join/is);
      await checker.run("SET shoal_disabled_optimizer_rules = ''");
    });
  });
}
