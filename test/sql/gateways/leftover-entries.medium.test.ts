/** DROP PARTITION and TRUNCATE PARTITION hide the global index entries of a large partition, and then delete them. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { copyTables, snapshotSource } from '../../../backup/table-copy.ts';
import { defined, keyOf, prefixRange, SeededRandom } from '../../../base/index.ts';
import { hasLeftovers, tableIdOfKey, tableRange } from '../../../engine/index.ts';
import { scanAll, scanLatest } from '../../../sql/metadata/range-scans.ts';
import { BackedUpSchema, schemaKeyRanges } from '../../../sql/schema/catalog/backed-up-schema.ts';
import { DiscardedRanges } from '../../../sql/schema/catalog/discarded-ranges.ts';
import { currentContents } from '../../../sql/schema/current-contents.ts';
import { withNewPhysicalIds } from '../../../sql/schema/partition/new-ranges.ts';
import { GlobalIndexWorkload, KEY_LAYOUTS } from '../../support/global-index-workload.ts';
import { openTwoGateways } from './two-gateways.ts';

const REMOVED_ROWS = 1000;
const TRUNCATE = 'ALTER TABLE d.member TRUNCATE PARTITION old';

async function open(t: TestContext, keys: string, keptRows: number) {
  const gateways = await openTwoGateways();
  t.after(gateways.close);
  const { world, a, b } = gateways;
  const [first, second] = [a.session(), b.session()];
  const workload = new GlobalIndexWorkload('d', keys, keptRows);
  const removed = Array.from({ length: REMOVED_ROWS }, (_, i) => `(${-1 - i}, -1, 'old${i}', ${i % 50})`);
  for (const sql of ['CREATE DATABASE d', ...workload.create(), `INSERT INTO d.member VALUES ${removed}`])
    await first.query(sql);
  const table = () => defined(b.layer.catalog.snapshot().table('d', 'member'), 'the table');
  return {
    ...gateways,
    first,
    second,
    workload,
    table,
    countEntries: async () => (await world.settle(scanLatest(b.storage, tableRange(table().id)))).length,
    /** Stalls the first gateway as soon as the entries are hidden. The result lets the statement continue. */
    stall: async (sql: string) => {
      const stalled = new Promise<void>((resolve) => {
        a.storage.beforeTimestamp = () => {
          if (a.layer.catalog.cleanedTables.size === 0) return undefined;
          a.storage.beforeTimestamp = undefined;
          a.storage.hold();
          resolve();
          return Promise.resolve(a.storage.currentTs());
        };
      });
      const outcome = first.start(sql);
      await world.settle(stalled);
      return () => {
        a.storage.release();
        return world.settle(outcome);
      };
    },
  };
}

for (const action of ['DROP', 'TRUNCATE']) {
  test(`${action} PARTITION writes the same number of keys in a small and a large table`, async (t) => {
    for (const keptRows of [10, 2000]) {
      const rig = await open(t, KEY_LAYOUTS[0], keptRows);
      const { id } = rig.table();
      const begin = rig.a.storage.begin.bind(rig.a.storage);
      let writes = 0;
      rig.a.storage.begin = (ts, options) => {
        const transaction = begin(ts, options);
        const commit = transaction.commit.bind(transaction);
        transaction.commit = (...args) => {
          writes += [...(transaction.writes?.(prefixRange(keyOf('t'))) ?? [])].length;
          return commit(...args);
        };
        return transaction;
      };
      await rig.first.query(`ALTER TABLE d.member ${action} PARTITION old`);
      assert.equal(writes, 3 * REMOVED_ROWS);
      // A columnar replica is rebuilt only for a new id.
      assert.equal(rig.table().id, id);
      assert.equal(await rig.countEntries(), 3 * keptRows);
    }
  });
}

