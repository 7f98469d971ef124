/**
 * Decides who may see the dashboard, and which requests come from its own page.
 *
 * A visitor uses HTTP basic authentication with an account that has the PROCESS privilege. While root has no password, a
 * browser of the operating system user who runs the server needs no login, because that user's MySQL client needs none.
 * Nobody is asked for a password that would cross a network in clear.
 *
 * During an outage the accounts cannot be read. A visitor who only looks is then checked against those last loaded.
 */

import { createHash, timingSafeEqual } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import type { HttpBindings } from '@hono/node-server';
import type { Context } from 'hono';
import { HTTPException } from 'hono/http-exception';
import { type Env, LruCache, randomHex, runtime } from '../../base/index.ts';
import { SqlError } from '../../engine/index.ts';
import {
  areCredentialsStillValid,
  type ClientProcess,
  checkPlainPassword,
  type HttpProxies,
  isForwardedFromPlainHttp,
  isFromOwner,
  isProxied,
  isReadableOnNetwork,
  peerAddressOf,
  type SqlSessionFactory,
  type VerifiedCredentials,
} from '../../sql/index.ts';
import { NOBODY, TOKEN_HEADER } from '../reports/api.ts';
import { LastKnownValue } from '../reports/last-known.ts';

const ROOT = 'root';
/** The Host headers of a local browser. Any other name that resolves to this machine may be a DNS rebinding attack. */
const LOOPBACK_HOSTS = /^(localhost|127\.\d+\.\d+\.\d+|\[::1\])(:\d+)?$/;
const MAX_CACHED_PASSWORDS = 64;
/** How long a request that only looks waits for the current accounts. */
const ACCOUNT_REFRESH_TIMEOUT_MS = 2000;
export const CLIENT_ATTRIBUTES: ReadonlyMap<string, string> = new Map([['_client_name', 'Shoal dashboard']]);

/** A user name and the client's address, which together select an account. */
export type Client = Pick<VerifiedCredentials, 'user' | 'host' | 'tls'>;

export interface Visitor extends Client {
  /** False for a local browser that is treated as root. */
  readonly isLoggedIn: boolean;
}

interface Credentials {
  readonly user: string;
  readonly password: string;
}

function requestOf(context: Context): IncomingMessage {
  return (context.env as HttpBindings).incoming;
}

export function addressOf(context: Context): string {
  return peerAddressOf(requestOf(context));
}

export function processOf(context: Context): ClientProcess {
  return { isOwner: () => isFromOwner(requestOf(context)) };
}

/** The URL and the headers come from the client, so only the socket can tell. */
export function isEncrypted(context: Context): boolean {
  return 'encrypted' in requestOf(context).socket;
}

/** Returns whether the request has a loopback Host header and did not pass through a proxy. */
function isUnproxiedLoopback(context: Context): boolean {
  return !isProxied(requestOf(context)) && LOOPBACK_HOSTS.test(context.req.header('host') ?? '');
}

