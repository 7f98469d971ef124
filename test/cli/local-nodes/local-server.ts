/** Servers of local nodes that a test restarts with different flags. */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { type Connection, type ConnectionOptions, createConnection } from 'mysql2/promise';
import { type RoleProcess, startRole } from '../../support/role-process.ts';

export async function columnOf(connection: Connection, sql: string): Promise<unknown[]> {
  const [rows] = await connection.query({ sql, rowsAsArray: true });
  return Array.isArray(rows) ? (rows as unknown[][]).map(([value]) => value) : [];
}

export class LocalServer {
  readonly directory: string;
  /** The first of 100 ports. */
  readonly port: number;
  readonly #connections: Connection[] = [];
  #process: RoleProcess | undefined;

  private constructor(port: number, directory: string) {
    this.port = port;
    this.directory = directory;
  }

  static async create(context: TestContext, port: number, directory?: string): Promise<LocalServer> {
    const server = new LocalServer(port, directory ?? (await mkdtemp(join(tmpdir(), 'shoal-local-'))));
    context.after(async () => {
      await server.stop();
      await rm(server.directory, { recursive: true, force: true });
    });
    return server;
  }

  restart(...flags: readonly string[]): Promise<RoleProcess> {
    return this.#restart(flags, { capturesErrors: false });
  }

  /** Like `restart`, for flags that must be refused. The rejection has the server's message. */
  tryRestart(...flags: readonly string[]): Promise<RoleProcess> {
    return this.#restart(flags, { capturesErrors: true });
  }

  async #restart(flags: readonly string[], { capturesErrors }: { capturesErrors: boolean }): Promise<RoleProcess> {
    await this.stop();
    const place = ['--data-dir', this.directory, '--sql-port', String(this.port), '--status-port', '0'];
    const environment = { SHOAL_PROXY_PROTOCOL_FALLBACKABLE: 'true' };
    this.#process = await startRole('start', [...place, ...flags], { environment, isSecure: true, capturesErrors });
    return this.#process;
  }

  async stop(): Promise<void> {
    for (const connection of this.#connections.splice(0)) connection.destroy();
    await this.#process?.end('SIGTERM');
  }

  async connect(options: ConnectionOptions = {}): Promise<Connection> {
    const connection = await createConnection({ host: '127.0.0.1', port: this.port, user: 'root', ...options });
    this.#connections.push(connection.on('error', () => undefined));
    return connection;
  }

  /** Returns the first column of the last statement. */
  async column(...statements: readonly string[]): Promise<unknown[]> {
    const connection = await this.connect();
    let values: unknown[] = [];
    for (const sql of statements) values = await columnOf(connection, sql);
    await connection.end();
    return values;
  }

  async executedGtids(): Promise<string> {
    return String(await this.column('SELECT @@global.gtid_executed'));
  }
}
