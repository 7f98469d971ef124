import assert from 'node:assert/strict';
import test from 'node:test';
import { parseSync } from 'rolldown/utils';

const { withoutRecordSpreads } = await import(new URL('../../../scripts/object-spread.mjs', import.meta.url).href);

const compile = (literal: string): string =>
  withoutRecordSpreads(`(${literal})`, parseSync('literal.ts', `(${literal})`).program);

function entriesOf(code: string): unknown {
  const dictionary = JSON.parse('{"__proto__": 1, "x": 2}');
  return Object.entries(new Function('a', 'x', 'dictionary', `return ${code}`)({ x: 1, y: 2 }, 5, dictionary));
}

test('a compiled spread gives the same fields in the same order', () => {
  for (const literal of [
    '{ ...a, x }',
    '{ x, z: 1, ...a }',
    "{ ...a, z: 'é😀', x: 3, }",
    '{ ...undefined, x, ...a, y: { ...a, y: [...[x]] }}',
    '{ ...(x > 9 && a), ...{ ...a, q: 1 }, // A comment.\n x }',
  ]) {
    const compiled = compile(literal);
    assert.doesNotMatch(compiled, /\.\.\.[a(u{]/);
    assert.deepEqual(entriesOf(compiled), entriesOf(literal), literal);
  }
});

test('the spreads of dictionaries, and literals with accessors, are left alone', () => {
  for (const literal of ['{ ...dictionary }', '{ ...a, ...dictionary }', '{ ...a, [x]: 1 }', '{ ...a, get z() {} }'])
    assert.equal(compile(literal), `(${literal})`);
});
