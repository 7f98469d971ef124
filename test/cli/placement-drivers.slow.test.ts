/** Tests a three-member PD cluster while a gateway writes: one member dies, one leaves and one joins. */

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { type Connection, createConnection } from 'mysql2/promise';
import { realEnv } from '../../base/index.ts';
import { etcdserverpb, GrpcChannel } from '../../base/rpc/index.ts';
import { type ClusterProcesses, type Member, startCluster } from '../support/cluster-process.ts';
import { leadingDriver } from '../support/cluster-view.ts';
import { freePorts } from '../support/free-ports.ts';
import { type RoleProcess, startRole } from '../support/role-process.ts';

const mainScript = join(import.meta.dirname, '..', '..', 'cli', 'shoal.cjs');
const SOON = { timeoutMs: 20_000 };

let directory: string;
let cluster: ClusterProcesses;
let connection: Connection;
let joined: RoleProcess | undefined;
let nextId = 1;

async function insert(): Promise<void> {
  await connection.query('INSERT INTO d.t VALUES (?)', [nextId]);
  nextId++;
}

async function membersAt({ host, port }: Pick<Member, 'host' | 'port'>): Promise<readonly etcdserverpb.Member[]> {
  const channel = new GrpcChannel({ address: `${host}:${port}`, clock: realEnv.clock });
  try {
    return (await channel.client(etcdserverpb.ClusterDefinition).memberList({ linearizable: false }, SOON)).members;
  } finally {
    channel.close();
  }
}

/** Runs `shoal pd`, which must fail, and returns its error output. */
async function refused(args: readonly string[]): Promise<string> {
  const child = spawn(process.execPath, [mainScript, 'pd', '--insecure', '--status-port', '0', ...args], {
    stdio: ['ignore', 'ignore', 'pipe'],
    timeout: 30_000,
  });
  let output = '';
  child.stderr.on('data', (chunk: Buffer) => {
    output += chunk.toString();
  });
  const [code] = (await once(child, 'close')) as [number | null];
  assert.equal(code, 1, output);
  return output;
}

before(async () => {
  directory = await mkdtemp(join(tmpdir(), 'shoal-drivers-'));
  cluster = await startCluster({ drivers: 3, stores: 1, gateways: 1, directory });
  connection = await createConnection(cluster.gateways[0]?.url ?? '');
  await connection.query('CREATE DATABASE d');
  await connection.query('CREATE TABLE d.t (id INT PRIMARY KEY)');
});

after(async () => {
  connection.destroy();
  // A PD quorum must stay up until the other processes have exited.
  await cluster.stop();
  await joined?.end('SIGTERM');
  await rm(directory, { recursive: true, force: true });
});

test('writes continue when the PD leader is killed, and when the next leader hangs', async () => {
  const { driver: first } = await leadingDriver(cluster);
  await first.end('SIGKILL');
  await insert();
  await first.start();
  const { driver: second } = await leadingDriver(cluster);
  assert.notEqual(second.name, first.name);
  second.signal('SIGSTOP');
  try {
    await insert();
  } finally {
    second.signal('SIGCONT');
  }
  await insert();
});

test('a PD member joins with --join and another is removed, without losing writes', async () => {
  const [port = 0] = await freePorts(1);
  const address = `127.0.0.1:${port}`;
  const [, , third] = cluster.drivers;
  assert.ok(third !== undefined);
  joined = await startRole('pd', [
    ...['--name', 'pd4', '--addr', address, '--data-dir', join(directory, 'pd4'), '--status-port', '0'],
    ...['--join', `http://${third.host}:${third.port}`],
  ]);
  const isVoting = async (): Promise<boolean> => {
    const members = await membersAt({ host: '127.0.0.1', port });
    return members.length === 4 && members.every(({ isLearner }) => !isLearner);
  };
  while (!(await isVoting())) await delay(50);
  const { driver: leader } = await leadingDriver(cluster);
  const gone = (await membersAt(leader)).find(({ name }) => name === leader.name);
  assert.ok(gone !== undefined);
  const channel = new GrpcChannel({ address, clock: realEnv.clock });
  const { members } = await channel.client(etcdserverpb.ClusterDefinition).memberRemove({ ID: gone.ID }, SOON);
  channel.close();
  await insert();
  assert.deepEqual(
    members.map(({ name }) => name),
    ['pd', 'pd2', 'pd3', 'pd4'].filter((name) => name !== leader.name),
  );
  // A follower applies the removal after the leader has acknowledged it.
  while ((await membersAt({ host: '127.0.0.1', port })).some(({ ID }) => ID === gone.ID)) await delay(50);
  const [rows] = await connection.query({ sql: 'SELECT COUNT(*) FROM d.t', rowsAsArray: true });
  assert.deepEqual(rows, [[nextId - 1]]);
});

test('PD refuses contradictory flags and the restart of a wiped member, and names the remedy', async () => {
  const [port = 0] = await freePorts(1);
  const address = `127.0.0.1:${port}`;
  const fresh = ['--addr', address, '--data-dir', join(directory, 'fresh')];
  const group = cluster.drivers.map(({ name, host, port: at }) => `${name}=${host}:${at}`).join(',');
  assert.match(await refused([...fresh, '--initial-cluster', group, '--join', address]), /not both/);
  assert.match(await refused([...fresh, '--name', 'x', '--initial-cluster', group]), /no member is called x/);
  assert.match(await refused([...fresh, '--initial-cluster', 'a=b=c:d']), /HOST:PORT/);
  assert.match(await refused([...fresh, '--name', 'pd', '--initial-cluster', group]), /but this member's address is/);
  const taken = ['--name', 'pd4', '--join', `${cluster.drivers[1]?.host}:${cluster.drivers[1]?.port}`];
  assert.match(await refused([...fresh, ...taken]), /is called pd4 already; remove it first/);
  const [, second, third] = cluster.drivers;
  const lost = (await membersAt(third ?? cluster.pd)).some(({ name }) => name === second?.name) ? second : third;
  assert.ok(lost !== undefined);
  await lost.end('SIGKILL');
  await rm(join(directory, lost.name), { recursive: true });
  const again = ['--addr', `${lost.host}:${lost.port}`, '--data-dir', join(directory, lost.name), '--name', lost.name];
  assert.match(await refused([...again, '--initial-cluster', group]), /remove the member, then start it with --join/);
});
