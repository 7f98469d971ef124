import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually } from '../../upgrade/followers.ts';
import { rowsOf, startSqlServer } from '../session/sql-server.ts';
import { helperSettings } from '../support/helpers.ts';

test('an idle helper stops only once memory is short, and the next query starts another', async (t) => {
  let isShort = false;
  let checks = 0;
  const isMemoryShort = () => {
    checks++;
    return isShort;
  };
  const server = await startSqlServer(undefined, { helpers: { ...helperSettings, isMemoryShort } });
  t.after(() => server.close());
  const client = await server.connect();
  for (const sql of ['CREATE DATABASE d', 'CREATE TABLE d.t (v INT)', 'INSERT INTO d.t VALUES (1), (2)'])
    await client.query(sql);
  const helperCount = () => server.sql.offload?.helpers.processIds.length;
  const query = async () => assert.deepEqual(await rowsOf(client, 'SELECT MAX(v) AS v FROM d.t'), [{ v: 2 }]);

  await query();
  await eventually(async () => assert.ok(checks > 0));
  assert.equal(helperCount(), 1);
  isShort = true;
  await eventually(async () => assert.equal(helperCount(), 0));
  await query();
  assert.equal(helperCount(), 1);
  assert.equal(server.sql.offload?.helpers.deaths, 0);
});
