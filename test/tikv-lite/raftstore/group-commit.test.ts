import assert from 'node:assert/strict';
import { test } from 'node:test';
import { afterGroupCommitDelay } from '../../../tikv-lite/raftstore/group-commit.ts';

/** Returns the number of event-loop iterations, with the given durations, after which the group commit starts. */
function turnsWaited(turnsMs: readonly number[]): number {
  let nowMs = 0;
  let hasBegun = false;
  const due: (() => void)[] = [];
  afterGroupCommitDelay({ monotonicMs: () => nowMs }, { nextTurn: (callback) => void due.push(callback) }, () => {
    hasBegun = true;
  });
  return (
    1 +
    turnsMs.findIndex((ms) => {
      nowMs += ms;
      due.shift()!();
      return hasBegun;
    })
  );
}

test('a group waits for the first idle turn, and little longer than a millisecond for that', () => {
  assert.equal(turnsWaited([0.01, 0.2]), 1);
  assert.equal(turnsWaited([0.2, 0.2, 0.01, 0.2]), 3);
  assert.equal(turnsWaited([0.4, 0.4, 0.4, 0.4, 0.4]), 4);
  assert.equal(turnsWaited([5, 5]), 1);
});
