/** What the applications have in common: how they are fetched, where they are installed, and how their programs run. */

import { execFile, type SpawnOptions, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { type Connection, createConnection } from 'mysql2/promise';
import { UPDATE_PACKAGE_LISTS } from '../../support/debian.ts';
import { folders } from '../clients/folders.ts';
import type { Needs } from '../tools.ts';

const RUN_TIMEOUT_MS = 5 * 60 * 1000;
const MAX_OUTPUT_BYTES = 64 * 1024 * 1024;
const SHOWN_CHARACTERS = 3000;
const POLL_INTERVAL_MS = 100;

export interface Application extends Needs {
  readonly name: string;
  /** Installs and uses the application. Throws if it shows something unexpected. `shoalPort` bypasses the proxy. */
  check(site: Site, shoalPort: number): Promise<void>;
}

/** The password of every application's administrator. */
export const PASSWORD = 'Seven herrings swim 42';

/** Returns the folder into which `unpackCommand` extracts an application. */
export function unpacked(name: string): string {
  return join(folders.cache, `apps-${name}`);
}

/** Returns a command that extracts Debian packages. Installing them would also install and start a web server. */
export function unpackCommand(name: string, packages: readonly string[]): string {
  const download = `apt-get download -qq ${packages.join(' ')}`;
  return `[ -d apps-${name} ] || {
    draft=$(mktemp -d -p "$PWD") && trap 'rm -rf "$draft"' EXIT && cd "$draft" &&
    { ${download} || { ${UPDATE_PACKAGE_LISTS} && ${download}; }; } &&
    for file in *.deb; do dpkg-deb -x "$file" root || exit; done && mv -T root ../apps-${name}; }`;
}

async function acceptsConnections(port: number): Promise<boolean> {
  const socket = connect(port, '127.0.0.1');
  try {
    await once(socket, 'connect');
    return true;
  } catch {
    return false;
  } finally {
    socket.destroy();
  }
}

type Command = readonly [string, ...string[]];
export type ProcessOptions = Pick<SpawnOptions, 'env' | 'uid' | 'gid'>;

/** One installation of an application: a temporary folder, an empty database and the processes that use them. */
export class Site {
  readonly folder = mkdtempSync(join(tmpdir(), 'shoal-app-'));
  /** The database server's port on 127.0.0.1. The account is `root`, without a password, for processes of this user. */
  readonly port: number;
  readonly database: string;
  readonly sql: Connection;
  readonly #stops: (() => Promise<unknown>)[] = [];

  private constructor(port: number, database: string, sql: Connection) {
    this.port = port;
    this.database = database;
    this.sql = sql;
  }

  static async create(port: number, name: string): Promise<Site> {
    const database = `apps_${name}`;
    const sql = await createConnection({ host: '127.0.0.1', port, user: 'root', charset: 'utf8mb4' });
    for (const verb of ['DROP DATABASE IF EXISTS', 'CREATE DATABASE', 'USE']) await sql.query(`${verb} ${database}`);
    return new Site(port, database, sql);
  }

  /** Runs a program to its end and returns its output. Throws unless its exit code is `expectedCode`. */
  async run([program, ...args]: Command, options: ProcessOptions = {}, expectedCode = 0): Promise<string> {
    const settings = { ...options, cwd: this.folder, timeout: RUN_TIMEOUT_MS, maxBuffer: MAX_OUTPUT_BYTES };
    const running = promisify(execFile)(program, args, settings);
    running.child.stdin?.end();
    const result: { code?: unknown; stdout?: string; stderr?: string } = await running.catch((error) => error);
    const { code = 0, stdout = '', stderr = '' } = result;
    if (code === expectedCode) return stdout + stderr;
    throw new Error(`${program} ${args.join(' ')} ended with ${code}:\n${(stdout + stderr).slice(-SHOWN_CHARACTERS)}`);
  }

  /** Starts a web server, which runs until `close`, and waits until it listens on `port`. */
  async serve([program, ...args]: Command, port: number, options: ProcessOptions = {}): Promise<void> {
    const log = openSync(this.#logPath, 'a');
    const child = spawn(program, args, { ...options, cwd: this.folder, stdio: ['ignore', log, log] });
    closeSync(log);
    const exited = once(child, 'exit');
    const kill = (): boolean => child.kill('SIGKILL');
    process.once('exit', kill);
    this.#stops.push(() => {
      process.off('exit', kill);
      kill();
      return exited;
    });
    const deadlineMs = performance.now() + RUN_TIMEOUT_MS;
    while (!(await acceptsConnections(port))) {
      if (child.exitCode !== null || child.signalCode !== null || performance.now() > deadlineMs)
        throw new Error(`${program} did not start:\n${this.log.slice(-SHOWN_CHARACTERS)}`);
      await delay(POLL_INTERVAL_MS);
    }
  }

  get #logPath(): string {
    return join(this.folder, 'server.log');
  }

  /** What the web server has printed. */
  get log(): string {
    return existsSync(this.#logPath) ? readFileSync(this.#logPath, 'utf8') : '';
  }

  async close(): Promise<void> {
    for (const stop of this.#stops) await stop();
    this.sql.destroy();
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 3 });
  }
}

/** PHP with settings that keep it from sending mail and from opening URLs. */
export const PHP = [
  'php',
  ...['sendmail_path=/bin/true', 'allow_url_fopen=0', 'memory_limit=512M'].flatMap((setting) => ['-d', setting]),
] as const;
