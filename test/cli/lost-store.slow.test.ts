/** Tests the permanent loss of stores, with real processes and disks. */

import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { type Connection, createConnection } from 'mysql2/promise';
import { type ClusterProcesses, type Member, startCluster } from '../support/cluster-process.ts';
import { busiestStore, untilReplicated } from '../support/cluster-view.ts';

const ROWS = 400;
const POLL_MS = 200;

let cluster: ClusterProcesses;
let sql: Connection;
/** The store that the first test lost. */
let away: Member;

before(async () => {
  cluster = await startCluster({
    stores: 4,
    gateways: 1,
    environment: { SHOAL_PD_MAX_STORE_DOWN_S: '30' },
  });
  sql = await createConnection({ uri: cluster.gateways[0]?.url ?? '', rowsAsArray: true });
  await sql.query('CREATE DATABASE d');
  await sql.query('CREATE TABLE d.t (id INT PRIMARY KEY, v INT, KEY (v))');
  await sql.query(`INSERT INTO d.t VALUES ${Array.from({ length: ROWS }, (_, i) => `(${i}, ${i % 10})`).join(', ')}`);
  await sql.query('SPLIT TABLE d.t BY (50), (100), (150), (200), (250), (300), (350)');
  await untilReplicated(cluster, 3);
});

after(async () => {
  sql.destroy();
  await cluster.stop();
});

async function stateOf({ host, port }: Member): Promise<readonly string[]> {
  const [rows] = await sql.query(
    'SELECT STORE_STATE_NAME FROM information_schema.tikv_store_status WHERE ADDRESS = ? ORDER BY STORE_ID',
    [`${host}:${port}`],
  );
  return (rows as string[][]).map(([state = '']) => state);
}

async function until(what: string, limitMs: number, isSo: () => Promise<boolean>): Promise<void> {
  const startMs = performance.now();
  const isKnownSo = (): Promise<boolean> =>
    isSo().catch((error: { readonly errno?: number }) => {
      // PD may be slow to respond on a busy machine.
      if (error.errno === 9001) return false;
      throw error;
    });
  while (!(await isKnownSo())) {
    if (performance.now() - startMs > limitMs) assert.fail(`not within ${limitMs} ms: ${what}\n${await reasons()}`);
    await delay(POLL_MS);
  }
}

/** Returns PD's explanation of the state of each region. */
async function reasons(): Promise<string> {
  const [regions] = await sql.query('SELECT DISTINCT REGION_ID FROM information_schema.tikv_region_peers');
  const told: string[] = [];
  for (const [id] of regions as number[][]) {
    const [rows] = await sql.query(`ADMIN WHY REGION ${id}`);
    told.push(...(rows as string[][]).map((row) => `region ${id}: ${row.join(' ')}`));
  }
  return told.join('\n');
}

/** No region has a replica at the address any more, and each has three. */
async function isLeft({ host, port }: Member): Promise<boolean> {
  const [[left], [incomplete]] = (await Promise.all([
    sql.query(
      `SELECT COUNT(*) FROM information_schema.tikv_region_peers p JOIN information_schema.tikv_store_status s
       ON p.STORE_ID = s.STORE_ID WHERE s.ADDRESS = '${host}:${port}' AND s.STORE_STATE_NAME <> 'Up'`,
    ),
    sql.query(
      'SELECT COUNT(*) FROM (SELECT REGION_ID FROM information_schema.tikv_region_peers GROUP BY REGION_ID HAVING COUNT(*) <> 3) r',
    ),
  ])) as unknown as [[number[][]], [number[][]]];
  return left[0]?.[0] === 0 && incomplete[0]?.[0] === 0;
}

async function isWhole(): Promise<void> {
  const [rows] = await sql.query('SELECT COUNT(*), SUM(v) FROM d.t');
  assert.deepEqual((rows as unknown[][])[0]?.map(Number), [ROWS, ROWS * 4.5]);
  await sql.query('ADMIN CHECK TABLE d.t');
}

test('the replicas of a store that is down move to a spare store', async () => {
  // Which store holds what depends on the order in which they joined.
  const lost = await busiestStore(cluster);
  away = lost;
  await lost.end('SIGKILL');
  // This is sooner than missed heartbeats alone would reveal.
  await until('it is disconnected', 15_000, async () => (await stateOf(lost))[0] === 'Disconnected');
  await until('it is down', 60_000, async () => (await stateOf(lost))[0] === 'Down');
  await until('its replicas are elsewhere', 120_000, () => isLeft(lost));
  await isWhole();
});

test('an empty store replaces a lost one at the same address', async () => {
  const lost = cluster.stores.find((store) => store !== away) as Member;
  await lost.end('SIGKILL');
  await rm(join(cluster.directory, lost.name), { recursive: true });
  await lost.start();
  assert.deepEqual(await stateOf(lost), ['Up'], 'the former one is a tombstone');
  await until('every region has three replicas', 120_000, () => isLeft(lost));
  await isWhole();
});
