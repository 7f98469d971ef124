/** Tests row counts and automatic statistics with many tables, and with tables and partitions that come and go. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { tableRowCountKey, tableRowCountsRange, tableStatisticsKey } from '../../../sql/metadata/meta-keys.ts';
import { changeKeys } from '../../../sql/metadata/metadata-transaction.ts';
import { scanLatest } from '../../../sql/metadata/range-scans.ts';
import { RowCountPoller } from '../../../sql/schema/statistics/count-poller.ts';
import { openTestStorage } from '../support/test-storage.ts';
import { openSimulatedServer } from './simulated-server.ts';

const ROWS = "SELECT TABLE_ROWS FROM information_schema.tables WHERE TABLE_SCHEMA = 'd' ORDER BY TABLE_NAME";

test('a table keeps an estimate when partitions leave it, and is then counted again', async () => {
  const { world, run, close } = await openSimulatedServer();
  await run(
    `CREATE TABLE t (id INT PRIMARY KEY) PARTITION BY RANGE (id)
      (PARTITION a VALUES LESS THAN (5), PARTITION b VALUES LESS THAN (20), PARTITION c VALUES LESS THAN MAXVALUE)`,
    'CREATE TABLE u (id INT PRIMARY KEY)',
    `INSERT INTO t VALUES ${Array.from({ length: 100 }, (_, i) => `(${i})`).join()}`,
    'ANALYZE TABLE t',
  );
  for (const [action, guessed, counted] of [
    ['DROP PARTITION a', '100 0', '95 0'],
    ['EXCHANGE PARTITION c WITH TABLE u', '47 48', '15 80'],
    ['EXCHANGE PARTITION c WITH TABLE u', '87 8', '95 0'],
    ['TRUNCATE PARTITION b', '95 0', '80 0'],
    ['TRUNCATE PARTITION ALL', '0 0', '0 0'],
  ]) {
    assert.equal(await run(`ALTER TABLE t ${action}`, ROWS), guessed, action);
    await world.run(30_000);
    assert.equal(await run(ROWS), counted, action);
  }
  await close();
});

test('counts and statistics are removed with their tables, whether or not they were stored', async () => {
  const { world, layer, run, close } = await openSimulatedServer();
  const { catalog } = layer;
  const ids: number[] = [];
  for (const step of ['DO 1', 'ANALYZE TABLE t']) {
    await run('CREATE TABLE t (id INT)');
    for (const end of ['TRUNCATE t', 'ALTER TABLE t MODIFY id CHAR(9)', 'DROP TABLE t']) {
      ids.push(catalog.snapshot().baseTable('d', 't').id);
      await run('INSERT INTO t VALUES (1)', step, end);
    }
  }
  await world.run(30_000);
  assert.deepEqual(await world.settle(scanLatest(catalog.storage, tableRowCountsRange)), []);
  for (const id of ids) {
    assert.equal(catalog.statistics.rows(id), 0);
    assert.equal(await world.settle(Promise.resolve(catalog.storage.getLatest(tableStatisticsKey(id)))), undefined);
  }
  await close();
});

test('many new tables are analyzed without a separate wait for each', async () => {
  const { world, run, close } = await openSimulatedServer();
  for (let i = 0; i < 80; i++) await run(`CREATE TABLE t${i} (id INT)`, `INSERT INTO t${i} VALUES (1)`);
  await world.run(20_000);
  assert.equal(await run('SELECT COUNT(*) FROM mysql.innodb_table_stats WHERE n_rows = 1'), '80');
  await close();
});

test('a poll reads a bounded number of counts, always those in use, and all others in turn', async () => {
  for (const tables of [1500, 3500]) {
    const storage = await openTestStorage();
    await changeKeys(
      storage,
      Array.from({ length: tables }, (_, id) => ({ key: tableRowCountKey(id), value: Buffer.from(`${id}`) })),
    );
    const poller = new RowCountPoller();
    const seen = new Set<string>();
    for (let round = 0; round < tables / 1000; round++) {
      poller.noteUse(7);
      const read: string[] = [];
      for await (const page of poller.poll(storage.snapshot(await storage.currentTs())))
        read.push(...page.map((value) => Buffer.from(value).toString()));
      assert.ok(read.length <= 1001 && read.includes('7'), `${read.length} counts`);
      for (const id of read) seen.add(id);
    }
    assert.equal(seen.size, tables);
    await storage.close();
  }
});
