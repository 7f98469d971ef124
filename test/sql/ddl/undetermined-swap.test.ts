/** Tests table copies whose final commit has an unknown outcome, as after the loss of a region's leader. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { defined } from '../../../base/index.ts';
import { encodeRecord } from '../../../sql/metadata/json-records.ts';
import { unfinishedCopyKey, unfinishedTableCopiesRange } from '../../../sql/metadata/meta-keys.ts';
import { inTransaction } from '../../../sql/metadata/metadata-transaction.ts';
import { type Storage, TransactionError } from '../../../tikv-lite/index.ts';
import { SqlHarness } from '../support/sql-harness.ts';
import { openTestStorage } from '../support/test-storage.ts';

type Arrival = 'before the error' | 'during the cleanup';

/** Makes the commit that swaps a copy in report an unknown outcome, although it reaches the store. */
function loseSwapResponse(storage: Storage, arrival: Arrival): void {
  const begin = storage.begin.bind(storage);
  const destroyRange = storage.destroyRange.bind(storage);
  let isArmed = true;
  let inFlight: (() => unknown) | undefined;
  storage.destroyRange = async (range) => {
    await destroyRange(range);
    const commit = inFlight;
    inFlight = undefined;
    await commit?.();
  };
  storage.begin = (startTs, options) => {
    const transaction = begin(startTs, options);
    const remove = transaction.delete.bind(transaction);
    transaction.delete = (key, order) => {
      if (isArmed && key.startsWith(unfinishedTableCopiesRange.start)) {
        isArmed = false;
        const commit = transaction.commit.bind(transaction);
        transaction.rollback = () => undefined;
        transaction.commit = async () => {
          if (arrival === 'before the error') await commit();
          else inFlight = commit;
          throw new TransactionError('undetermined', 'the response was lost');
        };
      }
      return remove(key, order);
    };
    return transaction;
  };
}

for (const arrival of ['before the error', 'during the cleanup'] as const) {
  for (const change of ['MODIFY s VARCHAR(5), ALGORITHM = COPY', 'COALESCE PARTITION 1']) {
    test(`ALTER TABLE ${change} keeps the rows if a commit reported as undetermined takes effect ${arrival}`, async (context) => {
      const storage = await openTestStorage();
      const sql = await SqlHarness.open(storage);
      context.after(() => sql.close());
      await sql.query('CREATE DATABASE db');
      await sql.query('CREATE TABLE db.t (id INT PRIMARY KEY, s VARCHAR(9)) PARTITION BY HASH (id) PARTITIONS 3');
      await sql.query("INSERT INTO db.t VALUES (1, 'a'), (2, 'b'), (3, 'c')");
      loseSwapResponse(storage, arrival);
      await assert.rejects(sql.query(`ALTER TABLE db.t ${change}`), /undetermined/);
      const reopened = await SqlHarness.open(storage);
      context.after(() => reopened.close());
      assert.deepEqual((await reopened.query('SELECT s FROM db.t ORDER BY id')).rows.flat(), ['a', 'b', 'c']);
    });
  }
}

async function openWithRows(context: TestContext) {
  const storage = await openTestStorage();
  const sql = await SqlHarness.open(storage);
  context.after(() => sql.close());
  await sql.query('CREATE DATABASE db');
  await sql.query('CREATE TABLE db.t (id INT PRIMARY KEY, s VARCHAR(9))');
  await sql.query("INSERT INTO db.t VALUES (1, 'a'), (2, 'b'), (3, 'c')");
  const { catalog } = sql.layer;
  const rowsAfterCollection = async (): Promise<unknown> => {
    await catalog.discarded.collect();
    return (await sql.query('SELECT s FROM db.t ORDER BY id')).rows.flat();
  };
  return { sql, catalog, table: defined(catalog.snapshot().table('db', 't'), 'the table'), rowsAfterCollection };
}

test('the cleanup of interrupted changes spares a copy that was swapped in after it had listed the copies', async (context) => {
  const { catalog, table, rowsAfterCollection } = await openWithRows(context);
  // The table plays a copy whose swap is still on its way to the store.
  await inTransaction(catalog.storage, (transaction) =>
    transaction.put(unfinishedCopyKey(table.id), encodeRecord({ id: table.id, of: table.id })),
  );
  const changeSchema = catalog.changeSchema.bind(catalog);
  context.mock.method(catalog, 'changeSchema', async (...args: Parameters<typeof changeSchema>) => {
    await inTransaction(catalog.storage, (transaction) => transaction.delete(unfinishedCopyKey(table.id)));
    return changeSchema(...args);
  });
  await catalog.unfinished.collect();
  assert.deepEqual(await rowsAfterCollection(), ['a', 'b', 'c']);
});

test('ALTER TABLE does not swap in a copy that the cleanup of another gateway has discarded', async (context) => {
  const { sql, catalog, table, rowsAfterCollection } = await openWithRows(context);
  const changeSchema = catalog.changeSchema.bind(catalog);
  const hook = context.mock.method(catalog, 'changeSchema', async (...args: Parameters<typeof changeSchema>) => {
    if (await catalog.unfinished.needsCleanup(table.id)) {
      hook.mock.restore();
      await catalog.unfinished.cleanUpTable(table.id);
    }
    return changeSchema(...args);
  });
  await assert.rejects(sql.query('ALTER TABLE db.t MODIFY s VARCHAR(5), ALGORITHM = COPY'), /has discarded the rows/);
  assert.deepEqual(await rowsAfterCollection(), ['a', 'b', 'c']);
});
