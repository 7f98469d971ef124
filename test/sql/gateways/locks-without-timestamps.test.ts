/** Tests that statements which fetch no timestamp still see what was committed after their transaction began. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { StoreUnreachableError } from '../../../tikv-lite/txn/kv-service.ts';
import { Stores } from '../../tikv-lite/client/stores.ts';
import { openGateway, run } from './gateway-over-stores.ts';

const SETUP = [
  'CREATE DATABASE d',
  'CREATE TABLE d.t (id INT PRIMARY KEY, v INT, KEY (v))',
  'INSERT INTO d.t VALUES (1, 0), (2, 0), (3, 0), (4, 0)',
];

for (const level of ['REPEATABLE READ', 'READ COMMITTED'])
  test(`under ${level}, writes and locking reads by primary key see newer commits without a retry`, async () => {
    const stores = await Stores.open({ seed: 1, stores: 1 });
    const { session, other } = await openGateway(stores, stores.client(), SETUP);
    const query = async (sql: string, on = session) => (await stores.world.settle(run(on, sql))).resultRows.join(' ');
    await query(`SET TRANSACTION ISOLATION LEVEL ${level}`);
    for (const sql of ['SET @runs = 0', 'BEGIN', 'UPDATE d.t SET v = 1 WHERE id = 1']) await query(sql);
    await query('UPDATE d.t SET v = 10 WHERE id = 2', other);
    await query('DELETE FROM d.t WHERE id IN (3, 4)', other);
    await query('INSERT INTO d.t VALUES (5, 5), (6, 6)', other);

    await query('UPDATE d.t SET v = v + 1 WHERE id = 2');
    assert.equal(await query('SELECT v FROM d.t WHERE id = 3 FOR UPDATE'), '');
    // A missing row gets at most a gap lock, which readers share.
    assert.equal(await query('SELECT v FROM d.t WHERE id = 3 FOR SHARE NOWAIT', other), '');
    await query('INSERT INTO d.t VALUES (4, 4)');
    await assert.rejects(query('INSERT INTO d.t VALUES (5, @runs := @runs + 1)'), { errno: 1062 });
    assert.equal(await query('SELECT @runs'), '1');
    await query('DELETE FROM d.t WHERE id = 6');
    await query('COMMIT');
    assert.equal(await query('SELECT id, v FROM d.t FORCE INDEX (v) WHERE v >= 0 ORDER BY v'), '1,1 4,4 5,5 2,11');
  });

test('a transaction that began before ADD INDEX commits an update although its prewrite is retried', async () => {
  const stores = await Stores.open({ seed: 1, stores: 1 });
  const client = stores.client();
  const { session, other } = await openGateway(stores, client, SETUP);
  const query = async (sql: string, on = session) => (await stores.world.settle(run(on, sql))).resultRows.join(' ');
  await query('START TRANSACTION WITH CONSISTENT SNAPSHOT');
  await query('ALTER TABLE d.t ADD INDEX added (v, id)', other);
  await query('UPDATE d.t SET v = 1 WHERE id = 2');
  let prewrites = 0;
  client.wire.beforeCall = (method, storeId) => {
    if (method === 'prewrite' && ++prewrites === 1)
      throw new StoreUnreachableError(storeId, 'the connection was refused', false);
  };
  await query('COMMIT');
  assert.equal(prewrites, 2);
  assert.equal(await query('SELECT id, v FROM d.t FORCE INDEX (added) WHERE v >= 0 ORDER BY v, id'), '1,0 3,0 4,0 2,1');
});
