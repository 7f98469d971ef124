/** The sources and the replicas of the `sources` suite, as processes that can be killed and restarted. */

import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startCluster } from '../../support/cluster-process.ts';
import { freePorts } from '../../support/free-ports.ts';
import { startMySql } from '../../support/mysql-server.ts';
import { startServer } from '../../support/server-process.ts';
import { install } from '../dumps/programs.ts';
import { connect, eventually, firstRow } from './replica-pair.ts';

export const SOURCES = ['mysql8', 'mysql84', 'mysql9', 'mariadb', 'shoal'] as const;
export type SourceName = (typeof SOURCES)[number];

type Environment = Readonly<Record<string, string>>;

export interface TestServer {
  readonly port: number;
  /** Kills the process that runs the channel, or the source, and starts it again. */
  crash(): Promise<void>;
  /** Freezes the gateway that runs the channel during `work`, which gets the port of another gateway. */
  readonly whileFrozen?: (work: (port: number) => Promise<void>) => Promise<void>;
  stop(): Promise<void>;
}

const MYSQL_VERSIONS = { mysql8: '8.0', mysql84: '8.4', mysql9: '9' } as const;
export const MYSQL_OPTIONS = [
  '--server-id=3200',
  '--log-bin=binlog',
  '--gtid-mode=ON',
  '--enforce-gtid-consistency=ON',
  '--performance-schema=OFF',
  '--innodb-buffer-pool-size=64M',
  '--innodb-flush-log-at-trx-commit=2',
  '--sync-binlog=0',
];

export async function startSource(name: SourceName): Promise<TestServer> {
  if (name === 'shoal') return startShoal();
  if (name === 'mariadb') return startMariaDb();
  const { port, restart, stop } = await startMySql(MYSQL_OPTIONS, { version: MYSQL_VERSIONS[name] });
  return { port, crash: restart, stop };
}

export async function startShoal(environment: Environment = {}): Promise<TestServer> {
  const dataDirectory = mkdtempSync(join(tmpdir(), 'shoal-sources-'));
  const [sqlPort = 0] = await freePorts(1);
  let server = await startServer({ dataDirectory, sqlPort, environment });
  return {
    port: sqlPort,
    crash: async () => {
      await server.kill();
      server = await startServer({ dataDirectory, sqlPort, environment });
    },
    stop: async () => {
      await server.stop();
      rmSync(dataDirectory, { recursive: true, force: true });
    },
  };
}

/** Clients use the first of two gateways, so a channel starts there. */
export async function startShoalCluster(environment: Environment = {}): Promise<TestServer> {
  const cluster = await startCluster({ stores: 1, gateways: 2, binlogs: 1, environment });
  const [first, second] = cluster.gateways;
  if (first === undefined || second === undefined) throw new Error('the cluster lacks a gateway');
  await untilAcceptsSource(first.port).catch(async (error: unknown) => {
    await cluster.stop();
    throw error;
  });
  return {
    port: first.port,
    crash: async () => {
      await Promise.all(cluster.gateways.map((gateway) => gateway.end('SIGKILL')));
      await Promise.all(cluster.gateways.map((gateway) => gateway.start()));
    },
    whileFrozen: async (work) => {
      first.signal('SIGSTOP');
      await work(second.port).finally(() => first.signal('SIGCONT'));
    },
    stop: () => cluster.stop(),
  };
}

export async function untilAcceptsSource(port: number): Promise<void> {
  const connection = await connect(port);
  await eventually('the cluster accepts a source', async () => {
    await firstRow(connection, 'SHOW MASTER STATUS');
    await connection.query("CHANGE REPLICATION SOURCE TO SOURCE_HOST = '127.0.0.1'");
    return (await firstRow(connection, 'SHOW MASTER STATUS'))['File'] !== undefined;
  });
  await connection.end();
}

async function startMariaDb(): Promise<TestServer> {
  const missing =
    install('mariadb-install-db', 'mariadb-server-core') ?? install('my_print_defaults', 'mariadb-client-core');
  if (missing !== undefined) throw new Error(missing);
  const folder = mkdtempSync(join(tmpdir(), 'shoal-mariadb-'));
  const common = ['--no-defaults', `--datadir=${join(folder, 'data')}`, '--user=root', '--innodb-log-file-size=16M'];
  const made = spawnSync('mariadb-install-db', [
    ...common,
    '--auth-root-authentication-method=normal',
    '--skip-test-db',
  ]);
  if (made.status !== 0) throw new Error(`mariadb-install-db failed: ${made.error ?? String(made.stderr).slice(-500)}`);
  const [port = 0] = await freePorts(1);
  const network = [`--port=${port}`, '--bind-address=127.0.0.1', `--socket=${join(folder, 'socket')}`];
  const log = ['--server-id=3201', '--log-bin=binlog', '--binlog-format=ROW', '--innodb-flush-log-at-trx-commit=2'];
  const texts = ['--character-set-server=utf8mb4', '--collation-server=utf8mb4_general_ci'];
  const launch = async () => {
    const child = spawn('mariadbd', [...common, ...network, ...log, ...texts], { stdio: 'ignore' });
    const exited = once(child, 'exit');
    await eventually('MariaDB accepts connections', async () => {
      await (await connect(port)).end();
      return true;
    });
    return async (): Promise<void> => {
      child.kill('SIGKILL');
      await exited;
    };
  };
  let kill = await launch();
  return {
    port,
    crash: async () => {
      await kill();
      kill = await launch();
    },
    stop: async () => {
      await kill();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
