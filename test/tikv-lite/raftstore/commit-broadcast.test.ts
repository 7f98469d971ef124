/** Tests that a commit index is broadcast separately only when no entries follow that could carry it. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { realEnv } from '../../../base/index.ts';
import { CommitBroadcast } from '../../../tikv-lite/raftstore/commit-broadcast.ts';

test('the commit index is broadcast once, after new entries have stopped', () => {
  const alarms: (() => void)[] = [];
  const after = (_: number, callback: () => void) => {
    alarms.push(callback);
    return { cancel() {} };
  };
  const ring = (): void => {
    for (const alarm of alarms.splice(0)) alarm();
  };
  let announced = 0;
  const peer = { raft: { hasUnsentCommit: true, announceCommit: () => void announced++ } };
  const news = new CommitBroadcast({ ...realEnv.timers, after }, () => {});
  news.note(peer, false);
  for (let period = 0; period < 5; period++) {
    news.note(peer, true);
    news.note(peer, false);
    assert.equal(alarms.length, 1);
    ring();
  }
  assert.equal(announced, 0);
  ring();
  assert.equal(announced, 1);
  assert.equal(alarms.length, 0);
});
