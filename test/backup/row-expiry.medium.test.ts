/** The TTL options pass through the binlog, and a restore turns row expiry off. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryDisk } from '../../base/index.ts';
import { openBackedServer, untilShipped } from './backed-server.ts';

test('a restored table keeps its TTL definition, but has TTL_ENABLE off', async () => {
  const disk = new MemoryDisk();
  await using source = await openBackedServer(disk, '11111111-1111-1111-1111-111111111111');
  for (const text of [
    'CREATE DATABASE d',
    'USE d',
    'CREATE TABLE copied (at DATE) TTL = at + INTERVAL 1 DAY',
    'CREATE TABLE removed LIKE copied',
    "ALTER TABLE removed TTL_ENABLE = 'ON'",
    "BACKUP LOGS TO 'local:///backups'",
    "BACKUP DATABASE * TO 'local:///backups'",
    "CREATE TABLE logged (at DATE) COMMENT 'kept' TTL = at + INTERVAL 2 DAY",
    'ALTER TABLE removed REMOVE TTL',
  ])
    await source.sql.query(text);
  await untilShipped(source);
  await using restored = await openBackedServer(disk, '22222222-2222-2222-2222-222222222222');
  await restored.sql.query("RESTORE DATABASE * FROM 'local:///backups' RESTORED_TS = 'end'");
  for (const table of ['copied', 'logged', 'removed']) {
    const [definition = ''] = await source.rows(`SHOW CREATE TABLE d.${table}`);
    assert.deepEqual(await restored.rows(`SHOW CREATE TABLE d.${table}`), [definition.replace("='ON'", "='OFF'")]);
  }
});
