import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster, FIRST_REGION, type StoreNode } from '../cluster.ts';

/** Returns the timers of more than a second that the store has set from now on, and that are still pending. */
function watchLongTimers({ machine: { timers } }: StoreNode): ReadonlySet<{ delayMs: number }> {
  const pending = new Set<{ delayMs: number }>();
  const after = timers.after.bind(timers);
  timers.after = (delayMs, callback) => {
    const entry = { delayMs };
    if (delayMs > 1000) pending.add(entry);
    const timer = after(delayMs, () => {
      pending.delete(entry);
      callback();
    });
    return {
      cancel: () => {
        pending.delete(entry);
        timer.cancel();
      },
    };
  };
  return pending;
}

test('a store that has just sent a snapshot leaves no timer that would keep its process from exiting', async () => {
  const cluster = await Cluster.start({ seed: 1, stores: 2, voters: [1] });
  await cluster.put(FIRST_REGION, 'da', 'value');
  const pending = cluster.nodes.map(watchLongTimers);
  const peer = cluster.newPeerOn(2, 'learner');
  await cluster.admin(FIRST_REGION, (one) => one.admin.changePeers([{ kind: 'add-learner', peer }]));
  await cluster.untilAgreed(FIRST_REGION);
  assert.equal(cluster.snapshotsSent, 1);
  await cluster.world.run(100);
  for (const node of cluster.nodes) await node.stop();
  assert.deepEqual(pending, [new Set(), new Set()]);
});
