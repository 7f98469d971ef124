import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RandomRun, repeatLine } from './random-run.ts';
import { sampleOf } from './sample.ts';

test('a random run ends after its steps or its minutes, whichever comes first', () => {
  const seedsOf = (limits: object) => {
    let nowMs = 1e6;
    return [...new RandomRun({ seed: '7', defaultSteps: 2, ...limits }, () => (nowMs += 25_000)).seeds()];
  };
  assert.deepEqual(seedsOf({}), [7, 8]);
  assert.deepEqual(seedsOf({ minutes: '1' }), [7, 8, 9]);
  assert.deepEqual(seedsOf({ minutes: '1', steps: '1' }), [7]);
  assert.deepEqual(seedsOf({ minutes: '0.5', steps: '9' }), [7, 8]);
  for (const limits of [{ minutes: '5m' }, { steps: '-1' }, { seed: '' }])
    assert.throws(() => seedsOf(limits), /is not a/);
});

test('a random run without a seed draws a new one', () => {
  assert.ok(new Set([1, 2, 3].map(() => new RandomRun({ defaultSteps: 1 }).seed)).size > 1);
});

test('the command that repeats a failure keeps the other arguments, and has no time budget', () => {
  const args = ['diff', '--minutes', '5', '--seed=1', '--columns', '--statements', '9', '--only', "it's"];
  assert.equal(
    repeatLine('fuzz', { seed: 4, round: 2, statements: undefined }, args),
    String.raw`repeat with: npm run fuzz -- diff --columns --only 'it'\''s' --seed 4 --round 2`,
  );
});

test('the rotations of a sample cover every case once', () => {
  const cases = [0, 1, 2, 3, 4];
  assert.deepEqual(
    ['3', '3:1', '3:2'].map((sample) => sampleOf(cases, sample)),
    [[0, 3], [1, 4], [2]],
  );
  for (const sample of ['0', '3:3', 'all']) assert.throws(() => sampleOf(cases, sample), /SHOAL_TEST_SAMPLE/);
});
