/** Tests XA transactions across the sessions that begin, prepare and finish them. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { realEnv } from '../../../base/index.ts';
import { openSql } from '../../../sql/index.ts';
import { openMemoryStore } from '../support/memory-store.ts';
import { SqlHarness } from '../support/sql-harness.ts';

test('a prepared XA transaction outlives its session, and another session can commit or roll it back', async () => {
  const { storage, close } = await openMemoryStore();
  const layer = await openSql({ env: realEnv, storage, version: '0.1.0', systemTimeZone: 'UTC', variables: {} });
  const [one, other] = [SqlHarness.over(layer, 1), SqlHarness.over(layer, 2)];
  const refused = (session: SqlHarness, sql: string, errno: number): Promise<void> =>
    assert.rejects(session.query(sql), { errno }, sql);
  await one.query('CREATE DATABASE d');
  await one.query('CREATE TABLE d.t (id INT PRIMARY KEY)');

  for (const [name, id] of [
    ['a', 1],
    ['b', 2],
  ] as const) {
    await one.query(`XA START '${name}'`);
    await one.query(`INSERT INTO d.t VALUES (${id})`);
    for (const sql of ['COMMIT', 'BEGIN', 'CREATE TABLE d.u (id INT)', `XA ROLLBACK '${name}'`])
      await refused(one, sql, 1399);
    await one.query(`XA END '${name}'`);
    await refused(one, 'SELECT * FROM d.t', 1399);
    await one.query(`XA PREPARE '${name}'`);
    await refused(other, `XA START '${name}'`, 1440);
    await refused(other, `XA START '${name}', '', 7`, 1440);
    await refused(other, `XA START '${name.repeat(65)}'`, 1064);
  }
  // The session is free for other work, which does not see theirs.
  assert.deepEqual((await one.query('SELECT * FROM d.t')).rows, []);
  await one.query("XA START 'lost'");
  await one.query('INSERT INTO d.t VALUES (3)');
  await one.session.close();

  assert.deepEqual((await other.query('XA RECOVER')).rows, [
    ['1', '1', '0', 'a'],
    ['1', '1', '0', 'b'],
  ]);
  await other.query("XA COMMIT 'a'");
  await other.query("XA ROLLBACK 'b'");
  await refused(other, "XA COMMIT 'b'", 1397);
  assert.deepEqual((await other.query('SELECT * FROM d.t')).rows, [['1']]);
  await other.query('INSERT INTO d.t VALUES (2), (3)');
  await other.query("XA START 'lost'");

  await other.close();
  await close();
});
