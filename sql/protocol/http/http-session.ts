/**
 * A SQL session that serves HTTP requests, one at a time.
 *
 * Invariant: a statement that was meant for a transaction runs in that transaction or not at all. HTTP has no connection
 * whose loss would tell the client, and requests can overtake each other.
 */

import { reportIfBug } from '../../../base/index.ts';
import { SqlError, sqlErrors } from '../../../engine/index.ts';
import { abandonsTransaction } from '../../statement/abandoned-transaction.ts';
import type { IdleKind, ResultWriter, ReusableSession } from '../mysql/session-port.ts';
import { Status } from '../mysql/wire/constants.ts';
import { errorText, RequestError, transactionEnded } from './exchange.ts';
import type { Login } from './logins.ts';
import type { PinnedToken } from './request-body.ts';
import { RequestHistory } from './request-history.ts';

export class HttpSession {
  readonly sql: ReusableSession;
  readonly login: Login;
  /** The secret id of the session while it is pinned to one client. */
  id: string | undefined;
  /** Called if the session is closed while it runs a statement. */
  onClose: (() => void) | undefined;
  #history: RequestHistory | undefined;
  #expiresMs = Number.POSITIVE_INFINITY;
  #endedTransactions = 0;
  /** The error with which the server ended the client's transaction, until the client has abandoned it. */
  #rollbackCause: SqlError | undefined;
  #queueTail: Promise<unknown> = Promise.resolve();
  #closed: Promise<void> | undefined;

  constructor(sql: ReusableSession, login: Login) {
    this.sql = sql;
    this.login = login;
  }

  /** The number of the transaction that the client believes to be open. */
  get transaction(): number | undefined {
    const isOpen = this.#rollbackCause !== undefined || (this.sql.statusFlags() & Status.IN_TRANS) !== 0;
    return isOpen ? this.#endedTransactions : undefined;
  }

  /** The requests of the client to which the session is pinned. */
  get history(): RequestHistory {
    return (this.#history ??= new RequestHistory());
  }

  unpin(): void {
    this.id = undefined;
    this.#history = undefined;
  }

  get isClosed(): boolean {
    return this.#closed !== undefined;
  }

  /** The monotonic time at which an idle session is closed. It is infinite while a request uses the session. */
  get expiresMs(): number {
    return this.#expiresMs;
  }

  markBusy(): void {
    this.#expiresMs = Number.POSITIVE_INFINITY;
    this.sql.markIdle(undefined);
  }

  markIdle(kind: IdleKind, expiresMs: number): void {
    this.#expiresMs = expiresMs;
    if (!this.isClosed) this.sql.markIdle(kind);
  }

  /** Runs `work` after that of earlier requests. */
  enqueue<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#queueTail.then(work);
    this.#queueTail = done.catch(reportIfBug);
    return done;
  }

  /** Throws RequestError unless a statement may run for a request with this token and Idempotency-Key. */
  admit(query: string, { transaction, step }: PinnedToken, key: string | undefined): void {
    if (key !== undefined) this.history.admitKey(key);
    if (transaction !== undefined && transaction !== this.transaction) throw transactionEnded(query);
    if (this.#rollbackCause !== undefined && !abandonsTransaction(query)) {
      const remedy = 'The transaction has ended with an error, so only ROLLBACK or BEGIN can follow';
      throw new RequestError(409, 'ABORTED', `${remedy}: ${errorText(this.#rollbackCause)}`);
    }
    if (transaction !== undefined && step !== undefined) this.history.admitStatement(query, step);
  }

  /** Throws SqlError. */
  async execute(query: string, writer: ResultWriter): Promise<void> {
    const { sql, transaction } = this;
    const { lastAbortCause } = sql;
    const text = Buffer.from(query);
    if (this.isClosed) throw sqlErrors.queryInterrupted();
    if (text.length !== query.length && !/^(utf8|binary)/.test(sql.clientCharset().name))
      throw sqlErrors.notSupportedYet('a character_set_client other than UTF-8 over HTTP');
    let failure: SqlError | undefined;
    if (this.#rollbackCause !== undefined) this.#endedTransactions++;
    this.#rollbackCause = undefined;
    try {
      await sql.query(text, writer);
    } catch (error) {
      failure = error instanceof SqlError ? error : sqlErrors.unknownError();
      throw error;
    } finally {
      sql.takeStateChanges();
      if (transaction !== undefined && this.transaction === undefined) {
        // A condition handler of a stored procedure may have caught the error.
        this.#rollbackCause = failure ?? (sql.lastAbortCause === lastAbortCause ? undefined : sql.lastAbortCause);
        if (this.#rollbackCause === undefined) this.#endedTransactions++;
      }
    }
  }

  /** Stops the running statement, and rolls back. */
  close(): Promise<void> {
    if (this.#closed === undefined) this.sql.interrupt();
    this.onClose?.();
    this.#closed ??= this.enqueue(async () => this.sql.close());
    return this.#closed;
  }
}
