/** Tests that the AST cache of prepared statements is bounded, and that eviction is invisible to clients. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MAX_CACHED_CLOSED_STATEMENTS } from '../../../sql/session/plan-cache/limits.ts';
import type { PlanSettings } from '../../../sql/session/plan-cache/plan-settings.ts';
import { type PreparedText, PreparedTextCache } from '../../../sql/session/plan-cache/prepared-texts.ts';
import { SqlHarness } from '../support/sql-harness.ts';

const SETTINGS = { id: 1 } as PlanSettings;

function find(cache: PreparedTextCache, sql: string): PreparedText {
  return cache.get(Buffer.from(sql), {}, SETTINGS);
}

function open(cache: PreparedTextCache, sql: string): PreparedText {
  const text = find(cache, sql);
  cache.open(text);
  return text;
}

test('the ASTs of unused prepared statements are evicted first, and are parsed again on demand', () => {
  const cache = new PreparedTextCache(3 * find(new PreparedTextCache(0), 'SELECT 0').sizeBytes);
  const [used, unused] = [open(cache, 'SELECT 1'), open(cache, 'SELECT 2')];
  const [usedTree, unusedTree] = [used.statement, unused.statement];
  unused.wasUsed = false;
  open(cache, 'SELECT 3');
  open(cache, 'SELECT 4');
  assert.equal(used.statement, usedTree);
  assert.notEqual(unused.statement, unusedTree);
  assert.deepEqual(unused.statement, unusedTree);
});

test('the cache keeps a bounded number of closed prepared statements', () => {
  const cache = new PreparedTextCache(Infinity);
  const stillOpen = open(cache, 'SELECT -1');
  const closed = Array.from({ length: MAX_CACHED_CLOSED_STATEMENTS + 1 }, (_, i) => open(cache, `SELECT ${i}`));
  for (const text of closed) cache.close(text);
  assert.notEqual(find(cache, 'SELECT 0'), closed[0]);
  assert.equal(find(cache, 'SELECT 1'), closed[1]);
  assert.equal(find(cache, 'SELECT -1'), stillOpen);
});

test('a prepared statement that may contain a password is not shared between sessions', () => {
  const cache = new PreparedTextCache(Infinity);
  const sql = "CREATE USER u IDENTIFIED BY 'secret'";
  assert.notEqual(open(cache, sql), find(cache, sql));
});

test('a statement that exceeds parser_max_mem_size is refused, also when it is prepared', async () => {
  const sql = await SqlHarness.open();
  const long = `SELECT 7 IN (${Array.from({ length: 60_000 }, (_, i) => i)})`;
  assert.deepEqual((await sql.query(long)).rows, [['1']]);
  await sql.query('SET parser_max_mem_size = 10000000');
  const refusal = {
    errno: 3170,
    message: "Memory capacity of 10000000 bytes for 'parser_max_mem_size' exceeded. Parser bailed out for this query.",
  };
  await assert.rejects(sql.query(long), refusal);
  await assert.rejects(sql.query(`PREPARE s FROM '${long}'`), refusal);
  await sql.close();
});
