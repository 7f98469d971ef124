/** A gateway renews its lease only after it has loaded the schema that its poll found. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SCHEMA_LEASE_MS } from '../../../sql/coordination/membership/gateway-records.ts';
import { openTwoGateways } from '../gateways/two-gateways.ts';

test('a gateway that cannot load a new schema loses its lease, and writes only after it has loaded it', async () => {
  const { world, a, b, close } = await openTwoGateways();
  const [left, right] = [a.session(), b.session()];
  await left.query('CREATE DATABASE d');
  await left.query('CREATE TABLE d.t (id INT PRIMARY KEY)');
  const { catalog } = b.layer;
  const reload = catalog.reload.bind(catalog);
  let resume = (): void => undefined;
  const stall = new Promise<void>((resolve) => {
    resume = resolve;
  });
  catalog.reload = () => stall.then(reload);

  let isTruncated = false;
  const truncation = left.start('TRUNCATE TABLE d.t').then(() => (isTruncated = true));
  await world.run(2 * SCHEMA_LEASE_MS, () => isTruncated);
  assert.equal(isTruncated, true, 'the stalled gateway was evicted');
  let isInserted = false;
  const insert = right.start('INSERT INTO d.t VALUES (1)').then(() => (isInserted = true));
  await world.run(2000);
  assert.equal(isInserted, false, 'the row would go to the key range that TRUNCATE has discarded');

  resume();
  await world.settle(Promise.all([truncation, insert]));
  assert.deepEqual(await left.query('SELECT id FROM d.t'), [['1']]);
  await close();
});
