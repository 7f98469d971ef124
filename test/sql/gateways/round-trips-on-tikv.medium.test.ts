/** Pins the sequential round trips of ordinary transactions on Shoal's stores and on TiKV, in one region. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openClusterStorage } from '../../../tikv-lite/index.ts';
import { Stores, WireStores } from '../../tikv-lite/client/stores.ts';
import { openGateway, run } from './gateway-over-stores.ts';

/** Far above all other delays of the simulation. */
const ROUND_TRIP_MS = 100;

const SETUP = [
  'SET GLOBAL innodb_stats_auto_recalc = 0',
  'CREATE DATABASE d',
  'USE d',
  'CREATE TABLE product (id INT PRIMARY KEY, kind INT, stock INT, KEY (kind))',
  'CREATE TABLE line (id INT PRIMARY KEY, product INT, FOREIGN KEY (product) REFERENCES product (id))',
  'CREATE TABLE note (id INT PRIMARY KEY, v INT)',
  'INSERT INTO product VALUES (1, 1, 9), (2, 1, 9), (3, 2, 9), (4, 2, 9)',
  'INSERT INTO note VALUES (1, 0), (2, 0)',
  'INSERT INTO line VALUES (100, 1)',
];

const TRANSACTIONS: readonly (readonly [own: number, tikv: number, sql: string])[] = [
  [3, 4, 'INSERT INTO note VALUES (3, 0)'],
  [4, 4, 'UPDATE note SET v = 1 WHERE id = 1'],
  [5, 7, 'UPDATE note SET v = 2 WHERE id BETWEEN 1 AND 2'],
  [4, 4, 'DELETE FROM note WHERE id = 3'],
  [5, 8, 'UPDATE product SET stock = 8 WHERE kind = 1'],
  [5, 6, 'INSERT INTO line VALUES (1, 1)'],
  [8, 9, 'INSERT INTO line VALUES (2, 1), (3, 2), (4, 3), (5, 1), (6, 2), (7, 3)'],
  [6, 6, 'UPDATE line SET product = 2 WHERE id = 1'],
  [6, 8, 'DELETE FROM product WHERE id = 4'],
  [10, 11, 'BEGIN; INSERT INTO line VALUES (8, 1); INSERT INTO line VALUES (9, 2); COMMIT'],
  [8, 8, 'BEGIN; UPDATE product SET stock = 7 WHERE id = 1; INSERT INTO line VALUES (10, 1); COMMIT'],
  [5, 6, 'BEGIN; SELECT stock FROM product WHERE id = 1 FOR SHARE; UPDATE note SET v = 3 WHERE id = 1; COMMIT'],
  [6, 9, 'BEGIN; SELECT * FROM note WHERE id < 3 FOR UPDATE; UPDATE note SET v = 4 WHERE id = 1; COMMIT'],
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
  for (const [, , statements] of TRANSACTIONS) {
    await world.run(3 * ROUND_TRIP_MS);
    const startedMs = machine.clock.monotonicMs();
    for (const sql of statements.split('; ')) await world.settle(run(session, sql));
    counts.push(Math.floor((machine.clock.monotonicMs() - startedMs) / ROUND_TRIP_MS));
  }
  return counts;
}

test('common transactions take the expected number of round trips on Shoal stores and on TiKV', async () => {
  const [own, tikv] = [await roundTrips(false), await roundTrips(true)];
  assert.deepEqual(
    TRANSACTIONS.map(([, , sql], i) => [own[i], tikv[i], sql]),
    TRANSACTIONS,
  );
});
