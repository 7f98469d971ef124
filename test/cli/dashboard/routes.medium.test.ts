import assert from 'node:assert/strict';
import { mkdtemp, rm, statfs } from 'node:fs/promises';
import { get } from 'node:http';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { type Connection, createConnection, type RowDataPacket } from 'mysql2/promise';
import { type ServerProcess, startServer } from '../../support/server-process.ts';
import { DashboardClient } from './dashboard-client.ts';

let dataDirectory: string;
let server: ServerProcess;
let client: Connection;
let page: string;

before(async () => {
  dataDirectory = await mkdtemp(join(tmpdir(), 'shoal-page-'));
  server = await startServer({ dataDirectory, environment: { SHOAL_HTTP_TRUSTED_PROXIES: '127.0.0.1' } });
  client = await createConnection(server.url);
  page = `http://127.0.0.1:${server.statusPort}/`;
});

after(async () => {
  await client.end();
  await server.kill();
  await rm(dataDirectory, { recursive: true, force: true });
});

const statusOf = async (headers: Record<string, string> = {}): Promise<number> =>
  (await fetch(page, { headers })).status;

function basic(user: string, password: string): Record<string, string> {
  const credentials = Buffer.from(`${user}:${password}`).toString('base64');
  return { 'x-forwarded-for': '10.1.1.1', authorization: `Basic ${credentials}` };
}

test('the dashboard shows failed statements with their errors, the tables and the server', async () => {
  await client.query('CREATE DATABASE shop');
  await client.query('CREATE TABLE shop.item (id INT PRIMARY KEY, n INT, KEY (n))');
  await assert.rejects(client.query("SELECT 'x' FROM shop.missing"));
  const dashboard = await DashboardClient.open(server.statusPort);
  const [failure] = (await dashboard.view('statements')).failures;
  assert.equal(failure?.statement, "SELECT 'x' FROM shop.missing");
  assert.equal(failure.message, "Table 'shop.missing' doesn't exist");
  const [sizes] = await client.query(`SELECT TABLE_SCHEMA AS \`database\`, TABLE_NAME AS name, TABLE_ROWS AS \`rows\`,
    DATA_LENGTH + INDEX_LENGTH AS bytes FROM information_schema.TABLES WHERE TABLE_SCHEMA = 'shop'`);
  assert.deepEqual(await dashboard.view('tables'), sizes);
  const { state, port, members, load } = await dashboard.view('status');
  assert.deepEqual([state, port, members.map(({ role }) => role)], ['healthy', server.sqlPort, ['server']]);
  const heap = members[0]?.memory?.parts.find(({ name }) => name === 'heap');
  assert.ok(heap !== undefined && heap.usedBytes > 0 && heap.limitBytes < Number(members[0]?.memory?.budgetBytes));
  assert.ok(Number(load?.queriesPerSecond) > 0, 'the first request sees the load');
  assert.equal((await dashboard.view('jobs')).ddl[0]?.name, 'shop.item');
  assert.deepEqual(await dashboard.view('replication'), { readers: [], channels: [] });
  assert.equal((await dashboard.view('slow')).isLogOn, false);
});

test('a store reports the size of its disk', async () => {
  const { blocks, bsize } = await statfs(dataDirectory);
  const [rows] = await client.query('SELECT CAPACITY FROM information_schema.TIKV_STORE_STATUS');
  assert.deepEqual(rows, [{ CAPACITY: `${((blocks * bsize) / 2 ** 30).toPrecision(4)}GiB` }]);
});

test("/kill ends a statement only if the request has the page's token and a valid id", async () => {
  const sleeper = await createConnection(server.url);
  try {
    const sleep = sleeper.query('SELECT SLEEP(60) AS woken');
    const dashboard = await DashboardClient.open(server.statusPort);
    const isRunning = "SELECT 1 FROM information_schema.PROCESSLIST WHERE INFO LIKE 'SELECT SLEEP%'";
    for (let rows: unknown[] = []; rows.length === 0;) [rows] = await client.query<RowDataPacket[]>(isRunning);
    assert.equal((await dashboard.view('activity')).running[0]?.id, sleeper.threadId);
    const id = String(sleeper.threadId);
    assert.equal(await dashboard.kill({ id, token: 'x'.repeat(dashboard.token.length) }), 403);
    assert.equal(await dashboard.kill({ id: `${id}; DROP DATABASE shop` }), 403);
    assert.equal(await dashboard.kill({ id }), 303);
    const [rows] = await sleep;
    assert.deepEqual(rows, [{ woken: 1 }]);
  } finally {
    sleeper.destroy();
  }
});

