/**
 * An in-process connection: a session of the SQL layer without the wire protocol. It runs statements one at a time,
 * like any connection.
 */

import { createReadStream } from 'node:fs';
import { LruCache, runtime, unavailableInBrowser } from '../base/index.ts';
import type { TimeZone } from '../engine/index.ts';
import { splitScript } from '../parser/index.ts';
import { type ConnectionControl, hasNoBackslashEscapes, type ResultWriter, type SqlSession } from '../sql/index.ts';
import type { Parameter, Result, Session } from './api.ts';
import { publicError } from './errors.ts';
import type { Instance } from './instance.ts';
import { checkParameterCount, expandPlaceholders } from './placeholders.ts';
import { RowsWriter } from './rows-writer.ts';
import { type Query, Statements } from './statements.ts';
import { parameterOf } from './values.ts';

/**
 * The client capabilities that mysql2 sets: FOUND_ROWS (an UPDATE counts matched rows) and LOCAL_FILES (LOAD DATA
 * LOCAL).
 */
const CLIENT_CAPABILITY_FLAGS = 0x02 | 0x80;
const UTF8MB4_COLLATION_ID = 255;
/** The capacity of the LRU cache of prepared statements. */
const MAX_PREPARED_STATEMENTS = 100;

interface CachedPreparedStatement {
  readonly id: number;
  readonly parameterCount: number;
}

export interface ConnectionOptions {
  readonly database: string | undefined;
  readonly zone: TimeZone;
}

export class Connection extends Statements implements Session {
  readonly #session: SqlSession;
  readonly #zone: TimeZone;
  readonly #prepared = new LruCache<string, CachedPreparedStatement>(MAX_PREPARED_STATEMENTS, {
    onEvict: ({ id }) => this.#session.closeStatement(id),
  });
  #queueTail: Promise<unknown> = Promise.resolve();
  #isClosed = false;

  private constructor(session: SqlSession, zone: TimeZone) {
    super();
    this.#session = session;
    this.#zone = zone;
  }

  static async open({ server, sessions }: Instance, { database, zone }: ConnectionOptions): Promise<Connection> {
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
    connection = new Connection(await sessions.open(identity, control), zone);
    return connection;
  }

  /** True after `close`, KILL or an injected fault. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  runQuery<Row>({ sql, parameters, rowMode }: Query): Promise<Result<Row>> {
    return this.#enqueue(async () => {
      const writer = new RowsWriter(this.#zone, rowMode);
      try {
        if (parameters.length === 0) await this.#session.query(Buffer.from(sql), writer);
        else await this.#execute(sql, parameters, writer);
      } catch (error) {
        throw await publicError(error);
      }
      return writer.result<Row>();
    });
  }

  runScript(script: string | Uint8Array): Promise<void> {
    return this.#enqueue(async () => {
      const noBackslashEscapes = (): boolean => hasNoBackslashEscapes(this.#session);
      for (const { sql, line } of splitScript(script, { keepsLineEnds: true, noBackslashEscapes })) {
        const text = Buffer.from(sql.buffer, sql.byteOffset, sql.byteLength);
        try {
          await this.#session.query(text, new RowsWriter(this.#zone, 'array'));
        } catch (error) {
          throw await publicError(error, line);
        }
      }
    });
  }

  /** Resets the session state, so that the connection can be reused. */
  reset(): Promise<void> {
    return this.#enqueue(async () => {
      this.#prepared.clear();
      await this.#session.reset();
    });
  }

  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#session.interrupt();
    await this.#queueTail;
    await this.#session.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #enqueue<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#queueTail.then(() => {
      if (this.#isClosed) throw new Error('the connection is closed');
      return work();
    });
    this.#queueTail = Promise.allSettled([done]);
    return done;
  }

  async #execute(sql: string, parameters: readonly Parameter[], writer: ResultWriter): Promise<void> {
    const { text, values } = expandPlaceholders(sql, parameters);
    const bound = values.map((value) => parameterOf(value, this.#zone));
    const { id, parameterCount } = this.#prepared.get(text) ?? (await this.#prepare(text));
    checkParameterCount(parameterCount, bound.length);
    await this.#session.execute(id, bound, writer);
  }

  async #prepare(text: string): Promise<CachedPreparedStatement> {
    const { statementId, parameterTypes } = await this.#session.prepare(Buffer.from(text), { followsSession: true });
    const prepared = { id: statementId, parameterCount: parameterTypes.length };
    this.#prepared.set(text, prepared);
    return prepared;
  }
}
