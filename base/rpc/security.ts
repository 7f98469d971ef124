/** Transport security between the nodes of a cluster: mutual TLS, or none. */

import { isIP } from 'node:net';
import { checkServerIdentity } from 'node:tls';
import { ChannelCredentials, type ChannelOptions, ServerCredentials } from '@grpc/grpc-js';

/** PEM data. Both sides present a certificate signed by `ca`. */
export interface RpcSecurity {
  readonly ca: Uint8Array;
  readonly cert: Uint8Array;
  readonly key: Uint8Array;
}

/** The certificate of a server whose clients authenticate with a password instead of a certificate. */
export type RpcCertificate = Omit<RpcSecurity, 'ca'>;

export function serverCredentials(security: RpcSecurity | RpcCertificate | undefined): ServerCredentials {
  if (security === undefined) return ServerCredentials.createInsecure();
  const pair = { cert_chain: Buffer.from(security.cert), private_key: Buffer.from(security.key) };
  return 'ca' in security
    ? ServerCredentials.createSsl(Buffer.from(security.ca), [pair], true)
    : ServerCredentials.createSsl(null, [pair]);
}

export interface ClientSecurity {
  readonly credentials: ChannelCredentials;
  readonly options: ChannelOptions;
}

/** The top-level domain `invalid` is reserved, so this never selects a real virtual host. */
const NO_SERVER_NAME = 'ip-address.invalid';

/**
 * grpc-js always sends the host as TLS server name (SNI). RFC 6066 forbids IP addresses there, and Node 26 refuses them. For an IP address
 * a placeholder is sent instead, and the certificate is still checked against the address.
 */
export function clientSecurity(security: RpcSecurity | undefined, address: string): ClientSecurity {
  if (security === undefined) return { credentials: ChannelCredentials.createInsecure(), options: {} };
  const pems = [Buffer.from(security.ca), Buffer.from(security.key), Buffer.from(security.cert)] as const;
  const host = address.replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1');
  if (isIP(host) === 0) return { credentials: ChannelCredentials.createSsl(...pems), options: {} };
  return {
    credentials: ChannelCredentials.createSsl(...pems, {
      checkServerIdentity: (_name, certificate) => checkServerIdentity(host, certificate),
    }),
    options: { 'grpc.ssl_target_name_override': NO_SERVER_NAME },
  };
}
