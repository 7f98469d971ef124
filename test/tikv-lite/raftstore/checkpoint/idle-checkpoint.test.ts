import assert from 'node:assert/strict';
import { test } from 'node:test';
import { realEnv, type Timers } from '../../../../base/index.ts';
import { IdleCheckpoint } from '../../../../tikv-lite/raftstore/idle-checkpoint.ts';

const MIB = 1 << 20;

/** Simulates a Raft log that grows by the given number of MiB before each check. */
function checkpointsAfter(growth: readonly number[]): readonly number[] {
  const due: (() => void)[] = [];
  const timers: Timers = {
    ...realEnv.timers,
    after: (_, callback) => {
      due.push(callback);
      return { cancel: () => void due.splice(due.indexOf(callback), 1) };
    },
    nextTurn: () => undefined,
  };
  let writtenBytes = 0;
  const made: number[] = [];
  const quietTime: IdleCheckpoint = new IdleCheckpoint({
    timers,
    writtenBytes: () => writtenBytes,
    makeCheckpoint: () => {
      quietTime.checkpointBegins();
      made.push(writtenBytes / MIB);
    },
  });
  for (const grown of growth) {
    writtenBytes += grown * MIB;
    due.shift()?.();
    if (grown > 0) quietTime.noteWritten();
  }
  quietTime.close();
  assert.equal(due.length, 0, 'no timer is left');
  return made;
}

test('a checkpoint is taken when the store becomes idle after heavy writes', () => {
  assert.deepEqual(checkpointsAfter([5, 5, 5, 0, 0, 0]), [15]);
  assert.deepEqual(checkpointsAfter([20, 20, 20, 20, 20]), []);
});

test('small writes trigger no idle checkpoint until their total reaches the threshold', () => {
  assert.deepEqual(checkpointsAfter([3, 0, 3, 0, 0]), []);
  assert.deepEqual(checkpointsAfter([9, 0, 3, 0, 3, 0, 3, 0, 0]), [9, 18]);
});
