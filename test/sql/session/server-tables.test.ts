/** SHOW CREATE TABLE of the server's own tables. */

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
