/** Tests that SET GLOBAL on one gateway takes effect on all of them. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openTwoGateways } from './two-gateways.ts';

test('SET GLOBAL has taken effect on every gateway when it returns', async () => {
  const { a, b, close } = await openTwoGateways();
  const [left, right] = [a.session(), b.session()];
  await left.query('SET GLOBAL long_query_time = 7');
  await left.query('SET PERSIST super_read_only = ON');
  const shown = 'SELECT @@GLOBAL.long_query_time, @@GLOBAL.read_only, @@GLOBAL.super_read_only';
  assert.deepEqual(await right.query(shown), [['7', '1', '1']]);
  await right.query('SET GLOBAL read_only = OFF');
  assert.deepEqual(await left.query(shown), [['7', '0', '0']]);
  await close();
});

test('a gateway that starts later has the global values that were set before', async () => {
  const { a, b, open, close, world } = await openTwoGateways();
  await a.session().query('SET GLOBAL long_query_time = 7');
  await a.session().query('SET GLOBAL super_read_only = ON');
  await b.session().query('SET GLOBAL read_only = OFF');
  const c = await open('gateway-c');
  const shown = 'SELECT @@GLOBAL.long_query_time, @@GLOBAL.read_only, @@GLOBAL.super_read_only, @@long_query_time';
  assert.deepEqual(await c.session().query(shown), [['7', '0', '0', '7']]);
  await world.settle(c.layer.close());
  await close();
});
