/** Tests a store that keeps running while its disk hangs. The simulator's scenario `hung-disks` has the whole cluster. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Key } from '../../../base/index.ts';
import { Peer } from '../../../tikv-lite/raftstore/peer/peer.ts';
import { newSignalMessage } from '../../../tikv-lite/raftstore/transport.ts';
import { Cluster, FIRST_REGION } from './cluster.ts';

async function start() {
  const cluster = await Cluster.start({ seed: 3, stores: 3 });
  const leader = await cluster.untilLed(FIRST_REGION);
  const followers = leader.region.peers.filter(({ peerId }) => peerId !== leader.peer.peerId);
  const hang = (storeId: number): void => cluster.node(storeId).machine.disk.hang({ holdsReads: false });
  return { cluster, leader, followers, hang };
}

test('a leader refuses to hand over to a follower whose disk hangs, and keeps serving', async () => {
  const { cluster, leader, followers, hang } = await start();
  const { peerId, storeId } = followers[0]!;
  const { term } = leader;
  hang(storeId);
  await cluster.put(FIRST_REGION, 'k', 'v');
  const refused = assert.rejects(leader.leadership.transfer(peerId), /does not respond/);
  assert.equal(await cluster.world.run(5000, () => !leader.hasLease), false);
  await refused;
  assert.equal(leader.term, term);
});

test('a leader whose disk hangs fails its pending writes once it has lost its quorum', async () => {
  const { cluster, leader, hang } = await start();
  hang(leader.peer.storeId);
  let outcome: unknown;
  leader.propose([{ kind: 'put', key: 'k' as Key, value: Buffer.alloc(1) }]).catch((error) => (outcome = error.kind));
  await cluster.until('the write has failed', () => outcome !== undefined, 5000);
  assert.equal(outcome, 'stale-command');
});

test('hibernated followers replace a leader whose disk hangs, although its store still sends signals', async () => {
  const { cluster, leader, followers, hang } = await start();
  const isAsleep = (storeId: number): boolean => {
    const peer = cluster.node(storeId).store.region(FIRST_REGION);
    return peer instanceof Peer && peer.sleep.isAsleep;
  };
  await cluster.until('the region hibernates', () => [1, 2, 3].every(isAsleep));
  hang(leader.peer.storeId);
  leader.propose([{ kind: 'put', key: 'k' as Key, value: Buffer.alloc(1) }]).catch(() => undefined);
  // The followers miss the write, as they would if it went to another region.
  cluster.loses = ({ from, message }) => from.storeId === leader.peer.storeId && message !== undefined;
  const signal = (): void => {
    cluster.transport.send(followers.map((to) => newSignalMessage(leader.region, leader.peer, to, 'check-stale-peer')));
    cluster.world.queue.schedule(300, signal);
  };
  signal();
  const leads = ({ storeId }: { storeId: number }) =>
    cluster.node(storeId).store.region(FIRST_REGION)?.isLeader === true;
  await cluster.until('a follower leads', () => followers.some(leads), 5000);
});
