/** The source and the targets of the migration suite, and helpers that query them. */

import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { startCluster } from '../../support/cluster-process.ts';
import { externalData, hasExternalData } from '../../support/external-data.ts';
import { freePorts } from '../../support/free-ports.ts';
import { startMySql } from '../../support/mysql-server.ts';
import { PlaygroundProcess } from '../../support/playground-process.ts';
import { startServer } from '../../support/server-process.ts';
import { connect, run, type Server } from '../dumps/programs.ts';

const FIXTURE = join(import.meta.dirname, '..', '..', '..', '..', 'test', 'ecosystem', 'migrate', 'source.sql');
const WAIT_MS = 5 * 60 * 1000;
const POLL_MS = 50;

/** The password of the account `mover` in source.sql. */
export const SOURCE_PASSWORD = 'p@ss/w:rd%';

export const MOVER = Buffer.from(`CREATE USER mover IDENTIFIED BY '${SOURCE_PASSWORD}';
  GRANT SELECT, SHOW VIEW, TRIGGER, EVENT, LOCK TABLES, RELOAD, REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO mover`);
export const GTID_OPTIONS = ['--gtid-mode=ON', '--enforce-gtid-consistency=ON'];

export interface Source extends Server {
  readonly url: string;
  stop(): Promise<void>;
}

export interface Target {
  readonly port: number;
  /** Kills all processes with SIGKILL, and starts them again on the same data and ports. */
  crash(): Promise<void>;
  /** Returns the log since the last start, unless that goes to the standard error anyway. */
  log?(): string;
  stop(): Promise<void>;
}

/** Starts a MySQL 8.0 with the objects of source.sql. */
export async function startSource({ hasGtids }: { readonly hasGtids: boolean }): Promise<Source> {
  const gtids = hasGtids ? GTID_OPTIONS : [];
  return await withFixture('MySQL', await startMySql(['--log-bin=binlog', '--sync-binlog=0', ...gtids]));
}

/** Starts a MySQL 8.0 that has only the account `mover`. */
export async function startEmptySource(): Promise<Source> {
  const running = await startMySql(['--log-bin=binlog', '--sync-binlog=0', ...GTID_OPTIONS]);
  return await withFixture('MySQL', running, MOVER);
}

/** Starts `shoal start` with the objects of source.sql. */
export async function startShoalSource(): Promise<Source> {
  return await withFixture('the old Shoal', await startSingleServer());
}

async function withFixture(
  name: string,
  running: Pick<Target, 'port' | 'stop'>,
  script = readFileSync(FIXTURE),
): Promise<Source> {
  const server = await connect(name, running.port);
  run('mysql', server, ['--default-character-set=utf8mb4'], script);
  const stop = async (): Promise<void> => {
    server.connection.destroy();
    await running.stop();
  };
  return { ...server, url: `mysql://mover@127.0.0.1:${running.port}`, stop };
}

/** Loads Sakila if its files are available, as in the dumps suite. */
export function loadSakila(source: Server): boolean {
  const folder = process.env['DUMPS_SAKILA'] ?? (hasExternalData ? externalData('data') : undefined);
  if (folder === undefined) console.log('skipped: Sakila, because neither DUMPS_SAKILA nor EXTERNAL_TEST_DATA is set');
  if (folder === undefined) return false;
  for (const name of ['sakila-schema.sql', 'sakila-data.sql']) {
    run('mysql', source, ['--default-character-set=utf8mb4'], readFileSync(join(folder, name)));
  }
  return true;
}

/** `checkout` is another built version of Shoal. */
export async function startSingleServer(checkout?: string): Promise<Target> {
  const dataDirectory = mkdtempSync(join(tmpdir(), 'shoal-migrate-'));
  const [sqlPort = 0] = await freePorts(1);
  let server = await startServer({ dataDirectory, sqlPort, checkout });
  return {
    port: sqlPort,
    crash: async () => {
      await server.kill();
      server = await startServer({ dataDirectory, sqlPort, checkout });
    },
    stop: async () => {
      await server.kill();
      rmSync(dataDirectory, { recursive: true, force: true, maxRetries: 3 });
    },
  };
}

/** Starts the processes that docs/operate/tikv.md names: one gateway and one binlog node. */
export async function startSmallCluster(): Promise<Target> {
  const cluster = await startCluster({ stores: 1, gateways: 1, binlogs: 1, tlsMode: () => 'require' });
  return {
    port: cluster.gateways[0]?.port ?? 0,
    crash: async () => {
      await Promise.all(cluster.members.map((member) => member.end('SIGKILL')));
      await Promise.all(cluster.members.map((member) => member.start()));
    },
    stop: () => cluster.stop(),
  };
}

export async function startPlayground(): Promise<Target> {
  const directory = mkdtempSync(join(tmpdir(), 'shoal-migrate-'));
  const start = (): Promise<PlaygroundProcess> => PlaygroundProcess.start(['--data-dir', directory, '--pd', '1']);
  let playground = await start();
  const kill = async (): Promise<void> => {
    for (const { pid } of playground.parts) process.kill(pid, 'SIGKILL');
    // The playground exits after it has collected all its processes.
    await playground.end('SIGTERM');
  };
  return {
    port: playground.parts.find(({ role }) => role === 'sql')?.port ?? 0,
    log: () => playground.log,
    crash: async () => {
      await kill();
      playground = await start();
    },
    stop: async () => {
      await kill();
      rmSync(directory, { recursive: true, force: true, maxRetries: 3 });
    },
  };
}

/** Runs `work` on a new connection, which a crash of the server cannot have broken. */
export async function withServer<Result>(port: number, work: (server: Server) => Promise<Result>): Promise<Result> {
  const server = await connect(`the server on port ${port}`, port);
  server.connection.on('error', () => {});
  try {
    return await work(server);
  } finally {
    server.connection.destroy();
  }
}

export async function rowsOf({ connection }: Server, sql: string): Promise<readonly (readonly string[])[]> {
  const [rows] = await connection.query({
    sql,
    rowsAsArray: true,
    typeCast: (field) => field.string('utf8') ?? 'NULL',
  });
  return rows as string[][];
}

export async function waitUntil(what: string, isMet: () => Promise<boolean>): Promise<void> {
  const deadlineMs = performance.now() + WAIT_MS;
  while (!(await isMet())) {
    if (performance.now() > deadlineMs) throw new Error(`timed out waiting until ${what}`);
    await delay(POLL_MS);
  }
}
