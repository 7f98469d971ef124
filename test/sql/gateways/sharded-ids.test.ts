/** AUTO_RANDOM, SHARD_ROW_ID_BITS and PRE_SPLIT_REGIONS with several gateways, and with tables of earlier versions. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defined } from '../../../base/index.ts';
import { openSql } from '../../../sql/index.ts';
import { clusterViewOf } from '../../../tikv-lite/client/cluster-view.ts';
import { Stores } from '../../tikv-lite/client/stores.ts';
import { SqlHarness } from '../support/sql-harness.ts';
import { openTwoGateways } from './two-gateways.ts';

test('AUTO_RANDOM and SHARD_ROW_ID_BITS use one shard per transaction, cover all shards, and keep the low bits unique', async () => {
  const gateways = await openTwoGateways();
  const sessions = [gateways.a.session(), gateways.b.session()] as const;
  const [session] = sessions;
  await session.query('CREATE DATABASE d');
  await session.query('CREATE TABLE d.r (id BIGINT PRIMARY KEY AUTO_RANDOM(2), txn INT)');
  await session.query('CREATE TABLE d.s (txn INT) SHARD_ROW_ID_BITS = 2');
  for (let txn = 0; txn < 40; txn++) {
    for (const table of ['r', 's'])
      await sessions[txn % 2]?.query(`INSERT INTO d.${table} (txn) VALUES (${txn}), (${txn})`);
  }
  for (const [table, id] of [
    ['r', 'id'],
    ['s', '_tidb_rowid'],
  ]) {
    const counts = `COUNT(DISTINCT ${id} >> 61), COUNT(DISTINCT txn, ${id} >> 61), COUNT(DISTINCT ${id} & (1 << 61) - 1)`;
    assert.deepEqual(await session.query(`SELECT ${counts} FROM d.${table}`), [['4', '40', '80']]);
  }
  await gateways.close();
});

test('id sharding options that an earlier version stored but ignored still have no effect', async () => {
  const gateways = await openTwoGateways();
  const { a, world } = gateways;
  const session = a.session();
  await session.query('CREATE DATABASE d');
  await session.query('CREATE TABLE d.t (v INT)');
  await world.settle(
    a.layer.catalog.changeSchema((schema) => {
      const { info } = defined(schema.snapshot.database('d'), 'the database');
      const options = { shard_row_id_bits: '15', pre_split_regions: '2' };
      schema.putTable(info, { ...defined(schema.table('d', 't'), 'the table'), options });
    }),
  );
  await session.query('ALTER TABLE d.t ADD w INT');
  await session.query('INSERT INTO d.t (v) VALUES (1), (2)');
  assert.deepEqual(await session.query('SELECT _tidb_rowid FROM d.t'), [['1'], ['2']]);
  await gateways.close();
});

test('PRE_SPLIT_REGIONS splits every new key range of a table, and spreads the leaders', async () => {
  const stores = await Stores.open({ seed: 1, stores: 3 });
  const { world } = stores;
  const options = {
    env: world.machine('gateway'),
    storage: stores.client().storage,
    cluster: clusterViewOf(stores.pd),
  };
  const variables = { bind_address: 'gateway', port: 4000 };
  const layer = await world.settle(
    openSql({ ...options, isShared: true, version: '0.1.0', systemTimeZone: 'UTC', variables }),
  );
  const sql = SqlHarness.over(layer);
  const query = async (text: string) => (await world.settle(sql.query(text))).rows;
  const starts = async (table: string): Promise<readonly string[]> =>
    (await query(`SHOW TABLE ${table} REGIONS`)).map((row) => (row[1] ?? '').replace(/^t_\d+_/, ''));
  await query('CREATE DATABASE d');
  await query('USE d');
  const quarters = ['', ...[1n, 2n, 3n].map((part) => `r_${part << 61n}`)];
  await query('CREATE TABLE r (id BIGINT PRIMARY KEY AUTO_RANDOM, v INT) PRE_SPLIT_REGIONS = 2');
  assert.deepEqual(await starts('r'), quarters);
  await world.run(3000);
  assert.equal(new Set((await query('SHOW TABLE r REGIONS')).map((row) => row[4])).size, 3);
  for (const statement of ['TRUNCATE TABLE r', 'ALTER TABLE r MODIFY v CHAR(9)', 'ALTER TABLE r ADD w INT']) {
    await query(statement);
    assert.deepEqual(await starts('r'), quarters, statement);
  }
  await query('CREATE TABLE l LIKE r');
  assert.deepEqual(await starts('l'), quarters);
  await query('CREATE TABLE p (v INT) SHARD_ROW_ID_BITS = 1 PRE_SPLIT_REGIONS = 3 PARTITION BY HASH (v) PARTITIONS 2');
  assert.deepEqual(await starts('p'), ['', quarters[2], '', quarters[2]]);
  await query('CREATE TABLE u (id BIGINT UNSIGNED PRIMARY KEY AUTO_RANDOM) PRE_SPLIT_REGIONS = 1');
  assert.deepEqual(await starts('u'), ['', 'r_0']);
  await query('CREATE TABLE c (id BIGINT AUTO_RANDOM, v INT, PRIMARY KEY (id, v)) PRE_SPLIT_REGIONS = 2');
  assert.equal((await starts('c')).length, 4);
});
