/** Tests a node with `--cores 4` in a cluster with TLS. Consecutive connections are on different SQL threads. */

import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { type Connection, createConnection } from 'mysql2/promise';
import { canMoveSockets, realEnv } from '../../../base/index.ts';
import { readCredentials } from '../../../cli/access/credentials.ts';
import { eventually } from '../../upgrade/followers.ts';
import { DashboardClient } from '../dashboard/dashboard-client.ts';
import { columnOf, threadConnections } from '../thread-connections.ts';
import { openSites, Run } from './node-sites.ts';

const CERTIFICATE_SECONDS = 10;
const skip = !canMoveSockets() && 'this Node.js cannot move sockets';

test('the threads of a node are one server, and follow its credentials', { skip }, async (context) => {
  const [a, b] = await openSites(context, { isSecure: true });
  const place = ['--data-dir', a.directory, '--sql-port', `${a.sqlPort}`, '--status-port', `${a.statusPort}`];
  const run = new Run(['start', '--json', '--addr', a.address, '--cores', '4', ...place], undefined, {
    NODE_OPTIONS: `--import ${new URL('../end-thread.js', import.meta.url).href}`,
    SHOAL_SECURITY_CERT_LIFETIME_S: `${CERTIFICATE_SECONDS}`,
  });
  a.runs.push(run);
  await run.ready();
  const { validTo } = new X509Certificate((await readCredentials(realEnv.disk, a.directory))!.cert);
  const clients: Connection[] = [];
  while (clients.length < 4)
    clients.push((await createConnection({ uri: a.url, multipleStatements: true })).on('error', () => undefined));
  const [first, second, third] = clients as [Connection, Connection, Connection];
  assert.deepEqual(await threadConnections(a), [0, 1, 1, 1, 1]);

  await first.query('CREATE DATABASE d; CREATE TABLE d.t (id INT PRIMARY KEY AUTO_INCREMENT, v INT)');
  await second.query(
    "ALTER TABLE d.t SET TIFLASH REPLICA 1; SET GLOBAL general_log_file = 'log/all.log', general_log = ON",
  );
  for (const client of clients) await client.query("INSERT INTO d.t (v) VALUES (LENGTH('everywhere'))");
  await third.query('SET GLOBAL general_log = OFF; FLUSH GENERAL LOGS');
  assert.equal((await readFile(join(a.directory, 'log/all.log'), 'utf8')).match(/everywhere/g)?.length, 4);
  assert.deepEqual(await columnOf(first, 'SELECT id FROM d.t'), [1, 2, 3, 4]);
  assert.deepEqual(await columnOf(first, 'SELECT COUNT(*) FROM performance_schema.processlist'), [4]);
  await third.query("SET tidb_isolation_read_engines = 'tiflash'");
  await eventually(async () => assert.deepEqual(await columnOf(third, 'SELECT MAX(id) FROM d.t'), [4]));
  await third.query('SET tidb_isolation_read_engines = DEFAULT');

  // The threads connect to this node only now, with a renewed certificate and a longer list of members.
  await eventually(async () => assert.ok(Date.now() > Date.parse(validTo), 'the first certificate is still valid'));
  await b.node('--join', a.address, '--token', await a.token()).ready();
  const [storeId] = await a.column(
    `SELECT store_id FROM information_schema.tikv_store_status WHERE address = '${a.address}'`,
  );
  await a.ctl('scheduler', 'evict-leaders', `${storeId}`).succeeds();
  const leaders = 'SELECT DISTINCT store_id FROM information_schema.tikv_region_peers WHERE is_leader';
  await eventually(async () => assert.ok(!(await b.column(leaders)).includes(storeId)));
  for (const client of clients) await client.query('UPDATE d.t SET v = v + 1');
  assert.deepEqual(await b.column('SELECT DISTINCT v FROM d.t'), [14]);

  const other = (await createConnection({ uri: b.url })).on('error', () => undefined);
  const threadIds = clients.map(({ threadId }) => threadId).sort((left, right) => left - right);
  await eventually(async () => assert.deepEqual(await columnOf(second, 'SHOW PROCESSLIST'), threadIds));
  const gateways = "SELECT instance FROM information_schema.cluster_info WHERE type = 'tidb'";
  for (const client of [other, second]) assert.equal((await columnOf(client, gateways)).length, 2);
  const { members } = await (await DashboardClient.open(a.statusPort)).view('status');
  assert.equal(members.filter(({ role }) => role === 'gateway').length, 2);
  await other.query(`KILL ${third.threadId}`);
  await assert.rejects(third.query('DO SLEEP(600)'));

  await first.query('BEGIN; UPDATE d.t SET v = -1');
  const lost = assert.rejects(first.query('DO SLEEP(600)'), { fatal: true });
  await writeFile(join(a.directory, 'end-thread-1'), '');
  await lost;
  await second.query('UPDATE d.t SET v = v + 1; ALTER TABLE d.t ADD KEY (v)');
  await eventually(async () => assert.equal((await threadConnections(a)).length, 5));

  await second.query('BEGIN; UPDATE d.t SET v = v + 1');
  const ended = a.end('SIGTERM');
  await eventually(() => assert.rejects(a.column('DO 1')));
  assert.deepEqual(await columnOf(second, 'SELECT DISTINCT v FROM d.t'), [16]);
  await second.query('COMMIT');
  assert.equal(await ended, 0);
  other.destroy();
});
