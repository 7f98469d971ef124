/** Tests that no statement leaves the stored state of a removed table or event behind. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { databaseContents, eventLastDueKey, idRecoveryMarksRange } from '../../../sql/metadata/meta-keys.ts';
import { inTransaction } from '../../../sql/metadata/metadata-transaction.ts';
import { scanLatest } from '../../../sql/metadata/range-scans.ts';
import { openClockedServer } from '../past/clocked-server.ts';

const CHANGES = [
  'TRUNCATE t',
  'TRUNCATE t; FLASHBACK TABLE t',
  'ALTER TABLE t MODIFY n VARCHAR(9)',
  'ALTER TABLE t PARTITION BY HASH (id) PARTITIONS 2',
  'RENAME TABLE t TO e.t, e.t TO t',
  `CREATE TABLE p (id INT AUTO_INCREMENT, n INT, KEY (id)) PARTITION BY HASH (id) PARTITIONS 1;
   ALTER TABLE p EXCHANGE PARTITION p0 WITH TABLE t; DROP TABLE p`,
];

test('a table that gets another id leaves no counters behind', async (t) => {
  const { run, storage } = await openClockedServer(t);
  await run('CREATE DATABASE d; CREATE DATABASE e; USE d');
  for (const change of CHANGES) {
    await run('CREATE TABLE t (id INT AUTO_INCREMENT, n INT, KEY (id)); INSERT INTO t (n) VALUES (1)');
    await run(`${change}; INSERT INTO t (n) VALUES (2); DROP TABLE t`);
    for (const range of [databaseContents, idRecoveryMarksRange])
      assert.deepEqual(await scanLatest(storage, range), [], change);
  }
});

test('the time at which an event was last due follows the event, and is deleted with it', async (t) => {
  const { run, storage, layer } = await openClockedServer(t);
  const currentKey = () => eventLastDueKey(layer.catalog.snapshot().program('event', 'd', 'e')?.id ?? assert.fail());
  await run('CREATE DATABASE d; CREATE EVENT d.e ON SCHEDULE EVERY 1 DAY DISABLE DO DO 1');
  const first = currentKey();
  await inTransaction(storage, (transaction) => transaction.put(first, Buffer.from('7')));
  await run('ALTER EVENT d.e RENAME TO d.f; ALTER EVENT d.f RENAME TO d.e; DROP DATABASE d');
  assert.equal(await storage.getLatest(first), undefined);
  await run('FLASHBACK DATABASE d');
  const second = currentKey();
  assert.equal(Buffer.from((await storage.getLatest(second)) ?? []).toString(), '7');
  await run('DROP EVENT d.e');
  assert.equal(await storage.getLatest(second), undefined);
});
