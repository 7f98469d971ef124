/** Tests a binlog node whose disk is full while the cluster goes on committing. */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { type Disk, DiskError, pause, realEnv } from '../../../base/index.ts';
import { readCheckpoint } from '../../../binlog/files/checkpoint.ts';
import { openSql } from '../../../sql/index.ts';
import { SqlHarness } from '../../sql/support/sql-harness.ts';
import { CollectingClient, REQUEST } from '../serve/collecting-client.ts';
import { openServedNodes } from './served-nodes.ts';

/** Collects events up to the one that contains `text`. */
class ClientUntil extends CollectingClient {
  readonly #text: string;

  constructor(text: string) {
    super();
    this.#text = text;
  }

  override send(event: Uint8Array): undefined {
    super.send(event);
    if (Buffer.from(event).includes(this.#text)) this.leave();
  }
}

function diskThatIsFull(isFull: () => boolean): Disk {
  const open: Disk['open'] = async (path, options) => {
    const file = await realEnv.disk.open(path, options);
    const write = file.write.bind(file);
    file.write = (...args) => (isFull() ? Promise.reject(new DiskError('ENOSPC', 'no space left')) : write(...args));
    return file;
  };
  return Object.assign(Object.create(realEnv.disk), { open });
}

/** Opens a gateway and a node. `fill` stalls that node in its second file. */
async function openWithFullNode(t: TestContext) {
  const nodes = await openServedNodes();
  const { server } = nodes;
  let isFull = false;
  const { node: full } = await nodes.add('full', { disk: diskThatIsFull(() => isFull) });
  const { storage } = server.sql.session.session.server;
  const options = { env: realEnv, storage, version: '0.1.0', systemTimeZone: 'UTC', variables: {} };
  const sql = SqlHarness.over(await openSql({ ...options, binlog: nodes.client() }));
  t.after(() => sql.close().then(nodes.close));
  const fill = async (): Promise<void> => {
    await server.log(['CREATE DATABASE d', 'CREATE TABLE d.t (s MEDIUMTEXT)', 'FLUSH BINARY LOGS']);
    await sql.query('SHOW MASTER STATUS');
    await full.status();
    while ((await readCheckpoint(realEnv.disk, join(server.directory, 'full')))?.file !== 2)
      await pause(realEnv.timers, 20);
    isFull = true;
    for (let row = 0; row < 10; row++) await server.sql.query("INSERT INTO d.t VALUES (REPEAT('.', 1000000))");
    await assert.rejects(full.status(), { errno: 1598 });
  };
  return { cluster: { ...nodes, full }, sql, fill };
}

test('a gateway leaves its own node when that cannot write, and a dump of that node ends', {
  timeout: 50_000,
}, async (t) => {
  const cluster = await openServedNodes();
  t.after(cluster.close);
  const { server } = cluster;
  let isFull = false;
  const disk = diskThatIsFull(() => isFull);
  await cluster.add('other');
  const { node: own, address: ownAddress } = await cluster.add('own', { disk });
  const log = cluster.client({ ownAddress });
  await server.log(['CREATE DATABASE d', 'CREATE TABLE d.t (id INT PRIMARY KEY, s MEDIUMTEXT)']);
  await log.status();

  const [replica, direct] = [new ClientUntil('the last row'), new ClientUntil('the last row')];
  const followed = log.dump({ ...REQUEST, waits: true }, replica);
  const ended = assert.rejects(own.dump({ ...REQUEST, waits: true }, direct), /disk is full or does not respond/);
  isFull = true;
  for (let id = 1; id <= 12; id++) await server.sql.query(`INSERT INTO d.t VALUES (${id}, REPEAT('.', 1000000))`);
  await server.sql.query("INSERT INTO d.t VALUES (0, 'the last row')");
  await Promise.all([followed, ended]);
  assert.equal(replica.events.filter(({ length }) => length > 1_000_000).length, 12);
  assert.equal((await log.status()).position, (await server.binlog.status()).position);
  await assert.rejects(own.status(), { errno: 1598 });

  isFull = false;
  while (own.written.position < server.binlog.written.position) await pause(realEnv.timers, 20);
  assert.equal((await own.status()).position, server.binlog.written.position);
});

test('the only node of a cluster reports its position and its files when it cannot write', async (t) => {
  const { cluster, sql, fill } = await openWithFullNode(t);
  await fill();
  const reached = cluster.full.written;
  const { rows } = await sql.query('SHOW MASTER STATUS');
  assert.equal(rows[0]?.[0], reached.file);
  assert.match(String((await sql.query('SHOW WARNINGS')).rows), /disk is full/);
  assert.deepEqual(
    (await sql.query('SHOW BINARY LOGS')).rows.map(([name]) => name),
    ['binlog.000001', 'binlog.000002'],
  );
  await sql.query('START TRANSACTION WITH CONSISTENT SNAPSHOT');
  await assert.rejects(sql.query('SHOW MASTER STATUS'), { errno: 1598 });
});

test('a purge reaches every node, also one that cannot write and lacks the named file', async (t) => {
  const { cluster, sql, fill } = await openWithFullNode(t);
  const { node: other } = await cluster.add('other');
  await fill();
  await sql.query('FLUSH BINARY LOGS');
  await sql.query("PURGE BINARY LOGS TO 'binlog.000003'");
  const names = [cluster.full, other].map(async (node) =>
    (await node.files('', { mayLag: true })).map(({ name }) => name),
  );
  assert.deepEqual(await Promise.all(names), [['binlog.000002'], ['binlog.000003']]);
  await assert.rejects(sql.query("PURGE BINARY LOGS TO 'binlog.000009'"), { errno: 1373 });
});

test('a gateway leaves its own node when writes to its disk fail', { timeout: 50_000 }, async (t) => {
  const cluster = await openServedNodes();
  t.after(cluster.close);
  let hasFailed = false;
  const fail = (): Promise<never> => Promise.reject(new DiskError('EIO', 'the disk has failed'));
  const open: Disk['open'] = async (path, options) => {
    const file = await (hasFailed ? fail() : realEnv.disk.open(path, options));
    const write = file.write.bind(file);
    file.write = (...args) => (hasFailed ? fail() : write(...args));
    return file;
  };
  await cluster.add('other');
  const own = await cluster.add('own', { disk: Object.assign(Object.create(realEnv.disk), { open }) });
  const log = cluster.client({ ownAddress: own.address });
  await cluster.server.log(['CREATE DATABASE d', 'CREATE TABLE d.t (id INT PRIMARY KEY, s MEDIUMTEXT)']);
  await log.status();
  const followed = log.dump({ ...REQUEST, waits: true }, new ClientUntil('the last row'));
  hasFailed = true;
  for (let id = 1; own.node.openLogs.length > 0; id++)
    await cluster.server.sql.query(`INSERT INTO d.t VALUES (${id}, REPEAT('.', 300000))`);
  await cluster.server.sql.query("INSERT INTO d.t VALUES (0, 'the last row')");
  await followed;
  assert.equal((await log.status()).position, (await cluster.server.binlog.status()).position);
});
