/** No password crosses a network in clear. A client that uses the machine's own network address counts as remote. */

import { deepEqual, equal, match, notEqual } from 'node:assert/strict';
import { networkInterfaces } from 'node:os';
import { after, test } from 'node:test';
import { createConnection } from 'mysql2/promise';
import { LOOPBACK, startCluster } from '../support/cluster-process.ts';
import { basic, callFlight, execute, send } from '../support/port-requests.ts';
import { startServer } from '../support/server-process.ts';

const address = Object.values(networkInterfaces())
  .flatMap((addresses) => addresses ?? [])
  .find(({ family, internal }) => family === 'IPv4' && !internal)?.address;
const NETWORK = { skip: address === undefined ? 'the machine has no network address' : false };
const APP = basic('app', 'secret');

async function start(proxies: string) {
  const flight = {
    SHOAL_FLIGHT_MODE: 'on',
    SHOAL_FLIGHT_HOST: '0.0.0.0',
    SHOAL_FLIGHT_PORT: '0',
    SHOAL_FLIGHT_TLS: 'off',
  };
  const server = await startServer({
    extraArguments: ['--memory', '--host', '0.0.0.0', '--http-port', '0'],
    environment: { ...flight, ...(proxies !== '' && { SHOAL_HTTP_TRUSTED_PROXIES: proxies }) },
  });
  const root = await createConnection({
    host: '127.0.0.1',
    port: server.sqlPort,
    user: 'root',
    multipleStatements: true,
  });
  after(() => root.end().then(() => server.stop()));
  await root.query("CREATE USER app IDENTIFIED BY 'secret'; GRANT PROCESS ON *.* TO app");
  return {
    root,
    at: (role: string, host = address, scheme = 'http') => `${scheme}://${host}:${server.ports.get(role)}`,
  };
}

const [plain, proxied] = await Promise.all([start(''), start(`127.0.0.1,${address ?? '::1'}`)]);

test('beyond loopback, the dashboard redirects to HTTPS before it asks for a password', NETWORK, async () => {
  const secure = plain.at('status', address, 'https');
  for (const headers of [{}, APP, { 'x-forwarded-proto': 'https', ...APP }]) {
    const reply = await send(`${plain.at('status')}/api/history?minutes=5`, headers);
    const expected = 'x-forwarded-proto' in headers ? [403, undefined] : [307, `${secure}/api/history?minutes=5`];
    deepEqual([reply.status, reply.headers.location], expected);
    equal(reply.headers['www-authenticate'], undefined);
  }
  equal((await send(`${plain.at('status')}/api/login`, APP, { user: 'app', password: 'secret' })).status, 403);
  deepEqual([(await send(secure)).status, (await send(secure, APP)).status], [401, 200]);
  for (const path of ['metrics', 'status', 'health', 'live', 'preferred'])
    equal((await send(`${plain.at('status')}/${path}`)).status, 200, path);
});

test('beyond loopback, SQL over HTTP and Flight SQL refuse a right and a wrong password alike', NETWORK, async () => {
  const refusal = await execute(plain.at('http'), APP);
  equal(refusal.status, 403);
  match(refusal.text, /must not cross a network in clear; use https/);
  equal((await execute(plain.at('http'), basic('app', 'wrong'))).text, refusal.text);
  equal((await execute(plain.at('http', address, 'https'), APP)).status, 200);
  deepEqual(await callFlight(plain.at('flight'), 'Handshake', APP), { status: 16, token: undefined });
});

test('a listed proxy on another address may end TLS', NETWORK, async () => {
  equal((await send(proxied.at('status'), APP)).status, 200);
  equal((await execute(proxied.at('http'), APP)).status, 200);
  notEqual((await callFlight(proxied.at('flight'), 'Handshake', APP)).token, undefined);
});

test('a local proxy with remote clients must be listed, and must not say that they used plain HTTP', async () => {
  const remote = { 'x-forwarded-for': '10.1.2.3' };
  const cases = [
    [plain, {}, 200, 200],
    [plain, { 'x-forwarded-for': '127.0.0.1', 'x-forwarded-proto': 'http' }, 200, 200],
    [plain, remote, 403, 403],
    [plain, { 'x-forwarded-for': '127.0.0.1, 10.1.2.3' }, 403, 403],
    [plain, { ...remote, 'x-forwarded-proto': 'https' }, 403, 403],
    [proxied, remote, 200, 200],
    [proxied, { ...remote, 'x-forwarded-proto': 'https' }, 200, 200],
    [proxied, { ...remote, 'x-forwarded-proto': 'https, http' }, 307, 403],
    [proxied, { forwarded: 'for=10.1.2.3;proto=https' }, 200, 200],
    [proxied, { forwarded: 'for=10.1.2.3;proto=http' }, 307, 403],
  ] as const;
  for (const [{ at }, headers, ...expected] of cases) {
    const all = { ...APP, ...headers };
    const replies = [await send(at('status', '127.0.0.1'), all), await execute(at('http', '127.0.0.1'), all)];
    deepEqual(
      replies.map(({ status }) => status),
      expected,
      JSON.stringify(headers),
    );
  }
});

test('nodes pass on a request over TLS, also if it came without TLS', NETWORK, async (t) => {
  const cluster = await startCluster({
    nodes: 2,
    siteOf: () => ({ ...LOOPBACK, host: address ?? '', listenHost: '0.0.0.0' }),
    environment: { SHOAL_HTTP_MODE: 'on', SHOAL_HTTP_PORT: '0' },
  });
  t.after(() => cluster.stop('SIGKILL'));
  const [a = '', b = ''] = cluster.nodes.map(({ process }) => `http://127.0.0.1:${process?.roles.get('http')?.port}`);
  const forward = async (from: string, to: string): Promise<number | undefined> => {
    const { session } = JSON.parse((await execute(to, basic('root'), 'SET @a = 7')).text);
    return (await execute(from, basic('root'), 'SELECT @a', session)).status;
  };
  equal(await forward(a, b), 200);
  await execute(a, basic('root'), "SET GLOBAL tls_version = ''");
  equal(await forward(b, a), 502);
});

test('while TLS is off, the dashboard refuses instead of redirecting', NETWORK, async () => {
  await plain.root.query("SET GLOBAL tls_version = ''");
  equal((await send(plain.at('status'))).status, 403);
});
