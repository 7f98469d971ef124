/** Tests global indexes with two gateways: interrupted and concurrent changes, snapshots, locks and old versions. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf, prefixRange, SeededRandom } from '../../../base/index.ts';
import { scanAll } from '../../../sql/metadata/range-scans.ts';
import { DiscardedRanges } from '../../../sql/schema/catalog/discarded-ranges.ts';
import { GlobalIndexWorkload, KEY_LAYOUTS } from '../../support/global-index-workload.ts';
import { Stores } from '../../tikv-lite/client/stores.ts';
import { openGateway, run } from './gateway-over-stores.ts';
import { openTwoGateways, type TwoGateways } from './two-gateways.ts';

const SMALL = [
  'CREATE TABLE d.t (id INT PRIMARY KEY GLOBAL, p INT, v INT, KEY (v) GLOBAL) PARTITION BY HASH (p) PARTITIONS 2',
  'INSERT INTO d.t VALUES (1, 0, 10), (2, 1, 20)',
];

async function open(statements: readonly string[]) {
  const gateways = await openTwoGateways();
  const [first, second] = [gateways.a.session(), gateways.b.session()];
  for (const sql of ['CREATE DATABASE d', ...statements]) await first.query(sql);
  return { ...gateways, first, second, [Symbol.asyncDispose]: gateways.close };
}

async function countKeys({ b: { storage } }: TwoGateways): Promise<number> {
  return (await scanAll(storage.snapshot(await storage.currentTs()), prefixRange(keyOf('t')))).length;
}

/** Stalls the first gateway once its next change has written some keys, and resolves then. */
async function stallDuring(gateways: TwoGateways, start: () => Promise<unknown>) {
  const { a, world } = gateways;
  const before = await world.settle(countKeys(gateways));
  const stalled = new Promise<void>((resolve) => {
    a.storage.beforeTimestamp = async () => {
      if ((await countKeys(gateways)) === before || a.storage.beforeTimestamp === undefined) return;
      a.storage.beforeTimestamp = undefined;
      a.storage.hold();
      resolve();
      await a.storage.currentTs();
    };
  });
  const outcome = start().catch((error: unknown) => error);
  await world.settle(stalled);
  return (): Promise<unknown> => {
    a.storage.release();
    return world.settle(outcome);
  };
}

for (const [action, state] of [
  ['REORGANIZE PARTITION old, low INTO (PARTITION low VALUES LESS THAN (15))', 'synced'],
  ['EXCHANGE PARTITION old WITH TABLE d.spare', 'rollback done'],
] as const) {
  test(`writes continue during ${action}, and another gateway ends the stalled DDL job without leaking keys`, async () => {
    const workload = new GlobalIndexWorkload('d', KEY_LAYOUTS[0], 1000);
    await using gateways = await open([
      ...workload.create(),
      'INSERT INTO d.member SELECT -1 - id, -1, id, tag FROM d.twin',
    ]);
    const { world, b, first, second } = gateways;
    const release = await stallDuring(gateways, () => first.start(`ALTER TABLE d.member ${action}`));
    const random = new SeededRandom(1);
    for (let i = 0; i < 30; i++) for (const sql of workload.rowChange(random)) await second.query(sql);
    const jobState = async () => (await second.query('ADMIN SHOW DDL JOBS 1'))[0]?.[11];
    assert.equal(await jobState(), 'running');
    await world.run(25_000);
    assert.equal(await jobState(), state);
    assert.ok((await release()) instanceof Error);
    for (const sql of workload.checks()) assert.deepEqual(await second.query(sql), []);
    await second.query('DROP DATABASE d');
    await world.settle(new DiscardedRanges(b.storage).collect());
    assert.equal(await world.settle(countKeys(gateways)), 0);
  });
}

for (const [change, errno] of [
  ['DELETE FROM d.t WHERE id = 1001', undefined],
  ['UPDATE d.t SET id = 2001 WHERE id = 1001', 1062],
  ['UPDATE d.t SET id = 2000 WHERE id = 1001', 1062],
] as const) {
  test(`a unique global index stays complete if ${change} changes a duplicate during the backfill`, async () => {
    await using gateways = await open([
      'CREATE TABLE d.t (id INT PRIMARY KEY, v INT) PARTITION BY HASH (id) PARTITIONS 2',
      `INSERT INTO d.t VALUES ${Array.from({ length: 1002 }, (_, i) => `(${i}, ${i % 1001})`)}`,
    ]);
    const { first, second } = gateways;
    const release = await stallDuring(gateways, () => first.start('ALTER TABLE d.t ADD UNIQUE (v) GLOBAL'));
    await second.query(change);
    assert.equal(((await release()) as { readonly errno?: number }).errno, errno);
    await second.query('ADMIN CHECK TABLE d.t');
  });
}

