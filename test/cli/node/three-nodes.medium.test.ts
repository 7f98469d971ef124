/** Tests three real nodes. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { query } from '../../upgrade/followers.ts';
import { openSites, untilReplicated } from './node-sites.ts';

test('a single server grows to a three-node cluster that survives losing the first node, and the last node stops cleanly', async (context) => {
  const [a, b, c] = await openSites(context);
  await a.server().ready();
  await a.column('CREATE DATABASE d');
  await a.column('CREATE TABLE d.t (id INT PRIMARY KEY) SELECT 1 AS id');
  const [before] = await query(a.url, 'SHOW MASTER STATUS');
  await a.end('SIGTERM');
  await Promise.all([a.node(), b.node('--join', a.address), c.node('--join', a.address)].map((run) => run.ready()));
  await untilReplicated([a, b, c]);
  assert.deepEqual(await c.column('SELECT COUNT(*) FROM information_schema.cluster_info GROUP BY type'), [3, 3, 3, 3]);
  assert.deepEqual(
    await c.column("SELECT COUNT(*) FROM information_schema.cluster_load WHERE name = 'cpu-seconds'"),
    [3],
  );
  const metrics = await (await b.get('/metrics')).text();
  for (const name of ['sql_connections', 'store_leaders', 'pd_members', 'binlog_transactions'])
    assert.match(metrics, new RegExp(`^shoal_${name} `, 'm'));

  assert.equal(await a.end('SIGTERM'), 0);
  const [after] = await query(b.url, 'SHOW MASTER STATUS');
  assert.equal(after?.['Executed_Gtid_Set'], before?.['Executed_Gtid_Set']);
  await b.column('INSERT INTO d.t VALUES (2)');
  assert.deepEqual(await c.column('SELECT id FROM d.t'), [1, 2]);
  await b.end();
  assert.equal(await c.end('SIGTERM'), 0);
  assert.doesNotMatch(c.runs[0]?.output ?? '', /graceful shutdown timed out/);
});
