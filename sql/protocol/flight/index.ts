/**
 * The Arrow Flight SQL endpoint. It is separate from `sql/index.ts`, so that gRPC and Arrow are loaded only when it is
 * enabled.
 */

import { type Address, type Env, PeriodicTask, type ResourceStack } from '../../../base/index.ts';
import { flight, GrpcServer, type RpcCertificate } from '../../../base/rpc/index.ts';
import type { TransferMemory } from '../../statement/transfer-memory.ts';
import type { HttpProxies } from '../mysql/client-origin.ts';
import type { SessionFactory } from '../mysql/session-port.ts';
import { ClientSockets } from './client-sockets.ts';
import { FlightService } from './flight-service.ts';
import { IDLE_CHECK_MS, maxMessageBytesOf } from './limits.ts';
import { Logins } from './logins.ts';

export interface FlightOptions {
  readonly address: Address;
  readonly sessions: SessionFactory;
  readonly transfers?: TransferMemory | undefined;
  newConnectionId(): number;
  /** If absent, connections are not encrypted. */
  readonly certificate?: RpcCertificate | undefined;
  /** Only these and local clients may log in without TLS. */
  readonly proxies: HttpProxies;
  /** Registers a listener for a renewed certificate. */
  readonly onRenewal?: (listener: (certificate: RpcCertificate) => void) => void;
  /** The server version reported to clients. */
  version(): string;
}

/** Starts the server and returns its address, with the actual port. The caller closes `opened`. */
export async function openFlightServer(env: Env, options: FlightOptions, opened: ResourceStack): Promise<Address> {
  const { address, sessions, certificate, proxies, version, newConnectionId, transfers } = options;
  const arrow = await import('apache-arrow');
  const isMemoryShort = (): boolean => (transfers?.results.waitingCount ?? 0) > 0;
  const context = { clock: env.clock, random: env.random, sessions, newConnectionId, isMemoryShort };
  const sockets = new ClientSockets();
  const logins = opened.add(new Logins(context, { isEncrypted: certificate !== undefined, proxies, sockets }));
  opened
    .add(new PeriodicTask({ timers: env.timers, intervalMs: IDLE_CHECK_MS, round: () => logins.closeIdle() }))
    .start();
  const maxMessageBytes = transfers && maxMessageBytesOf(transfers.limitBytes);
  const server = opened.add(new GrpcServer({ security: certificate, maxMessageBytes }));
  server.onConnection((socket) => sockets.add(socket));
  server.add(flight.FlightServiceDefinition, new FlightService({ arrow, logins, version, transfers }).handlers);
  options.onRenewal?.((renewed) => server.replaceCertificate(renewed));
  return server.listen(address);
}
