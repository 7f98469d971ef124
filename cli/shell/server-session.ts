/** The shell's connection to a server, and what it knows about the session: the database and the transaction. */

import type { Readable } from 'node:stream';
import type { Connection as CoreConnection, ResultSetHeader } from 'mysql2';
import type { Connection } from 'mysql2/promise';
import { recoverWith, withResolvers } from '../../base/index.ts';
import { resultDecoderOf } from '../../engine/index.ts';
import { quoteIdentifier } from '../../parser/index.ts';
import { encodeStatement, logIn } from './log-in.ts';
import type { LoginFlags } from './login-flags.ts';
import { pingStatus, type QueryEvent, queryEvents, type RawRow } from './query-events.ts';

export interface ServerError extends Error {
  readonly errno?: number;
  readonly sqlState?: string;
  readonly code?: string;
  /** Set by mysql2 if the connection is unusable. */
  readonly fatal?: boolean;
}

export interface SessionOptions extends LoginFlags {
  readonly database: string | undefined;
  readonly defaultCharacterSet?: string | undefined;
}

interface StateChanges {
  readonly schema: string | null;
  readonly systemVariables: Readonly<Record<string, string>>;
}

export type TextRows = readonly (readonly string[])[];

const IN_TRANSACTION = 0x1;
const AUTOCOMMIT = 0x2;
const NO_BACKSLASH_ESCAPES = 0x200;
/** ER_DBACCESS_DENIED_ERROR and ER_BAD_DB_ERROR. */
const DATABASE_ERRORS: ReadonlySet<number | undefined> = new Set([1044, 1049]);

export class ServerSession {
  readonly options: SessionOptions;
  database: string | undefined;
  /** Follows SET NAMES if the server reports changes of the session. */
  clientCharset = 'utf8mb4';
  #connection: Connection | undefined;
  #closed = new AbortController();
  #status = AUTOCOMMIT;

  constructor(options: SessionOptions) {
    this.options = options;
    this.database = options.database;
  }

  get address(): string {
    return this.options.socket ?? `${this.options.host}:${this.options.port}`;
  }

  get isConnected(): boolean {
    return this.#connection !== undefined;
  }

  get connectionId(): number | undefined {
    return this.#connection?.threadId;
  }

