import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Piece, piece } from './piece.ts';
import { asParsed } from './precedence.ts';

const [a, b, c] = ['a', 'b', 'c'].map((name) => piece('number', name)) as [Piece, Piece, Piece];
const condition = (...parts: (string | Piece)[]) => piece('condition', ...parts);

function grouped({ parts }: Piece): string {
  const text = parts.map((part) => (typeof part === 'string' ? part : grouped(part))).join('');
  return parts.length > 1 ? `[${text}]` : text;
}

test('generated conditions are regrouped as MySQL parses them', () => {
  const cases: [Piece, string][] = [
    [condition(condition(a, ' > ', b), ' IN (', c, ')'), '[a > [b IN (c)]]'],
    [condition(condition(a, ' BETWEEN ', b, ' AND ', c), ' IN (', a, ')'), '[a BETWEEN b AND [c IN (a)]]'],
    [condition(a, ' = ', condition(b, ' < ', c)), '[[a = b] < c]'],
    [piece('number', a, ' & ', condition(b, ' IS NULL')), '[[a & b] IS NULL]'],
    [piece('number', condition(a, ' = ', b), ' + 0'), '[a = [b + 0]]'],
    [condition(condition('1 = 1'), ' IN (', c, ')'), '[1 = [1 IN (c)]]'],
    [condition(a, ' AND ', condition(b, ' OR ', c)), '[[a AND b] OR c]'],
    [condition(condition('NOT ', a), ' IS NULL'), '[NOT [a IS NULL]]'],
    [condition('NOT ', condition(a, ' AND ', b)), '[[NOT a] AND b]'],
    [condition(condition('(', condition(a, ' OR ', b), ')'), ' AND ', c), '[[([a OR b])] AND c]'],
  ];
  for (const [generated, parsed] of cases) assert.equal(grouped(asParsed(generated)), parsed);
});
