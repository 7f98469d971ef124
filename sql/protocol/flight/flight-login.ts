/**
 * An authenticated Flight SQL client and its state: sessions, unfetched results, prepared statements and transactions.
 * Sequential statements share a session, so SET and USE affect later ones.
 */

import { type Clock, type Random, randomHex } from '../../../base/index.ts';
import { RpcError } from '../../../base/rpc/index.ts';
import { sqlErrors } from '../../../engine/index.ts';
import { quoteIdentifier } from '../../../parser/index.ts';
import type {
  BoundParameter,
  ConnectionIdentity,
  PreparedStatementInfo,
  SessionFactory,
} from '../mysql/session-port.ts';
import { FlightSession } from './flight-session.ts';
import { MAX_HANDLES_PER_LOGIN, MAX_SESSIONS_PER_LOGIN, SESSION_IDLE_MS, STALLED_RESULT_MS } from './limits.ts';
import type { QueryResult } from './query-result.ts';

export interface LoginContext {
  readonly clock: Clock;
  readonly random: Random;
  readonly sessions: SessionFactory;
  newConnectionId(): number;
  /** Returns whether statements are waiting for the memory of results. */
  isMemoryShort?(): boolean;
}

export interface PreparedStatement {
  readonly session: FlightSession;
  readonly statementId: number;
  readonly parameterCount: number;
  /** One row of values for each execution. */
  rows: readonly (readonly BoundParameter[])[];
}

export interface HandleKinds {
  result: { readonly session: FlightSession; readonly result: QueryResult };
  statement: PreparedStatement;
  transaction: { readonly session: FlightSession };
  savepoint: { readonly session: FlightSession; readonly name: string };
}

type Handle = {
  readonly [Kind in keyof HandleKinds]: { readonly kind: Kind; readonly value: HandleKinds[Kind] };
}[keyof HandleKinds];

export class FlightLogin {
  readonly #context: LoginContext;
  readonly #identity: Omit<ConnectionIdentity, 'connectionId' | 'database'>;
  readonly #sessions: FlightSession[] = [];
  readonly #handles = new Map<string, Handle>();
  #database: string | undefined;
  usedMs: number;

  constructor(context: LoginContext, identity: Omit<ConnectionIdentity, 'connectionId' | 'database'>) {
    this.#context = context;
    this.#identity = identity;
    this.usedMs = context.clock.monotonicMs();
  }

  // ---- sessions -------------------------------------------------------------------------------------------------------

