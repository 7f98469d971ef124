import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defined, type TableId } from '../../../base/index.ts';
import { encodeIntHandle, recordKey } from '../../../engine/index.ts';
import { inTransaction, skipLostIds } from '../../../sql/index.ts';
import { SqlHarness } from '../support/sql-harness.ts';

test('after an unsafe recovery, a new table does not get the id of a lost table whose rows have survived', async (context) => {
  const sql = await SqlHarness.open();
  context.after(() => sql.close());
  await sql.query('CREATE DATABASE d');
  await sql.query('CREATE TABLE d.kept (id INT PRIMARY KEY)');
  const { catalog } = sql.layer;
  const idOf = (name: string): number => defined(catalog.snapshot().table('d', name), name).id;
  const lostId = (idOf('kept') + 5_000_000) as TableId;
  await inTransaction(catalog.storage, (transaction) =>
    transaction.put(recordKey(lostId, encodeIntHandle(1)), Buffer.of(0)),
  );
  await inTransaction(catalog.storage, skipLostIds);
  await sql.query('CREATE TABLE d.later (id INT PRIMARY KEY)');
  assert.ok(idOf('later') > lostId);
});
