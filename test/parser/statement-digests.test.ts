import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { DEFAULT_PARSER_MODE, digestText, formerDigestText, planBindingText } from '../../parser/index.ts';

test("the digest text of a statement matches MySQL's", () => {
  const path = join(import.meta.dirname, '../../../test/parser/statement-digests.txt');
  const cases = readFileSync(path, 'utf8').trimEnd().split('\n\n');
  for (const [statement = '', digest] of cases.map((lines) => lines.split('\n'))) {
    assert.equal(digestText(statement), digest, statement);
  }
  assert.ok(cases.length > 60);
});

test('a long INSERT has the digest of a short one', () => {
  const rows = (count: number): string => `INSERT INTO t VALUES ${"(1,'two',NULL),".repeat(count)}(3,'four',5)`;
  assert.equal(digestText(rows(20_000)), digestText(rows(1)));
});

test('a long statement keeps the clauses after its values', () => {
  const statements = (count: number): string[] => [
    `SELECT a FROM t WHERE b IN (${'1, '.repeat(count)}2) AND c = 3`,
    `UPDATE t SET a = '${'xyz'.repeat(count)}' WHERE id = 1`,
    `INSERT INTO t VALUES ${'(1),'.repeat(count)}(2) ON DUPLICATE KEY UPDATE a = 1`,
  ];
  assert.deepEqual(
    statements(20_000).map((sql) => digestText(sql)),
    statements(1).map((sql) => digestText(sql)),
  );
});

test("a digest ends where MySQL's does", () => {
  const columns = Array.from({ length: 400 }, (_, at) => `c${at}`);
  assert.match(digestText(`SELECT ${columns.join()} FROM t`), / `c111` , `c112` ,$/);
});

test('the texts by which bindings and watches were stored do not change', () => {
  const sql = 'SELECT /*+ BKA(t) */ DISTINCT a, NULL FROM log WHERE b = -1 AND c IN (1, 2) ORDER BY 1';
  assert.equal(
    planBindingText(sql, DEFAULT_PARSER_MODE),
    'select distinct `a` , ? from `log` where `b` = ? and `c` in (...) order by 1',
  );
  assert.equal(
    formerDigestText(sql, DEFAULT_PARSER_MODE),
    'SELECT /*+ BKA(t) */ DISTINCT `a` , ? FROM LOG WHERE `b` = ? AND `c` IN (...) ORDER BY 1',
  );
});

test("the words that begin Shoal's own statements stay keywords", () => {
  assert.equal(digestText('show stats_meta'), 'SHOW STATS_META');
  assert.equal(digestText('flashback table stats'), 'FLASHBACK TABLE `stats`');
});

test('invalid SQL also gets a digest text, and its length is bounded', () => {
  for (const text of ['', ')', '@', "'", '/*', 'SELECT (', '\0', 'a\uFFFD'])
    assert.equal(typeof digestText(text), 'string');
  assert.ok(digestText(`SELECT ${'a,'.repeat(5_000)}`).length < 1_100);
});
