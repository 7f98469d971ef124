/** The table that an import creates or adds to, and the statements for it. */

import { Readable } from 'node:stream';
import type { Connection, ResultSetHeader } from 'mysql2/promise';
import { withCleanup } from '../base/index.ts';
import { quoteIdentifier, quoteQualified, quoteString, STREAM_END_MARKER } from '../parser/index.ts';
import type { PlannedColumn } from './columns/plan.ts';
import { CHUNK_BYTES } from './limits.ts';
import {
  type ColumnNameAndType,
  findColumnByName,
  ImportError,
  quoteForMessage,
  type Settings,
  type TableColumn,
} from './reading.ts';

/** A connection that the import has to itself. It returns rows as arrays of Buffers. */
export interface ImportConnection {
  readonly driver: Connection;
  /** Converts a statement to the form that the driver takes. */
  encode(sql: string): string;
  /** Opens a second connection as the same account, from which a load is cancelled. */
  connect(): Promise<Connection>;
}

export interface LoadResult {
  readonly rowCount: number;
  readonly warnings: readonly string[];
}

type LoadedColumn = ColumnNameAndType & Partial<Pick<PlannedColumn, 'conversion'>>;

/** `text` is LOAD DATA's default format. `files` are the paths and sizes of a folder's files, in the order in which they are sent. */
type LoadFormat =
  | { readonly kind: 'text' }
  | { readonly kind: 'parquet'; readonly files: readonly (readonly [string, number])[] | undefined };

/** The library's default database. It is created if no other is selected. */
const DEFAULT_DATABASE = 'test';
const MAX_WARNINGS = 100;
const QUERY_INTERRUPTED = 1317;
/** Whatever the server's defaults are, a value that does not fit is an error, and an id of 0 and a zero date stay as they are. */
const SESSION_SETTINGS = `sql_mode = 'STRICT_ALL_TABLES,ERROR_FOR_DIVISION_BY_ZERO,NO_AUTO_VALUE_ON_ZERO',
  autocommit = 1, sql_select_limit = 18446744073709551615, net_read_timeout = 3600`;
const TEXT_IMPORT_OPTIONS = [
  "character_set = 'utf8mb4'",
  "fields_terminated_by = '\\t'",
  "fields_enclosed_by = ''",
  "lines_terminated_by = '\\n'",
];

export class TargetTable {
  readonly database: string;
  readonly table: string;
  /** The columns of the table, if rows are added to one that exists. */
  readonly existing: readonly TableColumn[] | undefined;
  readonly #connection: ImportConnection;
  readonly #settings: Settings;
  readonly #createsDatabase: boolean;

  private constructor(
    connection: ImportConnection,
    settings: Settings,
    place: Pick<TargetTable, 'database' | 'table' | 'existing'> & { readonly createsDatabase: boolean },
  ) {
    this.#connection = connection;
    this.#settings = settings;
    this.database = place.database;
    this.table = place.table;
    this.existing = place.existing;
    this.#createsDatabase = place.createsDatabase;
  }

  /** Throws if the table exists and should not, or the other way round. */
  static async open(connection: ImportConnection, table: string, settings: Settings): Promise<TargetTable> {
    await connection.driver.query(`SET ${SESSION_SETTINGS}`);
    const selected = settings.database ?? (await queryRows(connection, 'SELECT DATABASE()'))[0]?.[0];
    const database = selected ?? DEFAULT_DATABASE;
    const schemas = await queryRows(
      connection,
      `SELECT 1 FROM information_schema.SCHEMATA WHERE SCHEMA_NAME = ${quoteString(database)}`,
    );
    if (schemas.length === 0 && selected !== undefined)
      throw new ImportError(`the database ${database} does not exist, or the account has no access to it`);
    const columns = await queryRows(
      connection,
      `SELECT COLUMN_NAME, COLUMN_TYPE, EXTRA FROM information_schema.COLUMNS
       WHERE TABLE_SCHEMA = ${quoteString(database)} AND TABLE_NAME = ${quoteString(table)} ORDER BY ORDINAL_POSITION`,
    );
    const appends = settings.append === true;
    if (appends && columns.length === 0) throw new ImportError(`the table ${database}.${table} does not exist`);
    if (!appends && columns.length > 0 && settings.dryRun !== true) {
      const remedy = `add the rows with ${settings.option('append', true)}, or choose another name with ${settings.option('table')}`;
      throw new ImportError(`the table ${database}.${table} already exists; ${remedy}`);
    }
    const existing = appends
      ? columns.map(([name = '', type = '', extra = '']) => ({
          name,
          type,
          isInvisible: extra.includes('INVISIBLE'),
          isGenerated: /(VIRTUAL|STORED) GENERATED/.test(extra),
        }))
      : undefined;
    return new TargetTable(connection, settings, { database, table, existing, createsDatabase: schemas.length === 0 });
  }

