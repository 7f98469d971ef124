/**
 * The MySQL protocol listener. It accepts sockets, creates their connections, enforces timeouts, and closes them at
 * shutdown.
 */

import { createServer, type Server, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { createSecureContext, type SecureContext } from 'node:tls';
import {
  type Address,
  chain,
  type Env,
  listenOnSocket,
  PeriodicTask,
  type ValueOrPromise,
  withTimeout,
} from '../../../base/index.ts';
import { sqlErrors } from '../../../engine/index.ts';
import { Authenticator } from './auth/authenticator.ts';
import { TrustedProxies } from './client-origin.ts';
import { Connection, type SharedServerResources } from './connection.ts';
import { QueryStatistics } from './query-statistics.ts';
import type { MySqlServerOptions, TlsCredentials } from './server-options.ts';
import type { SessionFactory } from './session-port.ts';
import { TLS_VERSIONS, type TlsVersion } from './tls-versions.ts';
import { type TlsContext, Transport } from './transport.ts';

const TIMEOUT_CHECK_MS = 1000;
/** The listen backlog, which the OS may cap. A client that overflows it retries only after seconds. */
const LISTEN_BACKLOG = 4096;
const MAX_CONNECTION_ID = 0xffff_ffff;

export class MySqlServer {
  readonly figures = new QueryStatistics();
  readonly #listeners: Server[] = [];
  readonly #host: SharedServerResources;
  readonly #connections = new Set<Connection>();
  readonly #timeoutCheckTask: PeriodicTask;
  #nextConnectionId = 1;
  #acceptedConnectionCount = 0;
  #closed: Promise<unknown> | undefined;
  /** The connections that a draining server is waiting for. */
  readonly #closingConnections = new Set<Connection>();
  #onAllClosed: () => void = () => undefined;
  readonly #startedMs: number;

  constructor(env: Env, sessions: SessionFactory, options: MySqlServerOptions) {
    this.#startedMs = env.clock.monotonicMs();
    this.#timeoutCheckTask = new PeriodicTask({
      timers: env.timers,
      intervalMs: TIMEOUT_CHECK_MS,
      round: () => this.#checkTimeouts(),
    });
    const { tls, proxyProtocol } = options;
    const secureContext = tls && secureContextOf(tls);
    this.#host = {
      env,
      options,
      sessions,
      authenticator: new Authenticator(typeof tls === 'function' ? undefined : tls?.key, options.passwordKey),
      secureContext,
      proxies: proxyProtocol && new TrustedProxies(proxyProtocol),
      figures: this.figures,
      statistics: () => this.#statistics(),
      internalError: (error, id) => options.onInternalError?.(error, id),
      finished: (connection) => this.#onConnectionClosed(connection),
      closed: (connection) => {
        this.#connections.delete(connection);
        this.#onConnectionClosed(connection);
      },
    };
  }

  /** Returns the TLS settings of a new connection, or undefined while TLS is off. Other ports of the server share them. */
  async secureContext(): Promise<SecureContext | undefined> {
    const versions = this.#host.sessions.tlsVersions ?? TLS_VERSIONS;
    return versions.length === 0 ? undefined : (await this.#host.secureContext?.(versions))?.secureContext;
  }

  /** Rejects with Node's error, such as EADDRINUSE, if the address cannot be bound. */
  async listen(): Promise<Address> {
    const { host, port, socketPath } = this.#host.options;
    const server = this.#newListener(false);
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject);
      server.listen({ host, port, backlog: LISTEN_BACKLOG }, () => {
        server.removeListener('error', reject);
        resolve();
      });
    });
    if (socketPath !== undefined) await this.#listenOnSocket(socketPath);
    this.watchTimeouts();
    const address = server.address();
    return { host, port: typeof address === 'object' && address !== null ? address.port : port };
  }

  async #listenOnSocket(path: string): Promise<void> {
    try {
      await listenOnSocket(this.#newListener(true), {
        path,
        backlog: LISTEN_BACKLOG,
        readableAll: true,
        writableAll: true,
      });
    } catch (error) {
      await this.close();
      throw error;
    }
  }

  #newListener(isUnixSocket: boolean): Server {
    const { handOver } = this.#host.options;
    const pauseOnConnect = handOver !== undefined && !isUnixSocket;
    const server = createServer({ noDelay: true, pauseOnConnect }, (socket) => {
      // libuv accepts one client per event-loop iteration, and thousands may be waiting.
      this.#host.env.timers.scheduler.skipNextSlice();
      if (!pauseOnConnect) this.accept(socket, isUnixSocket);
      else if (this.#isFull || !handOver(socket)) this.acceptPaused(socket);
    });
    this.#listeners.push(server);
    return server;
  }

  /** Starts enforcing timeouts such as wait_timeout. `listen` calls it. */
  watchTimeouts(): void {
    this.#timeoutCheckTask.start();
  }

  get connectionCount(): number {
    return this.#connections.size;
  }

  get #isFull(): boolean {
    return this.#connections.size + (this.#host.options.connectionsElsewhere?.() ?? 0) >= this.connectionLimit;
  }

  /** The smaller of max_connections and the process's own limit. */
  get connectionLimit(): number {
    const { maxConnections = Number.POSITIVE_INFINITY } = this.#host.sessions;
    return Math.min(maxConnections, this.#host.options.maxConnections);
  }

  /** Connections accepted since the start: the status variable Connections. */
  get acceptedCount(): number {
    return this.#acceptedConnectionCount;
  }

  /** Drops a connection without a response, like a network failure. Returns false if it does not exist. */
  dropConnection(connectionId: number): boolean {
    const connection = [...this.#connections].find((open) => open.connectionId === connectionId);
    connection?.destroy();
    return connection !== undefined;
  }

  /**
   * Stops accepting connections, and closes existing ones between transactions. Resolves when none is left, or after
   * `limitMs`.
   */
  async drain(limitMs: number): Promise<void> {
    void this.#stopListening();
    for (const connection of this.#connections) this.#closingConnections.add(connection);
    const isEmpty = new Promise<void>((resolve) => {
      this.#onAllClosed = resolve;
    });
    for (const connection of this.#closingConnections) connection.beginShutdown();
    if (this.#closingConnections.size > 0) await withTimeout(this.#host.env.timers, limitMs, isEmpty);
  }

  #onConnectionClosed(connection: Connection): void {
    if (this.#closingConnections.delete(connection) && this.#closingConnections.size === 0) this.#onAllClosed();
  }

  /** Stops accepting and cuts all connections. */
  async close(): Promise<void> {
    this.#timeoutCheckTask.close();
    const closed = this.#stopListening();
    for (const connection of this.#connections) connection.abort();
    await closed;
  }

  /** Resolves when the last connection is closed. */
  #stopListening(): Promise<unknown> {
    this.#closed ??= Promise.all(this.#listeners.map((server) => new Promise((resolve) => server.close(resolve))));
    return this.#closed;
  }

  /** Serves a client on a stream, which may come from another listener or from this process. */
  accept(socket: Duplex, isUnixSocket = false): void {
    const connection = new Connection(this.newConnectionId(), this.#host);
    const transport = new Transport(socket, connection, isUnixSocket);
    this.#acceptedConnectionCount++;
    if (this.#closed !== undefined) {
      socket.destroy();
      return;
    }
    if (this.#isFull) {
      this.#host.sessions.counters?.add('Connection_errors_max_connections');
      connection.refuse(transport, sqlErrors.conCountError());
      return;
    }
    this.#connections.add(connection);
    connection.start(transport);
  }

  /** Serves a TCP client whose socket has not been read yet. */
  acceptPaused(socket: Socket): void {
    this.accept(socket);
    socket.resume();
  }

  /** Allocates a unique connection id for a client of any protocol. */
  newConnectionId(): number {
    const unique = this.#host.sessions.newConnectionId;
    if (unique !== undefined) return unique();
    const id = this.#nextConnectionId;
    this.#nextConnectionId = id >= MAX_CONNECTION_ID ? 1 : id + 1;
    return id;
  }

  #checkTimeouts(): void {
    const nowMs = this.#host.env.clock.monotonicMs();
    for (const connection of this.#connections) connection.checkTimeouts(nowMs);
  }

  #statistics(): string {
    const uptime = Math.max(1, Math.floor((this.#host.env.clock.monotonicMs() - this.#startedMs) / 1000));
    const { counters } = this.#host.sessions;
    const [questions, slowQueries] = [counters?.get('Questions') ?? 0, counters?.get('Slow_queries') ?? 0];
    return `Uptime: ${uptime}  Threads: ${this.#connections.size}  Questions: ${questions}  Slow queries: ${slowQueries}  Opens: 0  Flush tables: 1  Open tables: 0  Queries per second avg: ${(questions / uptime).toFixed(3)}`;
  }
}

/** Keeps one context for each list of protocol versions, until the credentials change. */
function secureContextOf(
  tls: NonNullable<MySqlServerOptions['tls']>,
): (versions: readonly TlsVersion[]) => ValueOrPromise<TlsContext> {
  const contexts = new Map<string, TlsContext>();
  let latest: TlsCredentials | undefined;
  const make = (credentials: TlsCredentials, versions: readonly TlsVersion[]): TlsContext => {
    if (credentials !== latest) contexts.clear();
    latest = credentials;
    const context = contexts.get(versions.join()) ?? makeSecureContext(credentials, versions);
    contexts.set(versions.join(), context);
    return context;
  };
  // Credentials that are given directly are validated now.
  if (typeof tls !== 'function') make(tls, TLS_VERSIONS);
  return (versions) => chain(typeof tls === 'function' ? tls() : tls, (credentials) => make(credentials, versions));
}

function makeSecureContext(
  { key, certificate, authority, revocationLists }: TlsCredentials,
  versions: readonly TlsVersion[],
): TlsContext {
  const options = {
    key,
    cert: certificate,
    minVersion: versions[0],
    maxVersion: versions.at(-1),
    // Without a session id context, OpenSSL refuses to resume a session in which a client certificate was requested.
    ...(authority === undefined ? {} : { ca: authority, sessionIdContext: 'shoal' }),
    ...(revocationLists === undefined ? {} : { crl: [...revocationLists] }),
  };
  return { secureContext: createSecureContext(options), options, requestCert: authority !== undefined };
}
