/** Tests that cached plans are reused, except when parameter values or table changes call for a different plan. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { fieldTypes } from '../../../engine/index.ts';
import { CapturingWriter } from '../../../sql/index.ts';
import { SqlHarness } from '../support/sql-harness.ts';

let sql: SqlHarness;

before(async () => {
  sql = await SqlHarness.open();
  for (const statement of [
    // New statistics come with ANALYZE only, however long a test takes.
    'SET GLOBAL innodb_stats_auto_recalc = 0',
    'CREATE DATABASE db',
    'USE db',
    'CREATE TABLE task (id INT PRIMARY KEY AUTO_INCREMENT, state VARCHAR(10), owner INT, KEY (state), KEY (owner))',
    "INSERT INTO task (state, owner) WITH RECURSIVE n AS (SELECT 0 i UNION ALL SELECT i + 1 FROM n WHERE i < 999) SELECT IF(i % 100 = 0, 'open', 'done'), i % 50 FROM n",
    'INSERT INTO task (state, owner) SELECT state, owner FROM task',
    'CREATE TABLE wide (id INT PRIMARY KEY AUTO_INCREMENT, a INT, b INT, c INT)',
    'INSERT INTO wide (a, b, c) SELECT id, 2000 - id, id FROM task',
    'ANALYZE TABLE task, wide',
  ]) {
    await sql.query(statement);
  }
});

after(() => sql.close());

/** Whether a plan was there. */
async function isKept(query: string): Promise<boolean> {
  const plans = sql.session.session.server.planCacheCounts;
  const before = plans.hits.text;
  await sql.query(query);
  return plans.hits.text > before;
}

test('a rare value and a common value get separate cached plans', async () => {
  const query = (state: string): string => `SELECT SUM(owner) FROM task WHERE state = '${state}'`;
  const seen = [];
  for (const state of ['done', 'done', 'done', 'open', 'open', 'done']) seen.push(await isKept(query(state)));
  assert.deepEqual(seen, [false, false, true, false, true, true]);
});

test('queries that filter on equally frequent values share a cached plan', async () => {
  const query = (owner: number): string => `SELECT MAX(state) FROM task WHERE owner = ${owner}`;
  const seen = [];
  for (const owner of [1, 2, 3, 49]) seen.push(await isKept(query(owner)));
  assert.deepEqual(seen, [false, false, true, true]);
});

test('a statement has a bounded number of cached plans, however its values differ', async () => {
  const sizes = Array.from({ length: 12 }, (_, i) => 2 ** (i % 6));
  const query = (low: number, high: number): string =>
    `SELECT COUNT(*) FROM wide WHERE a < ${low * 60} AND b < ${high * 60} AND c < ${(low + high) * 30}`;
  for (const low of sizes) for (const high of sizes) await sql.query(query(low, high));
  const plans = sql.session.session.server.planCacheCounts;
  const before = new Map(plans.misses);
  for (const low of sizes) for (const high of sizes) await sql.query(query(low, high));
  assert.deepEqual(plans.misses, before);
});

test('a prepared statement reuses its earlier plan for values of similar selectivity', async () => {
  const { planner } = sql.session.session;
  const { plan } = planner;
  let made = 0;
  planner.plan = (...request) => {
    made++;
    return plan.apply(planner, request);
  };
  const { session } = sql;
  const { statementId } = await session.prepare(Buffer.from('SELECT SUM(owner) FROM task WHERE state = ?'));
  const type = fieldTypes.varchar(10);
  const counts = [];
  for (const state of ['done', 'open', 'done', 'open', 'done']) {
    made = 0;
    await session.execute(statementId, [{ type, value: state }], new CapturingWriter());
    counts.push(made);
  }
  planner.plan = plan;
  assert.deepEqual(counts, [1, 1, 0, 0, 0]);
});

test('new statistics invalidate a cached plan, however soon they follow the previous ones', async () => {
  const query = 'SELECT COUNT(*) FROM task WHERE owner + 0 = 7';
  await sql.query(query);
  await sql.query(query);
  assert.equal(await isKept(query), true);
  await sql.query('INSERT INTO task (state, owner) SELECT state, owner FROM task');
  for (let times = 0; times < 3; times++) {
    await sql.query('ANALYZE TABLE task');
    assert.equal(await isKept(query), false);
    assert.equal(await isKept(query), true);
  }
});
