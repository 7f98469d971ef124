/** Tests that the work of a schema change, on its own gateway and on others, does not grow with the number of tenants. */

import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { defined } from '../../../base/index.ts';
import { TrackedSchema } from '../../../binlog/translate/followed-schema.ts';
import { allTables } from '../../../sql/schema/catalog/catalog-snapshot.ts';
import { encodeTable } from '../../../sql/schema/catalog/meta-json.ts';
import { readDatabasesFrom } from '../../../sql/schema/catalog/schema-loader.ts';
import { openTwoGateways } from '../gateways/two-gateways.ts';

const tenant = (name: string): string[] => [
  `CREATE DATABASE ${name}`,
  `USE ${name}`,
  'CREATE TABLE p (id INT PRIMARY KEY)',
  'CREATE TABLE c (id INT PRIMARY KEY, FOREIGN KEY (id) REFERENCES p (id))',
  'CREATE VIEW v AS SELECT id FROM c',
  'CREATE TRIGGER g BEFORE INSERT ON p FOR EACH ROW DO 1',
];

const LIFE_OF_A_TENANT = [
  ...tenant('own'),
  'INSERT INTO p VALUES (1)',
  'ANALYZE TABLE p',
  'ALTER TABLE c ADD COLUMN k INT, ADD INDEX (k)',
  'TRUNCATE c',
  'RENAME TABLE p TO q',
  'SHOW TABLES',
  'DROP TABLE c',
  'DROP DATABASE own',
];

/** Returns a set to which each object is added when one of its properties is read. */
function watchReads(objects: readonly object[]): ReadonlySet<object> {
  const read = new Set<object>();
  for (const object of objects) {
    for (const [name, value] of Object.entries(object))
      Object.defineProperty(object, name, { get: () => read.add(object) && value });
  }
  return read;
}

async function workWith(tenants: number): Promise<{ definitionsVisited: number; keysLoaded: number; scans: number }> {
  const { world, a, b, close } = await openTwoGateways();
  const session = a.session();
  for (let i = 0; i < tenants; i++) for (const sql of tenant(`t${i}`)) await session.query(sql);
  // The first use of each index of the schema visits everything.
  for (const sql of LIFE_OF_A_TENANT) await session.query(sql);
  await world.run(70_000);
  const databases = [a, b].flatMap(({ layer }) => [...layer.catalog.snapshot().databases.values()]);
  const visited = watchReads(
    databases.flatMap(({ tables, programs }) => [...tables.values(), ...(programs?.values() ?? [])]),
  );
  const { catalog } = b.layer;
  const before = catalog.snapshot();
  for (const sql of LIFE_OF_A_TENANT) await session.query(sql);
  await world.run(70_000);
  const reader = b.storage.snapshot(await world.settle(Promise.resolve(b.storage.currentTs())));
  const [gets, scans] = [mock.method(reader, 'batchGet').mock, mock.method(reader, 'scan').mock];
  await world.settle(readDatabasesFrom(before, catalog.snapshot().version, { reader, history: reader }));
  const keysLoaded = gets.calls.flatMap((call) => call.arguments[0]).length;
  const work = { definitionsVisited: visited.size, keysLoaded, scans: scans.callCount() };
  await close();
  return work;
}

test("a tenant's DDL and the background work that follows read no definitions of other tenants", async () => {
  const [few, many] = [await workWith(2), await workWith(20)];
  assert.deepEqual(many, few);
  assert.deepEqual([many.definitionsVisited, many.scans], [0, 0]);
});

test("the binlog applies a schema change without visiting other tenants' tables", async () => {
  const { a, close } = await openTwoGateways();
  const session = a.session();
  for (const sql of [...tenant('other'), ...tenant('own')]) await session.query(sql);
  const snapshot = a.layer.catalog.snapshot();
  await close();
  const schema = new TrackedSchema(snapshot.databases.values());
  const [parent, child] = [snapshot.baseTable('own', 'p'), snapshot.baseTable('own', 'c')];
  const tracked = defined(schema.table(parent.id), 'the table exists');
  assert.equal(tracked.children.length, 1);
  const visited = watchReads(allTables(snapshot.databases).filter(({ databaseId }) => databaseId !== child.databaseId));
  const value = encodeTable({ ...child, name: 'renamed', foreignKeys: [] });
  schema.apply([{ definition: { kind: 'table', id: child.id, databaseId: child.databaseId }, value, isKnown: true }]);
  assert.equal(schema.tableNamed('own', 'c'), undefined);
  assert.equal(schema.tableNamed('own', 'renamed')?.id, child.id);
  assert.equal(schema.table(parent.id), tracked);
  assert.equal(tracked.children.length, 0);
  assert.equal(visited.size, 0);
});
