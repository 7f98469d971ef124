/** Tests incremental backups, including a chain in which one backup is missing. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DirectoryTarget } from '../../backup/directory-target.ts';
import { manifestsIn } from '../../backup/layout.ts';
import { verifyTarget } from '../../backup/verify.ts';
import { MemoryDisk } from '../../base/index.ts';
import { openBackedServer } from './backed-server.ts';

const [OLD, NEW] = ['11111111-2222-4333-8444-555555555555', '99999999-2222-4333-8444-555555555555'];
const TARGET = "'local:///backup'";
const ROWS = 2048;

test('an incremental backup writes only the changed data, and restores all data', async () => {
  const disk = new MemoryDisk();
  await using old = await openBackedServer(disk, OLD);
  const run = async (...statements: readonly string[]): Promise<void> => {
    for (const statement of statements) await old.sql.query(statement);
  };
  await run('CREATE DATABASE d', 'USE d', 'CREATE TABLE t (id INT PRIMARY KEY, v VARBINARY(3000), n INT)');
  await run(
    'SET SESSION cte_max_recursion_depth = 10000',
    `INSERT INTO t WITH RECURSIVE s (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM s WHERE i < ${ROWS})
     SELECT i, CONCAT(RANDOM_BYTES(1024), RANDOM_BYTES(1024), RANDOM_BYTES(512)), 0 FROM s`,
  );
  const changes = [
    // The first backup is a full one, because there is none before it.
    [],
    ['UPDATE t SET n = 1 WHERE id = 1900', 'INSERT INTO t VALUES (10000, 0x00, 1)'],
    ['DELETE FROM t WHERE id BETWEEN 100 AND 700', 'INSERT INTO t SELECT id + 1000000, v, n FROM t WHERE id = 7'],
    [],
  ];
  for (const change of changes) {
    await run(...change, `BACKUP DATABASE * TO ${TARGET} LAST_BACKUP = 'newest'`);
  }
  const [sum = ''] = await old.rows('CHECKSUM TABLE d.t');
  const target = new DirectoryTarget(disk, '/backup');
  const copies = await manifestsIn(target);
  const [whole, ...increments] = copies;
  assert.ok(whole !== undefined && whole.base === undefined && whole.bytes > 4 << 20);
  for (const { base, bytes, needs } of increments) {
    assert.ok(base !== undefined && bytes < whole.bytes / 2, `${bytes} of ${whole.bytes}`);
    assert.ok(needs?.includes(`copies/${whole.ts}`));
  }
  assert.deepEqual((await verifyTarget(target)).faults, []);

  await using fresh = await openBackedServer(disk, NEW);
  await fresh.sql.query(`RESTORE DATABASE * FROM ${TARGET}`);
  assert.deepEqual(await fresh.rows('CHECKSUM TABLE d.t'), [sum]);
  assert.deepEqual(await fresh.rows('CHECK TABLE d.t'), ['d.t check status OK']);

  const [, link] = copies;
  const file = `/backup/increments/${link?.ts}/000001.data`;
  const bytes = Buffer.from((await disk.readFile(file)) ?? []);
  const changed = Buffer.from(bytes);
  changed[bytes.length >> 1]! ^= 1;
  await disk.replaceFile(file, changed);
  const { faults } = await verifyTarget(target);
  assert.match(faults.join('\n'), new RegExp(`${link?.ts}/000001.data is damaged`));
  assert.match(
    faults.join('\n'),
    new RegExp(`${copies[3]?.ts}/\\d+.data depends on .*${link?.ts}.*, which is damaged`),
  );
  await disk.replaceFile(file, bytes);
  await disk.remove(`/backup/copies/${whole.ts}`);
  assert.match((await verifyTarget(target)).faults.join('\n'), /depends on copies\/\d+\/\d+.data, which is missing/);
  await using last = await openBackedServer(disk, NEW);
  await assert.rejects(
    last.sql.query(`RESTORE DATABASE * FROM ${TARGET}`),
    /copies\/\d+\/\d+.data is missing: use another/,
  );
  assert.deepEqual(await last.rows("SHOW DATABASES LIKE 'd'"), []);
});
