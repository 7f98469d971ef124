/**
 * Determines where a client connects from, which selects its account and appears in the process list and the logs. That
 * is the peer of the socket, or the client that a trusted proxy names in a PROXY protocol header.
 *
 * As in MariaDB, the server sends its greeting without waiting for the header, and looks for one in the first bytes that
 * it receives. As in TiDB, a trusted network must send a header unless `isHeaderOptional` is set.
 */

import { sqlErrors } from '../../../engine/index.ts';
import { networkMatcher, parseAddress } from './ip-address.ts';
import type { ProxyProtocolOptions } from './server-options.ts';
import { parseProxyHeader } from './wire/proxy-header.ts';

/**
 * A loopback address behind a proxy belongs to the proxy's machine. These equivalent spellings match neither the accounts
 * of `localhost`, `127.0.0.1` and `::1`, nor the rule that lets local clients log in without a password.
 */
const PROXIED_LOOPBACK_ALIASES: ReadonlyMap<string, string> = new Map([
  ['127.0.0.1', '::ffff:127.0.0.1'],
  ['::1', '0:0:0:0:0:0:0:1'],
]);

/** Returns the host, as accounts name it, of a client that is connected from this address. */
export function directClientHost(address: string): string {
  return PROXIED_LOOPBACK_ALIASES.has(address) ? 'localhost' : address;
}

/** Returns the host of a client that a proxy has reported with this address. */
export function proxiedClientHost(address: string): string {
  return PROXIED_LOOPBACK_ALIASES.get(address) ?? address;
}

const NO_BYTES: Buffer = Buffer.alloc(0);

/** The networks whose reports of a client's address are believed. */
export class TrustedProxies<Options extends Pick<ProxyProtocolOptions, 'networks'> = ProxyProtocolOptions> {
  readonly options: Options;
  readonly #networks: readonly ((address: bigint) => boolean)[];

  constructor(options: Options) {
    this.options = options;
    this.#networks = options.networks.map(networkMatcher);
  }

  includes(peer: string): boolean {
    // A link-local address ends with the name of its interface.
    const address = parseAddress(peer.replace(/%.*/, ''));
    return address !== undefined && this.#networks.some((contains) => contains(address));
  }
}

/** The proxies of `http.trusted-proxies`. */
export type HttpProxies = Pick<TrustedProxies, 'includes'>;

export class ClientOrigin {
  readonly #peerAddress: string;
  /** Undefined unless the peer is a trusted proxy. */
  readonly #proxy: ProxyProtocolOptions | undefined;
  readonly #acceptedAtMs: number;
  /** The bytes of an incomplete header. Undefined once the origin is known. */
  #proxyHeaderBytes: Buffer | undefined;
  #host: string;

  /** `address` is the peer of a TCP socket. It is undefined for a Unix socket and an in-process stream. */
  constructor(address: string | undefined, proxies: TrustedProxies | undefined, acceptedMs: number) {
    this.#peerAddress = address?.replace(/^::ffff:(?=\d+\.)/, '') ?? '';
    this.#proxy = proxies?.includes(this.#peerAddress) === true ? proxies.options : undefined;
    this.#acceptedAtMs = acceptedMs;
    this.#proxyHeaderBytes = address === undefined ? undefined : NO_BYTES;
    this.#host = address === undefined ? 'localhost' : directClientHost(this.#peerAddress);
  }

  /** The client's address, or 'localhost' for a direct local client. It is final once `take` has returned any bytes. */
  get host(): string {
    return this.#host;
  }

  /** Consumes the header, and returns the part of `chunk` that belongs to the MySQL protocol. Throws SqlError 1130. */
  take(chunk: Buffer): Buffer {
    if (this.#proxyHeaderBytes === undefined) return chunk;
    const bytes = this.#proxyHeaderBytes.length === 0 ? chunk : Buffer.concat([this.#proxyHeaderBytes, chunk]);
    const header = parseProxyHeader(bytes);
    if (header.kind === 'incomplete') {
      this.#proxyHeaderBytes = bytes;
      return NO_BYTES;
    }
    if (header.kind === 'absent') {
      if (this.#proxy?.isHeaderOptional === false) throw sqlErrors.proxyHeaderRequired(this.#peerAddress);
      this.#proxyHeaderBytes = undefined;
      return bytes;
    }
    if (this.#proxy === undefined) throw sqlErrors.proxyHeaderNotAccepted(this.#peerAddress);
    if (header.kind === 'invalid') throw sqlErrors.proxyHeaderInvalid(this.#peerAddress, header.reason);
    this.#host = proxiedClientHost(header.source ?? this.#peerAddress);
    this.#proxyHeaderBytes = undefined;
    return bytes.subarray(header.length);
  }

  /** Returns whether a proxy has taken too long to send its header. Sending it byte by byte gains no time. */
  hasProxyHeaderTimedOut(nowMs: number): boolean {
    if (this.#proxy === undefined || this.#proxyHeaderBytes === undefined) return false;
    if (this.#proxy.isHeaderOptional && this.#proxyHeaderBytes.length === 0) return false;
    return nowMs - this.#acceptedAtMs > this.#proxy.headerTimeoutMs;
  }
}
