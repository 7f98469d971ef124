/** Tests tables with several columnar replicas on three nodes, which stop and return. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { rowsOf } from '../session/sql-server.ts';
import { answerOf, untilAllReplicas } from './columnar-server.ts';
import { checkAfterWrite, checkSearch, fillWithTwoReplicas } from './failover-checks.ts';
import { startSeveralNodes } from './memory-nodes.ts';
import { QUERIES } from './shared-tables.ts';

const JOINS = QUERIES.slice(9, 17);

test('with two columnar replicas, queries keep running on them while a node is down', async (context) => {
  const server = await startSeveralNodes(3);
  context.after(() => server.close());
  const client = await server.connect();
  const vectors = await fillWithTwoReplicas(client);
  await client.query('alter table wide set tiflash replica 1');
  await client.query('alter table customer set tiflash replica 5');
  await untilAllReplicas(client, 'AVAILABLE_REPLICAS = least(3, REPLICA_COUNT) and PROGRESS = 1');
  await answerOf(client, 'select w.big, c.name from wide w join customer c on c.id = w.big');

  // The gateway still gets the node's status, so only the queries can notice the failure.
  const { links } = server;
  const [status, last] = [links.status.bind(links), await links.status('node-2:1')];
  links.status = async (address) => (address === 'node-2:1' ? last : status(address));
  await server.kill('node-2:1');
  await checkAfterWrite(client, JOINS);
  await checkSearch(vectors);

  links.status = status;
  await untilAllReplicas(client, 'PROGRESS < 1');
  const counts = `select concat_ws(' ', TABLE_NAME, REPLICA_COUNT, AVAILABLE, AVAILABLE_REPLICAS) as line
    from information_schema.tiflash_replica order by TABLE_NAME`;
  assert.deepEqual(
    (await rowsOf(client, counts)).map(({ line }) => line),
    ['customer 5 1 2', 'item 2 1 1', 'orders 2 1 1', 't 2 1 1', 'wide 1 0 0'],
  );
  await checkAfterWrite(client, JOINS);
  await checkSearch(vectors);

  // The node that has returned must serve the changes that it has missed.
  await server.join('node-2:1');
  await untilAllReplicas(client, 'PROGRESS = 1');
  await server.kill('node-1:1');
  await checkAfterWrite(client, JOINS);
  await checkSearch(vectors);
  assert.deepEqual(server.failures, []);

  await server.kill('node-2:1');
  await assert.rejects(answerOf(client, 'select count(*) from item'), { errno: 1815 });
  await answerOf(client, 'select count(*) from customer');
});
