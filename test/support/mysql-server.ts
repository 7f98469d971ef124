/**
 * Fetches and starts real MySQL servers for all suites. The oracle is MySQL 8.0, the version that Shoal announces. MySQL 8.4 and 9
 * serve only as sources, replicas or clients of Shoal. All are conda-forge's builds.
 */

import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, mkdtempSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { createConnection } from 'mysql2/promise';
import { condaFolder } from './conda.ts';
import { freePorts } from './free-ports.ts';

const RELEASES = { '8.0': '8.0.33', '8.4': '8.4.2', '9': '9.6.0' } as const;
export type MySqlVersion = keyof typeof RELEASES;

const START_TIMEOUT_MS = 4 * 60 * 1000;
const POLL_INTERVAL_MS = 100;
const ZONE_FILES = '/usr/share/zoneinfo';

/** conda-forge's build defaults to utf8mb3, unlike MySQL's own builds. */
const SERVER_OPTIONS = [
  '--user=root',
  '--character-set-server=utf8mb4',
  '--collation-server=utf8mb4_0900_ai_ci',
  '--innodb-redo-log-capacity=16M',
];

export interface MySqlServer {
  /** A port of 127.0.0.1. The account is `root`, without a password. */
  readonly port: number;
  readonly url: string;
  /** Stops the server and deletes its data. */
  stop(): Promise<void>;
  /** Kills the server and starts it again on the same data, with `more` options than at first. */
  restart(more?: readonly string[]): Promise<void>;
}

export interface MySqlSettings {
  readonly version?: MySqlVersion;
  /** A free port is chosen by default. */
  readonly port?: number;
  /** The server's system time zone, such as `Europe/Berlin`. The default is that of this process. */
  readonly systemTimeZone?: string;
  /** Named zones to load into the time zone tables, which are otherwise empty. */
  readonly timeZones?: readonly string[];
}

function installation(version: MySqlVersion): string {
  return condaFolder([`mysql-server=${RELEASES[version]}`, `mysql-client=${RELEASES[version]}`]);
}

/** Returns the path of a program such as `mysql`, `mysqldump` or `mysqlbinlog`. */
export function mySqlProgram(program: string, version: MySqlVersion = '8.0'): string {
  return join(installation(version), 'bin', program);
}

/** Returns an initialized data directory. Each server starts from a copy, which is much faster than initializing one. */
function emptyDataDirectory(version: MySqlVersion): string {
  const empty = join(installation(version), 'empty-data');
  if (existsSync(empty)) return empty;
  const draft = mkdtempSync(`${empty}-`);
  try {
    const options = ['--no-defaults', ...SERVER_OPTIONS, `--datadir=${draft}`, '--initialize-insecure'];
    const { status, stderr } = spawnSync(mySqlProgram('mysqld', version), options, { encoding: 'utf8' });
    if (status !== 0) throw new Error(`MySQL could not initialize a data directory:\n${stderr}`);
    // Without this file, each copy generates its own server UUID.
    rmSync(join(draft, 'auto.cnf'));
    renameSync(draft, empty);
  } catch (error) {
    rmSync(draft, { recursive: true, force: true });
    // Another process may have finished first.
    if (!existsSync(empty)) throw error;
  }
  return empty;
}

export async function acceptsConnections(url: string): Promise<boolean> {
  try {
    await (await createConnection(url)).end();
    return true;
  } catch {
    return false;
  }
}

async function loadTimeZones(url: string, zones: readonly string[], version: MySqlVersion): Promise<void> {
  const program = mySqlProgram('mysql_tzinfo_to_sql', version);
  const connection = await createConnection({ uri: `${url}/mysql`, multipleStatements: true });
  try {
    await connection.query('SET sql_log_bin = 0');
    for (const zone of zones)
      await connection.query(execFileSync(program, [join(ZONE_FILES, zone), zone], { encoding: 'utf8' }));
    await connection.query('FLUSH LOCAL ENGINE LOGS');
  } finally {
    await connection.end();
  }
}

/**
 * Starts a new, empty server. `options` are passed to mysqld. The binary log is off unless they include `--log-bin`. Statements can
 * read and write files in the temporary directory only.
 */
export async function startMySql(options: readonly string[] = [], settings: MySqlSettings = {}): Promise<MySqlServer> {
  const { version = '8.0', systemTimeZone, timeZones } = settings;
  const empty = emptyDataDirectory(version);
  const folder = mkdtempSync(join(tmpdir(), 'shoal-mysql-'));
  const [data, log] = [join(folder, 'data'), join(folder, 'error.log')];
  cpSync(empty, data, { recursive: true });
  const port = settings.port ?? (await freePorts(1))[0] ?? 0;
  const url = `mysql://root@127.0.0.1:${port}`;
  const files = [`--datadir=${data}`, `--socket=${join(folder, 'socket')}`, `--log-error=${log}`];
  const network = [`--port=${port}`, '--bind-address=127.0.0.1', '--mysqlx=OFF'];
  const forTests = [
    `--secure-file-priv=${tmpdir()}`,
    '--local-infile=ON',
    '--skip-log-bin',
    '--innodb-flush-log-at-trx-commit=0',
  ];
  const args = ['--no-defaults', ...SERVER_OPTIONS, ...files, ...network, ...forTests, ...options];
  const env = systemTimeZone === undefined ? process.env : { ...process.env, TZ: systemTimeZone };
  const launch = (more: readonly string[] = []) =>
    spawn(mySqlProgram('mysqld', version), [...args, ...more], { stdio: 'ignore', env });
  let child = launch();
  let exited = once(child, 'exit');
  // The data is thrown away, so a clean shutdown would only take time.
  const discard = (): void => {
    child.kill('SIGKILL');
    rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
  };
  process.once('exit', discard);
  const stop = async (): Promise<void> => {
    process.off('exit', discard);
    discard();
    await exited;
  };
  const untilReady = async (): Promise<void> => {
    const deadlineMs = performance.now() + START_TIMEOUT_MS;
    while (!(await acceptsConnections(url))) {
      if (child.exitCode !== null || child.signalCode !== null || performance.now() > deadlineMs) {
        const lastLines = existsSync(log) ? readFileSync(log, 'utf8').slice(-2000) : '';
        await stop();
        throw new Error(`MySQL ${version} did not start on port ${port}:\n${lastLines}`);
      }
      await delay(POLL_INTERVAL_MS);
    }
  };
  const restart = async (more?: readonly string[]): Promise<void> => {
    child.kill('SIGKILL');
    await exited;
    child = launch(more);
    exited = once(child, 'exit');
    await untilReady();
  };
  await untilReady();
  if (timeZones !== undefined) await loadTimeZones(url, timeZones, version);
  return { port, url, stop, restart };
}