  /**
   * Loads the data in one statement, which also creates the table. If `data` throws, the statement fails
   * on the server, and the error is rethrown.
   */
  async load(columns: readonly LoadedColumn[], format: LoadFormat, data: AsyncIterable<Buffer>): Promise<LoadResult> {
    const { driver, encode } = this.#connection;
    const { signal } = this.#settings;
    if (this.#createsDatabase)
      await driver.query(encode(`CREATE DATABASE IF NOT EXISTS ${quoteIdentifier(this.database)}`));
    let failure: { readonly error: unknown } | undefined;
    let cancellation: Promise<string> | undefined;
    const cancel = (): void => {
      cancellation = this.#killLoad();
    };
    async function* cancellable(): AsyncGenerator<Buffer> {
      yield* data;
      signal?.throwIfAborted();
      // The end marker follows, after which only KILL stops the statement.
      signal?.addEventListener('abort', cancel);
    }
    const packets = packetsOf(cancellable(), (error) => {
      failure = { error };
    });
    const stream = Readable.from(packets, { highWaterMark: 2 });
    let result: ResultSetHeader;
    try {
      [result] = await driver.query<ResultSetHeader>({
        sql: encode(this.#buildLoadStatement(columns, format)),
        infileStreamFactory: () => stream,
      });
    } catch (error) {
      if ((error as { readonly errno?: number }).errno === QUERY_INTERRUPTED) signal?.throwIfAborted();
      throw failure === undefined ? error : failure.error;
    } finally {
      signal?.removeEventListener('abort', cancel);
      stream.destroy();
      await cancellation;
    }
    const warnings = await this.#warnings(result.warningStatus);
    for (const { name } of columns.filter((column) => this.#isGenerated(column)))
      warnings.push(
        `Column ${quoteForMessage(name)} is generated, so its values were computed and not taken from the file.`,
      );
    if (cancellation !== undefined) warnings.push(`The import could not be cancelled: ${await cancellation}.`);
    return { rowCount: result.affectedRows, warnings };
  }

  /** Returns the reason to give if the load succeeds nevertheless. */
  async #killLoad(): Promise<string> {
    try {
      const second = await this.#connection.connect();
      await withCleanup(second.query(`KILL QUERY ${this.#connection.driver.threadId}`), () => second.end());
      return 'the server was already committing it';
    } catch (error) {
      return (error as Error).message;
    }
  }

  /** Of the warnings that differ only in their row, the first is returned. */
  async #warnings(count: number): Promise<string[]> {
    if (count === 0) return [];
    const distinct = new Map<string, string>();
    for (const [, , message = ''] of await queryRows(this.#connection, 'SHOW WARNINGS')) {
      const key = message.replace(/ at row \d+$/, '');
      if (!distinct.has(key) && distinct.size < MAX_WARNINGS) distinct.set(key, `The server warned: ${message}.`);
    }
    return [...distinct.values(), ...(count > distinct.size ? [`The server gave ${count} warnings in all.`] : [])];
  }

  #isGenerated({ name }: LoadedColumn): boolean {
    return findColumnByName(this.existing ?? [], name)?.isGenerated === true;
  }

  #buildLoadStatement(columns: readonly LoadedColumn[], format: LoadFormat): string {
    const fields = columns.map((column, at) =>
      column.conversion === 'hex' || this.#isGenerated(column) ? `@field${at}` : quoteIdentifier(column.name),
    );
    const assignments = columns.flatMap((column, at) =>
      column.conversion === 'hex' && !this.#isGenerated(column)
        ? [`${quoteIdentifier(column.name)} = UNHEX(@field${at})`]
        : [],
    );
    const options = format.kind === 'text' ? [...TEXT_IMPORT_OPTIONS] : [];
    if (format.kind === 'parquet' && format.files !== undefined)
      options.push(`stream_files = ${quoteString(JSON.stringify(format.files))}`);
    if (this.#settings.nullOutOfRange === true) options.push('null_out_of_range');
    if (this.existing === undefined) options.push(`create_table = ${quoteString(this.#columnDefinitionsSql(columns))}`);
    const clause = (word: string, items: readonly string[]): string =>
      items.length === 0 ? '' : `${word} ${items.join(', ')}`;
    return `IMPORT INTO ${quoteQualified(this.database, this.table)} (${fields.join(', ')}) ${clause('SET', assignments)}
      FROM STREAM FORMAT '${format.kind === 'text' ? 'csv' : 'parquet'}' ${clause('WITH', options)}`;
  }

  #columnDefinitionsSql(columns: readonly ColumnNameAndType[]): string {
    const { primaryKey = [] } = this.#settings;
    const definitions = columns.map(({ name, type }) => `${quoteIdentifier(name)} ${type}`);
    if (primaryKey.length > 0) definitions.push(`PRIMARY KEY (${primaryKey.map(quoteIdentifier).join(', ')})`);
    return definitions.join(', ');
  }
}

async function queryRows(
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
