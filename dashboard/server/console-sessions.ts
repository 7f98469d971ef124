/**
 * The logins of the SQL console. Each has one SQL session with the privileges of its account. The browser sends the
 * login's random id in a header. A cookie would also be sent to the host's other ports, and with cross-site requests.
 */

import { HTTPException } from 'hono/http-exception';
import { type Env, PeriodicTask, randomHex, reportIfBug, withResource } from '../../base/index.ts';
import { SqlError, sqlErrors } from '../../engine/index.ts';
import {
  areCredentialsStillValid,
  belongToOtherUser,
  type ClientProcess,
  type ClientSession,
  type MySqlServer,
  type SqlLayer,
  type VerifiedCredentials,
} from '../../sql/index.ts';
import type { QueryOutcome } from '../reports/api.ts';
import { BoundedResults } from './bounded-results.ts';
import { CLIENT_ATTRIBUTES, type Client } from './visitors.ts';

export const MAX_CONSOLE_SESSIONS = 32;
/** A session that is unused for this long is closed, which rolls back its transaction. */
export const CONSOLE_IDLE_MS = 15 * 60_000;
const IDLE_CHECK_MS = 60_000;
const UTF8MB4_COLLATION_ID = 255;

export interface ConsoleOptions {
  readonly env: Env;
  readonly sql: SqlLayer;
  readonly server: Pick<MySqlServer, 'newConnectionId'>;
}

export function errorText({ errno, sqlState, message }: SqlError): string {
  return `ERROR ${errno} (${sqlState}): ${message}`;
}

export class ConsoleSession {
  readonly admission: VerifiedCredentials;
  readonly #clock: Env['clock'];
  readonly #session: ClientSession;
  #runningQuery: Promise<unknown> | undefined;
  #lastUsedMs: number;

  constructor(clock: Env['clock'], admission: VerifiedCredentials, session: ClientSession) {
    this.admission = admission;
    this.#clock = clock;
    this.#session = session;
    this.#lastUsedMs = clock.monotonicMs();
    session.setMultiStatements(true);
  }

  get account(): string {
    return this.#session.session.login.account;
  }

  get idleMs(): number {
    return this.#runningQuery === undefined ? this.#clock.monotonicMs() - this.#lastUsedMs : 0;
  }

  touch(): void {
    this.#lastUsedMs = this.#clock.monotonicMs();
  }

  /** Runs one or more statements. Throws HTTPException 409 if the previous ones are still running. */
  async query(sql: string): Promise<QueryOutcome> {
    if (this.#runningQuery !== undefined)
      throw new HTTPException(409, { message: 'The previous statement is still running.' });
    const outcome = this.#run(sql);
    this.#runningQuery = outcome.catch(reportIfBug);
    try {
      return await outcome;
    } finally {
      this.#runningQuery = undefined;
      this.touch();
    }
  }

  async #run(sql: string): Promise<QueryOutcome> {
    const startedMs = this.#clock.monotonicMs();
    const writer = new BoundedResults();
    let error: string | null = null;
    try {
      await this.#session.query(Buffer.from(sql, 'utf8'), writer);
    } catch (thrown) {
      if (!(thrown instanceof SqlError)) throw thrown;
      error = errorText(thrown);
    }
    const { state, transaction } = this.#session.session;
    return {
      results: writer.results,
      omittedResults: writer.omittedResults,
      error,
      tookMs: this.#clock.monotonicMs() - startedMs,
      database: state.database,
      inTransaction: transaction.inTransaction,
    };
  }

  cancel(): void {
    this.#session.kill('query');
  }

  async close(): Promise<void> {
    this.#session.interrupt();
    await this.#runningQuery;
    await this.#session.close();
  }
}

export class ConsoleSessions {
  readonly #options: ConsoleOptions;
  readonly #sessionsByLogin = new Map<string, ConsoleSession>();
  readonly #idleExpiryTask: PeriodicTask;
  /** The sessions that are being opened, or that serve a single request. */
  #transientSessionCount = 0;

  constructor(options: ConsoleOptions) {
    this.#options = options;
    const intervalMs = (): number => (this.#sessionsByLogin.size === 0 ? Number.POSITIVE_INFINITY : IDLE_CHECK_MS);
    this.#idleExpiryTask = new PeriodicTask({ timers: options.env.timers, intervalMs, round: () => this.#closeIdle() });
    this.#idleExpiryTask.start();
  }

  /** Returns the id of a new login. Throws SqlError. */
  logIn(admission: VerifiedCredentials): Promise<{ readonly id: string; readonly session: ConsoleSession }> {
    return this.#withinSessionLimit(this.#sessionsByLogin.size, async () => {
      const id = randomHex(this.#options.env.random, 32);
      const opened = await this.#open(admission, () => void this.logOut(id));
      const session = new ConsoleSession(this.#options.env.clock, admission, opened);
      this.#sessionsByLogin.set(id, session);
      this.#idleExpiryTask.wake(IDLE_CHECK_MS);
      return { id, session };
    });
  }

  /** Returns undefined if the login has ended, belongs to another address, protocol or user, or its password is no longer valid. */
  async find(id: string, host: string, tls: boolean, client: ClientProcess): Promise<ConsoleSession | undefined> {
    const session = this.#sessionsByLogin.get(id);
    if (session?.admission.host !== host || (session.admission.tls ?? false) !== tls) return undefined;
    if (belongToOtherUser(session.admission, client)) return undefined;
    if (!(await areCredentialsStillValid(this.#options.sql.sessions, session.admission, client))) await this.logOut(id);
    session.touch();
    return this.#sessionsByLogin.get(id);
  }

  async logOut(id: string): Promise<void> {
    const session = this.#sessionsByLogin.get(id);
    this.#sessionsByLogin.delete(id);
    await session?.close();
  }

  /** Runs `work` in a new session of a client that has been authenticated. It does not disturb the console's session. */
  withSession<T>(client: Client, work: (session: ClientSession) => Promise<T>): Promise<T> {
    return this.#withinSessionLimit(0, async () => withResource(await this.#open(client, () => undefined), work));
  }

  async close(): Promise<void> {
    this.#idleExpiryTask.close();
    await Promise.all([...this.#sessionsByLogin.keys()].map((id) => this.logOut(id)));
  }

  /** Throws 1040 if the transient sessions and `others` have reached the limit. */
  async #withinSessionLimit<T>(others: number, work: () => Promise<T>): Promise<T> {
    if (others + this.#transientSessionCount >= MAX_CONSOLE_SESSIONS) throw sqlErrors.conCountError();
    this.#transientSessionCount++;
    try {
      return await work();
    } finally {
      this.#transientSessionCount--;
    }
  }

  #open({ user, host, tls = false }: Client, disconnect: () => void): Promise<ClientSession> {
    const { sql, server } = this.#options;
    const identity = {
      user,
      host,
      connectionId: server.newConnectionId(),
      database: undefined,
      collationId: UTF8MB4_COLLATION_ID,
    };
    const requestLocalFile = (): never => {
      throw sqlErrors.notAllowedCommand();
    };
    return sql.sessions.open(
      { ...identity, attributes: CLIENT_ATTRIBUTES, tls, capabilities: 0 },
      { disconnect, tlsDetails: () => undefined, requestLocalFile },
    );
  }

  async #closeIdle(): Promise<void> {
    for (const [id, session] of this.#sessionsByLogin) if (session.idleMs >= CONSOLE_IDLE_MS) await this.logOut(id);
  }
}
