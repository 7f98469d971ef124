import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { digestText } from '../../parser/digest.ts';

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

test('invalid SQL also gets a digest text, and its length is bounded', () => {
  for (const text of ['', ')', '@', "'", '/*', 'SELECT (', '\0', 'a\uFFFD'])
    assert.equal(typeof digestText(text), 'string');
  assert.ok(digestText(`SELECT ${'a,'.repeat(5_000)}`).length < 1_100);
});
