import assert from 'node:assert/strict';
import { test } from 'node:test';
import { realEnv } from '../../../base/index.ts';
import { type LockWaitOptions, ServerLocks } from '../../../sql/coordination/locks/server-locks.ts';

const stages: (string | undefined)[] = [];
const patient: LockWaitOptions = {
  timeoutMs: 10_000,
  checkInterrupted: () => undefined,
  waitsFor: (stage) => void stages.push(stage),
};

test('the global read lock waits for running commits, and blocks new ones', async () => {
  const locks = new ServerLocks(realEnv);
  assert.ok(locks.enterCommit());
  const claim = locks.requestLock('read', 'a');
  assert.equal(claim.isGranted(), false);
  assert.equal(locks.enterCommit(), false);
  locks.leaveCommit();
  assert.equal(claim.isGranted(), true);
  const opened = locks.untilCommitsAllowed(patient);
  claim.release();
  await opened;
  assert.deepEqual(stages, ['Waiting for global read lock', undefined]);
  assert.ok(locks.enterCommit());
});

test('a global read lock that waits for DDL allows commits, but blocks new DDL', async () => {
  const locks = new ServerLocks(realEnv);
  let finish = (): void => undefined;
  const running = new Promise<void>((resolve) => {
    finish = resolve;
  });
  const changed = locks.runDdl(patient, () => running);
  const claim = locks.requestLock('read', 'a');
  assert.equal(claim.isGranted(), false);
  assert.ok(locks.enterCommit());
  locks.leaveCommit();
  let hasBegun = false;
  const next = locks.runDdl(patient, async () => {
    hasBegun = true;
  });
  finish();
  await changed;
  assert.equal(claim.isGranted(), true);
  assert.equal(hasBegun, false);
  claim.release();
  await next;
  assert.ok(hasBegun);
});
