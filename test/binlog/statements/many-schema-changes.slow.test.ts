import assert from 'node:assert/strict';
import { test } from 'node:test';
import { realEnv } from '../../../base/index.ts';
import { databasesAt } from '../../../sql/index.ts';
import { openLoggedServer } from './logged-server.ts';

test('a binlog node catches up after missing more DDL statements than the schema history retains', async (context) => {
  const server = await openLoggedServer();
  context.after(() => server.close());
  await server.log(['CREATE DATABASE d', 'CREATE TABLE d.t (id INT)']);
  const stopped = await server.openNode('second');
  await stopped.status();
  await stopped.close();
  const { storage } = server.catalog;
  const stoppedAt = await storage.currentTs();
  await server.sql.query('INSERT INTO d.t VALUES (1)');
  for (let change = 0; change < 4200; change++) await server.sql.query(`ALTER TABLE d.t COMMENT '${change}'`);

  const restarted = await server.openNode('second');
  try {
    assert.deepEqual(await restarted.status(), await server.binlog.status());
  } finally {
    await restarted.close();
  }
  await server.forget();
  assert.equal(await databasesAt(storage, realEnv.timers, stoppedAt), undefined);
});
