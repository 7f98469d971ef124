/** Who gets in as a root without a password, on real processes and on every port. */

import { deepEqual, equal, fail, match, notEqual, rejects } from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { chmod, mkdtemp, readFile, rm, stat } from 'node:fs/promises';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, type TestContext, test } from 'node:test';
import { promisify } from 'node:util';
import { authPlugins } from 'mysql2';
import { type ConnectionOptions, createConnection } from 'mysql2/promise';
import { canIdentifyPeers } from '../../base/index.ts';
import { TOKEN_HEADER } from '../../dashboard/reports/api.ts';
import { Shoal } from '../../embedded/index.ts';
import { MigrateProcess } from '../support/migrate-process.ts';
import { startNodes } from '../support/node-cluster.ts';
import { canBeOtherUser, startProxyOfOtherUser } from '../support/other-user.ts';
import { basic, callFlight, execute, send } from '../support/port-requests.ts';
import { type ServerOptions, type ServerProcess, startServer } from '../support/server-process.ts';

const LINUX_ONLY = { skip: process.platform === 'linux' ? false : 'only Linux reveals the user of a socket' };
const SHOAL = join(import.meta.dirname, '..', '..', 'cli', 'shoal.cjs');
const DENIED = { errno: 1045, message: "Access denied for user 'root'@'localhost' (using password: NO)" };
const UNAUTHENTICATED = 16;
const TLS = { ssl: { rejectUnauthorized: false } };
const ALL_PORTS = { SHOAL_HTTP_MODE: 'on', SHOAL_HTTP_PORT: '0', SHOAL_FLIGHT_MODE: 'on', SHOAL_FLIGHT_PORT: '0' };
const WITHOUT_FFI = process.allowedNodeEnvironmentFlags.has('--no-experimental-ffi') ? ['--no-experimental-ffi'] : [];
/** The server believes that it runs as somebody else. So it recognizes no client, not even itself, as on macOS. */
const AS_STRANGER = ['--import', 'data:text/javascript,process.geteuid=()=>54321'];

const sockets = await mkdtemp(join(tmpdir(), 'shoal-root-'));
await chmod(sockets, 0o755);
after(() => rm(sockets, { recursive: true, force: true }));

interface Ports {
  readonly sql: number;
  readonly http: number;
  readonly status: number;
  readonly flight: number;
}

function portsOf({ ports }: ServerProcess): Ports {
  return Object.fromEntries(ports) as unknown as Ports;
}

async function start(t: TestContext, options: ServerOptions): Promise<ServerProcess> {
  const server = await startServer({ ...options, environment: { ...ALL_PORTS, ...options.environment } });
  t.after(() => server.stop());
  return server;
}

async function logIn(options: ConnectionOptions): Promise<void> {
  await (await createConnection({ host: '127.0.0.1', user: 'root', ...options })).end();
}

const local = (port: number, scheme = 'http'): string => `${scheme}://127.0.0.1:${port}`;

/** Returns for each way of logging in whether root got in. */
async function admissions({ sql, http, status, flight }: Ports, password = ''): Promise<Record<string, boolean>> {
  const isAdmitted = (login: Promise<unknown>): Promise<boolean> =>
    login.then(
      () => true,
      ({ errno }: { readonly errno: number }) => (errno === DENIED.errno ? false : fail(`error ${errno}`)),
    );
  const changeUser = async (): Promise<void> => {
    const connection = await createConnection({ host: '127.0.0.1', port: sql, user: 'guest' });
    await connection.changeUser({ user: 'root', password }).finally(() => connection.destroy());
  };
  const root = basic('root', password);
  return {
    mysql: await isAdmitted(logIn({ port: sql, password })),
    mysqlWithTls: await isAdmitted(logIn({ port: sql, password, ...TLS })),
    changeUser: await isAdmitted(changeUser()),
    http: (await execute(local(http), root)).status === 200,
    https: (await execute(local(http, 'https'), root)).status === 200,
    dashboard: (await send(`${local(status)}/api/status`, root)).status === 200,
    dashboardWithTls: (await send(`${local(status, 'https')}/api/status`, root)).status === 200,
    flight: (await callFlight(local(flight), 'Handshake', root)).token !== undefined,
    flightCall: (await callFlight(local(flight), 'GetSchema', root)).status !== UNAUTHENTICATED,
  };
}

function assertAll(results: Record<string, boolean>, expected: boolean): void {
  deepEqual(results, Object.fromEntries(Object.keys(results).map((way) => [way, expected])));
}

async function createApp(options: ConnectionOptions): Promise<void> {
  const root = await createConnection({ host: '127.0.0.1', user: 'root', multipleStatements: true, ...options });
  await root.query("CREATE USER app IDENTIFIED BY 'secret', guest; GRANT PROCESS ON *.* TO app");
  await root.end();
}

