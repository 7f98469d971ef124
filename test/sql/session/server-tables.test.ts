/** Tests how the server's own tables appear to dump tools. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { rowsOf, startSqlServer } from './sql-server.ts';

test('SHOW CREATE TABLE fails for mysql.user, so that a dump cannot overwrite accounts', async () => {
  const server = await startSqlServer();
  const root = await server.connect();
  const [shown] = await rowsOf(root, 'SHOW CREATE TABLE performance_schema.threads');
  assert.match(String(shown?.['Create Table']), /^CREATE TABLE `threads` \(/);
  await assert.rejects(root.query('SHOW CREATE TABLE mysql.user'), { errno: 1146 });
  await server.close();
});

test('mysqldump finds the mysql database, but no tables in it', async (t) => {
  const server = await startSqlServer();
  t.after(() => server.close());
  const root = await server.connect({ database: 'mysql', multipleStatements: true });
  await root.query('CREATE DATABASE d; CREATE TABLE d.t (a INT)');
  const dump = await server.connect({ database: 'mysql', connectAttributes: { program_name: 'mysqldump' } });
  assert.deepEqual(await rowsOf(dump, 'SHOW TABLES'), []);
  assert.notDeepEqual(await rowsOf(root, 'SHOW TABLES'), []);
  for (const sql of ['SHOW DATABASES', 'SHOW TABLES FROM d', "SHOW TABLES LIKE 'user'"])
    assert.deepEqual(await rowsOf(dump, sql), await rowsOf(root, sql));
});
