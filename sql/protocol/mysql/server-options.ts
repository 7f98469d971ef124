/** The options of the MySQL protocol server: address, limits, certificates and callbacks. */

import type { Socket } from 'node:net';

export interface TlsCredentials {
  /** PEM. */
  readonly key: string;
  readonly certificate: string;
  /** The PEM of the CA that signs client certificates. If it is set, clients are asked for one. */
  readonly authority?: string | undefined;
  /** One PEM for each list. If there are any, every CA in a client's chain must have one. */
  readonly revocationLists?: readonly string[] | undefined;
}

export interface ProxyProtocolOptions {
  /** The proxies that may name a client's address: IP addresses, CIDR networks, or `*` for all. */
  readonly networks: readonly string[];
  /** Whether a client in these networks may also connect directly, without a header. */
  readonly isHeaderOptional: boolean;
  readonly headerTimeoutMs: number;
}

export interface MySqlServerOptions {
  readonly host: string;
  /** 0 lets the system choose. */
  readonly port: number;
  /** The path of a Unix socket on which the server also listens. As in MySQL, every local user may connect to it. */
  readonly socketPath?: string | undefined;
  /** The version string of the greeting. */
  readonly version: string;
  /** The process's own connection limit. `SessionFactory.maxConnections` may be lower. */
  readonly maxConnections: number;
  /** Is offered each new TCP socket before it is read. Returns true if another thread serves it. */
  readonly handOver?: ((socket: Socket) => boolean) | undefined;
  /** Returns the number of sockets that were handed over and are open. They count against the limits. */
  readonly connectionsElsewhere?: (() => number) | undefined;
  readonly connectTimeoutMs: number;
  /** If absent, every PROXY protocol header is refused. */
  readonly proxyProtocol?: ProxyProtocolOptions | undefined;
  /** If absent, TLS is not offered. A function is called for each client that requests TLS. */
  readonly tls?: TlsCredentials | (() => Promise<TlsCredentials>) | undefined;
  /**
   * Returns the PEM of the RSA key that encrypts passwords without TLS. It is called on first use. The default is the
   * TLS key if that is RSA, and otherwise a new key.
   */
  readonly passwordKey?: (() => Promise<string>) | undefined;
  /**
   * Called when a command throws something other than a SqlError, which indicates a bug. The client gets error 1105.
   */
  readonly onInternalError?: ((error: unknown, connectionId: number) => void) | undefined;
}
