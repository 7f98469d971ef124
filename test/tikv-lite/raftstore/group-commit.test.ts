import assert from 'node:assert/strict';
import { test } from 'node:test';
import { afterGroupCommitDelay, ProposalGate } from '../../../tikv-lite/raftstore/group-commit.ts';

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

test('a group commit waits until the event loop is idle, but not much longer than a millisecond', () => {
  assert.equal(turnsWaited([0.01, 0.2]), 1);
  assert.equal(turnsWaited([0.2, 0.2, 0.01, 0.2]), 3);
  assert.equal(turnsWaited([0.4, 0.4, 0.4, 0.4, 0.4]), 4);
  assert.equal(turnsWaited([5, 5]), 1);
});

/** Returns a function that makes one proposal, and returns the number of iterations for which the gate holds it back. */
function openGate() {
  let [nowMs, waiting] = [0, 0];
  const due: (() => void)[] = [];
  const gate = new ProposalGate({
    clock: { monotonicMs: () => nowMs },
    timers: { nextTurn: (callback) => void due.push(callback) },
    waiting: () => waiting,
    opened: () => {},
  });
  return (iterationMs: number, proposalsPerIteration: number): number => {
    let iterations = 0;
    for (waiting = 1; !gate.mayProposeNow(); iterations++) {
      nowMs += iterationMs;
      waiting += proposalsPerIteration;
      due.shift()!();
    }
    return iterations;
  };
}

test('writes to a replicated region are batched until the event loop is idle, four are waiting, or 8 ms have passed', () => {
  const propose = openGate();
  assert.deepEqual([propose(0.01, 0), propose(1, 1), propose(1, 0)], [1, 3, 8]);
});

test('a single writer on a busy event loop rarely waits, and group commit resumes when more writers appear', () => {
  const propose = openGate();
  const delayed = (others: number) => Array.from({ length: 100 }, () => propose(1, others)).filter(Boolean).length;
  assert.equal(delayed(0), 7);
  assert.equal(delayed(1), 69);
});
