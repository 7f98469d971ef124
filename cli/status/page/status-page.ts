/**
 * The routes of the status page: `/` and `/kill`.
 *
 * Visitors log in with an account that has the PROCESS privilege, and can kill the statements that this account may
 * kill. While root has no password, a browser on the server's machine is logged in as root automatically. That grants
 * nothing new, because a local MySQL client could log in as root too.
 */

import { randomBytes, timingSafeEqual } from 'node:crypto';
import { getConnInfo } from '@hono/node-server/conninfo';
import type { Context, Hono } from 'hono';
import type { Address, Clock } from '../../../base/index.ts';
import {
  type MySqlServer,
  NO_CLIENT,
  openWithPassword,
  resultOf,
  type SqlLayer,
  type SqlSession,
} from '../../../sql/index.ts';
import { LoadHistory } from './load-history.ts';
import { renderPage } from './render-page.ts';
import { type ServerView, viewServer } from './server-view.ts';

export interface StatusPageOptions {
  readonly sql: Pick<SqlLayer, 'sessions'>;
  readonly server: Pick<MySqlServer, 'figures' | 'connectionCount'>;
  readonly clock: Clock;
  readonly version: string;
  /** The address of the MySQL port. */
  readonly address: Address;
}

/** Query results are cached for this long and shared between visitors. */
const VIEW_LASTS_MS = 1_000;

const ROOT = 'root';
/** The Host headers of a local browser. Any other name that resolves to this machine may be a DNS rebinding attack. */
const OWN_NAMES = /^(localhost|127\.\d+\.\d+\.\d+|\[::1\])(:\d+)?$/;

export class StatusPage {
  readonly #options: StatusPageOptions;
  readonly #load: LoadHistory;
  readonly #token = randomBytes(16).toString('hex');
  #view: { readonly atMs: number; readonly view: Promise<ServerView> } | undefined;

  constructor(options: StatusPageOptions) {
    this.#options = options;
    this.#load = new LoadHistory(options.server.figures);
  }

  /** `problem` returns the reason why the health check fails, if it does. */
  mount(app: Hono, problem: () => Promise<string | undefined>): void {
    app.get('/', async (context) => {
      // The page refreshes itself, so passwordless access skips the login, which would be recorded every time.
      if (await this.#isOpenRoot(context)) return this.#show(context, await problem());
      return this.#withSession(context, async () => this.#show(context, await problem()));
    });
    app.post('/kill', (context) => this.#withSession(context, (session) => this.#kill(context, session)));
  }

  /** Runs `body` in a session of the visitor's account. Responds with 401 if the login fails. */
  async #withSession(context: Context, body: (session: SqlSession) => Promise<Response>): Promise<Response> {
    const { sessions } = this.#options.sql;
    if (sessions.requiresSecureTransport) {
      return context.text('The status page is not encrypted, so it is off while require_secure_transport is ON.', 403);
    }
    const session = await this.#logIn(context);
    if (session === undefined) {
      context.header('WWW-Authenticate', 'Basic realm="Shoal", charset="UTF-8"');
      return context.text('An account with the PROCESS privilege is needed.', 401);
    }
    try {
      return await body(session);
    } finally {
      await session.close();
    }
  }

  /** Whether root could log in without a password from where the request came. No failed login is counted if not. */
  async #isOpenRoot(context: Context): Promise<boolean> {
    const { sessions } = this.#options.sql;
    if (!isDirect(context) || sessions.requiresSecureTransport) return false;
    const host = addressOf(context);
    const root = await sessions.findAccount(ROOT, host);
    if (root?.authenticationString.length !== 0 || root.locked || root.requireTls || root.isExpired === true)
      return false;
    return sessions.holdsGlobally(ROOT, host, 'PROCESS');
  }

  async #logIn(context: Context): Promise<SqlSession | undefined> {
    const { sessions } = this.#options.sql;
    const given = (await this.#isOpenRoot(context)) ? { user: ROOT, password: '' } : basicCredentials(context);
    if (given === undefined) return undefined;
    const host = addressOf(context);
    const session = await openWithPassword(sessions, { ...given, host }, NO_CLIENT).catch(() => undefined);
    if (session === undefined || (await sessions.holdsGlobally(given.user, host, 'PROCESS'))) return session;
    await session.close();
    return undefined;
  }

  #serverView(): Promise<ServerView> {
    const atMs = this.#options.clock.monotonicMs();
    if (this.#view === undefined || atMs - this.#view.atMs > VIEW_LASTS_MS) {
      this.#view = { atMs, view: viewServer(this.#options.sql) };
    }
    return this.#view.view;
  }

  async #show(context: Context, problem: string | undefined): Promise<Response> {
    const { address, clock, server, version } = this.#options;
    const nonce = randomBytes(16).toString('base64');
    context.header(
      'Content-Security-Policy',
      `default-src 'none'; style-src 'nonce-${nonce}'; script-src 'nonce-${nonce}'; connect-src 'self'; form-action 'self'; frame-ancestors 'none'; base-uri 'none'`,
    );
    context.header('Cache-Control', 'no-store');
    context.header('X-Content-Type-Options', 'nosniff');
    const page = await renderPage({
      version,
      problem,
      host: address.host,
      port: address.port,
      connections: server.connectionCount,
      load: this.#load.sample(clock.monotonicMs()),
      view: await this.#serverView(),
      token: this.#token,
      nonce,
    });
    return context.html(page);
  }

  async #kill(context: Context, session: SqlSession): Promise<Response> {
    const { token, id } = await context.req.parseBody();
    if (!this.#isToken(token) || typeof id !== 'string' || !/^\d{1,10}$/.test(id)) {
      return context.text('The request was refused because it did not come from the status page.', 403);
    }
    try {
      await resultOf(session, `KILL QUERY ${id}`);
    } catch (error) {
      return context.text(error instanceof Error ? error.message : String(error), 409);
    }
    this.#view = undefined;
    return context.redirect('/', 303);
  }

  #isToken(token: unknown): boolean {
    return (
      typeof token === 'string' &&
      token.length === this.#token.length &&
      timingSafeEqual(Buffer.from(token), Buffer.from(this.#token))
    );
  }
}

function addressOf(context: Context): string {
  return (getConnInfo(context).remote.address ?? '').replace(/^::ffff:/, '');
}

/**
 * Returns undefined for an empty password. Passwordless accounts are only for local clients, and a local proxy may
 * forward remote ones.
 */
function basicCredentials({ req }: Context): { readonly user: string; readonly password: string } | undefined {
  const [, encoded = ''] = /^Basic (\S+)$/i.exec(req.header('authorization') ?? '') ?? [];
  const [, user, password] = /^([^:]*):(.+)$/s.exec(Buffer.from(encoded, 'base64').toString('utf8')) ?? [];
  return user === undefined || password === undefined ? undefined : { user, password };
}

/** Returns whether the request has a loopback Host header and did not pass through a proxy. */
function isDirect({ req }: Context): boolean {
  const isForwarded = (req.header('x-forwarded-for') ?? req.header('forwarded')) !== undefined;
  return !isForwarded && OWN_NAMES.test(req.header('host') ?? '');
}
