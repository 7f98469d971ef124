/**
 * Passes an HTTP request to the gateway that has its session, and relays the response.
 *
 * Gateways learn each other's HTTP address, certificate and secret once, through the store. The other gateway checks the
 * client's password again, and the secret makes it believe what this one knows about the client. A request is
 * forwarded over TLS, unless it arrived without TLS and the other gateway has a loopback address.
 */

import { timingSafeEqual, X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { Agent, type IncomingMessage, request as sendRequest } from 'node:http';
import { connect, type Socket } from 'node:net';
import { connect as connectTls, TLSSocket } from 'node:tls';
import { type Address, type Logger, LruCache, type Random, reportIfBug } from '../../base/index.ts';
import {
  type HttpForwarder,
  type HttpHeaders,
  type HttpPeer,
  type HttpPeers,
  IDEMPOTENCY_HEADER,
  isLoopbackAddress,
  RequestError,
  type StatementRequest,
  type VerifiedCredentials,
} from '../../sql/index.ts';
import type { ServerCertificate } from '../certificates/server-certificate.ts';
import { addressText } from '../cluster-options.ts';
import type { RequestSender, SocketExchange } from './socket-exchange.ts';

/** Its value is the receiving gateway's secret, the client's address, and any of the following words, with spaces between them. */
export const FORWARDED_HEADER = 'shoal-forwarded';
/** The client did not use TLS, whatever the gateways use between them. */
const PLAIN = 'plain';
/** The client has shown that it is the operating system user who runs the first gateway. */
const OWNER = 'owner';
const SECRET_BYTES = 32;
const MAX_PEERS = 256;
const MAX_IDLE_SOCKETS = 16;
const CONNECT_TIMEOUT_MS = 5000;
/** Well below the server's keep-alive timeout, so that no request is sent on a socket that the server is closing. */
const IDLE_SOCKET_MS = 30_000;

export interface ForwarderOptions {
  readonly gateways: HttpPeers;
  readonly certificate: ServerCertificate;
  readonly random: Random;
  readonly log: Logger;
}

/** Another gateway does not know the generated password of this one, and does not need it from the owner. */
function withoutPassword(authorization = ''): string {
  const credentials = Buffer.from(authorization.replace(/^\S+ /, ''), 'base64').toString('latin1');
  return `Basic ${Buffer.from(credentials.replace(/:.*/s, ':'), 'latin1').toString('base64')}`;
}

/** The connections to one gateway. */
class PeerAgent extends Agent {
  peer: HttpPeer;
  readonly #tls: boolean;
  readonly #askAgain: () => Promise<HttpPeer | undefined>;

  constructor(peer: HttpPeer, tls: boolean, askAgain: () => Promise<HttpPeer | undefined>) {
    super({ keepAlive: true, maxFreeSockets: MAX_IDLE_SOCKETS, timeout: IDLE_SOCKET_MS });
    this.peer = peer;
    this.#tls = tls;
    this.#askAgain = askAgain;
  }

  /** Node calls this for each new connection, and sends nothing before `done`. */
  override createConnection(_options: unknown, done?: (error: Error | null, socket: Socket) => void): undefined {
    this.#connect().then((socket) => done?.(null, socket), done as (error: Error) => void);
  }

  async #connect(): Promise<Socket> {
    const { address } = this.peer;
    // The fingerprint identifies the gateway, whose certificate is often self-signed.
    const socket = this.#tls ? connectTls({ ...address, rejectUnauthorized: false }) : connect(address);
    const timedOut = (): void => void socket.destroy(new Error('the connection timed out'));
    socket.on('error', () => undefined).setNoDelay(true);
    try {
      await once(socket.setTimeout(CONNECT_TIMEOUT_MS, timedOut), this.#tls ? 'secureConnect' : 'connect');
      socket.setTimeout(0, timedOut);
      if (socket instanceof TLSSocket) await this.#checkFingerprint(socket.getPeerCertificate().fingerprint256);
      return socket;
    } catch (error) {
      socket.destroy();
      throw error;
    }
  }

  async #checkFingerprint(shown: string): Promise<void> {
    // The gateway may have renewed its certificate.
    if (shown !== this.peer.fingerprint) this.peer = (await this.#askAgain()) ?? this.peer;
    if (shown !== this.peer.fingerprint) throw new Error('the certificate is not that of the gateway');
  }
}

export class GatewayForwarder implements HttpForwarder {
  readonly #options: ForwarderOptions;
  readonly #secret: string;
  readonly #agents = new LruCache<string, PeerAgent>(MAX_PEERS, { onEvict: (agent) => agent.destroy() });

  constructor(options: ForwarderOptions) {
    this.#options = options;
    this.#secret = Buffer.from(options.random.bytes(SECRET_BYTES)).toString('hex');
  }

  get gatewayId(): string {
    return this.#options.gateways.gatewayId;
  }

  /** Tells the gateways that ask how to reach this one. */
  advertise(address: Address): void {
    const { gateways, certificate } = this.#options;
    gateways.ownHttpPeer = async () => {
      const { fingerprint256: fingerprint } = new X509Certificate((await certificate.current()).certificate);
      return { address, fingerprint, secret: this.#secret };
    };
  }

  /** Returns undefined unless the request was forwarded, with the right secret. */
  senderOf({ headers, socket }: IncomingMessage): RequestSender | undefined {
    const header = headers[FORWARDED_HEADER];
    if (header === undefined) return undefined;
    const [secret = '', host = '', ...words] = String(header).split(' ');
    const [given, wanted] = [Buffer.from(secret), Buffer.from(this.#secret)];
    if (given.length !== wanted.length || !timingSafeEqual(given, wanted)) return undefined;
    const tls = socket instanceof TLSSocket && !words.includes(PLAIN);
    return { host, tls, isReadableOnNetwork: false, isOwner: () => words.includes(OWNER) };
  }

  async forward(
    gatewayId: string,
    request: StatementRequest & { readonly exchange: SocketExchange },
    { account }: VerifiedCredentials,
  ): Promise<boolean> {
    const { exchange, body, headers } = request;
    // A request is forwarded only once.
    if (exchange.header(FORWARDED_HEADER) !== undefined) return false;
    const agent = await this.#agentOf(gatewayId, exchange.client.tls);
    if (agent === undefined) return false;
    const response = await this.#send(agent, exchange, body, { isOwner: account.isReservedForOwner === true }).catch(
      async (error: Error) => {
        const gateway = addressText(agent.peer.address);
        if (!exchange.isAborted)
          this.#options.log.warn(
            { gateway, err: error },
            'failed to forward an HTTP request; the client gets an error',
          );
        const effect = 'A COMMIT may or may not have taken effect, and an open transaction will be rolled back';
        throw new RequestError(
          502,
          'UNAVAILABLE',
          `The session's gateway did not respond (${error.message}). ${effect}`,
        );
      },
    );
    await this.#relay(response, exchange, headers);
    return true;
  }

  async #relay(response: IncomingMessage, exchange: SocketExchange, headers: HttpHeaders): Promise<void> {
    try {
      // Only a long result has no length.
      if (response.headers['content-length'] !== undefined)
        return exchange.end(response.statusCode ?? 0, headers, Buffer.concat(await response.toArray()));
      for await (const part of response) await exchange.write(headers, part);
      exchange.end(200, headers, '');
    } catch (error) {
      reportIfBug(error);
      exchange.destroy();
    }
  }

  async #agentOf(gatewayId: string, hasClientTls: boolean): Promise<PeerAgent | undefined> {
    const key = `${hasClientTls} ${gatewayId}`;
    const ask = (): Promise<HttpPeer | undefined> => this.#options.gateways.httpPeerOf(gatewayId);
    const notFound = (error: Error): never => {
      reportIfBug(error);
      const effect = 'The statement did not run';
      throw new RequestError(503, 'UNAVAILABLE', `Cannot find the session's gateway (${error.message}). ${effect}`);
    };
    const peer = this.#agents.get(key)?.peer ?? (await ask().catch(notFound));
    if (peer === undefined) return undefined;
    const tls = hasClientTls || !isLoopbackAddress(peer.address.host);
    const agent = this.#agents.get(key) ?? new PeerAgent(peer, tls, ask);
    if (this.#agents.get(key) === undefined) this.#agents.set(key, agent);
    return agent;
  }

  #send(
    agent: PeerAgent,
    exchange: SocketExchange,
    body: Uint8Array,
    { isOwner }: { readonly isOwner: boolean },
  ): Promise<IncomingMessage> {
    const { address, secret } = agent.peer;
    const key = exchange.header(IDEMPOTENCY_HEADER);
    const authorization = exchange.header('authorization');
    const words = [...(exchange.client.tls ? [] : [PLAIN]), ...(isOwner ? [OWNER] : [])];
    const headers = {
      authorization: isOwner ? withoutPassword(authorization) : authorization,
      ...(key !== undefined && { [IDEMPOTENCY_HEADER]: key }),
      [FORWARDED_HEADER]: [secret, exchange.client.host, ...words].join(' '),
    };
    return new Promise((resolve, reject) => {
      const request = sendRequest({ ...address, agent, method: 'POST', path: exchange.path, headers }, resolve);
      exchange.onAbort = () => request.destroy();
      request.on('error', reject).end(body);
    });
  }

  close(): void {
    for (const agent of this.#agents.entries.values()) agent.destroy();
  }
}