for (const keys of KEY_LAYOUTS) {
  test(`with ${keys}, hidden entries are absent for all statements, and another gateway deletes them`, async (t) => {
    const rig = await open(t, keys, 60);
    const { world, b, second, workload } = rig;
    const release = await rig.stall(TRUNCATE);
    const query = async (sql: string) => String(await second.query(sql.replaceAll('$', 'd.member')));
    for (const lock of ['', 'FOR UPDATE', 'FOR SHARE']) {
      for (const [sql, expected] of [
        ["SELECT * FROM $ WHERE code = 'old1'", ''],
        ["SELECT id FROM $ WHERE code IN ('old1', 'c1', 'old2')", '1'],
        ['SELECT COUNT(*) FROM $ FORCE INDEX (by_tag)', '60'],
        ['SELECT COUNT(*), SUM(day) FROM $ FORCE INDEX (by_tag) WHERE tag IN (1, 20)', '3,42'],
        ["SELECT COUNT(day) FROM $ FORCE INDEX (by_tag, by_code) WHERE tag = 20 OR code = 'old3'", '1'],
        ['SELECT MIN(id), MAX(code) FROM $', '0,c9'],
        ['SELECT code FROM $ FORCE INDEX (by_code) ORDER BY code DESC LIMIT 1', 'c9'],
        ['SELECT COUNT(*) FROM d.twin t STRAIGHT_JOIN $ m ON m.id = -1 - t.id', '0'],
      ])
        assert.equal(await query(`${sql} ${lock}`), expected, `${sql} ${lock}`);
    }
    for (const sql of [
      "UPDATE $ SET day = 1 WHERE code = 'old9'",
      "INSERT INTO $ VALUES (-1, -1, 'old0', 0), (-2, -1, 'old5', 1)",
      "INSERT IGNORE INTO $ VALUES (-3, -1, 'old2', 2)",
      "REPLACE INTO $ VALUES (-4, -1, 'old3', 3)",
      "INSERT INTO $ VALUES (-5, -1, 'old4', 4) ON DUPLICATE KEY UPDATE id = -99",
      "UPDATE $ SET code = 'old7' WHERE id = -1",
    ])
      await query(sql);
    await assert.rejects(query("INSERT INTO $ VALUES (-6, -1, 'old7', 0)"), { errno: 1062 });
    const random = new SeededRandom(1);
    for (let i = 0; i < 10; i++) for (const sql of workload.rowChange(random)) await query(sql);
    const check = async () => {
      for (const sql of workload.checks()) assert.equal(await query(sql), '');
      assert.equal(await query("SELECT id FROM $ FORCE INDEX (by_code) WHERE code > 'o'"), '-3,-4,-5,-2,-1');
    };
    await check();
    const reader = b.session();
    await reader.query('START TRANSACTION WITH CONSISTENT SNAPSHOT');
    assert.ok(hasLeftovers(rig.table()));

    await world.run(60_000, () => !hasLeftovers(rig.table()));
    await check();
    const rows = await query('SELECT COUNT(*) FROM $ USE INDEX ()');
    assert.equal(await rig.countEntries(), 3 * Number(rows));
    assert.equal(String(await reader.query('SELECT COUNT(*) FROM d.member FORCE INDEX (by_tag)')), rows);
    await reader.query('COMMIT');
    await release();
    await check();
    await query('DROP DATABASE d');
    await world.settle(new DiscardedRanges(b.storage).collect());
    assert.deepEqual(await world.settle(scanLatest(b.storage, prefixRange(keyOf('t')))), []);
  });
}

test('copies of a table leave out its hidden entries', async (t) => {
  const rig = await open(t, KEY_LAYOUTS[1], 10);
  const { storage } = rig.b;
  const release = await rig.stall(TRUNCATE);
  const copy = async () => {
    const ts = await storage.currentTs();
    const reader = storage.snapshot(ts);
    let entries = 0;
    for await (const page of currentContents({ reader, ts, yieldPoint: () => undefined }))
      entries += page.filter(({ key }) => tableIdOfKey(key) === rig.table().id).length;
    assert.equal(entries, 30);
    const pairs = await Promise.all(schemaKeyRanges.map((range) => scanAll(reader, range)));
    const from = defined(new BackedUpSchema(pairs.flat()).databases.get('d')?.tables.get('member'), 'the table');
    let lastId = 9000;
    const to = withNewPhysicalIds(from, lastId, () => ++lastId);
    const source = snapshotSource(storage.snapshot(await storage.currentTs()), {
      concurrency: 1,
      progress: () => undefined,
      pace: () => undefined,
    });
    await copyTables(source, { storage }, [{ from, to }]);
    assert.equal((await scanLatest(storage, tableRange(to.id))).length, 30);
  };
  await rig.world.settle(copy());
  await release();
});

test('ALTER TABLE first deletes the hidden entries', async (t) => {
  const rig = await open(t, KEY_LAYOUTS[0], 10);
  const release = await rig.stall(TRUNCATE);
  await rig.second.query('ALTER TABLE d.member DROP KEY by_tag');
  assert.equal(hasLeftovers(rig.table()), false);
  await release();
  await rig.second.query('ADMIN CHECK TABLE d.member');
});
