/**
 * `npm run test:ecosystem -- haproxy`: runs two gateways behind Debian's HAProxy, which is installed if it is missing.
 * HAProxy uses the configuration in docs/deploy, with loopback addresses.
 */

import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { type Connection, type ConnectionOptions, createConnection } from 'mysql2/promise';
import { type Member, startCluster } from '../../support/cluster-process.ts';
import { freePorts } from '../../support/free-ports.ts';
import { createAccounts, isBalanced, TransferClients } from '../../support/transfer-clients.ts';
import { prepareAll } from '../tools.ts';

const SHIPPED = join(import.meta.dirname, '..', '..', '..', '..', 'docs', 'deploy', 'haproxy.cfg');
const HAPROXY = '/usr/sbin/haproxy';
/** HAProxy connects from this address, so that 127.0.0.1 remains a direct client. */
const PROXY = '127.0.0.9';
const CLIENT = '127.0.0.5';
const PASSWORD = 'secret';
const WAIT_LIMIT_MS = 60_000;

interface Rig {
  readonly gateways: readonly [Member, Member];
  /** The ports of HAProxy. `balanced` leads to both gateways, and the others only to the second. */
  readonly ports: Readonly<Record<'balanced' | 'v1' | 'v2' | 'noHeader' | 'untrusted' | 'statistics', number>>;
}

async function configuration({ gateways, ports }: Rig): Promise<string> {
  const [first, second] = gateways;
  const server = ({ port, statusPort }: Member): string => `127.0.0.1:${port} source ${PROXY} check port ${statusPort}`;
  const listen = (name: keyof Rig['ports'], options: string): string => `
listen ${name}
  bind 127.0.0.1:${ports[name]}
  bind [::1]:${ports[name]}
  option mysql-check
  server gateway 127.0.0.1:${second.port} ${options}
`;
  return [
    (await readFile(SHIPPED, 'utf8'))
      .replace('bind :3306', `bind 127.0.0.1:${ports.balanced}`)
      .replace('10.0.0.11:4000 check port 10081', server(first))
      .replace('10.0.0.12:4000 check port 10081', server(second)),
    listen('v1', `source ${PROXY} send-proxy check inter 1s`),
    listen('v2', `source ${PROXY} send-proxy-v2 proxy-v2-options crc32c check inter 1s`),
    listen('noHeader', `source ${PROXY}`),
    listen('untrusted', 'send-proxy-v2'),
    `listen statistics\n  mode http\n  bind 127.0.0.1:${ports.statistics}\n  stats uri /\n`,
  ].join('\n');
}

async function until(what: string, isSo: () => Promise<boolean> | boolean): Promise<void> {
  const endMs = Date.now() + WAIT_LIMIT_MS;
  while (!(await isSo())) {
    assert.ok(Date.now() < endMs, `timed out waiting until ${what}`);
    await delay(100);
  }
}

/** Waits until HAProxy's latest check of a server, given as `LISTENER,SERVER`, has passed. */
function untilChecked({ ports }: Rig, server: string): Promise<void> {
  return until(`the check of ${server} passes`, async () => {
    const response = await fetch(`http://127.0.0.1:${ports.statistics}/;csv`).catch(() => undefined);
    const lines = (await response?.text())?.split('\n') ?? [];
    return lines.some((line) => line.startsWith(`${server},`) && line.includes(',UP,') && line.includes('L7OK'));
  });
}

function logIn(port: number, from: string, options: ConnectionOptions = {}): Promise<Connection> {
  const stream = connect({ host: from.includes(':') ? '::1' : '127.0.0.1', port, localAddress: from });
  return createConnection({ stream, user: 'app', password: PASSWORD, rowsAsArray: true, ...options });
}

async function firstRow(connection: Connection, sql: string): Promise<readonly unknown[]> {
  const [rows] = await connection.query(sql);
  return (rows as unknown[][])[0] ?? [];
}

/** Returns the account and the host in the process list. */
async function identity(login: Promise<Connection>): Promise<readonly unknown[]> {
  const connection = await login;
  const sql = 'SELECT CURRENT_USER(), host FROM information_schema.processlist WHERE id = CONNECTION_ID()';
  return firstRow(connection, sql).finally(() => connection.destroy());
}

async function addressesAreKept({ ports }: Rig): Promise<void> {
  for (const port of [ports.v1, ports.v2]) {
    for (const options of [{}, { ssl: { rejectUnauthorized: false } }]) {
      assert.deepEqual(await identity(logIn(port, CLIENT, options)), [`app@${CLIENT}`, CLIENT]);
      assert.deepEqual(await identity(logIn(port, '127.0.0.6', options)), ['app@%', '127.0.0.6']);
      assert.deepEqual(await identity(logIn(port, '::1', options)), ['app@%', '0:0:0:0:0:0:0:1']);
    }
  }
}

async function nobodyIsLocal({ ports }: Rig): Promise<void> {
  for (const port of [ports.v1, ports.v2]) {
    assert.deepEqual(await identity(logIn(port, '127.0.0.1')), ['app@%', '::ffff:127.0.0.1']);
    for (const from of ['127.0.0.1', '::1'])
      await assert.rejects(logIn(port, from, { user: 'root', password: '' }), { errno: 1045 });
  }
}

