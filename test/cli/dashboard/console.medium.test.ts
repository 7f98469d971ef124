/** Tests the privileges, the guards and the limits of the dashboard's console, plans and kill button. */

import assert from 'node:assert/strict';
import { request } from 'node:http';
import { after, before, test } from 'node:test';
import { type Connection, createConnection } from 'mysql2/promise';
import { LOGIN_REQUIRED, TOKEN_HEADER } from '../../../dashboard/reports/api.ts';
import { MAX_RESULT_ROWS } from '../../../dashboard/server/bounded-results.ts';
import { MAX_CONSOLE_SESSIONS } from '../../../dashboard/server/console-sessions.ts';
import { type ServerProcess, startServer } from '../../support/server-process.ts';
import { DashboardClient } from './dashboard-client.ts';

let server: ServerProcess;
let client: Connection;
/** A local browser without a login. */
let visitor: DashboardClient;

before(async () => {
  server = await startServer({
    extraArguments: ['--memory'],
    environment: { SHOAL_HTTP_TRUSTED_PROXIES: '127.0.0.1' },
  });
  client = await createConnection({ uri: server.url, multipleStatements: true, rowsAsArray: true });
  await client.query(`CREATE DATABASE shop; USE shop;
    CREATE TABLE item (id INT PRIMARY KEY, name VARCHAR(20), KEY (name)); CREATE TABLE secret (id INT PRIMARY KEY);
    INSERT INTO item VALUES (1, 'tea'), (2, NULL);
    CREATE USER reader IDENTIFIED BY 'r', watcher IDENTIFIED BY 'w';
    GRANT SELECT ON shop.item TO reader; GRANT PROCESS ON *.* TO watcher`);
  visitor = await DashboardClient.open(server.statusPort);
});

after(async () => {
  await client.end();
  await server.stop();
});

async function withLogin(user: string, password: string, body: (own: DashboardClient) => Promise<void>): Promise<void> {
  const own = await visitor.logIn(user, password);
  await body(own);
  await own.act('logout', {});
}

function openAsWatcher(): Promise<DashboardClient> {
  const authorization = `Basic ${Buffer.from('watcher:w').toString('base64')}`;
  return DashboardClient.open(server.statusPort, { authorization, 'x-forwarded-for': '10.1.1.1' });
}

test('without a login, no SQL runs and no connection is killed', async () => {
  for (const name of ['query', 'plan', 'schema'] as const) {
    assert.equal((await visitor.post(name, { database: 'shop', sql: 'SELECT 1' })).status, LOGIN_REQUIRED, name);
  }
  assert.equal(await visitor.kill({ id: String(client.threadId), target: 'connection' }), LOGIN_REQUIRED);
  await assert.rejects(visitor.logIn('reader', 'wrong'), /409 ERROR 1045/);
  await assert.rejects((await openAsWatcher()).logIn('root', ''), /403 An account without a password/);
});

test('statements, plans and the schema browser have the privileges of the account', () =>
  withLogin('reader', 'r', async (reader) => {
    const outcome = await reader.act('query', {
      sql: 'USE shop; SELECT * FROM item ORDER BY id; SELECT * FROM secret',
    });
    assert.deepEqual(outcome.results[1]?.rows, [
      ['1', 'tea'],
      ['2', null],
    ]);
    assert.equal(outcome.database, 'shop');
    assert.match(outcome.error ?? '', /^ERROR 1142/);
    assert.deepEqual(await reader.act('schema', { database: 'shop' }), [{ name: 'item', detail: '' }]);
    assert.deepEqual(await reader.act('schema', { database: 'shop', table: 'secret' }), []);
    await assert.rejects(reader.act('plan', { database: 'shop', sql: 'SELECT * FROM secret' }), /ERROR 1142/);
    assert.equal(await reader.kill({ id: String(client.threadId), target: 'connection' }), 409);
    assert.equal(await reader.kill({ id: String(client.threadId) }), 409);
  }));

test('a user with only PROCESS cannot explain or kill the statements of other users', async () => {
  const watcher = await openAsWatcher();
  await assert.rejects(watcher.act('plan', { database: null, sql: 'SELECT * FROM shop.item' }), /ERROR 1142/);
  assert.equal(await watcher.kill({ id: String(client.threadId), target: 'connection' }), 409);
  assert.equal((await watcher.post('query', { sql: 'SELECT 1' })).status, LOGIN_REQUIRED);
});

