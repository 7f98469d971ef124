import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryDisk } from '../../base/index.ts';
import { openBackedServer } from './backed-server.ts';

test('consecutive rows that are each larger than a block of the backup file are backed up and restored', async () => {
  const disk = new MemoryDisk();
  await using old = await openBackedServer(disk, '11111111-2222-4333-8444-555555555555');
  await old.sql.query('CREATE DATABASE d');
  await old.sql.query('CREATE TABLE d.doc (id INT PRIMARY KEY, body LONGBLOB)');
  await old.sql.query("INSERT INTO d.doc VALUES (1, REPEAT('a', 1200000)), (2, REPEAT('b', 1100000)), (3, 'c')");
  await old.sql.query("BACKUP DATABASE * TO '/backup'");
  await using fresh = await openBackedServer(disk, '99999999-2222-4333-8444-555555555555');
  await fresh.sql.query("RESTORE DATABASE * FROM '/backup'");
  const rows = 'SELECT id, LENGTH(body), CRC32(body) FROM d.doc ORDER BY id';
  assert.deepEqual(await fresh.rows(rows), await old.rows(rows));
});
