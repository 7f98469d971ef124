/** Tests index backfills and large rows through a gateway over simulated stores. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Stores } from '../../tikv-lite/client/stores.ts';
import { openGateway, run } from './gateway-over-stores.ts';

const ROWS = 3000;

test('ADD INDEX bulk loads its entries while rows change, and still finds duplicates', async () => {
  const stores = await Stores.open({ seed: 7, stores: 3, segmentBytes: 4 << 20 });
  const { world } = stores;
  const client = stores.client();
  const { session, other } = await openGateway(stores, client, [
    'CREATE DATABASE d',
    'CREATE TABLE d.t (id INT PRIMARY KEY, u INT, v INT)',
    `INSERT INTO d.t VALUES ${Array.from({ length: ROWS }, (_, i) => `(${i}, ${-i}, ${i % (ROWS - 1)})`)}`,
  ]);
  let isAltered = false;
  const change = async (): Promise<void> => {
    for (let i = 1; !isAltered; i++) {
      await run(other, `UPDATE d.t SET u = ${i} WHERE id = ${i}`);
      await run(other, `DELETE FROM d.t WHERE id = ${ROWS / 2 + i}`);
    }
  };
  const altered = run(session, 'ALTER TABLE d.t ADD UNIQUE (u), ADD INDEX (v, u)').finally(() => (isAltered = true));
  await world.settle(Promise.all([altered, change()]));
  assert.ok((client.wire.calls.get('ingest') ?? 0) > 0);
  assert.match(String((await world.settle(run(session, 'CHECK TABLE d.t'))).resultRows), /status,OK$/);
  await assert.rejects(world.settle(run(session, 'ALTER TABLE d.t ADD UNIQUE (v)')), { errno: 1062 });
});

test('on TiKV, the error for a row above 6 MiB names the table, the size and the limit', async () => {
  const stores = await Stores.open({ seed: 7, stores: 1 });
  const setup = ['CREATE DATABASE d', 'CREATE TABLE d.doc (id INT PRIMARY KEY, body LONGBLOB)'];
  const { session } = await openGateway(stores, stores.client(stores.pd, { isTikv: true }), setup);
  const insert = "INSERT INTO d.doc VALUES (1, REPEAT('a', 7 << 20))";
  const error = {
    errno: 8025,
    message: /a row of table 'doc' has 73400\d\d bytes, but the limit is 6291456 bytes on TiKV/,
  };
  await assert.rejects(stores.world.settle(run(session, insert)), error);
  for (const sql of ['BEGIN', insert]) await stores.world.settle(run(session, sql));
  await assert.rejects(stores.world.settle(run(session, 'COMMIT')), error);
});
