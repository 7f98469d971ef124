/**
 * Tests the privileges for KILL. Users may kill their own connections, those of others need a privilege, and only
 * system users may kill those of system users.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startSqlServer } from '../session/sql-server.ts';

test('CONNECTION_ADMIN lets an account KILL the queries of other accounts, except those of root', async () => {
  const server = await startSqlServer();
  const root = await server.connect();
  await root.query('CREATE USER app@localhost, boss@localhost');
  const [one, other] = [await server.connect({ user: 'app' }), await server.connect({ user: 'app' })];
  const kill = (id: number): string => `KILL QUERY ${id}`;
  await one.query(kill(other.threadId));
  await assert.rejects(one.query(kill(root.threadId)), { errno: 1095 });
  await assert.rejects(one.query(kill(4_000_000_000)), { errno: 1094 });
  await root.query('GRANT CONNECTION_ADMIN ON *.* TO boss@localhost');
  const boss = await server.connect({ user: 'boss' });
  await boss.query(kill(one.threadId));
  await assert.rejects(boss.query(kill(root.threadId)), { errno: 1095 });
  await root.query(kill(boss.threadId));
  await server.close();
});
