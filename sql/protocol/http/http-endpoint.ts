/**
 * SQL over HTTP, in the protocol of the npm package `@planetscale/database`. The same handler serves the HTTP port of a
 * server and `db.fetch` of the library.
 *
 * A request that fails before its statement starts gets an error status. A statement that has started gets status 200,
 * because its error may come after a part of its rows.
 */

import { pause, SECOND_MS } from '../../../base/index.ts';
import { SqlError, sqlErrors } from '../../../engine/index.ts';
import { isRollback } from '../../statement/abandoned-transaction.ts';
import type { RequestMemory, TransferMemory } from '../../statement/transfer-memory.ts';
import type { VerifiedCredentials } from '../mysql/auth/plain-password.ts';
import type { QueryStatistics } from '../mysql/query-statistics.ts';
import {
  errorJson,
  type HttpExchange,
  type HttpHeaders,
  IDEMPOTENCY_HEADER,
  malformedRequest,
  RequestError,
  requestTooLarge,
  sessionEnded,
  statusOf,
} from './exchange.ts';
import type { HttpSession } from './http-session.ts';
import { REQUESTS_PER_CONNECTION } from './limits.ts';
import { type Login, Logins } from './logins.ts';
import { MigrationLock } from './migration-lock.ts';
import { type PinnedToken, parseRequestBody, type SessionToken } from './request-body.ts';
import { JsonResultWriter } from './result-json.ts';
import { SessionPool, type SessionPoolOptions } from './session-pool.ts';

const EXECUTE_PATH = '/psdb.v1alpha1.Database/Execute';
const CREATE_SESSION_PATH = '/psdb.v1alpha1.Database/CreateSession';
const JSON_HEADERS: HttpHeaders = { 'content-type': 'application/json', 'cache-control': 'no-store' };
const PREFLIGHT_HEADERS: HttpHeaders = {
  'access-control-allow-methods': 'POST',
  'access-control-allow-headers': `authorization, content-type, user-agent, cache-control, pragma, ${IDEMPOTENCY_HEADER}`,
  'access-control-max-age': '7200',
};
const DRAIN_POLL_MS = 20;
/** With these statuses, the request was valid, but its transaction has ended or cannot be reached. */
const UNREACHABLE_STATUSES = [409, 410, 429, 502, 503];

/** A request to run a statement. */
export interface StatementRequest {
  readonly exchange: HttpExchange;
  /** The headers of the response. */
  readonly headers: HttpHeaders;
  readonly body: Uint8Array;
  readonly query: string;
}

/** Passes requests to the gateway that has their session. */
export interface HttpForwarder {
  /** The id of this gateway. */
  readonly gatewayId: string;
  /** Relays the other gateway's response, or returns false if that gateway is gone. Throws RequestError if none has begun. */
  forward(gatewayId: string, request: StatementRequest, login: VerifiedCredentials): Promise<boolean>;
}

export interface HttpEndpointOptions extends SessionPoolOptions {
  /** The database of a client that names none. */
  readonly database: string | undefined;
  /** The origins of the web pages that may send requests. */
  readonly allowedOrigins: readonly string[];
  /** A browser does not show the refusal to the page, so the server has to report it. */
  onOriginRefused?(origin: string): void;
  /** Returns the current value of a numeric global variable. */
  globalVariable(name: 'max_allowed_packet' | 'max_connections'): number;
  readonly figures: QueryStatistics;
  readonly transfers?: TransferMemory | undefined;
  /** Absent if there are no other gateways. */
  readonly forwarder?: HttpForwarder | undefined;
  /** Called when a request fails for a reason that indicates a bug. The client gets error 1105. */
  onInternalError(error: unknown): void;
}

function httpsRequired(): RequestError {
  const remedy = 'use https:// with the same port, or list a proxy that ends TLS in http.trusted-proxies';
  return new RequestError(403, 'PERMISSION_DENIED', `A password must not cross a network in clear; ${remedy}`);
}

export class HttpEndpoint {
  readonly #options: HttpEndpointOptions;
  readonly #logins: Logins;
  readonly #pool: SessionPool;
  readonly #migrationLock = new MigrationLock();
  #requestCount = 0;
  #isDraining = false;

