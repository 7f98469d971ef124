/** Tests that global plan bindings are stored, and reach every gateway. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type GatewaySession, openTwoGateways } from './two-gateways.ts';

async function isBound(session: GatewaySession): Promise<boolean> {
  await session.query('SELECT a FROM d.t WHERE a > 1');
  return (await session.query('SELECT @@last_plan_from_binding'))[0]?.[0] === '1';
}

test('a global plan binding takes effect on running gateways and those that start later', async () => {
  const { a, b, open, close, world } = await openTwoGateways();
  const [left, right] = [a.session(), b.session()];
  await left.query('CREATE DATABASE d');
  await left.query('CREATE TABLE d.t (a INT, KEY (a))');
  for (let i = 0; i < 3; i++) assert.equal(await isBound(right), false);
  await left.query('CREATE GLOBAL BINDING USING SELECT a FROM d.t IGNORE INDEX (a) WHERE a > 1');
  await world.run(1100);
  const c = await open('gateway-c');
  assert.deepEqual([await isBound(right), await isBound(c.session())], [true, true]);
  await right.query('DROP GLOBAL BINDING FOR SELECT a FROM d.t WHERE a > 1');
  await world.run(1100);
  assert.equal(await isBound(left), false);
  await world.settle(c.layer.close());
  await close();
});
