import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { get } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { type Connection, createConnection } from 'mysql2/promise';
import { type ServerProcess, startServer } from '../support/server-process.ts';

let dataDirectory: string;
let server: ServerProcess;
let client: Connection;
let page: string;

before(async () => {
  dataDirectory = await mkdtemp(join(tmpdir(), 'shoal-page-'));
  server = await startServer({ dataDirectory });
  client = await createConnection(server.url);
  page = `http://127.0.0.1:${server.statusPort}/`;
});

after(async () => {
  await client.end();
  await server.kill();
  await rm(dataDirectory, { recursive: true, force: true });
});

const open = async (headers: Record<string, string> = {}): Promise<string> => (await fetch(page, { headers })).text();

const statusOf = async (headers: Record<string, string> = {}): Promise<number> =>
  (await fetch(page, { headers })).status;

function basic(user: string, password: string): Record<string, string> {
  const credentials = Buffer.from(`${user}:${password}`).toString('base64');
  return { 'x-forwarded-for': '10.1.1.1', authorization: `Basic ${credentials}` };
}

test('the page shows statements as text, what failed and why, and the tables', async () => {
  await client.query('CREATE DATABASE shop');
  await client.query('CREATE TABLE shop.item (id INT PRIMARY KEY)');
  await assert.rejects(client.query("SELECT '<img src=x>' FROM shop.missing"));
  const html = await open();
  assert.match(html, /&lt;img src=x&gt;/);
  assert.ok(!html.includes('<img'));
  assert.match(html, /1146: Table &#39;shop.missing&#39; doesn&#39;t exist/);
  assert.match(html, /shop\.item/);
  assert.match(html, new RegExp(`jdbc:mysql://127.0.0.1:${server.sqlPort}/shop`));
  assert.ok(!/class="bad"/.test(html), 'every part has an answer');
});

test('its button ends a statement, and nobody else’s page does', async () => {
  const sleeper = await createConnection(server.url);
  try {
    const sleep = sleeper.query('SELECT SLEEP(60) AS woken');
    let html = '';
    while (!html.includes('SLEEP(60)')) html = await open();
    const token = /name="token" value="(\w+)"/.exec(html)?.[1] ?? '';
    const id = String(sleeper.threadId);
    const end = (body: Record<string, string>): Promise<Response> =>
      fetch(`${page}kill`, { method: 'POST', body: new URLSearchParams(body), redirect: 'manual' });
    assert.equal((await end({ id, token: 'x'.repeat(token.length) })).status, 403);
    assert.equal((await end({ id: `${id}; DROP DATABASE shop`, token })).status, 403);
    assert.equal((await end({ id, token })).status, 303);
    const [rows] = await sleep;
    assert.deepEqual(rows, [{ woken: 1 }]);
  } finally {
    sleeper.destroy();
  }
});

test('from elsewhere it asks for an account with the PROCESS privilege', async () => {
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

test('other loopback addresses, which sidecar proxies use, need an account', {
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

test('once root has a password, this machine needs an account too', async () => {
  await client.query("ALTER USER root@localhost IDENTIFIED BY 'secret'");
  assert.equal(await statusOf(), 401);
  assert.equal((await fetch(`${page}kill`, { method: 'POST' })).status, 401);
  const { authorization = '' } = basic('root', 'secret');
  assert.equal(await statusOf({ authorization }), 200);
  await client.query('SET GLOBAL require_secure_transport = ON');
  assert.equal(await statusOf({ authorization }), 403);
});
