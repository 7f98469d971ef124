/** Tests what SQL sessions see when the leader that holds their locks crashes or hands over. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { StoreId } from '../../../base/index.ts';
import { encodeIntHandle, recordKey } from '../../../engine/index.ts';
import { StoreUnreachableError } from '../../../tikv-lite/txn/kv-service.ts';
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
const NOT_AVAILABLE = { errno: 3572 };

async function open() {
  const stores = await Stores.open({ seed: 1, stores: 3 });
  const client = stores.client();
  const { session } = await openGateway(stores, client, SETUP);
  const query = async (sql: string) => (await stores.world.settle(run(session, sql))).resultRows.join(' ');
  const leaderId = async (): Promise<StoreId> => (await stores.leaderAt('t')).peer.storeId;
  const crash = async (): Promise<void> => {
    const storeId = await leaderId();
    stores.crash(storeId);
    await leaderId();
    await stores.start(storeId);
  };
  const transfer = async (): Promise<void> => stores.moveLeader('t', ((await leaderId()) % 3) + 1);
  return { stores, wire: client.wire, session, query, crash, transfer };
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

for (const end of ['COMMIT', 'ROLLBACK'])
  test(`a prepared transaction keeps its range locks through a split and crashes of leaders and its gateway, until XA ${end}`, async () => {
    const { stores, wire, session, query, crash } = await open();
    const { world } = stores;
    const table = session.session.server.sharedPlanner.catalog.snapshot().table('d', 'room')!;
    await query("XA START 'x'");
    await query('SELECT * FROM room WHERE id BETWEEN 1 AND 5 FOR SHARE');
    for (const sql of ['INSERT INTO note VALUES (1)', "XA END 'x'", "XA PREPARE 'x'"]) await query(sql);
    // The stores hear nothing more of the transaction's own client.
    world.machine('gateway').crash();
    wire.beforeCall = (_, storeId) => {
      throw new StoreUnreachableError(storeId, 'the gateway is gone', false);
    };
    await crash();
    const { session: next } = await openGateway(stores, stores.client(), ['USE d'], { env: world.machine('next') });
    const ask = (sql: string) => world.settle(run(next, sql));
    const lockRow = (id: number) => ask(`SELECT * FROM room WHERE id = ${id} FOR UPDATE NOWAIT`);
    await stores.split(recordKey(table.id, encodeIntHandle(3)));
    await world.run(100);
    for (const { storeId } of stores.cluster.nodes) stores.crash(storeId);
    for (const { storeId } of stores.cluster.nodes) await stores.start(storeId);
    await world.run(60_000);
    for (const id of [1, 5]) await assert.rejects(lockRow(id), NOT_AVAILABLE);
    await ask(`XA ${end} 'x'`);
    for (const id of [1, 5]) await lockRow(id);
    assert.equal((await ask('SELECT * FROM note')).resultRows.length, end === 'COMMIT' ? 1 : 0);
  });
