/**
 * Tests rebuilding PD from the stores after all PD members and their data are lost. The cluster must then continue to
 * work.
 */

import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { createConnection } from 'mysql2/promise';
import { NEWEST_FEATURE_VERSION, realEnv } from '../../base/index.ts';
import { GrpcPdClient } from '../../pd/rpc/index.ts';
import { startCluster } from '../support/cluster-process.ts';
import { startRole } from '../support/role-process.ts';
import { eventually } from '../upgrade/followers.ts';

test('a PD that is rebuilt from the stores serves the cluster, and repeats no timestamp', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'shoal-lost-'));
  const cluster = await startCluster({ stores: 2, gateways: 1, directory });
  const { pd, stores, gateways } = cluster;
  const connection = await createConnection({ uri: gateways[0]?.url ?? '', rowsAsArray: true });
  const address = `${pd.host}:${pd.port}`;
  const { clock, timers } = realEnv;
  const ask = async <T>(request: (client: GrpcPdClient) => Promise<T>): Promise<T> => {
    const client = await GrpcPdClient.connect({ endpoints: [address], clock, timers });
    try {
      return await request(client);
    } finally {
      await client.close();
    }
  };
  const now = (): Promise<bigint> => ask(async (client) => client.getTs());
  const recovery = [
    ...['--addr', address, '--data-dir', join(directory, 'anew'), '--status-port', '0'],
    ...['--recover-from', stores.map(({ host, port }) => `${host}:${port}`).join(',')],
  ];
  await connection.query('CREATE DATABASE d');
  await connection.query('CREATE TABLE d.t (id INT PRIMARY KEY)');
  await connection.query('INSERT INTO d.t VALUES (1)');
  // Recovery is refused while a PD is still running, to prevent creating a second one by mistake.
  await assert.rejects(startRole('pd', [...recovery, '--addr', '127.0.0.1:0']), /ended before it was ready/);
  const before = await now();
  await pd.end('SIGKILL');
  await rm(join(directory, 'pd'), { recursive: true });
  // A store that restarts meanwhile serves before PD knows of it.
  await stores[0]?.end('SIGKILL');
  const returned = stores[0]?.start();
  let anew = await startRole('pd', recovery);
  await returned;
  assert.ok((await now()) > before);
  await connection.query('INSERT INTO d.t VALUES (2)');
  await connection.query('CREATE TABLE d.u (id INT PRIMARY KEY)');
  // The store that kept running must announce its version again.
  await eventually(async () =>
    assert.equal((await ask((pd) => pd.ask({ kind: 'features' }))).activeVersion, NEWEST_FEATURE_VERSION),
  );
  // Running the same command again is an ordinary start.
  await anew.end('SIGTERM');
  anew = await startRole('pd', recovery);
  await connection.query('INSERT INTO d.u SELECT id FROM d.t');
  assert.deepEqual((await connection.query('SELECT COUNT(*) FROM d.u'))[0], [[2]]);
  connection.destroy();
  for (const member of [...gateways, ...stores]) await member.end('SIGTERM');
  await anew.end('SIGTERM');
  await rm(directory, { recursive: true, force: true });
});
