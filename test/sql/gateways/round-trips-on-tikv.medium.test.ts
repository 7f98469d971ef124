/** Compares the sequential round trips of ordinary transactions on TiKV with those on Shoal's stores, in one region. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openClusterStorage } from '../../../tikv-lite/index.ts';
import { Stores, WireStores } from '../../tikv-lite/client/stores.ts';
import { openGateway, run } from './gateway-over-stores.ts';

/** Far above all other delays of the simulation. */
const ROUND_TRIP_MS = 100;

const SETUP = [
  'CREATE DATABASE d',
  'USE d',
  'CREATE TABLE product (id INT PRIMARY KEY, kind INT, stock INT, KEY (kind))',
  'CREATE TABLE line (id INT PRIMARY KEY, product INT, FOREIGN KEY (product) REFERENCES product (id))',
  'CREATE TABLE note (id INT PRIMARY KEY, v INT)',
  'INSERT INTO product VALUES (1, 1, 9), (2, 1, 9), (3, 2, 9), (4, 2, 9)',
  'INSERT INTO note VALUES (1, 0), (2, 0)',
  'INSERT INTO line VALUES (100, 1)',
];

const TRANSACTIONS = [
  'INSERT INTO note VALUES (3, 0)',
  'UPDATE note SET v = 1 WHERE id = 1',
  'UPDATE note SET v = 2 WHERE id BETWEEN 1 AND 2',
  'DELETE FROM note WHERE id = 3',
  'UPDATE product SET stock = 8 WHERE kind = 1',
  'INSERT INTO line VALUES (1, 1)',
  'INSERT INTO line VALUES (2, 1), (3, 2), (4, 3), (5, 1), (6, 2), (7, 3)',
  'UPDATE line SET product = 2 WHERE id = 1',
  'DELETE FROM product WHERE id = 4',
  'BEGIN; INSERT INTO line VALUES (8, 1); INSERT INTO line VALUES (9, 2); COMMIT',
  'BEGIN; UPDATE product SET stock = 7 WHERE id = 1; INSERT INTO line VALUES (10, 1); COMMIT',
  'BEGIN; SELECT stock FROM product WHERE id = 1 FOR SHARE; UPDATE note SET v = 3 WHERE id = 1; COMMIT',
  'BEGIN; SELECT * FROM note WHERE id < 3 FOR UPDATE; UPDATE note SET v = 4 WHERE id = 1; COMMIT',
];

async function roundTrips(isTikv: boolean): Promise<readonly number[]> {
  const stores = await Stores.open({ seed: 3, stores: 1, isTikvOnly: isTikv });
  const { world, pd } = stores;
  const wire = new WireStores(stores);
  let delayMs = 0;
  const delay = (): Promise<void> => new Promise((resolve) => world.queue.schedule(delayMs, resolve));
  const [call, getTs] = [wire.call.bind(wire), pd.getTs.bind(pd)];
  wire.call = (...args) => delay().then(() => call(...args));
  pd.getTs = () => delay().then(getTs);
  const machine = world.machine('timed client');
  const storage = openClusterStorage({ ...machine, pd, stores: wire, isTikv, recordsOrder: isTikv });
  const { session } = await openGateway(stores, { wire, storage }, SETUP);
  delayMs = ROUND_TRIP_MS;
  const counts: number[] = [];
  for (const statements of TRANSACTIONS) {
    await world.run(3 * ROUND_TRIP_MS);
    const startedMs = machine.clock.monotonicMs();
    for (const sql of statements.split('; ')) await world.settle(run(session, sql));
    counts.push(Math.floor((machine.clock.monotonicMs() - startedMs) / ROUND_TRIP_MS));
  }
  return counts;
}

test('an ordinary transaction needs at most one more round trip on TiKV', async () => {
  const [own, tikv] = [await roundTrips(false), await roundTrips(true)];
  const lines = TRANSACTIONS.map((sql, i) => `${own[i]} and ${tikv[i]}: ${sql}`);
  assert.ok(
    own.every((count) => count >= 2),
    lines.join('\n'),
  );
  assert.deepEqual(
    lines.filter((_, i) => tikv[i]! > own[i]! + 1),
    [],
    lines.join('\n'),
  );
});
