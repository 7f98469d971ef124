/** Tests that write intents which are attached to another lock request block exactly what separate ones would. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Key, StoreId } from '../../../base/index.ts';
import { indexPrefix, recordRange } from '../../../engine/index.ts';
import { regionKeyOf } from '../../../tikv-lite/raftstore/region-keys.ts';
import { StoreUnreachableError } from '../../../tikv-lite/txn/kv-service.ts';
import { Stores } from '../../tikv-lite/client/stores.ts';
import { openGateway, run } from './gateway-over-stores.ts';

const SETUP = [
  'SET GLOBAL innodb_stats_auto_recalc = 0',
  'CREATE DATABASE d',
  'CREATE TABLE d.t (id INT PRIMARY KEY, a INT, b INT, KEY (a), KEY (b), CHECK (b < 1000))',
  'INSERT INTO d.t VALUES (1, 10, 10), (2, 20, 20), (3, 30, 30), (4, 40, 40), (5, 50, 50)',
];

/** The node is store 3. Store 1 leads three regions: one for each index and one for the rows. */
async function beginOnNode() {
  const stores = await Stores.open({ seed: 1, stores: 3 });
  const { world, cluster } = stores;
  await stores.moveLeader('t', 1);
  const { wire, storage } = stores.nodeClient(3 as StoreId);
  const { session, other } = await openGateway(stores, { wire, storage }, SETUP);
  const table = session.session.server.sharedPlanner.catalog.snapshot().table('d', 't')!;
  const leaderOf = (key: Key) => cluster.untilLed(cluster.node(1).store.regionOf(key)!.regionId);
  for (const key of [indexPrefix(table.id, table.indexes.at(-1)!.id), recordRange(table.id).start]) {
    const leader = await leaderOf(key);
    await world.settle(leader.admin.split([{ splitKey: regionKeyOf(key), ...cluster.splitIds(leader.region) }]));
    // PD must not move the leaders.
    for (const region of cluster.node(1).store.regions) region.leadership.transfer = () => Promise.resolve();
    await world.run(200);
  }
  const query = async (sql: string, on = session) => (await world.settle(run(on, sql))).resultRows.join(' ');
  const lockRequestsOf = async (sql: string): Promise<string> => {
    const sent: string[] = [];
    wire.beforeCall = (method) => sent.push(method);
    await query(sql);
    return sent.filter((method) => method === 'pessimisticLock' || method === 'lockRanges').join(' ');
  };
  /** The read uses only the index, so a lock on the row does not block it. */
  const hasIntent = (column: 'a' | 'b', value: number): Promise<boolean> =>
    query(`SELECT id FROM d.t FORCE INDEX (${column}) WHERE ${column} = ${value} FOR SHARE NOWAIT`, other).then(
      () => false,
      (error: { errno: number }) => {
        assert.equal(error.errno, 3572);
        return true;
      },
    );
  // This fills the region cache.
  await query('INSERT INTO d.t VALUES (6, 60, 60)');
  await query('BEGIN');
  return { world, cluster, wire, session, other, query, lockRequestsOf, hasIntent };
}

for (const [sql, value, end] of [
  ['UPDATE d.t SET a = a + 15, b = a WHERE id = 1', 25, 'COMMIT'],
  ['DELETE FROM d.t WHERE id = 2', 20, 'ROLLBACK'],
  ['INSERT INTO d.t VALUES (7, 25, 25)', 25, 'ROLLBACK'],
] as const)
  test(`${sql} takes one request, and holds its intents until ${end}`, async () => {
    const { world, query, lockRequestsOf, hasIntent } = await beginOnNode();
    assert.equal(await lockRequestsOf(sql), 'pessimisticLock');
    // Intents without heartbeats would expire in this time.
    await world.run(25_000);
    assert.deepEqual([await hasIntent('a', value), await hasIntent('b', value)], [true, true]);
    await query(end);
    await world.run(100);
    assert.deepEqual([await hasIntent('a', value), await hasIntent('b', value)], [false, false]);
  });

test('a guess from an outdated replica registers no intents, and one more request serves both indexes', async () => {
  const { cluster, other, query, lockRequestsOf, hasIntent } = await beginOnNode();
  cluster.isolate(3);
  await query('UPDATE d.t SET a = 41 WHERE id = 1', other);
  assert.equal(await lockRequestsOf('UPDATE d.t SET a = a + 15, b = a WHERE id = 1'), 'pessimisticLock lockRanges');
  assert.deepEqual([await hasIntent('a', 25), await hasIntent('a', 56), await hasIntent('b', 56)], [false, true, true]);
});

for (const [obstacle, held] of [
  ['id = 1', [false, false]],
  ['a = 25', [false, false]],
  ['b = 25', [true, false]],
] as const)
  test(`an update that waits for a lock on ${obstacle} holds only the intents before it`, async () => {
    const { world, session, other, query, hasIntent } = await beginOnNode();
    await query('BEGIN', other);
    await query(`SELECT id FROM d.t WHERE ${obstacle} FOR UPDATE`, other);
    let isDone = false;
    const update = run(session, 'UPDATE d.t SET a = 25, b = 25 WHERE id = 1').then(() => (isDone = true));
    await world.run(500);
    assert.deepEqual([isDone, await hasIntent('a', 10), await hasIntent('b', 10)], [false, ...held]);
    await query('COMMIT', other);
    await world.settle(update);
    assert.deepEqual([await hasIntent('a', 25), await hasIntent('b', 25)], [true, true]);
  });

test('statements that fail or change nothing leave no intents', async () => {
  const { query, hasIntent } = await beginOnNode();
  await assert.rejects(query('INSERT INTO d.t VALUES (1, 25, 25)'), { errno: 1062 });
  await assert.rejects(query('UPDATE d.t SET a = 25, b = 1000 WHERE id = 4'), { errno: 3819 });
  await query('UPDATE d.t SET a = 25 WHERE id = 5 AND b = 0');
  await query('UPDATE d.t SET a = 20 WHERE id = 2');
  assert.deepEqual([await hasIntent('a', 25), await hasIntent('a', 20)], [false, false]);
});

test('a prediction repeats neither warnings nor side effects', async () => {
  const { query, lockRequestsOf } = await beginOnNode();
  assert.equal(await lockRequestsOf("UPDATE IGNORE d.t SET a = CONCAT(a, '1x') WHERE id = 1"), 'pessimisticLock');
  assert.equal(await query('SELECT @@warning_count'), '1');
  await query('SET @runs = 0');
  await query('UPDATE d.t SET a = (@runs := @runs + 1) WHERE id = 2');
  assert.equal(await query('SELECT @runs'), '1');
});

test('intents whose reply is lost are held until the rollback', async () => {
  const { wire, query, hasIntent } = await beginOnNode();
  wire.beforeReply = (method, storeId) => {
    if (method !== 'pessimisticLock') return;
    wire.beforeReply = undefined;
    throw new StoreUnreachableError(storeId, 'no answer', true);
  };
  await query('DELETE FROM d.t WHERE id = 2');
  assert.equal(wire.beforeReply, undefined);
  assert.equal(await hasIntent('b', 20), true);
  await query('ROLLBACK');
  assert.equal(await hasIntent('b', 20), false);
});
