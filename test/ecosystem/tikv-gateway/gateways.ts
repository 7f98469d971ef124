/** Starts SQL gateways over one cluster and connects clients to them. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Connection, createConnection, type ResultSetHeader } from 'mysql2/promise';
import { type RoleProcess, startRole } from '../../support/role-process.ts';

export type Rows = readonly (readonly (string | null)[])[];

export class Gateway {
  readonly #pd: string;
  readonly #directory = mkdtempSync(join(tmpdir(), 'shoal-gateway-'));
  #process: RoleProcess | undefined;

  constructor(pd: string) {
    this.#pd = pd;
  }

  async start(): Promise<void> {
    const ports = ['--sql-port', '0', '--status-port', '0'];
    const place = ['--host', '127.0.0.1', '--data-dir', this.#directory];
    this.#process = await startRole('sql', ['--pd', this.#pd, ...place, ...ports]);
  }

  get url(): string {
    return `mysql://root@127.0.0.1:${this.#process?.roles.get('sql')?.port}`;
  }

  connect(database?: string): Promise<Connection> {
    return createConnection({ uri: this.url, ...(database === undefined ? {} : { database }) });
  }

  async end(signal: NodeJS.Signals): Promise<void> {
    await this.#process?.end(signal);
  }

  async remove(): Promise<void> {
    await this.end('SIGTERM');
    rmSync(this.#directory, { recursive: true });
  }
}

/** Rows as text. */
export async function ask(connection: Connection, sql: string): Promise<Rows> {
  const [rows] = await connection.query({ sql, rowsAsArray: true, typeCast: (field) => field.string() });
  return rows as unknown as Rows;
}

/** Affected rows. */
export async function run(connection: Connection, sql: string): Promise<number> {
  const [result] = await connection.query(sql);
  return (result as ResultSetHeader).affectedRows;
}
