import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NO_TS, type PeerId, type RegionId, type StoreId, type Ts } from '../../../base/index.ts';
import { RecentWrites } from '../../../tikv-lite/feed/recent-writes.ts';
import { nameOfCheckpoint } from '../../../tikv-lite/raftstore/checkpoint-scope.ts';
import { singleReplicaRegion } from '../../../tikv-lite/raftstore/open-store.ts';

const REGION = 2 as RegionId;

test('the buffer of recent changes serves only subscribers that start after the last Raft snapshot was installed', () => {
  const recent = new RecentWrites();
  recent.restore({ wholeAbove: NO_TS, entries: [] });
  recent.beforeTsRequest();
  recent.onSnapshotApplied(REGION);
  recent.note(10n as Ts);
  assert.equal(recent.entriesSince(REGION, 15n as Ts), undefined);
  recent.beforeTsRequest();
  recent.note(20n as Ts);
  assert.equal(recent.entriesSince(REGION, 15n as Ts), undefined);
  assert.deepEqual(recent.entriesSince(REGION, 20n as Ts), []);
});

test('at the same Raft index, the checkpoint id during a snapshot installation differs from the id after it', () => {
  const replica = { region: singleReplicaRegion(1 as StoreId), peerId: 3 as PeerId, index: 90, term: 7 };
  assert.notEqual(
    nameOfCheckpoint([{ ...replica, state: 'applying' }]),
    nameOfCheckpoint([{ ...replica, state: 'normal' }]),
  );
});
