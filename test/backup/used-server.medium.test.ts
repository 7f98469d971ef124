/** A whole restore into a server that has already executed the GTIDs of the replayed transactions. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryDisk } from '../../base/index.ts';
import { openBackedServer, run, untilShipped } from './backed-server.ts';

const [SOURCE, OTHER] = ['11111111-2222-4333-8444-555555555555', '99999999-2222-4333-8444-555555555555'];

test('the binlog is replayed again after DROP DATABASE, under new GTIDs', async (context) => {
  const disk = new MemoryDisk();
  const [source, other] = [await openBackedServer(disk, SOURCE), await openBackedServer(disk, OTHER)];
  context.after(async () => {
    for (const server of [source, other]) await server[Symbol.asyncDispose]();
  });
  await run(source, 'CREATE DATABASE d', "BACKUP LOGS TO '/b'", "BACKUP DATABASE * TO '/b'");
  await run(
    source,
    'CREATE TABLE d.t (id INT PRIMARY KEY)',
    'INSERT INTO d.t VALUES (1)',
    'INSERT INTO d.t VALUES (2)',
  );
  await untilShipped(source);
  const restore = `RESTORE DATABASE * FROM '/b' RESTORED_TS = '${await source.layer.catalog.storage.currentTs()}'`;
  await untilShipped(source);
  await run(other, restore);
  for (const [server, executed] of [
    [other, `${SOURCE}:1-4,\n${OTHER}:1-4`],
    [source, `${SOURCE}:1-8`],
  ] as const) {
    await run(server, 'DROP DATABASE d', restore);
    assert.equal((await server.rows('SELECT id FROM d.t ORDER BY id')).join(), '1,2');
    assert.equal((await server.rows('SELECT @@gtid_executed')).join(), executed);
  }
});
