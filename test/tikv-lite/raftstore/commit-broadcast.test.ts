/** Tests that a commit index is broadcast separately only when no entries follow that could carry it. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { realEnv } from '../../../base/index.ts';
import { CommitBroadcast } from '../../../tikv-lite/raftstore/commit-broadcast.ts';
import { Stores } from '../client/stores.ts';

const MAX_LATENCY_MS = 2.2;

test('a store that writes to several regions in turn sends no empty appends, and a quiet region still catches up', async () => {
  const stores = await Stores.open({ seed: 5, stores: 3 });
  const keys = [...'bcdefg'];
  for (const key of keys) await stores.split(key);
  const { storage } = stores.client();
  for (const key of ['a', ...keys]) await stores.moveLeader(key, 1);
  for (const key of [...keys, 'a']) await stores.write(storage, { [key]: '1' });
  let emptyAppends = 0;
  const respondedAtMs = new Map<number, number>();
  stores.cluster.onSend = ({ regionId, message }) => {
    const { nowMs } = stores.world.queue;
    if (message?.type === 'MsgHeartbeatResp') respondedAtMs.set(regionId, nowMs);
    // Raft itself follows a heartbeat response that crosses a commit with an empty append.
    const followsHeartbeat = nowMs - (respondedAtMs.get(regionId) ?? 0) <= MAX_LATENCY_MS;
    if (message?.type === 'MsgApp' && message.entries.length === 0 && !followsHeartbeat) emptyAppends++;
  };
  for (let i = 0; i < 48; i++) {
    await stores.write(storage, { [keys[i % keys.length]!]: '2' });
    await stores.world.run(15);
  }
  assert.equal(emptyAppends, 0);
  const applied = stores.cluster.nodes.map(({ store }) => store.region(stores.regionAt('a')!)!.appliedIndex);
  assert.equal(new Set(applied).size, 1);
});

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
