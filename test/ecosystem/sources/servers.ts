/** The sources and the replicas of the `sources` suite, as processes that can be killed and restarted. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startCluster } from '../../support/cluster-process.ts';
import { freePorts } from '../../support/free-ports.ts';
import { startMariaDb } from '../../support/mariadb-server.ts';
import { startMySql } from '../../support/mysql-server.ts';
import { startServer } from '../../support/server-process.ts';
import { connect, eventually, firstRow } from './replica-pair.ts';

export const SOURCES = ['mysql8', 'mysql84', 'mysql9', 'mariadb', 'mariadb11', 'shoal'] as const;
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
const MARIADB_VERSIONS = { mariadb: '10.11', mariadb11: '11.8' } as const;
const MARIADB_OPTIONS = [
  '--server-id=3201',
  '--log-bin=binlog',
  '--binlog-format=ROW',
  '--innodb-flush-log-at-trx-commit=2',
];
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
  const { port, restart, stop } = await (name === 'mariadb' || name === 'mariadb11'
    ? startMariaDb(MARIADB_VERSIONS[name], MARIADB_OPTIONS)
    : startMySql(MYSQL_OPTIONS, { version: MYSQL_VERSIONS[name] }));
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