for (const [kind, partitions] of [
  ['an ordinary', ''],
  ['a local', 'PARTITION BY HASH (p) PARTITIONS 2'],
]) {
  test(`${kind} unique index stays complete if a duplicate in a later batch is deleted during the backfill`, async () => {
    await using gateways = await open([
      `CREATE TABLE d.t (id INT, p INT, v INT, PRIMARY KEY (id, p)) ${partitions}`,
      `INSERT INTO d.t VALUES ${Array.from({ length: 2101 }, (_, i) => `(${i}, 1, ${i % 2100})`)}`,
    ]);
    const { first, second } = gateways;
    const release = await stallDuring(gateways, () => first.start('ALTER TABLE d.t ADD UNIQUE (v, p)'));
    await second.query('DELETE FROM d.t WHERE id = 2100');
    assert.deepEqual(await release(), []);
    assert.equal(String(await second.query('SELECT id FROM d.t WHERE v = 0 AND p = 1')), '0');
    await second.query('ADMIN CHECK TABLE d.t');
  });
}

test('a global index shows a transaction its own change of a row that is newer than its snapshot', async () => {
  await using gateways = await open(SMALL);
  const { first, second } = gateways;
  await first.query('START TRANSACTION WITH CONSISTENT SNAPSHOT');
  await second.query('UPDATE d.t SET v = v + 1');
  await first.query('UPDATE d.t SET p = p + 2');
  assert.equal(String(await first.query('SELECT v FROM d.t FORCE INDEX (v) ORDER BY v')), '11,21');
});

test('a locking read through a global index waits for a row that is moving to another partition', async () => {
  await using gateways = await open(SMALL);
  const { first, second, world } = gateways;
  let p = 0;
  for (const level of ['REPEATABLE READ', 'READ COMMITTED']) {
    await second.query(`SET SESSION TRANSACTION ISOLATION LEVEL ${level}`);
    for (const read of ['id = 1 FOR UPDATE', 'v = 10 FOR UPDATE', 'id = 1 FOR SHARE', 'v < 11 FOR SHARE']) {
      for (const session of [first, second]) await session.query('BEGIN');
      await first.query(`UPDATE d.t SET p = ${++p} WHERE id = 1`);
      const waiting = second.start(`SELECT p FROM d.t WHERE ${read}`);
      await world.run(50);
      await first.query('COMMIT');
      assert.equal(String(await world.settle(waiting)), String(p), `${level}: ${read}`);
      await second.query('COMMIT');
    }
  }
});

for (const isTikvOnly of [false, true]) {
  test(`aggregates with pushdown and BATCH … DELETE give correct results on global indexes${isTikvOnly ? ', in the TiKV-only mode' : ''}`, async () => {
    const stores = await Stores.open({ seed: 7, stores: 1, segmentBytes: 64 << 20, isTikvOnly });
    const { session } = await openGateway(stores, stores.client(), [
      'CREATE DATABASE d',
      'USE d',
      'SET shoal_coprocessor = ON',
    ]);
    const query = async (sql: string): Promise<string> =>
      String((await stores.world.settle(run(session, sql))).resultRows);
    for (const key of ['(id)', '(id, p)', '(p) GLOBAL']) {
      await query(
        `CREATE TABLE t (id INT, p INT, s VARCHAR(9), v INT, PRIMARY KEY ${key}, UNIQUE (s) GLOBAL, KEY (v) GLOBAL) PARTITION BY HASH (id) PARTITIONS 3`,
      );
      await query("INSERT INTO t VALUES (1, 1, 'a', 5), (2, 2, 'B', 5), (3, 3, NULL, 6)");
      assert.equal(await query('SELECT COUNT(*), MAX(s) FROM t FORCE INDEX (s)'), '3,B');
      assert.equal(await query('SELECT SUM(v) FROM t FORCE INDEX (v) WHERE v % 2 = 1'), '10');
      for (const index of ['s', 'v']) assert.equal(await query(`SELECT SUM(id) FROM t FORCE INDEX (${index})`), '6');
      assert.equal(await query('BATCH ON v LIMIT 1 DELETE FROM t WHERE id > 1'), '2,all succeeded');
      assert.equal(await query("SELECT * FROM t WHERE s IN ('A', 'b')"), '1,1,a,5');
      await query('DROP TABLE t');
    }
  });
}
