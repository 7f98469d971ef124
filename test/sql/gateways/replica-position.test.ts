/** What a gateway shows after it has reported the position of a channel that another gateway runs. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openTwoGateways } from './two-gateways.ts';

test('a gateway that reports a replication position already sees the DDL up to that position', async (t) => {
  const { world, a, b, close } = await openTwoGateways();
  t.after(close);
  const [applier, client] = [a.session(), b.session()];
  // The change commits here, as a replicated one does with its position, and then waits for the other gateway.
  const change = applier.start('CREATE DATABASE d');
  while (!a.layer.context.sharedPlanner.hasDatabase('d')) await world.run(1);
  assert.equal(b.layer.context.sharedPlanner.hasDatabase('d'), false);
  await client.query('SHOW REPLICA STATUS');
  assert.deepEqual(await client.query("SHOW DATABASES LIKE 'd'"), [['d']]);
  await world.settle(change);
});