test('showing a plan does not execute the statement, and works with placeholders', () =>
  withLogin('root', '', async (root) => {
    await client.query(`CREATE FUNCTION f() RETURNS INT DETERMINISTIC SQL SECURITY INVOKER
      BEGIN INSERT INTO secret VALUES (1); RETURN 1; END`);
    const plan = (sql: string) => root.act('plan', { database: 'shop', sql });
    await plan('SELECT * FROM item WHERE id = f()');
    await plan('SELECT * FROM item, (SELECT f() AS a) d WHERE id IN (a, (SELECT f()))');
    await plan('/* a comment */ DELETE FROM item');
    await assert.rejects(plan('ANALYZE SELECT f()'), /400 This kind of statement has no plan/);
    await assert.rejects(plan('SELECT 1; DELETE FROM item'), /ERROR 1064/);
    assert.deepEqual((await client.query('SELECT COUNT(*), (SELECT COUNT(*) FROM secret) FROM item'))[0], [[2, 0]]);
    const { tree, hasPlaceholders } = await plan('SELECT id FROM item WHERE name = ? LIMIT ?');
    assert.match(tree, /^-> Limit.*\n +-> .* on item using name/s);
    assert.ok(hasPlaceholders);
  }));

test('requests from other sites and under other host names are refused', () =>
  withLogin('root', '', async (root) => {
    const statusWith = async (headers: Record<string, string>) =>
      (await root.post('query', { sql: 'DO 1' }, headers)).status;
    assert.equal(await statusWith({ origin: root.url.slice(0, -1) }), 200);
    assert.equal(await statusWith({ [TOKEN_HEADER]: '' }), 403);
    assert.equal(await statusWith({ origin: 'http://127.0.0.1:1' }), 403);
    assert.equal(await statusWith({ origin: 'null' }), 403);
    assert.equal(await statusWith({ 'sec-fetch-site': 'same-site' }), 403);
    for (const [method, path] of [
      ['GET', 'api/status'],
      ['POST', 'api/login'],
    ] as const) {
      const headers = { host: `rebound.example:${server.statusPort}`, [TOKEN_HEADER]: root.token };
      const status = await new Promise((resolve, reject) => {
        const options = { method, headers, agent: false };
        request(root.url + path, options, (response) => resolve(response.resume().statusCode))
          .on('error', reject)
          .end();
      });
      assert.equal(status, 401, path);
    }
  }));

test('the SQL console limits the size of requests and results', () =>
  withLogin('root', '', async (root) => {
    const series = 'WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < 999)';
    const resultOf = async (sql: string) => (await root.act('query', { sql })).results[0] ?? assert.fail(sql);
    assert.equal((await resultOf(`${series} SELECT i FROM n`)).isTruncated, false);
    const many = await resultOf(`${series} SELECT i FROM n, shop.item`);
    assert.deepEqual([many.rows.length, many.isTruncated], [MAX_RESULT_ROWS, true]);
    const wide = await resultOf(`${series} SELECT REPEAT('x', 5000) FROM n`);
    assert.ok(wide.isTruncated && wide.rows.length < 600 && wide.rows[0]?.[0]?.endsWith('x…'));
    const script = await root.act('query', { sql: `${'DO 1; '.repeat(30)} SELECT x'00ff'` });
    assert.deepEqual([script.omittedResults, script.results.at(-1)?.rows], [11, [['0x00FF']]]);
    assert.equal((await root.post('query', { sql: 1 })).status, 400);
  }));

test('a request that is too large gets 413, and its connection is not offered for reuse', async () => {
  const { status, headers } = await visitor.post('query', { sql: ' '.repeat(4 << 20) });
  assert.deepEqual([status, headers.get('connection')], [413, 'close']);
});

test('the SQL console limits the number of open sessions', async () => {
  const logins = await Promise.allSettled(
    Array.from({ length: MAX_CONSOLE_SESSIONS + 1 }, () => visitor.logIn('root', '')),
  );
  const open = logins.flatMap((login) => (login.status === 'fulfilled' ? [login.value] : []));
  assert.equal(open.length, MAX_CONSOLE_SESSIONS);
  for (const login of open) await login.act('logout', {});
});

test('a statement can be cancelled, and a second one is refused meanwhile', () =>
  withLogin('root', '', async (root) => {
    const sleep = root.act('query', { sql: 'SELECT SLEEP(60)' });
    while ((await visitor.view('activity')).running.length === 0);
    assert.equal((await root.post('query', { sql: 'DO 1' })).status, 409);
    await root.act('cancel', {});
    assert.deepEqual((await sleep).results[0]?.rows, [['1']]);
  }));

test('a console session ends and rolls back when the account password changes or its connection is killed', async () => {
  const [reader, root] = [await visitor.logIn('reader', 'r'), await visitor.logIn('root', '')];
  await client.query("ALTER USER reader IDENTIFIED BY 'other'");
  assert.equal((await reader.post('query', { sql: 'DO 1' })).status, LOGIN_REQUIRED);
  const outcome = await root.act('query', { sql: 'BEGIN; DELETE FROM shop.item; SELECT CONNECTION_ID()' });
  assert.ok(outcome.inTransaction);
  await client.query(`KILL ${outcome.results[2]?.rows[0]?.[0]}`);
  assert.equal((await root.post('query', { sql: 'COMMIT' })).status, LOGIN_REQUIRED);
  assert.deepEqual((await client.query('SELECT COUNT(*) FROM item FOR UPDATE'))[0], [[2]]);
});
