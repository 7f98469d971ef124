/** Opens the Arrow Flight SQL endpoint according to the configuration. */

import type { Address, ResourceStack } from '../base/index.ts';
import type { RpcCertificate } from '../base/rpc/index.ts';
import type { HttpProxies, MySqlServer, SqlLayer, TlsCredentials } from '../sql/index.ts';
import type { ProcessContext } from './assembly/process.ts';
import { isLoopback } from './certificates/exposure.ts';
import type { ServerCertificate } from './certificates/server-certificate.ts';

export interface FlightFrontEnd {
  readonly sql: SqlLayer;
  readonly server: MySqlServer;
  readonly certificate: ServerCertificate;
  readonly proxies: HttpProxies;
}

function toRpcCertificate({ certificate, key }: TlsCredentials): RpcCertificate {
  return { cert: Buffer.from(certificate), key: Buffer.from(key) };
}

/** Returns the address of the endpoint, or undefined if it is disabled. */
export async function openFlight(
  { env, config: { flight } }: ProcessContext,
  { sql, server, certificate, proxies }: FlightFrontEnd,
  opened: ResourceStack,
): Promise<Address | undefined> {
  if (flight.mode === 'off') return undefined;
  const { host, port, tls } = flight;
  const isEncrypted = tls === 'on' || (tls === 'auto' && !isLoopback(host));
  const { openFlightServer } = await import('../sql/protocol/flight/index.ts');
  const options = {
    sessions: sql.sessions,
    transfers: sql.context.transfers,
    version: () => sql.context.version,
    newConnectionId: () => server.newConnectionId(),
    address: { host, port },
    proxies,
    certificate: isEncrypted ? toRpcCertificate(await certificate.current()) : undefined,
    onRenewal: (listener: (renewed: RpcCertificate) => void) =>
      certificate.onChange((next) => listener(toRpcCertificate(next))),
  };
  return openFlightServer(env, options, opened);
}
