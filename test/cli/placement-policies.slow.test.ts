/** Placement policies over real processes: stores in three regions, a table whose replicas and leader follow its policy. */

import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { type Connection, createConnection } from 'mysql2/promise';
import { isAlive, PlaygroundProcess } from '../support/playground-process.ts';

let directory: string;
let playground: PlaygroundProcess;
let connection: Connection;
let other: Connection;

async function connect(name: string): Promise<Connection> {
  const { host, port } = playground.part(name);
  const made = await createConnection({ host, port, user: 'root', rowsAsArray: true });
  made.on('error', () => undefined);
  return made;
}

async function rowsOf(sql: string): Promise<unknown[][]> {
  return (await connection.query(sql))[0] as unknown[][];
}

/** Returns the `region` labels of a table's replicas as `eu us us*`, with a star for the leader. */
async function placesOf(table: string): Promise<string> {
  const labels = new Map<unknown, string>();
  for (const [storeId, label] of await rowsOf('SELECT STORE_ID, LABEL FROM information_schema.TIKV_STORE_STATUS')) {
    const pairs = (typeof label === 'string' ? JSON.parse(label) : label) as { key: string; value: string }[];
    labels.set(storeId, pairs.find(({ key }) => key === 'region')?.value ?? '?');
  }
  const peers = await rowsOf(
    `SELECT DISTINCT p.STORE_ID, p.IS_LEADER FROM information_schema.TIKV_REGION_STATUS s
     JOIN information_schema.TIKV_REGION_PEERS p ON p.REGION_ID = s.REGION_ID WHERE s.TABLE_NAME = '${table}'`,
  );
  const places = peers.map(([storeId, isLeader]) => `${labels.get(storeId)}${Number(isLeader) === 1 ? '*' : ''}`);
  return places.sort().join(' ');
}

/** Waits until PD reports that all replicas are placed correctly. */
async function settled(table: string): Promise<string> {
  for (;;) {
    const [row] = await rowsOf(`SHOW PLACEMENT FOR TABLE ${table}`);
    if (row?.[2] === 'SCHEDULED') return await placesOf(table);
    await delay(100);
  }
}

before(async () => {
  directory = await mkdtemp(join(tmpdir(), 'shoal-policies-'));
  const stores = ['--store', '6', '--labels', 'region=us/us/eu/eu/asia/asia'];
  const others = ['--pd', '1', '--gateways', '2', '--binlog', '0'];
  playground = await PlaygroundProcess.start(['--data-dir', directory, ...stores, ...others]);
  [connection, other] = [await connect('sql-1'), await connect('sql-2')];
  await connection.query('CREATE DATABASE d');
  await connection.query('USE d');
  await other.query('USE d');
});

after(async () => {
  connection?.destroy();
  other?.destroy();
  await playground.end('SIGKILL');
  while (playground.parts.some(({ pid }) => isAlive(pid))) await delay(20);
  await rm(directory, { recursive: true, force: true });
});

test('a placement policy moves the replicas and leader of a table, also after it is altered', async () => {
  assert.deepEqual(await rowsOf('SHOW PLACEMENT LABELS'), [['region', '["asia", "eu", "us"]']]);
  await connection.query("CREATE PLACEMENT POLICY home PRIMARY_REGION='us' REGIONS='us,eu'");
  await connection.query('CREATE TABLE t (id INT PRIMARY KEY, v INT)');
  await connection.query('INSERT INTO t VALUES (1, 10), (2, 20)');
  await other.query('ALTER TABLE t PLACEMENT POLICY=home');
  assert.equal(await settled('t'), 'eu us us*');
  await connection.query("ALTER PLACEMENT POLICY home PRIMARY_REGION='asia' REGIONS='asia' FOLLOWERS=1");
  assert.equal(await settled('t'), 'asia asia*');
  await other.query('TRUNCATE TABLE t');
  await other.query('INSERT INTO t VALUES (3, 30)');
  assert.equal(await settled('t'), 'asia asia*', 'the rules follow the key range');
  assert.deepEqual(await rowsOf('SELECT * FROM t'), [[3, 30]]);
});

test('applying a placement policy that no store satisfies fails, and changes nothing', async () => {
  await connection.query("CREATE PLACEMENT POLICY mars PRIMARY_REGION='mars' REGIONS='mars'");
  await assert.rejects(connection.query('CREATE TABLE m (id INT PRIMARY KEY) PLACEMENT POLICY=mars'), {
    errno: 8236,
    message: /no store has region in mars; the existing stores have region asia, eu, us$/,
  });
  assert.deepEqual(await rowsOf("SHOW TABLES LIKE 'm'"), []);
});
