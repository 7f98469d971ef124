/** The table that an import creates or adds to, and the statements for it. */

import { Readable } from 'node:stream';
import type { Connection, ResultSetHeader } from 'mysql2/promise';
import { quoteIdentifier, quoteString, STREAM_END_MARKER } from '../parser/index.ts';
import type { NamedType } from './columns/plan.ts';
import { CHUNK_BYTES } from './limits.ts';
import { ImportError, type Settings } from './reading.ts';

/** A connection that the import has to itself. It returns rows as arrays of Buffers. */
export interface ImportConnection {
  readonly driver: Connection;
  /** Converts a statement to the form that the driver takes. */
  encode(sql: string): string;
}

/** The library's default database. It is created if no other is selected. */
const DEFAULT_DATABASE = 'test';
const MAX_WARNINGS = 5;
/** Whatever the server's defaults are, a value that does not fit is an error, and an id of 0 stays 0. */
const SESSION_SETTINGS = `sql_mode = 'STRICT_ALL_TABLES,NO_ZERO_DATE,NO_ZERO_IN_DATE,ERROR_FOR_DIVISION_BY_ZERO,NO_AUTO_VALUE_ON_ZERO',
  autocommit = 1, sql_select_limit = 18446744073709551615, net_read_timeout = 3600`;
const TEXT_OPTIONS = [
  "character_set = 'utf8mb4'",
  "fields_terminated_by = '\\t'",
  "fields_enclosed_by = ''",
  "lines_terminated_by = '\\n'",
];

export class Target {
  readonly database: string;
  readonly table: string;
  /** The columns of the table, if rows are added to one that exists. */
  readonly existing: readonly NamedType[] | undefined;
  readonly #connection: ImportConnection;
  readonly #settings: Settings;
  readonly #createsDatabase: boolean;

  private constructor(
    connection: ImportConnection,
    settings: Settings,
    place: Pick<Target, 'database' | 'table' | 'existing'> & { readonly createsDatabase: boolean },
  ) {
    this.#connection = connection;
    this.#settings = settings;
    this.database = place.database;
    this.table = place.table;
    this.existing = place.existing;
    this.#createsDatabase = place.createsDatabase;
  }

  /** Throws if the table exists and should not, or the other way round. */
  static async open(connection: ImportConnection, table: string, settings: Settings): Promise<Target> {
    await connection.driver.query(`SET ${SESSION_SETTINGS}`);
    const selected = settings.database ?? (await rowsOf(connection, 'SELECT DATABASE()'))[0]?.[0];
    const database = selected ?? DEFAULT_DATABASE;
    const schemas = await rowsOf(
      connection,
      `SELECT 1 FROM information_schema.SCHEMATA WHERE SCHEMA_NAME = ${quoteString(database)}`,
    );
    if (schemas.length === 0 && selected !== undefined)
      throw new ImportError(`the database ${database} does not exist, or the account has no access to it`);
    const columns = await rowsOf(
      connection,
      `SELECT COLUMN_NAME, COLUMN_TYPE FROM information_schema.COLUMNS
       WHERE TABLE_SCHEMA = ${quoteString(database)} AND TABLE_NAME = ${quoteString(table)} ORDER BY ORDINAL_POSITION`,
    );
    const appends = settings.append === true;
    if (appends && columns.length === 0) throw new ImportError(`the table ${database}.${table} does not exist`);
    if (!appends && columns.length > 0 && settings.dryRun !== true) {
      const remedy = `add the rows with ${settings.option('append', true)}, or choose another name with ${settings.option('table')}`;
      throw new ImportError(`the table ${database}.${table} already exists; ${remedy}`);
    }
    const existing = appends ? columns.map(([name = '', type = '']) => ({ name, type })) : undefined;
    return new Target(connection, settings, { database, table, existing, createsDatabase: schemas.length === 0 });
  }

  /**
   * Loads the data in one statement, which also creates the table. `text` is LOAD DATA's default format. If `data` throws, the
   * statement fails on the server, and the error is rethrown.
   */
  async load(
    columns: readonly NamedType[],
    format: 'text' | 'parquet',
    data: AsyncIterable<Buffer>,
  ): Promise<{ readonly rowCount: number; readonly warnings: readonly string[] }> {
    const { driver, encode } = this.#connection;
    const database = quoteIdentifier(this.database);
    if (this.#createsDatabase) await driver.query(encode(`CREATE DATABASE IF NOT EXISTS ${database}`));
    const options = format === 'text' ? [...TEXT_OPTIONS] : [];
    if (this.existing === undefined) options.push(`create_table = ${quoteString(this.#definitions(columns))}`);
    const sql = `IMPORT INTO ${database}.${quoteIdentifier(this.table)} (${nameList(columns.map(({ name }) => name))})
      FROM STREAM FORMAT '${format === 'text' ? 'csv' : 'parquet'}' ${options.length === 0 ? '' : 'WITH'} ${options.join(', ')}`;
    let failure: { readonly error: unknown } | undefined;
    const packets = packetsOf(data, (error) => {
      failure = { error };
    });
    const stream = Readable.from(packets, { highWaterMark: 2 });
    try {
      const [{ affectedRows, warningStatus }] = await driver.query<ResultSetHeader>({
        sql: encode(sql),
        infileStreamFactory: () => stream,
      });
      const warnings = warningStatus === 0 ? [] : await rowsOf(this.#connection, `SHOW WARNINGS LIMIT ${MAX_WARNINGS}`);
      return { rowCount: affectedRows, warnings: warnings.map(([, , message]) => `The server warned: ${message}.`) };
    } catch (error) {
      throw failure === undefined ? error : failure.error;
    } finally {
      stream.destroy();
    }
  }

  #definitions(columns: readonly NamedType[]): string {
    const { primaryKey = [] } = this.#settings;
    const definitions = columns.map(({ name, type }) => `${quoteIdentifier(name)} ${type}`);
    return [...definitions, ...(primaryKey.length === 0 ? [] : [`PRIMARY KEY (${nameList(primaryKey)})`])].join(', ');
  }
}

function nameList(names: readonly string[]): string {
  return names.map(quoteIdentifier).join(', ');
}

async function rowsOf(
  { driver, encode }: ImportConnection,
  sql: string,
): Promise<readonly (readonly (string | undefined)[])[]> {
  const [rows] = await driver.query(encode(sql));
  return (rows as unknown as (Buffer | null)[][]).map((row) => row.map((value) => value?.toString()));
}

/** The driver sends each chunk as one packet, and an empty packet would end the data. Only complete data gets the end marker. */
async function* packetsOf(data: AsyncIterable<Buffer>, onError: (error: unknown) => void): AsyncGenerator<Buffer> {
  try {
    for await (const bytes of data)
      for (let at = 0; at < bytes.length; at += 2 * CHUNK_BYTES) yield bytes.subarray(at, at + 2 * CHUNK_BYTES);
    yield Buffer.from(STREAM_END_MARKER);
  } catch (error) {
    onError(error);
  }
}