  constructor(options: HttpEndpointOptions) {
    this.#options = options;
    this.#logins = new Logins(options.sessions, options.database);
    this.#pool = new SessionPool(options);
  }

  /** Responds to a request. It never rejects. */
  async handle(exchange: HttpExchange): Promise<void> {
    let headers = JSON_HEADERS;
    const memory = this.#options.transfers?.openRequest(() => {
      if (exchange.isAborted) throw sqlErrors.queryInterrupted();
    });
    this.#requestCount++;
    try {
      headers = this.#headersFor(exchange.header('origin'));
      if (exchange.method === 'OPTIONS') exchange.end(200, { ...headers, ...PREFLIGHT_HEADERS }, '{}');
      else await this.#serve(exchange, headers, memory);
    } catch (error) {
      const refusal = error instanceof RequestError ? error : this.#recordError(error);
      exchange.end(statusOf(refusal), headers, `{"error":${errorJson(refusal)}}`);
    } finally {
      this.#requestCount--;
      memory?.release();
    }
  }

  /** Browsers send Origin with every POST, so this also stops DNS rebinding and requests that need no preflight. */
  #headersFor(origin: string | undefined): HttpHeaders {
    if (origin === undefined) return JSON_HEADERS;
    if (!this.#options.allowedOrigins.includes(origin)) {
      this.#options.onOriginRefused?.(origin);
      throw new RequestError(403, 'PERMISSION_DENIED', `Web pages of ${origin} are not among the allowed origins`);
    }
    return { ...JSON_HEADERS, 'access-control-allow-origin': origin, vary: 'origin' };
  }

  async #serve(exchange: HttpExchange, headers: HttpHeaders, memory: RequestMemory | undefined): Promise<void> {
    const { globalVariable } = this.#options;
    const { method, path, client } = exchange;
    if (path !== EXECUTE_PATH && path !== CREATE_SESSION_PATH)
      throw new RequestError(404, 'NOT_FOUND', `The path is unknown; send statements to ${EXECUTE_PATH}`);
    if (method !== 'POST') throw new RequestError(405, 'UNIMPLEMENTED', 'The method must be POST');
    if (client.isReadableOnNetwork) throw httpsRequired();
    if (this.#requestCount > REQUESTS_PER_CONNECTION * globalVariable('max_connections'))
      throw sqlErrors.conCountError();
    const login = await this.#logins.authenticate(exchange.header('authorization'), client);
    // A browser on the server's machine is a local client, but the scripts that it runs come from elsewhere.
    if (login.credentials.hash.length === 0 && exchange.header('origin') !== undefined)
      throw new RequestError(401, 'UNAUTHENTICATED', 'A web page cannot use an account that has no password');
    const maxBytes = globalVariable('max_allowed_packet');
    // The body is decoded once more than a packet of the MySQL protocol.
    const body = await exchange.readBody(maxBytes, (bytes) => memory?.reserve(2 * bytes));
    if (body === undefined) throw requestTooLarge(maxBytes);
    const { query, session: sent } = parseRequestBody(body);
    if (path === CREATE_SESSION_PATH) {
      const session = this.#release(await this.#pool.take(login, client, undefined));
      return exchange.end(200, headers, JSON.stringify({ session }));
    }
    if (query === undefined) throw malformedRequest('"query" is missing');
    const token = sent ?? this.#sessionOfLock(query, login.account);
    if (token !== undefined && token.account !== login.account) throw foreignSession();
    const request = { exchange, headers, body, query };
    try {
      await this.#route(request, login, token);
    } catch (error) {
      const isRefusal = error instanceof RequestError || error instanceof SqlError;
      if (!isRefusal || !isRollback(query) || !UNREACHABLE_STATUSES.includes(statusOf(error))) throw error;
      this.#acknowledgeRollback(request, token);
    }
  }

  /**
   * The driver sends ROLLBACK after any failure, also after a COMMIT whose outcome is unknown. If that failed too, the
   * application would get its error in place of the first.
   */
  #acknowledgeRollback({ exchange, headers }: StatementRequest, sent: SessionToken | undefined): void {
    let token = sent;
    if (sent !== undefined && 'id' in sent) {
      // A session that is out of reach may still have the transaction, so the client must never continue it.
      const { account, id, gateway } = sent;
      const pinned = this.#pool.findPinned(id);
      token = pinned === undefined ? { account, id: '' } : { account, id, gateway, transaction: pinned.transaction };
    }
    exchange.end(200, headers, JSON.stringify({ result: {}, session: token }));
  }

  async #route(request: StatementRequest, login: Login, token: SessionToken | undefined): Promise<void> {
    const { exchange, query } = request;
    if (token === undefined || !('id' in token)) {
      if (this.#isDraining) throw sqlErrors.serverShutdown();
      const session = await this.#pool.take(login, exchange.client, token?.state);
      return session.enqueue(() => this.#execute(session, request, undefined));
    }
    const pinned = this.#pool.findPinned(token.id);
    if (pinned === undefined) return this.#forward(token, request, login);
    if (pinned.login.account !== login.account) throw foreignSession();
    return pinned.enqueue(async () => {
      if (pinned.id !== token.id) throw sessionEnded(query);
      pinned.admit(query, token, exchange.header(IDEMPOTENCY_HEADER));
      await this.#execute(pinned, request, token);
    });
  }

  #sessionOfLock(query: string, account: string): PinnedToken | undefined {
    const token = this.#migrationLock.sessionFor(query, account);
    return token && this.#pool.findPinned(token.id) && token;
  }

  async #forward({ gateway }: PinnedToken, request: StatementRequest, { credentials }: Login): Promise<void> {
    const { forwarder } = this.#options;
    const isElsewhere = forwarder !== undefined && gateway !== undefined && gateway !== forwarder.gatewayId;
    if (!isElsewhere || !(await forwarder.forward(gateway, request, credentials))) throw sessionEnded(request.query);
  }

  async #execute(session: HttpSession, request: StatementRequest, sent: PinnedToken | undefined): Promise<void> {
    const { exchange, headers, query } = request;
    const { env, figures } = this.#options;
    const startedMs = env.clock.monotonicMs();
    const writer = new JsonResultWriter((text) => exchange.write(headers, text));
    let failure = '';
    session.markBusy();
    session.onClose = () => exchange.abortIfStalled?.();
    exchange.onAbort = () => session.sql.onClientDisconnected();
    try {
      if (!exchange.isAborted) await session.execute(query, writer);
    } catch (error) {
      failure = `,"error":${errorJson(this.#recordError(error))}`;
    }
    exchange.onAbort = undefined;
    session.onClose = undefined;
    // The client cannot know whether the statement has run, so its transaction must not continue.
    if (exchange.isAborted) return void this.#pool.discard(session);
    const tookMs = env.clock.monotonicMs() - startedMs;
    figures.recordLatency(tookMs);
    const token = this.#release(session);
    this.#migrationLock.note(query, token);
    const continues = sent?.transaction !== undefined && sent.transaction === session.transaction;
    const next = continues && session.history.withholdsToken(sent.step) ? null : token;
    const members = `"session":${JSON.stringify(next)},"timing":${tookMs / SECOND_MS}${failure}`;
    exchange.end(200, headers, writer.finish(members));
  }

  #release(session: HttpSession): SessionToken {
    return this.#pool.release(session, this.#options.forwarder?.gatewayId);
  }

  #recordError(error: unknown): SqlError {
    if (!(error instanceof SqlError)) this.#options.onInternalError(error);
    const known = error instanceof SqlError ? error : sqlErrors.unknownError(Object(error).message);
    this.#options.figures.recordError(known.errno);
    return known;
  }

  /** Refuses new work, and waits for the running statements and open transactions, for at most `limitMs`. */
  async drain(limitMs: number): Promise<void> {
    const { clock, timers } = this.#options.env;
    const deadlineMs = clock.monotonicMs() + limitMs;
    this.#isDraining = true;
    while ((this.#requestCount > 0 || this.#pool.hasOpenTransactions) && clock.monotonicMs() < deadlineMs)
      await pause(timers, DRAIN_POLL_MS);
  }

  /** Stops all statements, and rolls back all transactions. */
  close(): Promise<void> {
    return this.#pool.close();
  }
}

function foreignSession(): RequestError {
  return new RequestError(403, 'PERMISSION_DENIED', 'The session belongs to another account');
}