/** Where this test cannot take another user id, its proxy is the owner's, and must be admitted. */
for (const [method, nodeArguments] of [
  ['the kernel', []],
  ['the tables in /proc', WITHOUT_FFI],
] as const) {
  test(`with ${method}, only the user who started the server gets in as root`, LINUX_ONLY, async (t) => {
    const server = await start(t, { nodeArguments });
    const ports = portsOf(server);
    equal(existsSync(join(server.dataDirectory, 'root-password')), false);
    await createApp({ port: ports.sql });
    // The owner comes first, so that its logins are in the caches.
    assertAll(await admissions(ports), true);
    const names = ['sql', 'http', 'status', 'flight'] as const;
    const other = await startProxyOfOtherUser(names.map((name) => ({ host: '127.0.0.1', port: ports[name] })));
    t.after(other.stop);
    const proxied = Object.fromEntries(names.map((name, i) => [name, other.ports[i]])) as unknown as Ports;
    equal(other.ownLogin, canBeOtherUser ? DENIED.errno : 0);
    assertAll(await admissions(proxied), !canBeOtherUser);
    await logIn({ port: proxied.sql, user: 'guest' });
    // Java's sockets are IPv6 sockets, also for an IPv4 address.
    await logIn({ host: '::ffff:127.0.0.1', port: ports.sql });

    const page = await send(`${local(proxied.status)}/api/status`, basic('app', 'secret'));
    const headers = { ...basic('app', 'secret'), [TOKEN_HEADER]: JSON.parse(page.text).token };
    const consoleLogin = await send(`${local(proxied.status)}/api/login`, headers, { user: 'root', password: '' });
    equal(consoleLogin.status, canBeOtherUser ? 409 : 200);

    const cacheKey = createHash('sha256')
      .update(`127.0.0.1 ${basic('root').authorization}`)
      .digest('hex');
    const guessed = await callFlight(local(ports.flight), 'GetSchema', { authorization: `Bearer ${cacheKey}` });
    equal(guessed.status, UNAUTHENTICATED);
  });
}

test('the rule holds over IPv6 and on the Unix socket', LINUX_ONLY, async (t) => {
  const socketPath = join(sockets, 'shared.sock');
  const hasIpv6 = /^0{31}1 /m.test(await readFile('/proc/net/if_inet6', 'latin1').catch(() => ''));
  const host = hasIpv6 ? '::1' : '127.0.0.1';
  const server = await start(t, { extraArguments: ['--host', host, '--socket', socketPath] });
  const other = await startProxyOfOtherUser([{ path: socketPath }, { host, port: server.sqlPort }]);
  t.after(other.stop);
  await logIn({ host, port: server.sqlPort });
  // Without node:ffi, the peer of a Unix socket is unknown.
  const knowsPeer = await canIdentifyPeers({ isUnixSocket: true });
  const password = knowsPeer ? '' : (await readFile(join(server.dataDirectory, 'root-password'), 'utf8')).trim();
  await logIn({ socketPath, password });
  equal(other.ownLogin, canBeOtherUser || !knowsPeer ? DENIED.errno : 0);
  if (canBeOtherUser) for (const port of other.ports) await rejects(logIn({ port }), DENIED);
});

test('a proxy that reveals itself is not the owner, whoever runs it', LINUX_ONLY, async (t) => {
  const environment = { SHOAL_HTTP_TRUSTED_PROXIES: '127.0.0.1', SHOAL_PROXY_PROTOCOL_NETWORKS: '127.0.0.1' };
  const ports = portsOf(await start(t, { environment }));
  const stream = connect(ports.sql, '127.0.0.1');
  stream.write('PROXY TCP4 127.0.0.1 127.0.0.1 5000 4000\r\n');
  await rejects(logIn({ stream }), { errno: 1045 });
  for (const name of ['x-forwarded-for', 'x-real-ip', 'forwarded', 'x-forwarded-host', 'via', 'shoal-forwarded']) {
    const headers = { ...basic('root'), [name]: name === 'shoal-forwarded' ? 'guess localhost owner' : '127.0.0.1' };
    equal((await execute(local(ports.http), headers)).status, 401, name);
    if (name !== 'shoal-forwarded') equal((await send(local(ports.status), headers)).status, 401, name);
  }
});

test("the library's listeners admit only the user of its process", LINUX_ONLY, async (t) => {
  await using db = await Shoal.create();
  const { port, password, url } = await db.listen();
  const socketPath = join(sockets, 'library.sock');
  await db.listen(socketPath);
  equal(password, '');
  await (await createConnection(url)).end();
  await logIn({ socketPath });
  const other = await startProxyOfOtherUser([{ host: '127.0.0.1', port }]);
  t.after(other.stop);
  equal(other.ownLogin, canBeOtherUser ? DENIED.errno : 0);
});

