/** Kills the processes of columnar nodes under queries on tables with two replicas. */

import { test } from 'node:test';
import { createConnection } from 'mysql2/promise';
import { startCluster } from '../../support/cluster-process.ts';
import { answerOf, untilAllReplicas } from './columnar-server.ts';
import { checkAfterWrite, checkSearch, fillWithTwoReplicas } from './failover-checks.ts';
import { QUERIES } from './shared-tables.ts';

test('queries on two columnar replicas survive kill -9 of each of three nodes', async (context) => {
  const cluster = await startCluster({ stores: 1, gateways: 1, columnars: 3 });
  context.after(() => cluster.stop('SIGKILL'));
  const client = await createConnection(cluster.gateways[0]!.url);
  client.on('error', () => undefined);
  context.after(() => client.destroy());
  const vectors = await fillWithTwoReplicas(client);
  for (const node of cluster.columnars) {
    await Promise.all([answerOf(client, QUERIES[11]!), node.end('SIGKILL')]);
    await checkSearch(vectors);
    await checkAfterWrite(client, QUERIES);
    await untilAllReplicas(client, 'AVAILABLE = 1 and AVAILABLE_REPLICAS = 1');
    await node.start();
    await checkAfterWrite(client, QUERIES.slice(9, 12));
    await untilAllReplicas(client, 'AVAILABLE_REPLICAS = 2 and PROGRESS = 1');
  }
  await checkAfterWrite(client, QUERIES);
});
