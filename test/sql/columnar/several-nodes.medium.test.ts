/** Tests that columnar replicas sharded over two nodes give the same results as the row store. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { rowsOf } from '../session/sql-server.ts';
import { answerOf } from './columnar-server.ts';
import { startSeveralNodes } from './memory-nodes.ts';
import { fillShared, QUERIES } from './shared-tables.ts';

test('queries on two columnar nodes return the same results as the row store', async (context) => {
  const server = await startSeveralNodes(2);
  context.after(() => server.close());
  const client = await server.connect();
  await client.query('create database d');
  await client.query('use d');
  await fillShared(client, 200);
  for (const sql of QUERIES) await answerOf(client, sql);
  assert.deepEqual(server.failures, []);
  assert.ok(server.links.messages > QUERIES.length);
  const [found] = await rowsOf(
    client,
    "select AVAILABLE as available, PROGRESS as progress from information_schema.tiflash_replica where TABLE_NAME = 'orders'",
  );
  assert.deepEqual(found, { available: 1, progress: 1 });
  assert.equal(server.sql.columnar?.replicas.readyCount, 0, 'the server keeps no copies of its own');
});
