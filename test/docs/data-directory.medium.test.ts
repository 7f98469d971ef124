/** Compares the page on files with the directory of a real server. */

import assert from 'node:assert/strict';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { createConnection } from 'mysql2/promise';
import { startServer } from '../support/server-process.ts';
import { read } from './pages.ts';

test('the manual explains every entry of a data directory', async (t) => {
  const server = await startServer();
  t.after(() => server.stop());
  const connection = await createConnection({ uri: server.url, multipleStatements: true });
  await connection.query(`
    SET GLOBAL general_log = ON, binlog_mariadb = ON, binlog_streams = 1;
    CREATE DATABASE shop; CREATE TABLE shop.item (id INT PRIMARY KEY); INSERT INTO shop.item VALUES (1);
    ALTER TABLE shop.item SET TIFLASH REPLICA 1; SHOW BINARY LOG STATUS`);
  await connection.end();

  const names: string[] = [];
  for (const folder of ['', 'pd'])
    for (const entry of await readdir(join(server.dataDirectory, folder), { withFileTypes: true }))
      names.push(entry.isDirectory() ? `${entry.name}/` : entry.name);
  assert.ok(names.includes('binlog/'));
  const page = read('docs/reference/files.md');
  // A file is written under a temporary name before it replaces the old one.
  assert.deepEqual(
    names.filter((name) => !page.includes(`\`${name.replace(/\.(tmp|new)$/, '')}\``)),
    [],
  );
});
