/** Operates `shoal playground --tikv` with three PD members, three stores and mutual TLS. */

import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { createConnection, type RowDataPacket } from 'mysql2/promise';
import type { Status } from '../../dashboard/reports/api.ts';
import { DashboardClient } from '../cli/dashboard/dashboard-client.ts';
import { eventually } from '../ecosystem/sources/replica-pair.ts';
import { isAlive, PlaygroundProcess } from '../support/playground-process.ts';

let directory: string;
let playground: PlaygroundProcess;

function start(): Promise<PlaygroundProcess> {
  return PlaygroundProcess.start(['--data-dir', directory, '--tls', '--gateways=1', '--labels=zone=a/b/c']);
}

/** Runs the statement on a new connection. */
async function query(sql: string): Promise<Record<string, unknown>[]> {
  const { host, port } = playground.part('sql-1');
  const connection = await createConnection({
    host,
    port,
    user: 'root',
    multipleStatements: true,
    connectTimeout: 60_000,
  });
  const [rows] = await connection.query<RowDataPacket[]>(sql).finally(() => connection.destroy());
  return rows;
}

async function status(): Promise<Status> {
  return (await DashboardClient.open(playground.part('sql-1').statusPort)).view('status');
}

function killAt(address: unknown): void {
  const part = playground.parts.find(({ host, port }) => `${host}:${port}` === address);
  process.kill(part?.pid ?? assert.fail(`no process listens on ${address}`), 'SIGKILL');
}

before(async () => {
  directory = await mkdtemp(join(tmpdir(), 'shoal-tikv-'));
  playground = await start();
  await query('CREATE DATABASE d; CREATE TABLE d.t (id INT PRIMARY KEY); INSERT INTO d.t VALUES (1)');
});

after(async () => {
  await playground.end('SIGTERM');
  await rm(directory, { recursive: true, force: true, maxRetries: 3 });
});

test('the dashboard shows every process, with the versions, disks and regions that PD knows', async () => {
  await eventually('the cluster is healthy', async () => (await status()).state === 'healthy');
  const { members } = await status();
  const [drivers = [], stores = []] = ['pd', 'store'].map((wanted) => members.filter(({ role }) => role === wanted));
  assert.deepEqual(drivers.map(({ isLeader }) => isLeader).sort(), [false, false, true]);
  assert.deepEqual(stores.flatMap(({ labels }) => labels).sort(), ['zone=a', 'zone=b', 'zone=c']);
  for (const { version, startedMs } of [...drivers, ...stores]) assert.ok(/^\d+\.\d+/.test(version) && startedMs > 0);
  for (const { store, disk } of stores) assert.ok((store?.regions ?? 0) > 0 && (disk?.freeBytes ?? 0) > 0);
});

test('the system tables for regions show the sizes that PD reports', async () => {
  await query('SPLIT TABLE d.t BY (10)');
  await eventually('PD knows the sizes', async () => {
    const regions = await query('SHOW TABLE d.t REGIONS');
    assert.ok(regions.length > 1 && regions.every((region) => region['APPROXIMATE_SIZE(MB)'] !== 0));
    return regions.every((region) => region['APPROXIMATE_SIZE(MB)'] !== null && region['WRITTEN_BYTES'] !== null);
  });
  const stores = await query('SELECT STORE_STATE_NAME, REGION_SIZE > 0 FROM information_schema.TIKV_STORE_STATUS');
  assert.deepEqual(stores.map(Object.values), new Array(3).fill(['Up', 1]));
  await query('SELECT * FROM information_schema.TIDB_HOT_REGIONS');
});

test('a new connection waits for the election after the leader of the region with the accounts was killed', async () => {
  // Accounts are stored under keys that begin with `m`, which is 6D.
  const [leader] = await query(`SELECT DISTINCT ADDRESS FROM information_schema.TIKV_REGION_STATUS
    JOIN information_schema.TIKV_REGION_PEERS USING (REGION_ID) JOIN information_schema.TIKV_STORE_STATUS USING (STORE_ID)
    WHERE IS_LEADER AND START_KEY < '6D73686F616C3A62' AND (END_KEY = '' OR END_KEY > '6D73686F616C3A62')`);
  killAt(leader?.['ADDRESS']);
  assert.deepEqual(await query('SELECT 1 AS one'), [{ one: 1 }]);
  await playground.says(/store-\d has exited: signal SIGKILL. To start it again: \S+tikv-server --config /);
  await eventually('the dashboard names the store', async () => {
    const { state, problemDetails } = await status();
    const isNamed = problemDetails.some((one) => one.condition === 'store-down' && one.address === leader?.['ADDRESS']);
    return state === 'degraded' && isNamed;
  });
  await eventually('PD misses the store', async () => {
    const stores = await query('SELECT ADDRESS, STORE_STATE_NAME AS state FROM information_schema.TIKV_STORE_STATUS');
    return stores.some((store) => store['ADDRESS'] === leader?.['ADDRESS'] && store['state'] === 'Disconnected');
  });
});

test('writes and the binlog continue after the PD leader was killed', async () => {
  killAt((await status()).members.find(({ isLeader }) => isLeader)?.address);
  await query('INSERT INTO d.t VALUES (20)');
  await eventually('the binlog has the insert', async () => {
    await query('SHOW MASTER STATUS');
    return (await query('SHOW BINLOG EVENTS')).filter((event) => event['Event_type'] === 'Write_rows').length === 2;
  });
});

test('killing the playground ends all its processes, and a restarted playground keeps the data', async () => {
  await playground.end('SIGKILL');
  await eventually('all processes have exited', async () => !playground.parts.some(({ pid }) => isAlive(pid)));
  playground = await start();
  assert.deepEqual(await query('SELECT id FROM d.t ORDER BY id'), [{ id: 1 }, { id: 20 }]);
});
