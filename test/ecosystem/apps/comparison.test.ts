/** Tests that the application suite reports real differences, and accepts only what SQL leaves open. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { differenceOf } from './comparison.ts';
import type { Response } from './responses.ts';

/** Each word is a row with the one-character columns `a` and `b`. */
function response(rows: string): Response {
  return { payloads: [], results: [{ columns: ['a', 'b'], rows: rows.split(' ').map((row) => [...row]) }] };
}

test('comparing Shoal and MySQL results ignores only differences that the SQL statement leaves unspecified', () => {
  const cases = [
    ['', '1x 2y', '2y 1x', true],
    ['', '1x 2y', '1x 2z', false],
    ['', '1x', '1x 1x', false],
    ["WHERE b <> ' ORDER BY a'", '1x 2y', '2y 1x', true],
    ['ORDER BY t.`a` DESC', '2x 2y 1z', '2y 2x 1z', true],
    ['ORDER BY a', '1x 2y', '2y 1x', false],
    ['ORDER BY a', '1x 2y', '1x 2z', false],
    ['ORDER BY a LIMIT 2', '1x 2y', '1x 2z', true],
    ['ORDER BY a LIMIT 2', '1x 2y', '1z 2y', false],
    ['ORDER BY a LIMIT 5, 2', '1x 2y', '1z 2y', true],
    ['ORDER BY c', '1x 1y', '1y 1x', false],
  ] as const;
  for (const [clauses, shoal, mysql, isAccepted] of cases) {
    const difference = differenceOf(`SELECT a, b FROM t ${clauses}`, response(shoal), response(mysql));
    assert.equal(difference === undefined, isAccepted, `${clauses}: ${shoal} and ${mysql}`);
  }
});

test('a statement that fails on only one of two compared servers is reported, even if its rows are allowed to differ', () => {
  const failed: Response = { payloads: [], results: [], error: { code: 1064, message: 'Syntax error' } };
  assert.equal(differenceOf('SELECT VERSION()', response('1x'), response('2y')), undefined);
  assert.match(differenceOf('SELECT VERSION()', failed, response('1x')) ?? '', /Shoal fails with 1064/);
});