async function logsNameTheClient({ ports, gateways: [, gateway] }: Rig): Promise<void> {
  const root = await createConnection({ uri: gateway.url, rowsAsArray: true });
  try {
    await root.query("SET GLOBAL log_output = 'TABLE', GLOBAL general_log = ON");
    await assert.rejects(logIn(ports.v2, '127.0.0.7', { password: 'wrong' }), /'app'@'127\.0\.0\.7'/);
    const sql =
      "SELECT COUNT(*) FROM mysql.general_log WHERE argument LIKE '%denied%127.0.0.7%' AND argument NOT LIKE 'SELECT%'";
    await until('the log has the refusal', async () => (await firstRow(root, sql))[0] === 1);
    await root.query('SET GLOBAL general_log = OFF');
  } finally {
    await root.end();
  }
}

async function mistakesAreNamed({ ports }: Rig): Promise<void> {
  await assert.rejects(logIn(ports.noHeader, CLIENT), { errno: 1130, message: /header is required from 127\.0\.0\.9/ });
  await assert.rejects(logIn(ports.untrusted, CLIENT), { errno: 1130, message: /not accepted from 127\.0\.0\.1/ });
}

async function checksPass(rig: Rig): Promise<void> {
  for (const server of ['v1,gateway', 'v2,gateway', 'shoal,gateway1', 'shoal,gateway2'])
    await untilChecked(rig, server);
}

async function drainingFailsNothing({ gateways: [drained, other], ports }: Rig): Promise<void> {
  const urls = [`mysql://app:${PASSWORD}@127.0.0.1:${ports.balanced}`];
  const clients = new TransferClients({ urls, clients: 4, perConnection: 5 });
  const [abandoned, waiter] = [await logIn(drained.port, CLIENT), await logIn(ports.v2, CLIENT)];
  abandoned.on('error', () => undefined);
  try {
    // The drained gateway has to roll back a transaction whose lock a transaction on the other gateway waits for.
    for (const connection of [abandoned, waiter]) await connection.query('BEGIN');
    await abandoned.query('UPDATE d.counter SET n = n + 10');
    const waiting = waiter.query('UPDATE d.counter SET n = n + 1');
    await until('transfers run', () => clients.transfers > 20);
    await Promise.all([drained.end('SIGTERM'), waiting]);
    await waiter.query('COMMIT');
    assert.deepEqual(await firstRow(waiter, 'SELECT n FROM d.counter'), [1]);
    const before = clients.transfers;
    await until('transfers continue', () => clients.transfers > before + 20);
  } finally {
    for (const connection of [abandoned, waiter]) connection.destroy();
    await clients.stop();
  }
  assert.deepEqual(clients.surprises, []);
  assert.deepEqual(
    clients.lost.filter((line) => line.includes('is refused')),
    [],
  );
  assert.ok(await isBalanced(other.url));
}

const CHECKS: Readonly<Record<string, (rig: Rig) => Promise<void>>> = {
  'clients keep their addresses with both versions, IPv4, IPv6 and TLS': addressesAreKept,
  'a proxied loopback client is not localhost': nobodyIsLocal,
  'the logs name the client': logsNameTheClient,
  'a missing and an untrusted header get clear errors': mistakesAreNamed,
  'health checks pass on the MySQL port and the status port': checksPass,
  'draining a gateway fails no transaction on the other one': drainingFailsNothing,
};

async function createSchema({ url }: Member): Promise<void> {
  await createAccounts(url);
  const root = await createConnection({ uri: url });
  await root.query('CREATE TABLE d.counter (n INT)');
  await root.query('INSERT INTO d.counter VALUES (0)');
  for (const host of ['%', CLIENT, 'localhost']) {
    await root.query(`CREATE USER app@'${host}' IDENTIFIED BY '${PASSWORD}'`);
    await root.query(`GRANT ALL ON d.* TO app@'${host}'`);
  }
  await root.end();
}

async function runChecks(rig: Rig): Promise<number> {
  let [passed, failed] = [0, 0];
  for (const [name, check] of Object.entries(CHECKS)) {
    try {
      await check(rig);
      console.log(`ok ${name}`);
      passed++;
    } catch (error) {
      console.log(`not ok ${name}\n${error instanceof Error ? error.stack : error}`);
      failed++;
    }
  }
  console.log(`${passed} passed, ${failed} failed`);
  return failed === 0 ? 0 : 1;
}

/** Ends with a line `N passed, N failed`, and returns the exit code. */
export async function runHaproxy(): Promise<number> {
  const [problem] = await Promise.all(prepareAll([{ tools: [HAPROXY], debian: ['haproxy'], prepare: [] }], tmpdir()));
  if (problem !== undefined) {
    console.error(problem);
    return 2;
  }
  const cluster = await startCluster({
    stores: 1,
    gateways: 2,
    tlsMode: () => 'require',
    sqlArguments: ['--proxy-protocol-networks', `${PROXY}/32`],
    environment: { SHOAL_SERVER_GRACEFUL_WAIT_S: '3', SHOAL_SERVER_DRAIN_S: '5', SHOAL_BINLOG_MODE: 'off' },
  });
  let haproxy: ChildProcess | undefined;
  try {
    const [balanced = 0, v1 = 0, v2 = 0, noHeader = 0, untrusted = 0, statistics = 0] = await freePorts(6);
    const gateways = cluster.gateways as Rig['gateways'];
    const rig: Rig = { gateways, ports: { balanced, v1, v2, noHeader, untrusted, statistics } };
    await createSchema(gateways[0]);
    const file = join(cluster.directory, 'haproxy.cfg');
    await writeFile(file, await configuration(rig));
    haproxy = spawn(HAPROXY, ['-db', '-q', '-n', '100', '-f', file], { stdio: ['ignore', 'ignore', 'inherit'] });
    await untilChecked(rig, 'shoal,gateway2');
    return await runChecks(rig);
  } finally {
    if (haproxy?.kill('SIGKILL') === true) await once(haproxy, 'exit');
    await cluster.stop();
  }
}