test('an account sees only the values and names that it could read in SQL', async () => {
  await client.query("CREATE USER monitor IDENTIFIED BY 'm'");
  await client.query('GRANT PROCESS ON *.* TO monitor');
  await client.query('CREATE DATABASE vault');
  await client.query('CREATE TABLE vault.card (pan CHAR(9) PRIMARY KEY)');
  await client.query("INSERT INTO vault.card VALUES ('4111-4111')");
  await assert.rejects(client.query("INSERT INTO vault.card VALUES ('4111-4111')"));
  await client.query("CHANGE REPLICATION SOURCE TO SOURCE_HOST = 'vault-source'");
  const holder = await createConnection(server.url);
  const monitor = await createConnection({ port: server.sqlPort, user: 'monitor', password: 'm' });
  try {
    await holder.query('BEGIN');
    await holder.query("DELETE FROM vault.card WHERE pan = '4111-4111'");
    const seen = async (view: string): Promise<string> => {
      const response = await fetch(`${page}api/${view}`, { headers: basic('monitor', 'm') });
      assert.equal(response.status, 200, view);
      return response.text();
    };
    const views = ['statements', 'tables', 'activity', 'jobs', 'replication'];
    // The views are cached, so this waits until they have the secrets.
    for (const view of views) while (!(await (await fetch(`${page}api/${view}`)).text()).includes('vault'));
    for (const view of [...views, 'status', 'history', 'heat', 'slow'])
      assert.doesNotMatch(await seen(view), /vault|4111-/, view);
    assert.deepEqual((await monitor.query('TABLE information_schema.STATEMENT_ERRORS'))[0], []);
    await client.query('GRANT SELECT ON performance_schema.* TO monitor');
    await client.query('GRANT SELECT ON vault.* TO monitor');
    for (const view of views) assert.match(await seen(view), /vault/, view);
    assert.match(await seen('statements'), /Duplicate entry '4111-4111'/);
  } finally {
    await Promise.all([holder.end(), monitor.end()]);
    await client.query('RESET REPLICA ALL');
  }
});

test('a remote dashboard request needs an account with the PROCESS privilege', async () => {
  await client.query(
    "CREATE USER watcher@'%' IDENTIFIED BY 'wat:cher', visitor@'%' IDENTIFIED WITH mysql_native_password BY 'v'",
  );
  await client.query("GRANT PROCESS ON *.* TO watcher@'%'");
  await client.query("GRANT SELECT ON *.* TO visitor@'%'");
  assert.equal(await statusOf({ 'x-forwarded-for': '10.1.1.1' }), 401);
  assert.equal(await statusOf(basic('watcher', 'wat:cher')), 200);
  assert.equal(await statusOf(basic('watcher', 'wat')), 401);
  assert.equal(await statusOf(basic('visitor', 'v')), 401);
  assert.equal(await statusOf(basic('root', '')), 401);
});

test('dashboard requests from nonstandard loopback addresses, which sidecar proxies use, need a login', {
  skip: process.platform !== 'linux',
}, async () => {
  const status = await new Promise((resolve, reject) => {
    get(page, { localAddress: '127.0.0.6', agent: false }, (response) => resolve(response.resume().statusCode)).on(
      'error',
      reject,
    );
  });
  assert.equal(status, 401);
});

test('a request without a Host header passes the health check, but is not trusted as local', async () => {
  const request = (path: string): Promise<string> => {
    const socket = connect({ host: '127.0.0.1', port: server.statusPort });
    socket.write(`GET ${path} HTTP/1.0\r\n\r\n`);
    return text(socket);
  };
  assert.match(await request('/health'), /^HTTP\/1.1 200/);
  assert.match(await request('/api/status'), /^HTTP\/1.1 401/);
});

test('once root has a password, local dashboard requests need an account too', async () => {
  await client.query("ALTER USER root@localhost IDENTIFIED BY 'secret'");
  assert.equal(await statusOf(), 401);
  assert.equal((await fetch(`${page}api/activity`)).status, 401);
  assert.equal((await fetch(`${page}kill`, { method: 'POST' })).status, 401);
  const { authorization = '' } = basic('root', 'secret');
  assert.equal(await statusOf({ authorization }), 200);
  await client.query('SET GLOBAL require_secure_transport = ON');
  assert.equal(await statusOf({ authorization }), 403);
});
