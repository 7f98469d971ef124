/**
 * Tests `shoal playground`, which starts a whole cluster, and its administration through `shoal ctl`, system tables and
 * SQL.
 */

import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { type Connection, createConnection } from 'mysql2/promise';
import { isAlive, PlaygroundProcess } from '../support/playground-process.ts';

const mainScript = join(import.meta.dirname, '..', '..', 'cli', 'shoal.cjs');
const run = promisify(execFile);

let directory: string;
let playground: PlaygroundProcess;
const connections: Connection[] = [];

async function connect(name: string): Promise<Connection> {
  const { host, port } = playground.part(name);
  const connection = await createConnection({ host, port, user: 'root', rowsAsArray: true });
  connection.on('error', () => undefined);
  connections.push(connection);
  return connection;
}

async function rowsOf(connection: Connection, sql: string): Promise<unknown[][]> {
  return (await connection.query(sql))[0] as unknown[][];
}

/** What `shoal ctl` prints. */
async function ctl(...words: readonly string[]): Promise<string> {
  const { stdout } = await run(process.execPath, [mainScript, 'ctl', '--data-dir', directory, ...words]);
  return stdout;
}

before(async () => {
  directory = await mkdtemp(join(tmpdir(), 'shoal-playground-'));
  playground = await PlaygroundProcess.start(['--data-dir', directory, '--pd', '1', '--store', '1', '--binlog', '0']);
});

after(async () => {
  for (const connection of connections) connection.destroy();
  await playground.end('SIGKILL');
  // No child process may be left running.
  while (playground.parts.some(({ pid }) => isAlive(pid))) await delay(20);
  await rm(directory, { recursive: true, force: true });
});

test('the playground runs each cluster role in its own process, and every gateway serves SQL', async () => {
  assert.deepEqual(
    playground.parts.map(({ name, role }) => [name, role]),
    [
      ['pd-1', 'pd'],
      ['store-1', 'store'],
      ['sql-1', 'sql'],
      ['sql-2', 'sql'],
    ],
  );
  assert.equal(new Set(playground.parts.map(({ pid }) => pid)).size, 4);
  const [left, right] = [await connect('sql-1'), await connect('sql-2')];
  await left.query('CREATE DATABASE d');
  await left.query('CREATE TABLE d.t (id INT PRIMARY KEY, v INT, KEY (v))');
  await left.query('INSERT INTO d.t VALUES (1, 10), (2, 20)');
  assert.deepEqual(await rowsOf(right, 'SELECT id FROM d.t ORDER BY id'), [[1], [2]]);
});

test('ctl shows and changes members, stores, regions and settings', async () => {
  const members = JSON.parse(await ctl('members', '--json')) as { readonly isLeader: boolean }[];
  assert.deepEqual(
    members.map(({ isLeader }) => isLeader),
    [true],
  );
  const [store] = JSON.parse(await ctl('stores', '--json')) as { readonly storeId: number; readonly state: string }[];
  assert.equal(store?.state, 'up');
  const [region] = JSON.parse(await ctl('regions', '--json')) as { readonly regionId: number }[];
  assert.match(
    await ctl('why', 'region', String(region?.regionId)),
    /replicas +\| forbidden +\| 2 of 3 replicas need a store/,
  );
  assert.equal(await ctl('config', 'set', 'max-replicas', '1').then((text) => /max-replicas +\| 1 /.test(text)), true);
  assert.match(await ctl('why', 'region', String(region?.regionId)), /1 of 1, all on stores that are up/);
  await assert.rejects(ctl('store', 'remove', String(store?.storeId)), /0 others are up/);
  await assert.rejects(ctl('why', 'store', '99'), /store 99 is not known/);
  await assert.rejects(
    run(process.execPath, [mainScript, 'ctl', '--pd', '127.0.0.1:1', 'stores']),
    /cannot reach PD at 127\.0\.0\.1:1; use --pd to give its address/,
  );
});