  /**
   * Returns a session for a statement outside a transaction. It is the first idle one, or a new one if all are busy.
   * Throws SqlError.
   */
  async session(): Promise<FlightSession> {
    const free = this.#sessions.filter(({ inTransaction }) => !inTransaction);
    const idle = free.find(({ isBusy }) => !isBusy);
    const session = idle ?? (this.#sessions.length < MAX_SESSIONS_PER_LOGIN ? await this.#openSession() : free[0]);
    if (session === undefined) throw sqlErrors.conCountError();
    session.usedMs = this.#context.clock.monotonicMs();
    return session;
  }

  async #openSession(): Promise<FlightSession> {
    const { sessions, clock } = this.#context;
    const { database } = this;
    let session: FlightSession | undefined;
    const control = {
      disconnect: () => void (session && this.#dropSession(session)),
      tlsDetails: () => undefined,
      requestLocalFile: () => {
        throw sqlErrors.notAllowedCommand();
      },
    };
    const identity = { ...this.#identity, connectionId: this.#context.newConnectionId(), database };
    const opened = await sessions.open(identity, control);
    session = new FlightSession(opened, database, clock.monotonicMs());
    this.#sessions.push(session);
    return session;
  }

  /** Sets the default database of the first idle session and of future ones. Throws 1049. */
  async useDatabase(database: string): Promise<void> {
    const session = await this.session();
    await session.query(`USE ${quoteIdentifier(database)}`).affectedRows();
    this.#database = database;
  }

  get database(): string | undefined {
    return this.#sessions[0]?.database ?? this.#database;
  }

  async #dropSession(session: FlightSession): Promise<void> {
    const at = this.#sessions.indexOf(session);
    if (at < 0) return;
    if (at === 0) this.#database = session.database;
    this.#sessions.splice(at, 1);
    for (const [id, { value }] of this.#handles) if (value.session === session) this.#handles.delete(id);
    await session.close();
  }

  /** Closes sessions that have been idle for too long, which rolls back their transactions, and spills stalled results. */
  closeIdleSessions(nowMs: number): void {
    for (const session of [...this.#sessions]) {
      if (session.isIdle && nowMs - session.usedMs > SESSION_IDLE_MS) void this.#dropSession(session);
      else if (nowMs - session.usedMs > STALLED_RESULT_MS && this.#context.isMemoryShort?.() === true)
        session.spillStalledResults();
    }
  }

  async close(): Promise<void> {
    for (const session of [...this.#sessions]) await this.#dropSession(session);
  }

  // ---- handles --------------------------------------------------------------------------------------------------------

  addHandle<Kind extends keyof HandleKinds>(kind: Kind, value: HandleKinds[Kind]): Uint8Array {
    if (this.#handles.size >= MAX_HANDLES_PER_LOGIN) {
      throw new RpcError(
        'resource-exhausted',
        `more than ${MAX_HANDLES_PER_LOGIN} results, statements and transactions are open`,
      );
    }
    const id = randomHex(this.#context.random, 16);
    this.#handles.set(id, { kind, value } as Handle);
    return Buffer.from(id, 'latin1');
  }

  findHandle<Kind extends keyof HandleKinds>(kind: Kind, handle: Uint8Array): HandleKinds[Kind] {
    const found = this.#handles.get(Buffer.from(handle).toString('latin1'));
    if (found?.kind !== kind) throw new RpcError('not-found', `the ${kind} handle is unknown or has expired`);
    const value = found.value as HandleKinds[Kind];
    value.session.usedMs = this.#context.clock.monotonicMs();
    return value;
  }

  take<Kind extends keyof HandleKinds>(kind: Kind, handle: Uint8Array): HandleKinds[Kind] {
    const value = this.findHandle(kind, handle);
    this.#handles.delete(Buffer.from(handle).toString('latin1'));
    return value;
  }

  touch(session: FlightSession): void {
    session.usedMs = this.#context.clock.monotonicMs();
  }

  // ---- statements -----------------------------------------------------------------------------------------------------

  /** Returns the session of the given transaction, or any free session if there is none. */
  async sessionOf(transaction: Uint8Array | undefined): Promise<FlightSession> {
    return transaction === undefined || transaction.length === 0
      ? this.session()
      : this.findHandle('transaction', transaction).session;
  }

  async beginTransaction(): Promise<Uint8Array> {
    const session = await this.session();
    session.inTransaction = true;
    try {
      await session.query('START TRANSACTION').affectedRows();
      return this.addHandle('transaction', { session });
    } catch (error) {
      session.inTransaction = false;
      throw error;
    }
  }

  async endTransaction(transaction: Uint8Array, how: 'COMMIT' | 'ROLLBACK'): Promise<void> {
    const { session } = this.take('transaction', transaction);
    try {
      await session.query(how).affectedRows();
    } finally {
      session.inTransaction = false;
    }
  }

  async beginSavepoint(transaction: Uint8Array, name: string): Promise<Uint8Array> {
    const { session } = this.findHandle('transaction', transaction);
    await session.query(`SAVEPOINT ${quoteIdentifier(name)}`).affectedRows();
    return this.addHandle('savepoint', { session, name });
  }

  async endSavepoint(savepoint: Uint8Array, how: 'RELEASE SAVEPOINT' | 'ROLLBACK TO SAVEPOINT'): Promise<void> {
    const { session, name } =
      how === 'RELEASE SAVEPOINT' ? this.take('savepoint', savepoint) : this.findHandle('savepoint', savepoint);
    await session.query(`${how} ${quoteIdentifier(name)}`).affectedRows();
  }

  async prepare(
    sql: string,
    transaction: Uint8Array | undefined,
  ): Promise<{ readonly handle: Uint8Array; readonly info: PreparedStatementInfo }> {
    const session = await this.sessionOf(transaction);
    const info = await session.prepare(sql);
    const { statementId, parameterTypes } = info;
    const parameterCount = parameterTypes.length;
    const rows = parameterCount === 0 ? [[]] : [];
    return { handle: this.addHandle('statement', { session, statementId, parameterCount, rows }), info };
  }

  /** Starts a query. Its rows can be fetched once. */
  async query(sql: string, transaction: Uint8Array | undefined): Promise<HandleKinds['result']> {
    const session = await this.sessionOf(transaction);
    return { session, result: session.query(sql) };
  }

  execute(statement: PreparedStatement): HandleKinds['result'] {
    if (statement.rows.length === 0) {
      throw new RpcError('invalid-argument', `the statement has ${statement.parameterCount} parameters without values`);
    }
    const { session, statementId, rows } = statement;
    return { session, result: session.execute(statementId, rows) };
  }
}
