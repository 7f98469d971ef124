/** Tests table copies whose registration is rerun, because DDL on another gateway has taken their ids. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { unfinishedTableCopiesRange } from '../../../sql/metadata/meta-keys.ts';
import type { Storage } from '../../../tikv-lite/index.ts';
import { SqlHarness } from '../support/sql-harness.ts';
import { openTestStorage } from '../support/test-storage.ts';

function beforeCopyIsRegistered(storage: Storage, action: () => Promise<void>): void {
  const begin = storage.begin.bind(storage);
  storage.begin = (startTs, options) => {
    const transaction = begin(startTs, options);
    const [put, commit] = [transaction.put.bind(transaction), transaction.commit.bind(transaction)];
    transaction.put = (key, ...rest) => {
      if (key.startsWith(unfinishedTableCopiesRange.start)) {
        storage.begin = begin;
        transaction.commit = (...args) => action().then(() => commit(...args));
      }
      return put(key, ...rest);
    };
    return transaction;
  };
}

for (const change of ['MODIFY s VARCHAR(5), ALGORITHM = COPY', 'COALESCE PARTITION 1']) {
  test(`ALTER TABLE ${change} spares a table that another gateway creates meanwhile`, async (context) => {
    const storage = await openTestStorage();
    const sql = await SqlHarness.open(storage);
    context.after(() => sql.close());
    await sql.query('CREATE DATABASE db');
    await sql.query('CREATE TABLE db.t (id INT PRIMARY KEY, s VARCHAR(9)) PARTITION BY HASH (id) PARTITIONS 3');
    await sql.query("INSERT INTO db.t VALUES (1, 'a'), (2, 'b'), (3, 'c')");
    const other = await SqlHarness.open(storage);
    context.after(() => other.close());
    beforeCopyIsRegistered(storage, async () => {
      await other.query('CREATE TABLE db.created (id INT PRIMARY KEY)');
      await other.query('INSERT INTO db.created VALUES (7)');
    });
    const failure = await sql.query(`ALTER TABLE db.t ${change}`).then(() => undefined, String);
    assert.deepEqual((await other.query('SELECT id FROM db.created')).rows, [['7']]);
    assert.equal(failure, undefined);
    assert.deepEqual((await sql.query('SELECT s FROM db.t ORDER BY id')).rows.flat(), ['a', 'b', 'c']);
  });
}
