import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defined, realEnv } from '../../../base/index.ts';
import { indexRange } from '../../../engine/index.ts';
import { loadIndexes } from '../../../sql/execution/ddl/index-load.ts';
import { Catalog } from '../../../sql/schema/catalog/catalog.ts';
import { testContext } from '../../engine/expression/context.ts';
import { SqlHarness } from '../support/sql-harness.ts';
import { openTestStorage } from '../support/test-storage.ts';

for (const shortcuts of [true, false]) {
  test(`backfill writes entries that were deleted while the index was delete-only (storage fast paths: ${shortcuts})`, async (t) => {
    const storage = await openTestStorage({ shortcuts });
    const sql = await SqlHarness.open(storage);
    t.after(() => sql.close());
    await sql.query('CREATE DATABASE d');
    await sql.query('CREATE TABLE d.t (id INT PRIMARY KEY, v INT, w INT, KEY v (v), UNIQUE w (w))');
    await sql.query('INSERT INTO d.t VALUES (1, 7, 1), (2, 7, 2), (3, 8, 3)');
    const catalog = await Catalog.open(storage, realEnv);
    t.after(() => catalog.close());
    const table = defined(catalog.snapshot().table('d', 't'), 'the table');
    const indexes = table.indexes.filter(({ primary }) => !primary);
    const deleting = storage.begin(await storage.currentTs(), { mode: 'optimistic', maxMemoryBytes: 1 << 20 });
    for (const { id } of indexes)
      for (const { key } of await deleting.scan(indexRange(table.id, id), {}).next(10)) deleting.delete(key);
    await deleting.commit();

    assert.equal(await loadIndexes({ storage, evaluation: testContext() }, table, indexes), 3);
    for (const name of ['v', 'w']) {
      const { rows } = await sql.query(`SELECT COUNT(*) FROM d.t FORCE INDEX (${name}) WHERE ${name} > 0`);
      assert.deepEqual(rows, [['3']]);
    }
  });
}
