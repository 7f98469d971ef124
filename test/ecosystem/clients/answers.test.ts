import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compareAnswers, type KnownDifference, readDifferences, stepsOf } from './answers.ts';

const EXPECTED = stepsOf('# one\nrow 1\n# two\nrow 2 took 5 ms\n# three\nrow 3\n');
const ACTUAL = stepsOf('# one\nrow 1\n# two\nrow 2 took 7 ms\n# three\nrow 4\n');

test('client outputs are compared step by step, ignoring the listed known differences', () => {
  const used = new Set<KnownDifference>();
  const known = readDifferences('# Time passes.\njava go | two | \\d+ ms\n\n# Nothing.\n* | one | x|y\n');
  assert.deepEqual(compareAnswers('go', EXPECTED, ACTUAL, known, used), {
    equal: 2,
    differences: [{ title: 'three', expected: ['row 3'], actual: ['row 4'] }],
  });
  assert.deepEqual(
    [...used].map(({ reason }) => reason),
    ['Time passes.'],
  );
  assert.equal(compareAnswers('php', EXPECTED, ACTUAL, known, used).differences.length, 2);
});

test('a step missing from the output of a client counts as a difference, and ignoring a difference needs a reason', () => {
  const { differences } = compareAnswers('go', EXPECTED, ACTUAL.slice(0, 2), [], new Set());
  assert.deepEqual(differences.at(-1)?.actual, ['no such step']);
  assert.throws(() => readDifferences('* | one | x'), /no rule with a reason/);
});
