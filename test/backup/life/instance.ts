/** A single server or three nodes, from any built checkout, and the queries that the life test asks of it. */

import { cp, mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { type Connection, createConnection, type RowDataPacket } from 'mysql2/promise';
import { physicalMsOf, type Ts } from '../../../base/index.ts';
import { Deployment } from '../../support/past/deployment.ts';
import type { ServerTime } from '../../support/past/server-time.ts';

export interface InstanceOptions {
  /** The folder in which it gets a directory of its own. */
  readonly parent: string;
  readonly checkout: string | undefined;
  readonly hasNodes: boolean;
  readonly time: ServerTime;
}

const WAIT_MS = 120_000;
const ENVIRONMENT = { SHOAL_LOG_LEVEL: 'error', GRPC_VERBOSITY: 'NONE' };

export async function until(what: string, holds: () => Promise<boolean>): Promise<void> {
  for (const endMs = performance.now() + WAIT_MS; !(await holds()); await delay(100))
    if (performance.now() > endMs) throw new Error(`timed out waiting for ${what}`);
}

export class Instance {
  readonly deployment: Deployment;
  readonly #options: InstanceOptions;
  readonly #directory: string;
  #connection: Connection | undefined;
  /** The deployment's generation when `#connection` was opened. */
  #generation = 0;
  readonly #connections: Connection[] = [];

  private constructor(options: InstanceOptions, directory: string) {
    this.#options = options;
    this.#directory = directory;
    this.deployment = new Deployment({ ...options, directory, environment: ENVIRONMENT });
  }

  static async #create(options: InstanceOptions): Promise<Instance> {
    return new Instance(options, await mkdtemp(join(options.parent, 'instance-')));
  }

  static async start(options: InstanceOptions): Promise<Instance> {
    const instance = await Instance.#create(options);
    await (options.hasNodes ? instance.deployment.startCluster() : instance.deployment.startServer());
    return instance;
  }

  async connect(): Promise<Connection> {
    const connection = await createConnection({
      uri: this.deployment.url,
      dateStrings: true,
      supportBigNumbers: true,
      bigNumberStrings: true,
      connectTimeout: WAIT_MS,
    });
    // A killed server resets its connections.
    connection.on('error', () => undefined);
    this.#connections.push(connection);
    return connection;
  }

  async rows(sql: string): Promise<RowDataPacket[]> {
    if (this.#generation !== this.deployment.generation) this.#disconnect();
    this.#connection ??= await this.connect();
    return (await this.#connection.query<RowDataPacket[]>(sql))[0];
  }

  async run(...statements: readonly string[]): Promise<void> {
    for (const sql of statements) await this.rows(sql);
  }

  async value(sql: string): Promise<string> {
    return String(Object.values((await this.rows(sql))[0] ?? {})[0]);
  }

  async timestamp(): Promise<Ts> {
    await this.run('START TRANSACTION WITH CONSISTENT SNAPSHOT');
    const ts = BigInt(
      await this.value('SELECT trx_id FROM information_schema.innodb_trx WHERE trx_mysql_thread_id = CONNECTION_ID()'),
    ) as Ts;
    await this.run('COMMIT');
    return ts;
  }

  /** Returns a timestamp whose millisecond has no commit before or after the call. */
  async quietTimestamp(): Promise<Ts> {
    const after = async (earlier: Ts): Promise<Ts> => {
      for (;;) {
        const ts = await this.timestamp();
        if (physicalMsOf(ts) > physicalMsOf(earlier)) return ts;
      }
    };
    const quiet = await after(await this.timestamp());
    await after(quiet);
    return quiet;
  }

  async hasRunningDdl(): Promise<boolean> {
    return (
      (await this.value(
        "SELECT COUNT(*) FROM information_schema.ddl_jobs WHERE state IN ('running', 'cancelling')",
      )) !== '0'
    );
  }

  /** Returns the definitions and checksums of all tables of a database. */
  async contents(database: string): Promise<string> {
    const lines: string[] = [];
    const tables = `SELECT table_name AS name FROM information_schema.tables WHERE table_schema = '${database}' ORDER BY 1`;
    for (const { name } of await this.rows(tables)) {
      const [definition] = await this.rows(`SHOW CREATE TABLE ${database}.${name}`);
      const [checksum] = await this.rows(`CHECKSUM TABLE ${database}.${name}`);
      const [check] = await this.rows(`CHECK TABLE ${database}.${name}`);
      const count = await this.value(`SELECT COUNT(*) FROM ${database}.${name}`);
      const text = String(definition?.['Create Table'])
        .replaceAll(/\s+/g, ' ')
        .replace(/ ENGINE=.*/, '');
      lines.push(`${text}: ${count} rows, checksum ${checksum?.['Checksum']}, ${check?.['Msg_text']}`);
    }
    return lines.join('\n');
  }

  #disconnect(): void {
    for (const connection of this.#connections.splice(0)) connection.destroy();
    this.#connection = undefined;
    this.#generation = this.deployment.generation;
  }

  /** Stops a single server, copies its data directory, and starts both. */
  async clone(): Promise<Instance> {
    this.#disconnect();
    await this.deployment.end('SIGTERM');
    const copy = await Instance.#create(this.#options);
    await cp(this.deployment.serverDirectory, copy.deployment.serverDirectory, { recursive: true });
    await Promise.all([copy, this].map(({ deployment }) => deployment.startServer()));
    return copy;
  }

  async destroy(): Promise<void> {
    this.#disconnect();
    await this.deployment.end('SIGKILL');
    await rm(this.#directory, { recursive: true, force: true, maxRetries: 5 });
  }
}