  /** This and `isAutocommit` describe the lost session until there is a new one. */
  get isInTransaction(): boolean {
    return (this.#status & IN_TRANSACTION) !== 0;
  }

  get isAutocommit(): boolean {
    return (this.#status & AUTOCOMMIT) !== 0;
  }

  get noBackslashEscapes(): boolean {
    return (this.#status & NO_BACKSLASH_ESCAPES) !== 0;
  }

  /** Rejects with an error whose message is meant for the user. */
  async connect(): Promise<void> {
    const connection = await logIn(this.options, this.database, { countsChangedRows: true }).catch(
      (error: ServerError) => {
        const isDown = error.code === 'ECONNREFUSED';
        const reason = isDown ? 'connection refused; start a server with `shoal start`' : error.message;
        throw new Error(`cannot connect to ${this.address}: ${reason}`, { cause: error });
      },
    );
    this.#connection = connection;
    this.#closed = new AbortController();
    connection.on('error', (error: Error) => this.#connection === connection && this.disconnect(error.message));
    const charset = this.options.defaultCharacterSet;
    this.clientCharset = charset ?? 'utf8mb4';
    if (charset !== undefined) await this.rows(`SET NAMES ${quoteIdentifier(charset)}`);
    await this.refreshStatus();
  }

  /** Connects again, without the database if that no longer exists. */
  async reconnect(): Promise<void> {
    try {
      await this.connect();
    } catch (error) {
      if (!DATABASE_ERRORS.has(((error as Error).cause as ServerError | undefined)?.errno)) throw error;
      this.database = undefined;
      await this.connect();
    }
  }

  /** Closes the socket immediately. A running statement fails with error 2013. */
  disconnect(reason: string): void {
    this.#connection?.destroy();
    (this.#coreConnection as { stream?: Readable } | undefined)?.stream?.destroy();
    this.#connection = undefined;
    const message = `Lost connection to the server (${reason.replace(/^Connection lost: |\.$/g, '')})`;
    this.#closed.abort(Object.assign(new Error(message), { errno: 2013, sqlState: 'HY000' }));
  }

  async close(): Promise<void> {
    await this.#connection?.end().catch((error: Error) => this.disconnect(error.message));
  }

  get #coreConnection(): CoreConnection | undefined {
    return (this.#connection as { readonly connection: CoreConnection } | undefined)?.connection;
  }

  /** Asks for the transaction state, which an error does not report. It also notices a lost connection. */
  async refreshStatus(): Promise<void> {
    const core = this.#coreConnection;
    if (core === undefined) return;
    const { signal } = this.#closed;
    const { promise: aborted, resolve: onAbort } = withResolvers<Event>();
    signal.addEventListener('abort', onAbort);
    const pinged = pingStatus(core).then(
      (status) => (this.#status = status),
      (error: Error) => this.#coreConnection === core && this.disconnect(error.message),
    );
    await Promise.race([pinged, aborted]);
    signal.removeEventListener('abort', onAbort);
  }

  async refreshDatabase(): Promise<void> {
    const [[name] = []] = await this.rows('SELECT DATABASE() LIMIT 1');
    this.database = name || undefined;
  }

  /** Runs a statement. The caller must consume all events, or disconnect. */
  async *run(sql: string | Uint8Array, file?: Readable): AsyncGenerator<QueryEvent> {
    const [core, closed] = [this.#coreConnection, this.#closed.signal];
    if (core === undefined) throw closed.reason;
    for await (const event of queryEvents(core, { sql: encodeStatement(sql), file, closed })) {
      if (event.kind === 'end') this.#status = event.status;
      if (event.kind === 'ok') this.#trackSessionState(event.header);
      yield event;
    }
  }

  #trackSessionState({ serverStatus, stateChanges }: ResultSetHeader & { readonly stateChanges?: StateChanges }): void {
    this.#status = serverStatus;
    this.clientCharset = stateChanges?.systemVariables['character_set_client'] ?? this.clientCharset;
    if (typeof stateChanges?.schema === 'string') this.database = stateChanges.schema || undefined;
  }

  /** Runs a statement with a small result. NULL becomes the empty string. */
  async rows(sql: string): Promise<TextRows> {
    const rows: string[][] = [];
    let decoders: ((value: Buffer) => string)[] = [];
    for await (const event of this.run(sql)) {
      if (event.kind === 'columns') decoders = event.fields.map(resultDecoderOf);
      if (event.kind !== 'rows') continue;
      for (const row of event.rows) rows.push(row.map((value, i) => (value === null ? '' : decoders[i]!(value))));
    }
    return rows;
  }

  /** Lends `work` a second connection, whose statements neither wait for this session nor change its state. */
  async withSecondConnection<Result>(
    work: (rows: (sql: string) => Promise<TextRows>) => Promise<Result>,
  ): Promise<Result> {
    const connection = await logIn(this.options, undefined);
    // A connection that breaks while it is idle fails at its next statement.
    connection.on('error', () => {});
    try {
      return await work(async (sql) => {
        const [rows] = await connection.query(encodeStatement(sql));
        return Array.isArray(rows)
          ? (rows as unknown as RawRow[]).map((row) => row.map((value) => String(value ?? '')))
          : [];
      });
    } finally {
      await connection.end().catch(recoverWith(() => connection.destroy()));
    }
  }

  /** Asks the server to abort the running statement. */
  async killQuery(): Promise<void> {
    const id = this.connectionId;
    if (id !== undefined) await this.withSecondConnection((rows) => rows(`KILL QUERY ${id}`));
  }
}