test('cluster_info lists every process, and SQL shows the state of stores and placement', async () => {
  const sql = await connect('sql-1');
  const info = await rowsOf(
    sql,
    'SELECT TYPE, INSTANCE, VERSION <> "", UPTIME <> "" FROM information_schema.cluster_info',
  );
  const places = ['sql-1', 'sql-2', 'pd-1', 'store-1'].map((name) => playground.part(name));
  const types: Readonly<Record<string, string>> = { sql: 'tidb', pd: 'pd', store: 'tikv' };
  assert.deepEqual(
    info,
    places.map(({ role, host, port }) => [types[role], `${host}:${port}`, 1, 1]),
  );
  const settings = await rowsOf(sql, "SHOW CONFIG WHERE Type = 'tikv' AND Name = 'store.region-split-mb'");
  const { host, port } = playground.part('store-1');
  assert.deepEqual(settings, [['tikv', `${host}:${port}`, 'store.region-split-mb', '256']]);
  const load = await rowsOf(sql, "SELECT COUNT(*) FROM information_schema.cluster_load WHERE NAME = 'resident-bytes'");
  assert.deepEqual(load, [[4]]);
  const [store] = await rowsOf(sql, 'SELECT STORE_ID, STORE_STATE_NAME FROM information_schema.tikv_store_status');
  assert.equal(store?.[1], 'Up');
  const [reason] = await rowsOf(sql, `ADMIN WHY STORE ${String(store[0])}`);
  assert.deepEqual(reason?.slice(0, 2), ['store', 'fine']);
  assert.deepEqual(await rowsOf(sql, 'SHOW PLACEMENT'), [['CLUSTER', 'VOTERS=1', 'SCHEDULED']]);
  assert.deepEqual(await rowsOf(sql, "SHOW PLACEMENT LIKE 'TABLE%'"), []);
});

test('a PD setting changed by SET CONFIG is visible to ctl and to the other gateway', async () => {
  const [left, right] = [await connect('sql-1'), await connect('sql-2')];
  await left.query('SET CONFIG pd `schedule.leader-schedule-limit` = 7');
  assert.deepEqual(await rowsOf(right, "SHOW CONFIG WHERE Name = 'schedule.leader-schedule-limit'"), [
    ['pd', `127.0.0.1:${playground.part('pd-1').port}`, 'schedule.leader-schedule-limit', '7'],
  ]);
  assert.match(await ctl('config'), /leader-schedule-limit +\| 7 /);
  await assert.rejects(left.query("SET CONFIG pd max-store-down-time = '1'"), /at least 30s, not '1'/);
  await assert.rejects(left.query('SET CONFIG tikv x = 1'), /cannot be reconfigured at run time/);
});

test('a stopping SQL server reports not ready, lets a transaction finish, and restarts with the printed command', async () => {
  const { host, statusPort, pid } = playground.part('sql-2');
  const busy = await connect('sql-2');
  const idle = await connect('sql-2');
  await busy.query('BEGIN');
  await busy.query('INSERT INTO d.t VALUES (3, 30)');
  const isTold = new Promise<Error>((resolve) => idle.once('error', resolve));
  process.kill(pid, 'SIGTERM');
  assert.equal((await isTold).message, 'Server shutdown in progress');
  const health = await fetch(`http://${host}:${statusPort}/health`);
  assert.equal(health.status, 503);
  assert.match(await health.text(), /the server is stopping/);
  await busy.query('UPDATE d.t SET v = 31 WHERE id = 3');
  await busy.query('COMMIT');
  const [, command = ''] = await playground.says(/sql-2 has exited: exit code 0\. To start it again: shoal (.*)/);
  const again = spawn(process.execPath, [mainScript, ...command.split(' ')], { stdio: ['ignore', 'pipe', 'inherit'] });
  await once(again.stdout, 'data');
  assert.deepEqual(await rowsOf(await connect('sql-2'), 'SELECT v FROM d.t WHERE id = 3'), [[31]]);
  const ended = once(again, 'exit');
  again.kill('SIGTERM');
  await ended;
});

test('the playground refuses an invalid store count or base port with the reason', async () => {
  const refused = (...words: readonly string[]): Promise<unknown> =>
    run(process.execPath, [mainScript, 'playground', '--data-dir', directory, ...words]);
  await assert.rejects(refused('--store', '0'), /--store 0: the count must be from 1 to 20/);
  await assert.rejects(refused('--base-port', '65500'), /needs 100 consecutive ports/);
});
