/** A connection to the source or the target. Values arrive as the bytes that the server stores, without conversion. */

import type { Readable } from 'node:stream';
import type { Connection as CoreConnection, FieldPacket, ResultSetHeader } from 'mysql2';
import type { Connection as Driver } from 'mysql2/promise';
import { quoteString } from '../parser/index.ts';
import { MigrationError, ServerError } from './errors.ts';
import type { Login, MigrationHost } from './options.ts';

export type RawRow = readonly (Buffer | null)[];
export type NamedRow = Readonly<Record<string, string | undefined>>;

export interface Warning {
  readonly errno: number;
  readonly message: string;
}

interface DriverError extends Error {
  readonly errno?: number;
  readonly sqlState?: string;
}

/** A streamed result is paused when this much of it waits for the consumer. */
const BATCH_BYTES = 256 * 1024;
/** The memory that a value takes besides its bytes. */
const VALUE_OVERHEAD_BYTES = 16;
const WEEK_SECONDS = 7 * 24 * 3600;

/** A connection may be idle, or blocked by a slow peer, for as long as the largest table takes. */
export const SESSION_SETTINGS = `NAMES utf8mb4, character_set_results = binary, time_zone = '+00:00', autocommit = 1,
  sql_mode = 'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES', sql_quote_show_create = 1, sql_select_limit = 18446744073709551615,
  wait_timeout = ${WEEK_SECONDS}, net_read_timeout = ${WEEK_SECONDS}, net_write_timeout = ${WEEK_SECONDS}`;

/** The driver takes statements as binary strings. */
export function toBinaryString(sql: string | Buffer): string {
  return Buffer.from(sql).toString('latin1');
}

export class Connection {
  readonly #driver: Driver;
  /** The server's name in messages. */
  readonly #serverLabel: string;

  private constructor(driver: Driver, server: string) {
    this.#driver = driver;
    this.#serverLabel = server;
    driver.config.typeCast = false;
    // A connection that breaks while it is idle fails at its next statement.
    driver.on('error', () => {});
  }

  static async open(host: MigrationHost, role: 'source' | 'target', login: Login): Promise<Connection> {
    const server = `the ${role} ${login.host}:${login.port}`;
    const driver = await host.connect(login).catch(({ message }: Error) => {
      throw new MigrationError(`cannot connect to ${server}: ${message}`);
    });
    const connection = new Connection(driver, server);
    try {
      await connection.run(`SET ${SESSION_SETTINGS}`);
    } catch (error) {
      connection.close();
      throw error;
    }
    return connection;
  }

  #toMigrationError({ errno, sqlState, message }: DriverError): MigrationError {
    if (errno !== undefined && sqlState !== undefined) return new ServerError(this.#serverLabel, errno, message);
    return new MigrationError(
      `lost the connection to ${this.#serverLabel} (${message}); run the command again to resume`,
    );
  }

  async #query(sql: string | Buffer, file?: Readable): Promise<[unknown, FieldPacket[]]> {
    try {
      return await this.#driver.query({ sql: toBinaryString(sql), ...(file && { infileStreamFactory: () => file }) });
    } catch (error) {
      throw this.#toMigrationError(error as DriverError);
    }
  }

  /** Runs a statement without a result set. `file` supplies the data of LOAD DATA LOCAL. */
  async run(sql: string | Buffer, file?: Readable): Promise<{ affectedRows: number; warnings: readonly Warning[] }> {
    const [result] = await this.#query(sql, file);
    const { affectedRows, warningStatus } = result as ResultSetHeader;
    const rows = warningStatus > 0 ? await this.rows('SHOW WARNINGS') : [];
    const warnings = rows.filter(([level]) => level !== 'Note');
    return { affectedRows, warnings: warnings.map(([, errno, message = '']) => ({ errno: Number(errno), message })) };
  }

  async rawRows(sql: string): Promise<readonly RawRow[]> {
    return (await this.#query(sql))[0] as RawRow[];
  }

  /** Returns the rows as UTF-8 text, with undefined for NULL. */
  async rows(sql: string): Promise<readonly (readonly (string | undefined)[])[]> {
    return (await this.rawRows(sql)).map((row) => row.map((value) => value?.toString()));
  }

  async namedRows(sql: string): Promise<readonly NamedRow[]> {
    const [rows, fields] = await this.#query(sql);
    return (rows as RawRow[]).map((row) => Object.fromEntries(fields.map(({ name }, i) => [name, row[i]?.toString()])));
  }

  async value(sql: string): Promise<string | undefined> {
    return (await this.rows(sql))[0]?.[0];
  }

  /** Returns those of the global variables that the server has. */
  async variables(...names: readonly string[]): Promise<NamedRow> {
    const rows = await this.rows(`SHOW GLOBAL VARIABLES WHERE Variable_name IN (${names.map(quoteString).join(', ')})`);
    return Object.fromEntries(rows);
  }

  async isShoal(): Promise<boolean> {
    return (await this.variables('shoal_strict_compatibility'))['shoal_strict_compatibility'] !== undefined;
  }

  /** Streams a result in bounded memory. If the caller stops early, it must close the connection. */
  async *batches(sql: string): AsyncGenerator<readonly RawRow[], void> {
    const { connection: core } = this.#driver as unknown as { readonly connection: CoreConnection };
    let batch: RawRow[] = [];
    let bytes = 0;
    let outcome: 'running' | 'ended' | DriverError = 'running';
    let wake = (): void => {};
    const finish = (error?: DriverError): void => {
      if (outcome === 'running') outcome = error ?? 'ended';
      wake();
    };
    const add = (row: RawRow): void => {
      batch.push(row);
      for (const value of row) bytes += (value?.length ?? 0) + VALUE_OVERHEAD_BYTES;
      if (bytes < BATCH_BYTES) return;
      core.pause();
      wake();
    };
    core.on('error', finish);
    try {
      const query = core.query(toBinaryString(sql));
      query.on('result', (row) => add(row as unknown as RawRow));
      query.on('error', finish).on('end', finish);
      for (;;) {
        if (outcome === 'running' && bytes < BATCH_BYTES) await new Promise<void>((resolve) => (wake = resolve));
        if (typeof outcome === 'object') throw this.#toMigrationError(outcome);
        const [full, isLast] = [batch, outcome !== 'running'];
        [batch, bytes] = [[], 0];
        core.resume();
        if (full.length > 0) yield full;
        if (isLast) return;
      }
    } finally {
      core.off('error', finish);
    }
  }

  /** Closes the socket. The server rolls back the session's transaction and releases its locks. */
  close(): void {
    const { connection: core } = this.#driver as unknown as { readonly connection: { readonly stream: Readable } };
    this.#driver.destroy();
    core.stream.destroy();
  }
}
