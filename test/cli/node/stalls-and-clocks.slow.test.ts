/** Three real nodes, of which the PD leader has a wrong clock or is stalled. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import mysql, { type RowDataPacket } from 'mysql2/promise';
import { type ClusterProcesses, startCluster } from '../../support/cluster-process.ts';
import { leadingDriver, untilReplicated } from '../../support/cluster-view.ts';
import { placeLeaders, withPd } from '../../support/leader-placement.ts';

const HOUR_MS = 3_600_000;
let cluster: ClusterProcesses;

before(async () => {
  cluster = await startCluster({ nodes: 3, hasShiftableClocks: true });
  await untilReplicated(cluster, 3);
  await query(cluster.pd.url, 'CREATE DATABASE d');
  await query(cluster.pd.url, 'CREATE TABLE d.t (id INT PRIMARY KEY)');
});
after(() => cluster.stop('SIGKILL'));

async function query(url: string, sql: string): Promise<RowDataPacket[]> {
  const connection = await mysql.createConnection(url);
  return (await connection.query<RowDataPacket[]>(sql).finally(() => connection.destroy()))[0];
}

async function electionCounts(): Promise<readonly string[]> {
  const pages = cluster.nodes.map(async ({ host, statusPort }) =>
    (await fetch(`http://${host}:${statusPort}/metrics`)).text(),
  );
  return (await Promise.all(pages)).flatMap((page) => page.match(/^shoal_raft_elections.*/gm) ?? assert.fail(page));
}

test('NOW() is right on each node whose clock is hours off', async () => {
  for (const node of cluster.nodes) {
    for (const shiftMs of [2 * HOUR_MS, -2 * HOUR_MS, 0]) {
      cluster.shiftClock(node, shiftMs);
      const [row] = await query(node.url, 'DO SLEEP(0.1)').then(() =>
        query(node.url, 'SELECT UNIX_TIMESTAMP() AS now, COUNT(*) FROM d.t'),
      );
      assert.equal(Math.round(Math.abs(row?.['now'] * 1000 - Date.now()) / HOUR_MS), 0);
    }
  }
});

test('a stall of three seconds causes no election and aborts no transaction', async (t) => {
  const { driver } = await leadingDriver(cluster);
  await withPd(cluster, (pd) => placeLeaders(pd, () => driver.address));
  const clients = await Promise.all(cluster.nodes.map(({ url }) => mysql.createConnection(url)));
  for (const [id, client] of clients.entries()) {
    t.after(() => client.destroy());
    await client.query('BEGIN');
    await client.query('INSERT INTO d.t VALUES (?)', [id]);
  }
  const elections = await electionCounts();
  driver.signal('SIGSTOP');
  const resumed = delay(3000).then(() => driver.signal('SIGCONT'));
  await Promise.all([resumed, ...clients.map((client) => client.query('COMMIT'))]);
  assert.equal((await query(driver.url, 'SELECT id FROM d.t')).length, 3);
  assert.deepEqual(await electionCounts(), elections);
});

test('a node that stays stalled is replaced', async () => {
  const { driver } = await leadingDriver(cluster);
  const others = cluster.nodes.filter((node) => node !== driver);
  driver.signal('SIGSTOP');
  await query(others[0]!.url, 'INSERT INTO d.t VALUES (10)');
  assert.equal((await query(others[1]!.url, 'SELECT id FROM d.t WHERE id = 10')).length, 1);
});
