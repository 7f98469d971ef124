/** Tests Raft entries that are larger than a log segment, on three stores. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Key } from '../../../../base/index.ts';
import { DATA_FAMILY } from '../../../../tikv-lite/mvcc/keys.ts';
import { MAX_ENTRY_BYTES } from '../../../../tikv-lite/raftstore/limits.ts';
import { Cluster, FIRST_REGION } from '../cluster.ts';

const KEY = `${DATA_FAMILY}large` as Key;
const VALUE = Buffer.alloc(MAX_ENTRY_BYTES + 1, 'v');

function untilEverywhere(cluster: Cluster, value: Buffer): Promise<void> {
  const hasIt = () => cluster.nodes.every(({ engine }) => engine.get(KEY)?.length === value.length);
  return cluster.until('all stores have the value', hasIt, 120_000);
}

function slowDown(cluster: Cluster, factor: number): void {
  for (const { machine } of cluster.nodes) machine.disk.slowdown = factor;
}

test('an entry above the limit is rejected', async () => {
  const cluster = await Cluster.start({ seed: 3, stores: 1 });
  const leader = await cluster.untilLed(FIRST_REGION);
  const proposed = leader.propose([{ kind: 'put', key: KEY, value: Buffer.alloc(73 << 20) }]);
  await assert.rejects(cluster.world.settle(proposed), { kind: 'raft-entry-too-large' });
});

test('a large entry that takes the disks longer than an election timeout causes no election, and survives a power cut', async () => {
  const cluster = await Cluster.start({ seed: 3, stores: 3 });
  const leader = await cluster.untilLed(FIRST_REGION);
  const { term } = leader;
  let votes = 0;
  cluster.onSend = ({ message }) => {
    if (message?.type === 'MsgPreVote' || message?.type === 'MsgVote') votes++;
    if (message?.entries.some(({ data }) => data.length > VALUE.length)) slowDown(cluster, 3000);
  };
  const startedMs = cluster.world.queue.nowMs;
  await cluster.world.settle(leader.propose([{ kind: 'put', key: KEY, value: VALUE }]));
  assert.ok(cluster.world.queue.nowMs - startedMs > 1500, 'the write was slow');
  assert.deepEqual([votes, leader.isLeader, leader.term], [0, true, term]);
  cluster.onSend = undefined;
  slowDown(cluster, 1);
  await untilEverywhere(cluster, VALUE);
  for (const node of cluster.nodes) node.crash();
  for (const node of cluster.nodes) await node.start();
  await untilEverywhere(cluster, VALUE);
});

test('a value of 68 MiB reaches a new replica in a snapshot', async () => {
  const cluster = await Cluster.start({ seed: 3, stores: 2, voters: [1] });
  const value = Buffer.alloc(68 << 20, 'v');
  const leader = await cluster.untilLed(FIRST_REGION);
  await cluster.world.settle(leader.propose([{ kind: 'put', key: KEY, value }]));
  await cluster.world.settle(
    leader.admin.changePeers([{ kind: 'add-learner', peer: cluster.newPeerOn(2, 'learner') }]),
  );
  await untilEverywhere(cluster, value);
  assert.ok(cluster.snapshotBytes > value.length);
});
