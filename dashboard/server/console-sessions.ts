/**
 * The logins of the SQL console. Each has one SQL session with the privileges of its account. The browser sends the
 * login's random id in a header. A cookie would also be sent to the host's other ports, and with cross-site requests.
 */

import { type Env, PeriodicTask, randomHex, withResource } from '../../base/index.ts';
import { sqlErrors } from '../../engine/index.ts';
import {
  areCredentialsStillValid,
  belongToOtherUser,
  type ClientProcess,
  type ClientSession,
  type MySqlServer,
  type SqlLayer,
  type VerifiedCredentials,
} from '../../sql/index.ts';
import { type ClientWithRoles, ConsoleSession } from './console-session.ts';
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
    return this.#sessionsByLogin.get(id);
  }

  async logOut(id: string): Promise<void> {
    const session = this.#sessionsByLogin.get(id);
    this.#sessionsByLogin.delete(id);
    await session?.close();
  }

  /**
   * Runs `work` in a new session of a client that has been authenticated. It does not disturb the console's session, and
   * its statements are not among the digests.
   */
  withSession<T>(client: ClientWithRoles, work: (session: ClientSession) => Promise<T>): Promise<T> {
    return this.#withinSessionLimit(0, async () =>
      withResource(await this.#open(client, () => undefined), (opened) => {
        opened.session.process.isInDigests = false;
        if (client.roles !== undefined) opened.session.access.activateRoles(client.roles);
        return work(opened);
      }),
    );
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
