/**
 * The client side of a gRPC connection, with mutual TLS or without it. Each connection uses the current certificates,
 * and a failed one keeps its cause, which grpc-js would report only as an unreachable server.
 */

import { X509Certificate } from 'node:crypto';
import { isIP, type Socket } from 'node:net';
import tls from 'node:tls';
import { CallCredentials, ChannelCredentials } from '@grpc/grpc-js';
import { validityProblem } from '../codec/certificates.ts';
import type { Clock } from '../env/env.ts';
import { RpcError, rpcErrorOf } from './rpc-error.ts';
import { type RpcCertificates, type RpcSecurity, verificationProblem } from './security.ts';

type Connector = ReturnType<ChannelCredentials['_createSecureConnector']>;

/** An HTTP/2 server that accepts a connection sends at least one frame header. */
const FRAME_HEADER_BYTES = 9;
const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;
const TLS_EXPECTED_MESSAGE =
  'the server closed the connection without a response; if it uses TLS, this process needs a certificate: give shoal ctl the --data-dir of a member, and a server a join token, or give --ca, --cert and --key';

const contexts = new WeakMap<RpcCertificates, tls.SecureContext>();

export function contextOf(certificates: RpcCertificates): tls.SecureContext {
  const { ca, cert, key } = certificates;
  const context =
    contexts.get(certificates) ??
    tls.createSecureContext({ ca: Buffer.from(ca), cert: Buffer.from(cert), key: Buffer.from(key) });
  contexts.set(certificates, context);
  return context;
}

/** Returns undefined if the handshake failed because of the network. */
function handshakeProblem({ code = '', message }: NodeJS.ErrnoException): string | undefined {
  const problem = verificationProblem(code);
  if (problem !== undefined) return `the server's certificate ${problem}`;
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID') return `the server's certificate is for another host (${message})`;
  if (/WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG/.test(code)) return 'the server does not use TLS';
  return /^E[A-Z]+$/.test(code) ? undefined : message;
}

/** A server does not tell why it refuses a certificate, so the cause is derived from the certificate itself. */
function certificateRejectionReason({ ca, cert }: RpcCertificates, isMember: boolean, nowMs: number): string {
  const chain = (pem: Uint8Array): X509Certificate[] =>
    (Buffer.from(pem).toString().match(CERTIFICATE) ?? []).map((text) => new X509Certificate(text));
  const authorities = chain(ca);
  const isSigned = chain(cert).some((link) => authorities.some(({ publicKey }) => link.verify(publicKey)));
  const own = `the certificate of this process (${new X509Certificate(cert).subject?.replaceAll('\n', ', ')})`;
  const problem = validityProblem(cert, nowMs) ?? (isSigned ? undefined : 'is not signed by the trusted CA');
  if (problem !== undefined) return `${own} ${problem}`;
  if (isMember) return `the server closed the connection after the handshake; it is stopping, or has revoked ${own}`;
  return `the server closed the connection after the handshake; check that its CA and security.cert-allowed-cn accept ${own}`;
}

export class ClientSecurity extends ChannelCredentials {
  readonly #security: RpcSecurity | undefined;
  readonly #address: string;
  readonly #clock: Clock;
  /** Returns why the latest connection failed, if TLS may be the cause. */
  #failure: () => string | undefined = () => undefined;

  constructor(security: RpcSecurity | undefined, address: string, clock: Clock) {
    super();
    this.#security = security?.outgoing;
    this.#address = address;
    this.#clock = clock;
  }

  /** Converts the error of a call, and names the cause if the call found no connection because of TLS. */
  toRpcError(error: unknown): RpcError {
    const converted = rpcErrorOf(error);
    const { code, message } = converted;
    // A failed TCP connection never reaches the connector, whose last failure is then out of date.
    if (code !== 'unavailable' || !message.startsWith('No connection') || /connect E[A-Z]+/.test(message))
      return converted;
    const cause = this.#failure();
    if (cause === undefined) return converted;
    const kind = this.#security === undefined ? 'no connection to' : 'TLS failure with';
    return new RpcError('unavailable', `${kind} ${this.#address}: ${cause}`);
  }

  /** Returns the socket to use on a new connection: a TLS socket, or the connection itself. */
  async secureSocket(plain: Socket): Promise<Socket> {
    return this.#security === undefined ? plain : await this.#handshake(plain, this.#security);
  }

  _isSecure(): boolean {
    return this.#security !== undefined;
  }

  _equals(other: ChannelCredentials): boolean {
    return other === this;
  }

  _createSecureConnector(): Connector {
    const security = this.#security;
    const callCredentials = CallCredentials.createEmpty();
    return {
      connect: async (socket) => {
        if (security !== undefined) return { socket: await this.#handshake(socket, security), secure: true };
        this.#failure = () => (socket.bytesRead < FRAME_HEADER_BYTES ? TLS_EXPECTED_MESSAGE : undefined);
        return { socket, secure: false };
      },
      waitForReady: () => Promise.resolve(),
      getCallCredentials: () => callCredentials,
      destroy: () => undefined,
    };
  }

  #handshake(plain: Socket, security: RpcSecurity): Promise<Socket> {
    const { certificates } = security;
    const host = this.#address.replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1');
    // grpc-js may start the next attempt before it fails the waiting calls, so a cause stays until the next outcome.
    const conclude = (cause: string | undefined): void => {
      this.#failure = () => cause;
      if (cause !== undefined) security.reportTlsFailure({ direction: 'outgoing', peer: this.#address, cause });
    };
    return new Promise((resolve, reject) => {
      const socket = tls.connect({
        socket: plain,
        host,
        // RFC 6066 forbids an IP address as server name, and Node 26 refuses it. The certificate is checked against `host`.
        ...(isIP(host) === 0 && { servername: host }),
        secureContext: contextOf(certificates),
        rejectUnauthorized: security.membership === undefined,
        ...(security.membership && { checkServerIdentity: () => undefined }),
        ALPNProtocols: ['h2'],
      });
      const fail = (error: Error): void => {
        conclude(handshakeProblem(error));
        reject(error);
      };
      socket.once('error', fail).on('error', () => undefined);
      socket.once('close', () => reject(new Error('the connection closed during the TLS handshake')));
      socket.once('secureConnect', () => {
        if (!socket.authorized || !security.admitMember(socket)) {
          const code = socket.authorized ? '' : String(socket.authorizationError);
          const error = Object.assign(new Error('the server is not a member of the cluster'), { code });
          // The handshake is completed, so that a node that has lost its directory sees who expects it.
          return void socket.end(() => socket.destroy(error));
        }
        // In TLS 1.3 the server checks the client's certificate only after the client has finished its handshake.
        const ended = (): void =>
          conclude(
            socket.bytesRead === 0
              ? certificateRejectionReason(certificates, security.membership !== undefined, this.#clock.nowMs())
              : undefined,
          );
        socket.off('error', fail).once('end', ended).once('error', ended);
        resolve(socket);
      });
    });
  }
}
