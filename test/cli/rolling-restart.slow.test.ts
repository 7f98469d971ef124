/**
 * Tests a rolling restart of every process in a cluster. No client may lose a transaction that it has begun on a
 * gateway.
 */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { type ClusterProcesses, startCluster } from '../support/cluster-process.ts';
import { untilReplicated } from '../support/cluster-view.ts';
import { createAccounts, isBalanced, TransferClients } from '../support/transfer-clients.ts';

const CLIENTS = 6;

let cluster: ClusterProcesses;
let urls: readonly string[];

before(async () => {
  cluster = await startCluster({ stores: 3, gateways: 2 });
  urls = cluster.gateways.map(({ url }) => url);
  await createAccounts(urls[0] ?? '');
  await untilReplicated(cluster, 3);
});

after(() => cluster.stop());

test('a rolling restart of gateways and stores under load causes no unexpected errors or wrong balances', async () => {
  const clients = new TransferClients({ urls, clients: CLIENTS });
  for (const member of [...cluster.gateways, ...cluster.stores]) {
    const before = clients.transfers;
    await member.end('SIGTERM');
    await member.start();
    while (clients.transfers < before + 2 * CLIENTS) await new Promise((resolve) => setTimeout(resolve, 20));
  }
  await clients.stop();
  assert.deepEqual(clients.surprises, []);
  assert.ok(await isBalanced(urls[0] ?? ''));
});
