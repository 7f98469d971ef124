/** Tests a dump through a binlog node's service to a consumer that is slower than the node. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pause, realEnv } from '../../../base/index.ts';
import { openServedNodes } from './served-nodes.ts';

test('a slow consumer gets the whole binlog', { timeout: 30_000 }, async (context) => {
  const cluster = await openServedNodes();
  context.after(() => cluster.close());
  await cluster.add('node');
  const { sql } = cluster.server;
  await sql.query('CREATE DATABASE d');
  await sql.query('CREATE TABLE d.t (id INT PRIMARY KEY, body LONGTEXT)');
  for (let id = 0; id < 400; id++) await sql.query(`INSERT INTO d.t VALUES (${id}, REPEAT('x', 50000))`);
  const log = cluster.client();
  const { file, position } = await log.status();
  let reached = 0;
  await log.dump(
    { file, position: 4, gtids: undefined, waits: false, checksum: 'CRC32', heartbeatMs: 0 },
    {
      isGone: false,
      onDisconnect: () => undefined,
      send: (event) => {
        reached = Math.max(reached, Buffer.from(event).readUInt32LE(13));
        return event.length > 50_000 ? pause(realEnv.timers, 2) : undefined;
      },
    },
  );
  assert.equal(reached, position);
});