test('where the library cannot tell who connects, its URL has a password', async () => {
  const script = `
    import { Shoal } from ${JSON.stringify(import.meta.resolve('../../embedded/index.js'))};
    import { createConnection } from ${JSON.stringify(import.meta.resolve('mysql2/promise'))};
    const db = await Shoal.create();
    const { url, port } = await db.listen();
    const attempt = (login) => createConnection(login).then((it) => it.end().then(() => 0), ({ errno }) => errno);
    console.log(await attempt(url), await attempt({ host: '127.0.0.1', port, user: 'root' }));
    await db.close();`;
  const { stdout } = await promisify(execFile)(process.execPath, [...AS_STRANGER, '--input-type=module', '-e', script]);
  equal(stdout, '0 1045\n');
});

test('where the server cannot tell who connects, it generates a password that the commands read', async (t) => {
  const dataDirectory = join(sockets, 'data');
  const first = await startServer({ dataDirectory, nodeArguments: AS_STRANGER });
  await first.stop();
  const path = join(dataDirectory, 'root-password');
  const password = (await readFile(path, 'utf8')).trim();
  match(password, /^[\da-f]{32}$/);
  if (process.platform !== 'win32') equal((await stat(path)).mode & 0o777, 0o600);

  const ports = portsOf(await start(t, { dataDirectory, nodeArguments: AS_STRANGER }));
  // Some drivers do not ask for the RSA key, so the first login must not need it.
  const withoutKey = authPlugins.caching_sha2_password({ onServerPublicKey: () => fail('the key was needed') });
  await createApp({ port: ports.sql, password, authPlugins: { caching_sha2_password: withoutKey } });
  assertAll(await admissions(ports, password), true);
  assertAll(await admissions(ports), false);
  assertAll(await admissions(ports, 'wrong'), false);
  const shell = (sql: string, ...args: string[]) =>
    promisify(execFile)(process.execPath, [SHOAL, 'shell', '-P', String(ports.sql), '-Ne', sql, ...args], {
      cwd: sockets,
    });
  await rejects(shell('DO 1'), /Access denied.*\n.*--data-dir/);
  equal((await shell('SELECT CURRENT_USER()', '--data-dir', dataDirectory)).stdout, 'root@localhost\n');

  await shell("ALTER USER root@localhost IDENTIFIED BY 'own'", '--data-dir', dataDirectory);
  assertAll(await admissions(ports, password), false);
  assertAll(await admissions(ports, 'own'), true);
});

test("a node that passes on root's HTTP request vouches for its user", async (t) => {
  const cluster = await startNodes(2, { environment: ALL_PORTS, nodeArguments: AS_STRANGER });
  t.after(() => cluster.stop());
  const [first, second] = await Promise.all(
    cluster.nodes.map(async ({ directory, process }) => ({
      origin: local(process?.roles.get('http')?.port ?? 0),
      password: (await readFile(join(directory, 'root-password'), 'utf8')).trim(),
    })),
  );
  if (first === undefined || second === undefined) throw new Error('the cluster has two nodes');
  notEqual(first.password, second.password);
  const { session } = JSON.parse((await execute(first.origin, basic('root', first.password), 'SET @a = 7')).text);
  const reply = await execute(second.origin, basic('root', second.password), 'SELECT @a', session);
  equal(atob(JSON.parse(reply.text).result.rows[0].values), '7');
  equal((await execute(second.origin, basic('root'), 'SELECT @a', session)).status, 401);
});

test("shoal migrate copies root's password only to a target that has none", LINUX_ONLY, async (t) => {
  const [source, target] = await Promise.all([start(t, {}), start(t, {})]);
  const [theirs, ours] = [await createConnection(source.url), await createConnection(target.url)];
  t.after(() => [theirs, ours].map((connection) => connection.destroy()));
  await theirs.query("ALTER USER root@localhost IDENTIFIED BY 'theirs'");
  await theirs.query('CREATE DATABASE shop');
  const migrate = (...args: string[]) => new MigrateProcess(target.sqlPort, args, 'theirs').expect(0);
  await migrate(source.url, '--check');
  await logIn({ port: target.sqlPort });
  match(await migrate(source.url), /root@localhost had no password, and now has that of the source/);
  await rejects(logIn({ port: target.sqlPort }), DENIED);
  await logIn({ port: target.sqlPort, password: 'theirs' });
  await migrate();

  await ours.query("ALTER USER root@localhost IDENTIFIED BY 'ours'");
  await theirs.query('SET GLOBAL super_read_only = ON');
  await migrate('--cutover', '--password=ours');
  await logIn({ port: target.sqlPort, password: 'ours' });
});
