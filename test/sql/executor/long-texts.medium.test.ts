/** Tests strings on which a naive loop or regular expression would take hours. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { hostMatches } from '../../../sql/schema/privilege/host-pattern.ts';
import { SqlHarness } from '../support/sql-harness.ts';

let sql: SqlHarness;

before(async () => {
  sql = await SqlHarness.open();
  for (const text of ['CREATE DATABASE d', 'USE d']) await sql.query(text);
});

after(() => sql.close());

const row = async (list: string): Promise<unknown> => (await sql.query(`SELECT ${list}`)).rows[0];

test('JSON_SEARCH and host patterns with many wildcards match without exponential backtracking', async () => {
  const search = (end: string): string =>
    `JSON_SEARCH(JSON_ARRAY(REPEAT('a', 200)), 'one', CONCAT(REPEAT('%a', 30), '${end}'))`;
  assert.deepEqual(await row(`${search('b')}, ${search('_')}`), [null, '"$[0]"']);
  assert.equal(hostMatches(`${'%'.repeat(200)}x`, 'localhost'), false);
  assert.equal(hostMatches(`${'%'.repeat(200)}H_st`, 'localhost'), true);
});

test('strings of millions of bytes are converted to ENUM, SET and BIT', async () => {
  await sql.query("CREATE TABLE t (e ENUM('a'), s SET('a'), b BIT(64), c BIT(8))");
  const spaces = "CONCAT(SPACE(3e6), 'a')";
  await sql.query(`INSERT IGNORE INTO t VALUES (${spaces}, ${spaces}, ${spaces}, CONCAT(REPEAT('\\0', 99), 'a'))`);
  assert.deepEqual(await row('e, s, HEX(b), HEX(c) FROM t'), ['', '', 'F'.repeat(16), '61']);
});

test('CAST and CONV handle strings of millions of digits', async () => {
  const [nines, zeros] = ["REPEAT('9', 3e6)", "REPEAT('0', 3e6)"];
  const texts = [nines, `CONCAT('-', ${nines})`, `CONCAT('-', ${zeros}, 7)`, zeros];
  const casts = texts.map((text) => `CAST(${text} AS SIGNED)`);
  assert.deepEqual(await row(`${casts}, CONV(${nines}, 10, 16)`), [
    '-1',
    String(-(2n ** 63n)),
    '-7',
    '0',
    'F'.repeat(16),
  ]);
  await assert.rejects(row("CAST(REPEAT('9', 400) AS JSON)"), { errno: 3141 });
});

test('a very long REGEXP pattern works, and an oversized REGEXP_REPLACE result fails with error 3684', async () => {
  assert.deepEqual(await row("'b' REGEXP REPEAT('.a', 1e5)"), ['0']);
  await assert.rejects(row("REGEXP_REPLACE(REPEAT('a', 2e4), 'a', REPEAT('b', 2e4))"), { errno: 3684 });
});

test('a JSON path with many ** wildcards returns each match once', async () => {
  const document = `CONCAT(REPEAT('{"a":', 60), 1, REPEAT('}', 60))`;
  assert.deepEqual(await row(`JSON_LENGTH(JSON_EXTRACT(${document}, CONCAT('$', REPEAT('**.a', 20))))`), ['41']);
});

test('GROUP_CONCAT of many values is truncated at a large group_concat_max_len', async () => {
  await sql.query('SET group_concat_max_len = 10000000');
  const numbers = "JSON_TABLE(CONCAT('[', REPEAT('0,', 499), '0]'), '$[*]' COLUMNS (n FOR ORDINALITY))";
  assert.deepEqual(await row(`LENGTH(GROUP_CONCAT(REPEAT('é', 22))) FROM ${numbers} a, ${numbers} b`), ['10000000']);
});