/** Browsers send Sec-Fetch-Site only to secure origins, and Origin with every POST. Other clients send neither. */
function isCrossSite({ req }: Context): boolean {
  const [site, origin] = [req.header('sec-fetch-site'), req.header('origin')];
  if (site !== undefined) return site !== 'same-origin';
  if (origin === undefined) return false;
  return ![req.header('host'), req.header('x-forwarded-host')].includes(origin.replace(/^https?:\/\//, ''));
}

function basicCredentials({ req }: Context): Credentials | undefined {
  const [, encoded = ''] = /^Basic (\S+)$/i.exec(req.header('authorization') ?? '') ?? [];
  const [, user, password] = /^([^:]*):(.+)$/s.exec(Buffer.from(encoded, 'base64').toString('utf8')) ?? [];
  return user === undefined || password === undefined ? undefined : { user, password };
}

function passwordRequired({ hasChallenge }: { readonly hasChallenge: boolean }): HTTPException {
  const headers = hasChallenge ? { 'WWW-Authenticate': 'Basic realm="Shoal", charset="UTF-8"' } : {};
  return new HTTPException(401, { res: new Response('An account with the PROCESS privilege is needed.', { headers }) });
}

export class VisitorAuthenticator {
  /** The CSRF token. Only a visitor can read it. */
  readonly token: string;
  readonly #sessions: SqlSessionFactory;
  readonly #proxies: HttpProxies;
  readonly #accountRefresh: LastKnownValue<void>;
  /** The page sends its password with every request, and verifying one is deliberately slow. The key is a hash. */
  readonly #verifiedLogins = new LruCache<string, VerifiedCredentials>(MAX_CACHED_PASSWORDS);

  constructor(sessions: SqlSessionFactory, proxies: HttpProxies, { timers, random }: Pick<Env, 'timers' | 'random'>) {
    this.token = randomHex(random, 16);
    this.#sessions = sessions;
    this.#proxies = proxies;
    this.#accountRefresh = new LastKnownValue<void>(timers, ACCOUNT_REFRESH_TIMEOUT_MS, undefined);
  }

  /** Throws HTTPException 307, 401 or 403, and 503 for a POST while the accounts cannot be read. */
  async authenticate(context: Context): Promise<Visitor> {
    if (isReadableOnNetwork(requestOf(context), this.#proxies)) throw this.#httpsRequired(context);
    const tls = isEncrypted(context);
    if (this.#sessions.requiresSecureTransport && !tls) {
      const message =
        'The dashboard needs HTTPS while require_secure_transport is ON. Use https:// with the same port.';
      throw new HTTPException(403, { message });
    }
    await this.#refreshAccounts(context);
    const host = addressOf(context);
    if (isUnproxiedLoopback(context) && this.#allowsPasswordlessRoot(host) && processOf(context).isOwner())
      return { user: ROOT, host, tls, isLoggedIn: false };
    const given = basicCredentials(context);
    const isAdmitted = given !== undefined && (await this.#verifyPassword(context, given));
    if (isAdmitted && this.#sessions.loaded.hasGlobalPrivilege(given.user, host, 'PROCESS')) {
      return { user: given.user, host, tls, isLoggedIn: true };
    }
    // The page explains the refusal itself. A challenge would open the browser's dialog at each of its polls.
    throw passwordRequired({ hasChallenge: context.req.header(TOKEN_HEADER) === undefined });
  }

  /**
   * A browser has no call that forgets basic authentication. It replaces the credentials of a realm if they are refused and
   * others are accepted, so this accepts only a user who has no password, whom `authenticate` refuses.
   */
  forgetPassword(context: Context): Response {
    if (context.req.header('authorization') === `Basic ${btoa(`${NOBODY}:`)}`) return context.body(null, 204);
    throw isReadableOnNetwork(requestOf(context), this.#proxies)
      ? this.#httpsRequired(context)
      : passwordRequired({ hasChallenge: true });
  }

  /** Returns a redirect to HTTPS where that helps, and otherwise a refusal. */
  #httpsRequired(context: Context): HTTPException {
    const request = requestOf(context);
    // A proxy that does not name its protocol may have ended TLS, and the browser would then be redirected forever.
    const hasHttps = isProxied(request)
      ? isForwardedFromPlainHttp(request) && this.#proxies.includes(addressOf(context))
      : runtime === 'node' && this.#sessions.tlsVersions.length > 0;
    if (hasHttps && ['GET', 'HEAD'].includes(context.req.method))
      return new HTTPException(307, { res: context.redirect(context.req.url.replace(/^http:/, 'https:'), 307) });
    const remedy = 'Use https://, or list a proxy that ends TLS in http.trusted-proxies.';
    return new HTTPException(403, { message: `A password must not cross a network in clear. ${remedy}` });
  }

  async #refreshAccounts({ req }: Context): Promise<void> {
    const refresh = (): Promise<void> => this.#sessions.refreshAccounts();
    if (req.method !== 'POST') return (await this.#accountRefresh.refresh(refresh)).value;
    await refresh().catch((error: unknown) => {
      throw error instanceof SqlError ? new HTTPException(503, { message: error.message }) : error;
    });
  }

  /** Throws HTTPException 403 unless the request comes from the dashboard's own page. */
  checkOrigin(context: Context, token: unknown): void {
    const [given, wanted] = [Buffer.from(typeof token === 'string' ? token : ''), Buffer.from(this.token)];
    if (given.length === wanted.length && timingSafeEqual(given, wanted) && !isCrossSite(context)) return;
    throw new HTTPException(403, { message: 'The request was refused because it did not come from the dashboard.' });
  }

  /** Verifies a password for a request that `authenticate` has passed, and reports a failure to the logs. Throws SqlError or HTTPException 403. */
  async logIn(context: Context, { user, password }: Credentials): Promise<VerifiedCredentials> {
    // Accounts without a password are only for local clients, and a local proxy may forward remote ones.
    if (password === '' && !isUnproxiedLoopback(context)) {
      throw new HTTPException(403, {
        message: 'An account without a password can log in only from the server’s machine.',
      });
    }
    const host = addressOf(context);
    const tls = isEncrypted(context);
    try {
      return await checkPlainPassword(this.#sessions.loaded, { user, password, host, tls }, processOf(context));
    } catch (error) {
      const login = { user, host, connectionId: 0, database: undefined, tls, attributes: CLIENT_ATTRIBUTES };
      if (error instanceof SqlError) this.#sessions.refused(login, error);
      throw error;
    }
  }

  /** Whether root could log in without a password from this address. No failed login is counted if not. */
  #allowsPasswordlessRoot(host: string): boolean {
    const root = this.#sessions.loaded.findAccount(ROOT, host);
    if (root?.authenticationString.length !== 0 || root.locked || root.requireTls || root.isExpired === true)
      return false;
    return this.#sessions.loaded.hasGlobalPrivilege(ROOT, host, 'PROCESS');
  }

  async #verifyPassword(context: Context, given: Credentials): Promise<boolean> {
    const key = createHash('sha256')
      .update(JSON.stringify([this.token, addressOf(context), isEncrypted(context), given]))
      .digest('hex');
    const known = this.#verifiedLogins.get(key);
    if (known !== undefined && (await areCredentialsStillValid(this.#sessions.loaded, known, processOf(context))))
      return true;
    this.#verifiedLogins.delete(key);
    try {
      this.#verifiedLogins.set(key, await this.logIn(context, given));
      return true;
    } catch (error) {
      if (error instanceof SqlError) return false;
      throw error;
    }
  }
}
