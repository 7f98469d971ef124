/** Tests the migration of local nodes that the last release which had them has written, with a MySQL replica attached. */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { createConnection, type ResultSetHeader } from 'mysql2/promise';
import { canMoveSockets } from '../../base/index.ts';
import { openSites, Site, untilReplicated } from '../cli/node/node-sites.ts';
import { freePorts } from '../support/free-ports.ts';
import { findVersion, withBuiltVersion } from './earlier-versions.ts';
import { eventually, query } from './followers.ts';
import { checkReplicaEquals, follow, startReplica } from './mysql-replica.ts';

const TABLES = 6;
const NAMES = Array.from({ length: TABLES }, (_, at) => `d.t${at}`);
const LIVE_STORES = "SELECT store_id FROM information_schema.tikv_store_status WHERE store_state_name = 'Up'";

async function fillTables(site: Site): Promise<void> {
  await site.column('CREATE DATABASE d');
  await site.column('CREATE TABLE d.log (id INT PRIMARY KEY AUTO_INCREMENT, v INT, KEY (v))');
  for (const name of NAMES) {
    await site.column(`CREATE TABLE ${name} (id INT PRIMARY KEY, name VARCHAR(200), KEY (name))`);
    await site.column(`INSERT INTO ${name} WITH RECURSIVE r (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r WHERE n < 900)
      SELECT n, CONCAT('größe ', MD5(n)) FROM r`);
    await site.column(`SPLIT TABLE ${name} BY (300), (600)`);
  }
}

async function checksumsOf({ url }: Site): Promise<unknown> {
  return query(url, `CHECKSUM TABLE ${NAMES.join()}`);
}

/** Returns the ids of the acknowledged rows, once the server has been killed. Each commit spans regions. */
async function killUnderLoad(site: Site): Promise<readonly number[]> {
  const acknowledged: number[] = [];
  const write = async (): Promise<void> => {
    const connection = (await createConnection({ uri: site.url })).on('error', () => undefined);
    for (;;)
      acknowledged.push((await connection.query<ResultSetHeader>('INSERT INTO d.log (v) VALUES (1)'))[0].insertId);
  };
  await site.column('SPLIT TABLE d.log BY (50)');
  const writers = Promise.allSettled(Array.from({ length: 8 }, write));
  await eventually(async () => assert.ok(acknowledged.length > 300));
  const nodes = execFileSync('pgrep', ['-P', `${site.runs.at(-1)!.pid}`], { encoding: 'utf8' })
    .trim()
    .split('\n');
  assert.equal(nodes.length, 4);
  for (const pid of nodes) process.kill(Number(pid), 'SIGKILL');
  await site.end();
  await writers;
  return acknowledged;
}

/** Only the first ports of a process are consecutive, so both tests use the same ones. */
let ports: Promise<number[]> | undefined;

async function openServerSite(context: TestContext): Promise<readonly [Site, Site, Site]> {
  ports ??= freePorts(101);
  const [port = 0] = await ports;
  const site = new Site(await mkdtemp(join(tmpdir(), 'shoal-local-')), [port + 30, port, port + 100]);
  context.after(async () => {
    for (const run of site.runs) await run.end('SIGTERM');
    for (const { output } of site.runs) process.stderr.write(output);
    await rm(site.directory, { recursive: true });
  });
  const [b, c] = await openSites(context);
  return [site, b, c];
}

