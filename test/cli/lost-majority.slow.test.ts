/**
 * Tests unsafe recovery after two of three stores are permanently lost: the diagnostics, the command's output and the
 * remaining data.
 */

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { type Connection, createConnection } from 'mysql2/promise';
import { type ClusterProcesses, type Member, startCluster } from '../support/cluster-process.ts';
import { clusterStatus, leadingDriver, untilReplicated } from '../support/cluster-view.ts';
import { eventually } from '../upgrade/followers.ts';

const ROWS = 400;
const mainScript = join(import.meta.dirname, '..', '..', 'cli', 'shoal.cjs');

let cluster: ClusterProcesses;
let sql: Connection;

const connect = (): Promise<Connection> => createConnection({ uri: cluster.gateways[0]?.url ?? '', rowsAsArray: true });

before(async () => {
  cluster = await startCluster({ stores: 3, gateways: 1, drivers: 3, binlogs: 1 });
  sql = await connect();
  await sql.query('CREATE DATABASE d');
  await sql.query('CREATE TABLE d.t (id INT PRIMARY KEY, v INT, KEY (v))');
  await sql.query(`INSERT INTO d.t VALUES ${Array.from({ length: ROWS }, (_, i) => `(${i}, ${i % 10})`).join(', ')}`);
  await sql.query('SPLIT TABLE d.t BY (100), (200), (300)');
  await sql.query('ALTER TABLE d.t SET TIFLASH REPLICA 1');
  await untilReplicated(cluster, 3);
});

after(async () => {
  sql.destroy();
  await cluster.stop();
});

interface Told {
  readonly code: number | null;
  readonly text: string;
  readonly problem: string;
}

async function ctl(...words: readonly string[]): Promise<Told> {
  const drivers = cluster.drivers.map(({ host, port }) => `${host}:${port}`).join(',');
  const child = spawn(process.execPath, [mainScript, 'ctl', '--pd', drivers, ...words], {
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const [told, problem]: string[][] = [[], []];
  child.stdout.on('data', (chunk: Buffer) => told?.push(chunk.toString()));
  child.stderr.on('data', (chunk: Buffer) => problem?.push(chunk.toString()));
  const [code] = (await once(child, 'close')) as [number | null];
  return { code, text: told?.join('') ?? '', problem: problem?.join('') ?? '' };
}

async function idOf({ host, port }: Member): Promise<number> {
  const { stores } = await clusterStatus(cluster);
  return stores.find(({ address }) => address === `${host}:${port}`)?.storeId ?? assert.fail('a store of the cluster');
}

async function resultOf(query: string): Promise<string> {
  return String((await sql.query(query))[0]);
}

/** Returns the id of the new table. */
async function createTable(name: string): Promise<number> {
  await sql.query(`CREATE TABLE d.${name} (id INT PRIMARY KEY)`);
  return Number(
    await resultOf(`SELECT DISTINCT table_id FROM information_schema.ddl_jobs WHERE table_name = '${name}'`),
  );
}

async function columnarCount(): Promise<number> {
  await sql.query("SET tidb_isolation_read_engines = 'tiflash'");
  return Number(await eventually(() => resultOf('SELECT COUNT(*) FROM d.t')));
}

test('unsafe recovery changes nothing while every store is alive', async () => {
  const { code, text } = await ctl('recover', '--yes');
  assert.equal(code, 0);
  assert.match(text, /nothing to recover/);
  const [store] = cluster.stores;
  const refused = await ctl('recover', '--yes', String(await idOf(store ?? assert.fail())));
  assert.notEqual(refused.code, 0);
  assert.match(refused.problem, /is alive; unsafe recovery can remove only permanently lost stores/);
});

test('forced recovery restores service from the last of three stores, and the two lost stores cannot rejoin', async () => {
  const [kept, ...lost] = cluster.stores;
  assert.ok(kept !== undefined && lost.length === 2);
  const ids = await Promise.all(lost.map(idOf));
  const [uuid, shared] = [await resultOf('SELECT @@server_uuid'), await resultOf('SELECT @@GLOBAL.gtid_executed')];
  // The binlog and the columnar replica receive a commit that the surviving store misses.
  await kept.end('SIGTERM');
  const lostTableId = await createTable('lost');
  await sql.query(`INSERT INTO d.t VALUES (${ROWS}, 0)`);
  assert.notEqual(await resultOf('SELECT @@GLOBAL.gtid_executed'), shared);
  assert.equal(await columnarCount(), ROWS + 1);
  const open = await connect();
  await open.query('BEGIN');
  await open.query('UPDATE d.t SET v = v + 100 WHERE id < 50');
  await Promise.all(lost.map((store) => store.end('SIGKILL')));
  open.destroy();
  await kept.start();
  const since = performance.now();
  while ((await ctl('regions', '--lost')).text.startsWith('None.')) {
    assert.ok(performance.now() - since < 60_000, 'the regions are named within a minute');
    await delay(500);
  }

  const asked = await ctl('recover');
  assert.notEqual(asked.code, 0, 'it asks first');
  assert.match(asked.text, /Stores to remove permanently: \d/);
  assert.match(asked.text, /recovered from/);
  assert.match(asked.problem, /nothing was changed/);

  const recovering = ctl('recover', '--yes', ...ids.map(String));
  while (JSON.parse((await ctl('--json', 'recover', '--status')).text) === null) await delay(50);
  // Another PD member takes over during the recovery.
  const { driver } = await leadingDriver(cluster);
  await driver.end('SIGKILL');
  const { code, text, problem } = await recovering;
  assert.equal(code, 0, `${text}\n${problem}`);
  assert.match(text, /All regions are available again/);
  await driver.start();

  await eventually(async () => assert.notEqual(await resultOf('SELECT @@server_uuid'), uuid));
  assert.equal(await resultOf('SELECT @@GLOBAL.gtid_executed'), shared);
  assert.equal(await columnarCount(), ROWS);
  const fresh = await connect();
  await fresh.query('UPDATE d.t SET v = v + 1 WHERE id < 100');
  const [[row]] = (await fresh.query('SELECT COUNT(*), SUM(v) FROM d.t')) as unknown as [unknown[][]];
  assert.deepEqual(row?.map(Number), [ROWS, ROWS * 4.5 + 100]);
  const [checked] = (await fresh.query('CHECK TABLE d.t')) as unknown as [unknown[][]];
  assert.equal(checked.at(-1)?.at(-1), 'OK');
  fresh.destroy();
  // The gateway has cached the lost table.
  sql.destroy();
  await cluster.gateways[0]?.end('SIGTERM');
  await cluster.gateways[0]?.start();
  sql = await connect();
  assert.ok((await createTable('later')) > lostTableId);

  for (const store of lost) await assert.rejects(store.start(), 'a lost store is refused with its old data');
});
