import assert from 'node:assert/strict';
import { test } from 'node:test';
import { likeMatcher } from '../../../engine/expression/functions/like.ts';
import { indexOfText, splitText } from '../../../engine/expression/text/find-characters.ts';
import {
  ANY_CHARACTER,
  ANY_SEQUENCE,
  BitParallelMatcher,
  type Element,
} from '../../../engine/expression/text/wildcards.ts';
import { binaryCollation } from '../../../engine/index.ts';
import { fc } from '../../support/fast-check.ts';

test('the bit-parallel LIKE matcher agrees with an equivalent regular expression', () => {
  const part = fc.tuple(fc.constantFrom('a', 'a', 'B', '_', '%'), fc.constantFrom(1, 2, 15, 31, 32), fc.nat(9));
  fc.assert(
    fc.property(fc.array(part, { maxLength: 7 }), (parts) => {
      const pattern = parts
        .map(([sign, count]) => sign.repeat(count))
        .join('')
        .replace(/%+/g, '%');
      const text = parts
        .map(([sign, count, luck]) => (sign === 'B' ? 'b' : 'a').repeat(luck === 0 ? count - 1 : count))
        .join('');
      const elements = [...pattern].map(
        (sign): Element => (sign === '%' ? ANY_SEQUENCE : sign === '_' ? ANY_CHARACTER : sign),
      );
      const expected = new RegExp(`^${pattern.replaceAll('_', '.').replaceAll('%', '.*')}$`, 'i').test(text);
      assert.equal(
        new BitParallelMatcher(elements, (left, right) => left.toLowerCase() === right).matches(text),
        expected,
      );
    }),
    { numRuns: 2000 },
  );
});

test('LIKE completes if a pattern nearly matches everywhere, and times out if string and pattern are huge', () => {
  const text = 'a'.repeat(1_000_000);
  const like = (pairs: number) => likeMatcher(`%${'a_'.repeat(pairs)}b%`, '\\', binaryCollation);
  assert.equal(like(200)(text), false);
  assert.equal(like(200)(`${text}ba`), true);
  assert.throws(() => like(100_000)(text), /Timeout exceeded/);
});

test('substring search finds a long string that nearly matches at every position', () => {
  const side = 'a'.repeat(100_000);
  const needle = `${side}b${side}`;
  const before = 'a'.repeat(1_000_000);
  const text = `${before}${needle}c${needle}`;
  assert.equal(indexOfText(text, needle, 0), before.length);
  assert.equal(indexOfText(before, needle, 0), -1);
  assert.deepEqual(splitText(text, needle), [before, 'c', '']);
  assert.equal(likeMatcher(`%${needle}%`, '\\', binaryCollation)(before), false);
});
