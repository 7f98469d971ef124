/** Tests the plans for tables that have grown far beyond their statistics, or have none. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { PlanChecker } from './plan-checker.ts';

let checker: PlanChecker;

const ACCOUNT = {
  columns: 'id INT, email VARCHAR(20), realm VARCHAR(20)',
  keys: 'PRIMARY KEY (id), KEY (email), KEY (realm)',
  row: "n, CONCAT('u', n), 'master'",
};
const HISTORY = { columns: 'item INT, clock INT, v INT', keys: 'PRIMARY KEY (item, clock)', row: 'n, 0, 0' };

before(async () => {
  checker = await PlanChecker.open([
    { name: 'one_account', rowCount: 1, ...ACCOUNT },
    { name: 'some_accounts', rowCount: 120, ...ACCOUNT },
    { name: 'one_value', rowCount: 1, ...HISTORY },
    { name: 'first_values', rowCount: 120, ...HISTORY },
  ]);
});

after(() => checker.close());

/** Adds the rows for `n` from `first` to `last`. */
function load(table: string, row: string, first: number, last: number): Promise<void> {
  const numbers = `WITH RECURSIVE numbers (n) AS (SELECT ${first} UNION ALL SELECT n + 1 FROM numbers WHERE n < ${last})`;
  return checker.run(`INSERT INTO ${table} ${numbers} SELECT ${row} FROM numbers`);
}

test('a plan that was cached while its table was tiny is replaced as soon as the table grows', async () => {
  const lookup = (n: number): string => `SELECT * FROM one_account WHERE email = 'u${n}' AND realm = 'coast'`;
  for (let n = 1; n <= 4; n++) await checker.agrees(lookup(n));
  for (const [first, last] of [
    [2, 300],
    [301, 3000],
  ] as const) {
    await load('one_account', "n, CONCAT('u', n), 'coast'", first, last);
    await checker.examines(2, lookup(17));
    await checker.examines(2, "SELECT * FROM one_account WHERE realm = 'master'");
  }
});

test('a value that filled a much smaller table is looked up by its index', async () => {
  await load('some_accounts', "n, CONCAT('u', n), 'coast'", 121, 3000);
  await checker.examines(240, "SELECT * FROM some_accounts WHERE realm = 'master'");
});

test('a loose index scan reads a few rows of each group of a table that has just been loaded', async () => {
  await checker.run('CREATE TABLE unanalyzed LIKE one_value');
  for (const table of ['unanalyzed', 'one_value', 'first_values']) {
    for (const [first, last] of [
      [1, 2500],
      [2501, 5000],
    ] as const) {
      await load(table, 'n % 10 - 10, n, n', first, last);
      await checker.examines(700, `SELECT item, MIN(clock), MAX(clock) FROM ${table} GROUP BY item`);
      await checker.examines(700, `SELECT DISTINCT item FROM ${table} ORDER BY item`);
    }
  }
});

test('a loose index scan reads on normally if the groups turn out to be small', async () => {
  await checker.run('CREATE TABLE small_groups LIKE one_value');
  await load('small_groups', 'n DIV 2, n, n', 1, 3000);
  const query = 'SELECT item, MAX(clock) FROM small_groups GROUP BY item ORDER BY item';
  assert.match(await checker.plan(query), /skip scan/);
  await checker.examines(3020, query);
});