async function migrateServer(context: TestContext, checkout: string): Promise<void> {
  const [site] = await openServerSite(context);
  site.isSecure = true;
  await site.server(['--cores', '4'], checkout).ready();
  await fillTables(site);
  await site.column('CREATE PLACEMENT POLICY two FOLLOWERS = 1');
  await site.column('CREATE TABLE d.placed (id INT PRIMARY KEY) PLACEMENT POLICY = two');
  await site.column('ALTER TABLE d.t0 SET TIFLASH REPLICA 1');
  const usedStores = 'SELECT DISTINCT store_id FROM information_schema.tikv_region_peers';
  await eventually(async () => assert.equal((await site.column(usedStores)).length, 4));
  const replica = await startReplica();
  context.after(() => replica.stop());
  await follow(replica, site.sqlPort);
  const branch = (await createConnection({ uri: site.url, multipleStatements: true })).on('error', () => undefined);
  await branch.query(
    "XA START 'x'; INSERT INTO d.placed VALUES (1); DELETE FROM d.t1 WHERE id IN (1, 900); XA END 'x'; XA PREPARE 'x'",
  );
  const checksums = await checksumsOf(site);
  const acknowledged = await killUnderLoad(site);
  const firstEvents = (await readFile(join(site.directory, 'binlog', 'binlog.000001'))).subarray(200, 100_000);

  await site.server(['--cores', '4', '--hold-upgrade']).fails(/cannot be rolled back/);
  await site.server(['--cores', '4']).ready();
  assert.deepEqual(await checksumsOf(site), checksums);
  const ids = new Set(await site.column('SELECT id FROM d.log'));
  assert.deepEqual(
    acknowledged.filter((id) => !ids.has(id)),
    [],
  );
  await site.column("XA COMMIT 'x'");
  assert.deepEqual(await site.column('SELECT COUNT(*) FROM d.t1 UNION ALL SELECT id FROM d.placed'), [898, 1]);
  await site.column('INSERT INTO d.log (v) VALUES (2)');
  assert.deepEqual(await site.column('SELECT v FROM d.log ORDER BY id DESC LIMIT 1'), [2]);
  await site.column(`ADMIN CHECK TABLE d.log, ${NAMES.join()}`);
  await checkReplicaEquals(replica, site.url);
  await eventually(async () =>
    assert.deepEqual(await site.column('SELECT available FROM information_schema.tiflash_replica'), [1]),
  );
  assert.ok((await readFile(join(site.directory, 'binlog', 'binlog.000001'))).includes(firstEvents));
  const { regions } = (await (await site.get('/status')).json()) as { regions: number };
  assert.equal(regions, 1);
  assert.deepEqual(
    (await readdir(site.directory)).filter((name) => /NODE|STORES|cluster-tls/.test(name)),
    [],
  );
  assert.equal(await site.end('SIGTERM'), 0);

  await site.node().ready();
  await site.column('INSERT INTO d.log (v) VALUES (3)');
  await checkReplicaEquals(replica, site.url);
}

async function migrateMachine(context: TestContext, checkout: string): Promise<void> {
  const [machine, b, c] = await openServerSite(context);
  await machine.server(['--addr', machine.address, '--cores', '2'], checkout).ready();
  for (const site of [b, c]) await site.server(['--addr', site.address, '--join', machine.address], checkout).ready();
  await fillTables(b);
  await eventually(async () => {
    const voters = 'SELECT DISTINCT COUNT(*) FROM information_schema.tikv_region_peers WHERE NOT is_learner';
    assert.deepEqual(await b.column(`${voters} GROUP BY region_id`), [3]);
    assert.equal((await b.column('SELECT DISTINCT store_id FROM information_schema.tikv_region_peers')).length, 4);
    assert.equal((await b.column("SELECT 1 FROM information_schema.cluster_info WHERE type = 'binlog'")).length, 3);
  });
  const replica = await startReplica();
  context.after(() => replica.stop());
  await follow(replica, machine.sqlPort);
  const checksums = await checksumsOf(b);
  await b.ctl('config', 'set', 'store-limit', '1000').succeeds();
  await machine.end('SIGTERM');
  await machine.server().fails(/belongs to a cluster/);
  const migrating = machine.node('--cores', '2');
  await migrating.ready();
  await machine.column('INSERT INTO d.log (v) VALUES (1)');
  await migrating.prints(/their folders are erased/);
  assert.equal((await b.column(LIVE_STORES)).length, 3);
  assert.deepEqual(
    (await readdir(machine.directory)).filter((name) => /LOCAL_NODES|STORES/.test(name)),
    [],
  );
  const threadCount = async (): Promise<number | undefined> =>
    ((await (await machine.get('/status')).json()) as { threadConnections?: number[] }).threadConnections?.length;
  assert.equal(await threadCount(), canMoveSockets() ? 1 : undefined);
  for (const site of [b, c]) {
    await site.end('SIGTERM');
    await site.node().ready();
  }
  await untilReplicated([machine, b, c]);
  await eventually(async () => assert.equal(await threadCount(), canMoveSockets() ? 2 : undefined));
  await machine.column('INSERT INTO d.log (v) VALUES (2)');
  assert.deepEqual(await checksumsOf(machine), checksums);
  await checkReplicaEquals(replica, machine.url);
}

test('local nodes of 0.19.0', (outer) =>
  withBuiltVersion(findVersion('60b0ee131'), undefined, async (checkout) => {
    await outer.test('a killed server of four becomes a single server, and its replica continues', (context) =>
      migrateServer(context, checkout),
    );
    await outer.test(
      'a machine of a cluster becomes one node, whose threads wait for the end of the upgrade',
      (context) => migrateMachine(context, checkout),
    );
  }));
