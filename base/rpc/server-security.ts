/** The server side of TLS for gRPC: admits clients by their certificates, and reports why it refuses one. */

import type { Http2SecureServer } from 'node:http2';
import type { TLSSocket } from 'node:tls';
import { ServerCredentials } from '@grpc/grpc-js';
import { detectTls, takeListeners } from '../env/real/tls-detection.ts';
import { MEMBERSHIP_SERVER_NAME, serveMembershipCall } from './membership-call.ts';
import { type RpcCertificate, RpcSecurity, verificationProblem } from './security.ts';

/** With mutual TLS, the HTTP/2 server must also be passed to `admitClients`. */
export function serverCredentials(security: RpcSecurity | RpcCertificate | undefined): ServerCredentials {
  if (security === undefined) return ServerCredentials.createInsecure();
  const { cert, key } = security instanceof RpcSecurity ? security.certificates : security;
  const pairs = [{ cert_chain: Buffer.from(cert), private_key: Buffer.from(key) }];
  return security instanceof RpcSecurity
    ? ServerCredentials.createSsl(Buffer.from(security.certificates.ca), pairs, true)
    : ServerCredentials.createSsl(null, pairs);
}

function clientRejectionReason(socket: TLSSocket, security: RpcSecurity): string | undefined {
  const { raw, subject } = socket.getPeerCertificate();
  if (raw === undefined) return 'the client sent no certificate';
  const name = String(subject?.CN ?? '');
  const certificate = `the client's certificate (CN=${name})`;
  if (!socket.authorized) {
    const code = String(socket.authorizationError);
    return `${certificate} ${verificationProblem(code) ?? `is invalid: ${code}`}`;
  }
  if (!security.admitMember(socket)) return `${certificate} is not that of a member of the cluster`;
  return security.allowsCommonName(name) ? undefined : `${certificate} is not listed in security.cert-allowed-cn`;
}

/**
 * Lets only clients with an acceptable certificate reach HTTP/2, and keeps the server's certificates up to date. This
 * replaces Node's own check, which closes the socket before the client's address and certificate can be read. Unless TLS is
 * required, plain connections are admitted too. Returns a function that closes those.
 */
export function admitClients(server: Http2SecureServer, security: RpcSecurity): (() => void) | undefined {
  const refuse = (socket: TLSSocket, cause: string, commonName?: string): void =>
    security.reportTlsFailure({ direction: 'incoming', peer: socket.remoteAddress ?? 'unknown', cause, commonName });
  const admit = takeListeners(server, 'secureConnection');
  server.on('secureConnection', (socket: TLSSocket) => {
    const { membership } = security;
    if (membership !== undefined && socket.servername === MEMBERSHIP_SERVER_NAME)
      return void serveMembershipCall(socket, membership);
    const cause = clientRejectionReason(socket, security);
    if (cause === undefined) admit(socket);
    else {
      refuse(socket, cause, socket.getPeerCertificate().subject?.CN?.toString());
      socket.destroy();
    }
  });
  Object.assign(server, { rejectUnauthorized: false });

  // Node's own listener destroys the socket, and its address with it.
  server.prependListener('tlsClientError', ({ code = '' }: NodeJS.ErrnoException, socket: TLSSocket) => {
    if (/WRONG_VERSION_NUMBER|HTTP_REQUEST/.test(code)) refuse(socket, 'the client does not use TLS');
    else if (code.startsWith('ERR_SSL_')) refuse(socket, `the handshake failed: ${code}`);
  });

  const stopWatching = security.onReplace(() => {
    const { ca, cert, key } = security.certificates;
    server.setSecureContext({ ca: Buffer.from(ca), cert: Buffer.from(cert), key: Buffer.from(key) });
  });
  server.once('close', stopWatching);
  return security.isRequired
    ? undefined
    : detectTls(server, { tls: takeListeners(server, 'connection'), plain: admit });
}
