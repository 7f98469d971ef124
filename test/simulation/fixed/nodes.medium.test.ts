import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clusterOf } from '../cluster/cluster-of.ts';
import { planCluster } from '../cluster/faults.ts';
import { planHungDisks, runTransactions } from '../cluster/transactions-run.ts';

test('the simulation of nodes with in-process calls passes and is deterministic for a fixed seed', async () => {
  const run = () => runTransactions(planCluster(4, 4), { hasNodes: true });
  const first = await run();
  assert.equal(first.failure, undefined, first.tail.join('\n'));
  for (const mark of ['local reply at once', 'local reply later']) assert.ok(first.marks.has(mark), `no ${mark}`);
  assert.deepEqual(await run(), first);
});

test('clients and the change feed make progress while the disk of a node hangs', async () => {
  const { failure, tail } = await runTransactions(planHungDisks(5, 20), { hasNodes: true, hangsDisks: true });
  assert.equal(failure, undefined, tail.join('\n'));
});

test('an idle PD leader keeps its lease and its term when its node stalls for 600 ms', async () => {
  const cluster = clusterOf(planCluster(4, 0), undefined, { hasNodes: true });
  await cluster.start();
  const leader = cluster.pd.leading!;
  const { reign, host } = leader;
  // The stalls begin at different times after a heartbeat.
  for (let calmMs = 1050; calmMs < 1450; calmMs += 100) {
    await cluster.run(calmMs);
    host.machine.events.freeze();
    await cluster.run(600);
    assert.ok(leader.driver !== undefined, 'the lease has expired');
    host.machine.events.thaw();
  }
  assert.equal(leader.reign, reign);
});
