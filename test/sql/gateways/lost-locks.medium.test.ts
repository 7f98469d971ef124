/** Tests what SQL sessions see when the leader that holds their locks crashes or hands over. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { StoreId } from '../../../base/index.ts';
import { Stores } from '../../tikv-lite/client/stores.ts';
import { openGateway, run } from './gateway-over-stores.ts';

const SETUP = [
  'SET GLOBAL innodb_stats_auto_recalc = 0',
  'CREATE DATABASE d',
  'USE d',
  'CREATE TABLE room (id INT PRIMARY KEY, open INT)',
  'CREATE TABLE guest (id INT PRIMARY KEY, room INT, FOREIGN KEY (room) REFERENCES room (id))',
  'CREATE TABLE note (id INT PRIMARY KEY)',
  'INSERT INTO room VALUES (1, 1), (5, 1)',
];
const LOST_LOCK = { errno: 1213 };

async function open() {
  const stores = await Stores.open({ seed: 1, stores: 3 });
  const client = stores.client();
  const { session, other } = await openGateway(stores, client, SETUP);
  const query = async (sql: string, on = session) => (await stores.world.settle(run(on, sql))).resultRows.join(' ');
  const leaderId = async (): Promise<StoreId> => (await stores.leaderAt('t')).peer.storeId;
  const crash = async (): Promise<void> => {
    const storeId = await leaderId();
    stores.crash(storeId);
    await leaderId();
    await stores.start(storeId);
  };
  const transfer = async (): Promise<void> => stores.moveLeader('t', ((await leaderId()) % 3) + 1);
  return { stores, wire: client.wire, other, query, crash, transfer };
}

const LOCKING_STATEMENTS = [
  'SELECT * FROM room WHERE id = 1 FOR UPDATE',
  'SELECT * FROM room WHERE id = 1 FOR SHARE',
  'SELECT * FROM room WHERE id BETWEEN 2 AND 4 FOR SHARE',
  'UPDATE room SET open = open + 1 WHERE id = 1',
  'INSERT INTO guest SELECT COUNT(*), 1 FROM note',
];

test('a transaction commits after a leader transfer, and fails with error 1213 after a crash', async () => {
  const { stores, query, crash, transfer } = await open();
  for (const [at, statement] of LOCKING_STATEMENTS.entries()) {
    for (const sql of ['BEGIN', statement]) await query(sql);
    await crash();
    await query(`INSERT INTO note VALUES (${at})`);
    await assert.rejects(query('COMMIT'), LOST_LOCK, statement);
    for (const sql of ['BEGIN', statement]) await query(sql);
    await transfer();
    for (const sql of [`INSERT INTO note VALUES (${at})`, 'COMMIT']) await query(sql);
    await stores.world.run(4000);
  }
  assert.equal(await query('SELECT SUM(open), (SELECT COUNT(*) FROM guest) FROM room'), '3,1');
});

test('an autocommit statement that loses its lock just before its commit runs again', async () => {
  const { stores, wire, query } = await open();
  const { storeId } = (await stores.leaderAt('t')).peer;
  wire.beforeCall = (method) => {
    if (method === 'prewrite' && stores.cluster.node(storeId).isUp) stores.crash(storeId);
  };
  await query('UPDATE room SET open = open + 1');
  assert.equal(stores.cluster.node(storeId).isUp, false);
  assert.equal(await query('SELECT open FROM room'), '2 2');
});

test('XA PREPARE fails after a lock was lost', async () => {
  const { query, crash } = await open();
  for (const sql of ["XA START 'x'", 'SELECT * FROM room WHERE id = 1 FOR SHARE']) await query(sql);
  await crash();
  for (const sql of ['INSERT INTO note VALUES (1)', "XA END 'x'"]) await query(sql);
  await assert.rejects(query("XA PREPARE 'x'"), LOST_LOCK);
  assert.equal(await query('XA RECOVER'), '');
  assert.equal(await query('SELECT * FROM note FOR UPDATE NOWAIT'), '');
});
