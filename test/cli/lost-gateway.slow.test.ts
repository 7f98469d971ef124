/** Tests that the locks of a dead or hung gateway block other gateways for only a few seconds. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { type Connection, createConnection } from 'mysql2/promise';
import { type ClusterProcesses, type Member, startCluster } from '../support/cluster-process.ts';

/** Without heartbeats, locks expire after 20 seconds and a gateway's registration after ten. */
const LIMIT_MS = 12_000;

let cluster: ClusterProcesses;

before(async () => {
  cluster = await startCluster({ stores: 1, gateways: 2 });
  const sql = await connect(0);
  await sql.query('CREATE DATABASE d');
  await sql.query('CREATE TABLE d.t (id INT PRIMARY KEY, v INT)');
  await sql.query('INSERT INTO d.t VALUES (1, 1), (2, 2), (3, 3)');
  sql.destroy();
});

after(() => cluster.stop());

function gateway(at: number): Member {
  return cluster.gateways[at] ?? assert.fail('a gateway');
}

async function connect(at: number): Promise<Connection> {
  const connection = await createConnection({ uri: gateway(at).url, rowsAsArray: true });
  connection.on('error', () => undefined);
  return connection;
}

async function millisecondsOf(action: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await action();
  return performance.now() - startMs;
}

/** Returns how long one gateway waits for the locks of another after `strike` hits that one. */
async function waits(strike: () => Promise<void>): Promise<number> {
  const [holder, other] = [await connect(1), await connect(0)];
  await holder.query('BEGIN');
  await holder.query('UPDATE d.t SET v = v + 100');
  await strike();
  const tookMs = await millisecondsOf(() => other.query('UPDATE d.t SET v = v + 1 WHERE id = 2'));
  holder.destroy();
  other.destroy();
  return tookMs;
}

test('the row locks of a killed gateway are released within a bounded time', async () => {
  const tookMs = await waits(() => gateway(1).end('SIGKILL'));
  await gateway(1).start();
  assert.ok(tookMs < LIMIT_MS, `${tookMs} ms`);
});

test('the row locks of a hung gateway are released within a bounded time', async () => {
  const tookMs = await waits(async () => gateway(1).signal('SIGSTOP'));
  gateway(1).signal('SIGCONT');
  assert.ok(tookMs < LIMIT_MS, `${tookMs} ms`);
});

test('the row locks of an idle transaction on a live gateway do not expire', async () => {
  const [holder, other] = [await connect(1), await connect(0)];
  await holder.query('BEGIN');
  await holder.query('UPDATE d.t SET v = v + 100 WHERE id = 1');
  await other.query('SET innodb_lock_wait_timeout = 12');
  await assert.rejects(other.query('UPDATE d.t SET v = 0 WHERE id = 1'), { errno: 1205 });
  await holder.query('COMMIT');
  for (const one of [holder, other]) one.destroy();
});
