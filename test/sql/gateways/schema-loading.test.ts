/** Tests that a gateway which loads only the changed definitions ends up with the stored schema. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeRecord, encodeRecord } from '../../../sql/metadata/json-records.ts';
import { schemaDiffs } from '../../../sql/metadata/meta-keys.ts';
import { changeKeys } from '../../../sql/metadata/metadata-transaction.ts';
import { scanLatest } from '../../../sql/metadata/range-scans.ts';
import { encodeDatabase, encodeTable } from '../../../sql/schema/catalog/meta-json.ts';
import { readDatabases, readDatabasesFrom } from '../../../sql/schema/catalog/schema-loader.ts';
import type { CatalogDatabase } from '../../../sql/schema/catalog/versions/databases.ts';
import { openTwoGateways } from './two-gateways.ts';

const CHANGES = [
  'CREATE DATABASE d',
  'CREATE DATABASE e',
  'CREATE TABLE d.t (id INT PRIMARY KEY, v INT)',
  'CREATE TABLE d.p (id INT PRIMARY KEY, v INT) PARTITION BY HASH (id) PARTITIONS 2',
  'CREATE TABLE e.u (id INT PRIMARY KEY, v INT)',
  'CREATE VIEW e.w AS SELECT v FROM d.t',
  'CREATE PROCEDURE d.f() SELECT 1',
  'ALTER TABLE d.p EXCHANGE PARTITION p0 WITH TABLE e.u',
  'ALTER TABLE d.t MODIFY v VARCHAR(9)',
  'TRUNCATE TABLE d.t',
  'RENAME TABLE d.t TO e.x, e.u TO d.t',
  'ALTER TABLE e.x ADD INDEX (v), RENAME TO d.y',
  'ALTER DATABASE d CHARACTER SET latin1',
  'DROP TABLE d.t',
  'DROP DATABASE d',
  'CREATE DATABASE d',
  'FLASHBACK DATABASE d TO f',
  'CREATE TRIGGER f.g BEFORE INSERT ON f.y FOR EACH ROW DO 1',
  'CREATE EVENT d.v ON SCHEDULE EVERY 1 DAY DISABLE DO DO 1',
  'ALTER EVENT d.v RENAME TO e.v',
  'DROP TABLE f.y',
];

function describe(databases: ReadonlyMap<string, CatalogDatabase>): string[] {
  const lines = [...databases].flatMap(([database, { info, tables, programs }]) => [
    `${database}: ${encodeDatabase(info)} ${[...(programs?.keys() ?? [])]}`,
    ...[...tables].map(([name, table]) => `${database}.${name}: ${table.databaseId} ${encodeTable(table)}`),
  ]);
  return lines.sort();
}

test('a gateway loads current and past schemas correctly, without reloading unchanged table definitions', async () => {
  const gateways = await openTwoGateways();
  const { world, a, b } = gateways;
  const { catalog } = b.layer;
  const session = a.session();
  await session.query('CREATE DATABASE other');
  await session.query('CREATE TABLE other.t (id INT PRIMARY KEY)');
  const unchanged = catalog.snapshot().table('other', 't');
  const history = [];
  for (const sql of CHANGES) {
    await session.query(sql);
    const ts = await world.settle(Promise.resolve(b.storage.currentTs()));
    const stored = describe(await world.settle(readDatabases(b.storage.snapshot(ts))));
    assert.deepEqual(describe(catalog.snapshot().databases), stored, sql);
    assert.deepEqual(describe(a.layer.catalog.snapshot().databases), stored, sql);
    assert.equal(catalog.snapshot().table('other', 't'), unchanged, sql);
    history.push({ sql, ts, stored, snapshot: catalog.snapshot() });
  }
  for (const { sql, ts, stored } of history) {
    const past = await world.settle(catalog.snapshotAt(ts));
    assert.deepEqual(describe(past.databases), stored, sql);
    assert.equal(past.table('other', 't'), unchanged, sql);
  }
  // Earlier releases write diffs without hints.
  const diffs = await world.settle(scanLatest(b.storage, schemaDiffs));
  const withoutHints = diffs.map(({ key, value }) => ({
    key,
    value: encodeRecord({ ...decodeRecord<object>(value), hints: undefined }),
  }));
  for (const changes of [diffs, withoutHints]) {
    await world.settle(changeKeys(b.storage, changes));
    const latest = b.storage.snapshot(await world.settle(Promise.resolve(b.storage.currentTs())));
    for (const from of history.filter((_, i) => i % 5 === 0)) {
      for (const { sql, ts, stored, snapshot } of history) {
        const loading = readDatabasesFrom(from.snapshot, snapshot.version, {
          reader: b.storage.snapshot(ts),
          history: latest,
        });
        assert.deepEqual(describe(await world.settle(loading)), stored, `from ${from.sql} to ${sql}`);
      }
    }
  }
  await gateways.close();
});
