/** Tests statements through a gateway over simulated stores in the TiKV-only mode. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf, prefixRange } from '../../../base/index.ts';
import { scanAll } from '../../../sql/metadata/range-scans.ts';
import { DiscardedRanges } from '../../../sql/schema/catalog/discarded-ranges.ts';
import { SnapshotReader } from '../../../tikv-lite/client/snapshot.ts';
import { Stores } from '../../tikv-lite/client/stores.ts';
import { openGateway, run } from './gateway-over-stores.ts';

async function open(statements: readonly string[]) {
  const stores = await Stores.open({ seed: 7, stores: 1, segmentBytes: 64 << 20, isTikvOnly: true });
  const client = stores.client();
  const { session } = await openGateway(stores, client, ['CREATE DATABASE d', 'USE d', ...statements]);
  const query = async (sql: string): Promise<string> =>
    String((await stores.world.settle(run(session, sql))).resultRows);
  return { stores, query, ...client };
}

test('an index key above the limit of TiKV fails with error 1071, and not as a deadlock', async () => {
  const column = 's VARCHAR(768) COLLATE utf8mb4_0900_as_cs';
  const { query } = await open([
    `CREATE TABLE plain (id INT PRIMARY KEY, ${column})`,
    `CREATE TABLE indexed (id INT PRIMARY KEY, ${column}, KEY (s))`,
    `CREATE TABLE uniq (id INT PRIMARY KEY, ${column}, UNIQUE (s))`,
    "INSERT INTO plain VALUES (1, REPEAT('한', 500))",
  ]);
  const error = { errno: 1071, message: /8192 bytes on TiKV \(storage\.max-key-size\)/ };
  for (const table of ['indexed', 'uniq']) await assert.rejects(query(`INSERT INTO ${table} TABLE plain`), error);
  await assert.rejects(query('ALTER TABLE plain ADD KEY (s)'), error);
});

test('on TiKV, the rows that a failed DDL statement has copied are left to garbage collection', async () => {
  const rows = Array.from({ length: 1100 }, (_, i) => `(${i}, ${i === 1099 ? 1000 : 1})`);
  const { stores, storage, wire, query } = await open([
    'CREATE TABLE t (id INT PRIMARY KEY, v INT) PARTITION BY LIST (id DIV 1099) (PARTITION p VALUES IN (0, 1))',
    `INSERT INTO t VALUES ${rows}`,
  ]);
  const stored = async (): Promise<number> => {
    const snapshot = storage.snapshot(await stores.now(storage));
    return (await stores.world.settle(scanAll(snapshot, prefixRange(keyOf('t'))))).length;
  };
  for (const [sql, errno] of [
    ['ALTER TABLE t MODIFY v TINYINT', 1264],
    ['CREATE TABLE u (id INT PRIMARY KEY, v TINYINT) SELECT * FROM t', 1264],
    ['ALTER TABLE t REORGANIZE PARTITION p INTO (PARTITION q VALUES IN (0))', 1526],
  ] as const) {
    await assert.rejects(query(sql), { errno });
    assert.equal(wire.calls.get('destroyRange'), undefined, sql);
  }
  assert.ok((await stored()) > rows.length);
  await stores.world.settle(new DiscardedRanges(storage).collect());
  assert.equal(await stored(), rows.length);
});

test('wide rows that are found through an index or an IN list are read a few at a time', async (context) => {
  const ids = Array.from({ length: 60 }, (_, i) => i);
  const { query } = await open([
    'CREATE TABLE t (id INT PRIMARY KEY, k INT, v INT, body LONGBLOB, KEY (k))',
    ...ids.map((id) => `INSERT INTO t VALUES (${id}, ${id}, 1, REPEAT('${'x'.repeat(100)}', ${id < 20 ? 1 : 3000}))`),
  ]);
  let largest = 0;
  const { batchGet } = SnapshotReader.prototype;
  context.mock.method(
    SnapshotReader.prototype,
    'batchGet',
    async function (this: SnapshotReader, ...args: Parameters<typeof batchGet>) {
      const found = await batchGet.apply(this, args);
      largest = Math.max(
        largest,
        [...found.values()].reduce((bytes, { length }) => bytes + length, 0),
      );
      return found;
    },
  );
  for (const sql of [
    'SELECT SUM(v) FROM t FORCE INDEX (k) WHERE k >= 0',
    'SELECT SUM(v) FROM t FORCE INDEX (k) WHERE k >= 0 FOR UPDATE',
    `SELECT SUM(v) FROM t FORCE INDEX (k) WHERE k IN (${ids})`,
    `SELECT SUM(v) FROM t FORCE INDEX (PRIMARY) WHERE id IN (${ids})`,
    'SELECT SUM((SELECT v FROM t WHERE id = o.k LIMIT 1)) FROM t o FORCE INDEX (k)',
  ]) {
    assert.equal(await query(sql), '60', sql);
    assert.ok(largest > 0 && largest <= 8 << 20, `${sql}: ${largest}`);
  }
});
