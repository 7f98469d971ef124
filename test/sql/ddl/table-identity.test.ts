import assert from 'node:assert/strict';
import { test } from 'node:test';
import { realEnv } from '../../../base/index.ts';
import { stableTableId, type TableInfo } from '../../../engine/index.ts';
import { Catalog } from '../../../sql/schema/catalog/catalog.ts';
import { decodeTable, encodeTable } from '../../../sql/schema/catalog/meta-json.ts';
import type { Storage } from '../../../tikv-lite/index.ts';
import { SqlHarness } from '../support/sql-harness.ts';
import { openTestStorage } from '../support/test-storage.ts';

async function tableOf(storage: Storage, name: string): Promise<TableInfo> {
  const catalog = await Catalog.open(storage, realEnv);
  const table = catalog.snapshot().table('d', name);
  await catalog.close();
  assert(table !== undefined);
  return table;
}

test('the stable id of a table stays the same when TRUNCATE or ALTER TABLE assigns a new physical table id', async (t) => {
  const storage = await openTestStorage();
  const sql = await SqlHarness.open(storage);
  t.after(() => sql.close());
  await sql.query('CREATE DATABASE d');
  await sql.query('CREATE TABLE d.t (id INT PRIMARY KEY, v INT)');
  const created = await tableOf(storage, 't');
  assert.equal(stableTableId(created), created.id);
  let last = created;
  for (const change of ['TRUNCATE TABLE d.t', 'ALTER TABLE d.t MODIFY v VARCHAR(10)', 'TRUNCATE TABLE d.t']) {
    await sql.query(change);
    const changed = await tableOf(storage, 't');
    assert.notEqual(changed.id, last.id, change);
    assert.equal(stableTableId(changed), created.id, change);
    last = changed;
  }
  await sql.query('CREATE TABLE d.u LIKE d.t');
  const other = await tableOf(storage, 'u');
  assert.equal(stableTableId(other), other.id);
});

test('a table whose id never changed is stored without an identity field', async (t) => {
  const storage = await openTestStorage();
  const sql = await SqlHarness.open(storage);
  t.after(() => sql.close());
  await sql.query('CREATE DATABASE d');
  await sql.query('CREATE TABLE d.t (id INT PRIMARY KEY)');
  const table = await tableOf(storage, 't');
  const json = encodeTable(table);
  assert.doesNotMatch(json.toString(), /identity/);
  assert.equal(stableTableId(decodeTable(table.databaseId, json)), table.id);
});
