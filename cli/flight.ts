/** Opens the Arrow Flight SQL endpoint according to the configuration. */

import type { Address, Env, Opened } from '../base/index.ts';
import type { SessionFactory, TlsCredentials } from '../sql/index.ts';
import { isLoopback } from './certificates/exposure.ts';
import type { Config } from './config.ts';

export interface FlightFrontEnd {
  readonly sessions: SessionFactory;
  readonly version: string;
  newConnectionId(): number;
  certificate(): Promise<TlsCredentials>;
}

/** Returns the address of the endpoint, or undefined if it is disabled. */
export async function openFlight(
  env: Env,
  { flight }: Config,
  opened: Opened,
  { certificate, ...frontEnd }: FlightFrontEnd,
): Promise<Address | undefined> {
  if (flight.mode === 'off') return undefined;
  const { host, port, tls } = flight;
  const isEncrypted = tls === 'on' || (tls === 'auto' && !isLoopback(host));
  const pair = isEncrypted ? await certificate() : undefined;
  const { openFlightServer } = await import('../sql/protocol/flight/index.ts');
  return openFlightServer(
    env,
    {
      ...frontEnd,
      address: { host, port },
      certificate: pair && { cert: Buffer.from(pair.certificate), key: Buffer.from(pair.key) },
    },
    opened,
  );
}
