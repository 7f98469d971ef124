/**
 * An in-process connection: a session of the SQL layer without the wire protocol. It runs statements one at a time,
 * like any connection.
 */

import { createReadStream } from 'node:fs';
import { LruCache, runtime, unavailableInBrowser, type ValueOrPromise } from '../base/index.ts';
import { splitScript } from '../parser/index.ts';
import {
  type ConnectionControl,
  disableAutocommit,
  hasNoBackslashEscapes,
  type ResultWriter,
  type SessionStatus,
  type SqlSession,
  sessionStatusOf,
} from '../sql/index.ts';
import type { Result } from './api.ts';
import { publicError } from './errors.ts';
import type { Instance } from './instance.ts';
import { bindInZone } from './parameters.ts';
import { checkParameterCount, explainArrayError } from './placeholders.ts';
import { RowsWriter } from './rows-writer.ts';
import type { Query } from './statements.ts';

/**
 * The client capabilities that mysql2 sets: FOUND_ROWS (an UPDATE counts matched rows) and LOCAL_FILES (LOAD DATA
 * LOCAL).
 */
const CLIENT_CAPABILITY_FLAGS = 0x02 | 0x80;
const UTF8MB4_COLLATION_ID = 255;
/** The capacity of the LRU cache of prepared statements. */
const MAX_PREPARED_STATEMENTS = 100;
const PREPARE_OPTIONS = { followsSession: true, maxParameters: Number.POSITIVE_INFINITY };

interface CachedPreparedStatement {
  readonly id: number;
  readonly parameterCount: number;
}

/** Wraps a statement when its turn has come, and may throw instead of running it. */
export type StatementGuard = (statement: () => ValueOrPromise<void>) => ValueOrPromise<void>;

const UNGUARDED: StatementGuard = (statement) => statement();

export class Connection {
  readonly #session: SqlSession;
  readonly #openConnections: Instance['connections'];
  readonly #prepared = new LruCache<string, CachedPreparedStatement>(MAX_PREPARED_STATEMENTS, {
    onEvict: ({ id }) => this.#session.closeStatement(id),
  });
  #queueTail: Promise<unknown> = Promise.resolve();
  #closed: Promise<void> | undefined;
  #database: string | undefined;

  private constructor(session: SqlSession, openConnections: Instance['connections'], database: string | undefined) {
    this.#session = session;
    this.#openConnections = openConnections.add(this);
    this.#database = database;
  }

  static async open({ server, sessions, connections }: Instance, database: string | undefined): Promise<Connection> {
    let connection: Connection | undefined;
    const control: ConnectionControl = {
      disconnect: () => void connection?.close(),
      tlsDetails: () => undefined,
      requestLocalFile: (name) => {
        if (runtime === 'browser') throw unavailableInBrowser('LOAD DATA LOCAL');
        return createReadStream(name);
      },
    };
    const identity = {
      user: 'root',
      host: 'localhost',
      connectionId: server.newConnectionId(),
      database,
      collationId: UTF8MB4_COLLATION_ID,
      attributes: new Map<string, string>(),
      tls: false,
      capabilities: CLIENT_CAPABILITY_FLAGS,
    };
    connection = new Connection(await sessions.open(identity, control), connections, database);
    return connection;
  }

  /** True after `close`, KILL or an injected fault. */
  get isClosed(): boolean {
    return this.#closed !== undefined;
  }

  /** The database that was selected last. It may have been dropped since. */
  get database(): string | undefined {
    return this.#database;
  }

  get status(): SessionStatus {
    return sessionStatusOf(this.#session);
  }

  /** The connection must be idle. */
  disableAutocommit(): void {
    disableAutocommit(this.#session);
  }

  runQuery<Row>(query: Query, guard = UNGUARDED): Promise<Result<Row>> {
    return this.#enqueue(async () => {
      const writer = this.#newWriter(query.rowMode);
      try {
        await guard(() => this.#execute(query, writer));
      } catch (error) {
        throw explainArrayError(await publicError(error), query.doubtfulArray);
      }
      return writer.result<Row>();
    });
  }

  runScript(script: string | Uint8Array, guard = UNGUARDED): Promise<void> {
    return this.#enqueue(async () => {
      const noBackslashEscapes = (): boolean => hasNoBackslashEscapes(this.#session);
      for (const { sql, line } of splitScript(script, { keepsLineEnds: true, noBackslashEscapes })) {
        const text = Buffer.from(sql.buffer, sql.byteOffset, sql.byteLength);
        try {
          await guard(() => this.#openSession().query(text, this.#newWriter('array')));
        } catch (error) {
          throw await publicError(error, line);
        }
      }
    });
  }

  /** Resets the session state, so that the connection can be reused. */
  reset(): Promise<void> {
    return this.#enqueue(async () => {
      if (this.isClosed) return;
      this.#prepared.clear();
      await this.#session.reset();
    });
  }

  /** Stops the running statement, refuses the waiting ones, and rolls back. */
  close(): Promise<void> {
    this.#closed ??= this.#close();
    return this.#closed;
  }

  async #close(): Promise<void> {
    this.#session.interrupt();
    await this.#queueTail;
    await this.#session.close();
    this.#openConnections.delete(this);
  }

  #openSession(): SqlSession {
    if (this.isClosed) throw new Error('the connection is closed');
    return this.#session;
  }

  #newWriter(rowMode: Query['rowMode']): RowsWriter {
    return new RowsWriter(() => this.status.timeZone, rowMode);
  }

  #enqueue<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#queueTail.then(work);
    this.#queueTail = done.then(this.#noteDatabase, this.#noteDatabase);
    return done;
  }

  /** Runs between calls, because a stored program switches to its own database while it runs. */
  readonly #noteDatabase = (): void => {
    this.#database = this.status.database ?? this.#database;
  };

  async #execute({ text, values }: Query, writer: ResultWriter): Promise<void> {
    const session = this.#openSession();
    if (values.length === 0) return session.query(Buffer.from(text), writer);
    const { id, parameterCount } = this.#prepared.get(text) ?? (await this.#prepare(text));
    checkParameterCount(parameterCount, values.length);
    await session.execute(id, bindInZone(values, this.status.timeZone), writer);
  }

  async #prepare(text: string): Promise<CachedPreparedStatement> {
    const { statementId, parameterTypes } = await this.#session.prepare(Buffer.from(text), PREPARE_OPTIONS);
    const prepared = { id: statementId, parameterCount: parameterTypes.length };
    this.#prepared.set(text, prepared);
    return prepared;
  }
}
