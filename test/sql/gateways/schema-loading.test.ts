/** Tests that a gateway which loads only the changed definitions ends up with the stored schema. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CatalogDatabase } from '../../../sql/schema/catalog/catalog-snapshot.ts';
import { encodeDatabase, encodeTable } from '../../../sql/schema/catalog/meta-json.ts';
import { readDatabases } from '../../../sql/schema/catalog/schema-loader.ts';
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
    history.push({ sql, ts, stored });
  }
  for (const { sql, ts, stored } of history) {
    const past = await world.settle(catalog.snapshotAt(ts));
    assert.deepEqual(describe(past.databases), stored, sql);
    assert.equal(past.table('other', 't'), unchanged, sql);
  }
  await gateways.close();
});
