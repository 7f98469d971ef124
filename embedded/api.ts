/**
 * The public types of the embedded API. This file imports nothing from the rest of Shoal, so that its declarations
 * stand alone.
 */

import type { Duplex } from 'node:stream';

export interface ShoalOptions {
  /**
   * The data directory, in the same format as that of `shoal start`. It is created if needed. In a browser,
   * 'idb://NAME' is a database in IndexedDB that all tabs share. By default, data is kept in memory.
   */
  readonly dataDir?: string;
  /** The database that is created and selected. The default is 'test'. */
  readonly database?: string;
  /** An IANA name or an offset such as '+02:00'. The default is 'UTC'. */
  readonly timeZone?: string;
  /** The time zone of `db.fetch`. The default is UTC, which its driver assumes. 'global' means that of other connections. */
  readonly httpTimeZone?: string;
  /** For `idb://`: called with true when the leading tab has not responded for some seconds, and with false afterwards. */
  readonly onLeaderWait?: (isWaiting: boolean) => void;
  /** The MySQL version to announce. The database stores the choice, and a new one starts with '8.4'. */
  readonly mysqlVersion?: '8.0' | '8.4';
  /** Keeps the features of a new release off, so that the release that wrote `dataDir` can still open it. */
  readonly holdUpgrade?: boolean;
  /** The clock of NOW(), in milliseconds. The default is Date.now, even if a test has replaced it. */
  readonly now?: () => number;
  /** Seeds RAND(), UUID() and similar functions, so that they return the same values in every run. */
  readonly seed?: number;
  /** False turns off the caches and shortcuts of the storage layer, as `shoal start --shortcuts off` does. The default is true. */
  readonly shortcuts?: boolean;
  /**
   * The memory in MiB for caches, write buffers, statements and columnar replicas, at least 512. The default is half of
   * the machine's or the container's memory.
   */
  readonly memoryBudgetMb?: number;
}

/** Describes a column of a result. */
export interface Field {
  /** The column's name or alias. */
  readonly name: string;
  /** The name or alias of its table, or '' for an expression. */
  readonly table: string;
  /** The SQL type in lower case and without its length, such as 'varchar' or 'decimal'. */
  readonly type: string;
  readonly nullable: boolean;
}

export interface QueryOptions {
  /** With 'array', each row is an array in the order of `fields`, which keeps columns that have the same name. */
  readonly rowMode?: 'object' | 'array';
}

export interface ResultSet<Row = Record<string, unknown>> {
  /** The result rows. It is empty for statements without a result set. */
  readonly rows: Row[];
  /** The columns of the result set, even if it has no rows. */
  readonly fields: readonly Field[];
}

export interface Result<Row = Record<string, unknown>> extends ResultSet<Row> {
  /** All result sets, if a CALL has returned more than one. `rows` and `fields` are those of the last. */
  readonly resultSets?: readonly ResultSet<Row>[];
  /** The number of rows inserted, deleted, or matched by an UPDATE. */
  readonly affectedRows: number;
  /** The first AUTO_INCREMENT value that an INSERT generated, or 0. */
  readonly insertId: number | bigint;
}

/**
 * A statement parameter. Strings, numbers, booleans, bigints, null, Dates and bytes map to SQL values. An array expands
 * where a list belongs, as in `IN (?)`. Other objects become JSON, unless `toJSON` returns a scalar. As in mysql2,
 * `VALUES ?` takes an array of rows, `SET ?` an object of columns, and `??` an identifier. Anything else is a TypeError.
 */
export type Parameter = unknown;

/** An object that runs SQL statements. */
export interface Queryable {
  /** Runs one statement, with one value for each `?` placeholder. Rejects with a SqlError. */
  query<Row = Record<string, unknown>>(
    sql: string,
    parameters?: readonly Parameter[],
    options?: { readonly rowMode?: 'object' },
  ): Promise<Result<Row>>;
  query<Row = unknown[]>(
    sql: string,
    parameters: readonly Parameter[] | undefined,
    options: QueryOptions,
  ): Promise<Result<Row>>;
  /** Runs a tagged template as one statement. Each interpolated value is a parameter, and never becomes SQL text. */
  sql<Row = Record<string, unknown>>(
    parts: TemplateStringsArray,
    ...values: readonly Parameter[]
  ): Promise<Result<Row>>;
  /**
   * Runs a script of statements, such as a migration or a dump. DELIMITER is supported. It stops at the first statement
   * that fails, and the error names its line. Bytes are the content of a file, which may be in UTF-16.
   */
  run(script: string | Uint8Array): Promise<void>;
}

/** A separate connection, with its own transaction, variables and temporary tables. */
export interface Session extends Queryable, AsyncDisposable {
  /** Closes the connection and rolls back any open transaction. */
  close(): Promise<void>;
}

/** One state of a live query. All rows are from one snapshot of the database. */
export interface LiveResult<Row = Record<string, unknown>> {
  /** It is 'loading' only before the first result. */
  readonly status: 'loading' | 'ready' | 'error';
  /** There are none unless the status is 'ready'. */
  readonly rows: readonly Row[];
  readonly fields: readonly Field[];
  readonly error: Error | undefined;
}

/**
 * A query that runs while it has subscribers, and again after each commit that may change its result. `for await` yields
 * the results, and throws if the query fails. Both functions work without their object, as `useSyncExternalStore` needs.
 */
export interface LiveQuery<Row = Record<string, unknown>> extends AsyncIterable<LiveResult<Row>> {
  /**
   * Calls `listener` with the current result and with each different one, and returns the function that unsubscribes.
   * While a promise that the listener has returned is pending, only the newest result is kept for it.
   */
  readonly subscribe: (listener: (result: LiveResult<Row>) => unknown) => () => void;
  /** Returns the latest result. It is the same object until the result changes. */
  readonly getSnapshot: () => LiveResult<Row>;
}

/** The options to pass to `mysql2.createPool` or `createConnection`, or to any library that is built on mysql2. */
export interface Mysql2Options {
  readonly stream: () => Duplex;
  readonly user: string;
  readonly database: string;
  readonly timezone: string;
}

export interface Listening extends AsyncDisposable {
  /** mysql://root@127.0.0.1:PORT/DATABASE, or for a socket mysql://root@localhost/DATABASE?socketPath=PATH */
  readonly url: string;
  /** Empty, unless the system cannot tell which of its users connects. Then root needs this one, which is also in `url`. */
  readonly password: string;
  /** The port, or 0 for a socket. */
  readonly port: number;
  /** The absolute path of the Unix socket, if there is one. */
  readonly socketPath?: string;
  close(): Promise<void>;
}
