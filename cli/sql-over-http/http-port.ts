/** Opens the port for SQL over HTTP. It accepts HTTP and HTTPS, with the certificate of the MySQL port. */

import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import { type AddressInfo, isIP } from 'node:net';
import { TLSSocket } from 'node:tls';
import { type Address, ConfigError, type Logger, type ResourceStack, SECOND_MS } from '../../base/index.ts';
import {
  directClientHost,
  HttpEndpoint,
  type HttpProxies,
  httpTimeZoneOf,
  isFromOwner,
  isProxied,
  isReadableOnNetwork,
  type MySqlServer,
  peerAddressOf,
  proxiedClientHost,
  type SqlLayer,
} from '../../sql/index.ts';
import { acceptHttps } from '../accept-https.ts';
import type { ProcessContext } from '../assembly/process.ts';
import type { ServerCertificate } from '../certificates/server-certificate.ts';
import { isWildcard } from '../node/settings.ts';
import { FORWARDED_HEADER, GatewayForwarder } from './gateway-forwarder.ts';
import { type NetworkTimeout, type RequestSender, SocketExchange } from './socket-exchange.ts';

/** Longer than the idle timeout of common load balancers, so that they close a connection first. */
const KEEP_ALIVE_MS = 75_000;
const MAX_LOGGED_ORIGINS = 32;

export interface HttpPortOptions {
  readonly sql: SqlLayer;
  readonly server: MySqlServer;
  readonly certificate: ServerCertificate;
  /** The host under which other gateways reach this one. */
  readonly advertisedHost: string | undefined;
  readonly maxSockets: number;
  readonly proxies: HttpProxies;
}

export interface HttpPort {
  readonly address: Address;
  drain(limitMs: number): Promise<void>;
}

/** A client behind a proxy never counts as local, because local clients may log in without a password. */
function clientHostOf(request: IncomingMessage, proxies: HttpProxies): string {
  const { headers } = request;
  const peer = peerAddressOf(request);
  if (!isProxied(request) && headers[FORWARDED_HEADER] === undefined) return directClientHost(peer);
  // Each proxy appends the address of its own client. Those before the first untrusted one may be forged.
  const chain = [...String(headers['x-forwarded-for'] ?? '').split(','), peer].map((address) => address.trim());
  let at = chain.length - 1;
  while (isIP(chain[at - 1] ?? '') !== 0 && proxies.includes(chain[at] as string)) at--;
  return proxiedClientHost(chain[at] as string);
}

function senderOf(request: IncomingMessage, proxies: HttpProxies): RequestSender {
  return {
    host: clientHostOf(request, proxies),
    tls: request.socket instanceof TLSSocket,
    isReadableOnNetwork: isReadableOnNetwork(request, proxies),
    isOwner: () => isFromOwner(request),
  };
}

/** Returns a function that logs each of the first few refused origins once. */
function originLogger(log: Logger): (origin: string) => void {
  const logged = new Set<string>();
  return (origin) => {
    if (logged.size === MAX_LOGGED_ORIGINS || logged.has(origin)) return;
    logged.add(origin);
    log.warn(
      { origin },
      'refused an HTTP request from a web page; list its origin in --http-allowed-origins to allow it',
    );
  };
}

/** Returns undefined if the port is switched off. The caller closes `opened`. */
export async function openHttpPort(
  { env, config, log }: ProcessContext,
  { sql, server, certificate, advertisedHost, maxSockets, proxies }: HttpPortOptions,
  opened: ResourceStack,
): Promise<HttpPort | undefined> {
  const { http: settings } = config;
  if (settings.mode === 'off') return undefined;
  const timeZone = httpTimeZoneOf(settings['time-zone']);
  if (timeZone === undefined)
    throw new ConfigError(`http.time-zone must be a time zone or "global", not "${settings['time-zone']}"`);
  const { globals } = sql.context;
  const gateways = sql.context.gateways.httpPeers;
  const forwarder = gateways && opened.add(new GatewayForwarder({ gateways, certificate, random: env.random, log }));
  const endpoint = opened.add(
    new HttpEndpoint({
      env,
      sessions: sql.sessions,
      newConnectionId: () => server.newConnectionId(),
      sessionTimeoutMs: settings['session-timeout-s'] * SECOND_MS,
      timeZone,
      database: settings.database || undefined,
      allowedOrigins: settings['allowed-origins'],
      onOriginRefused: originLogger(log),
      globalVariable: (name) => globals.number(name),
      figures: server.figures,
      transfers: sql.context.transfers,
      forwarder,
      onInternalError: (err) => log.error({ err }, 'an HTTP request failed unexpectedly; the client gets error 1105'),
    }),
  );
  const timeoutMs = (name: NetworkTimeout): number => globals.number(name) * SECOND_MS;
  const listener = createServer({ keepAliveTimeout: KEEP_ALIVE_MS }, (request, response) => {
    const sender = forwarder?.senderOf(request) ?? senderOf(request, proxies);
    void endpoint.handle(new SocketExchange(request, response, sender, timeoutMs));
  });
  listener.maxConnections = maxSockets;
  const close = acceptHttps(listener, () => server.secureContext());
  const { host } = config.server;
  await once(listener.listen({ host, port: settings.port }), 'listening');
  opened.add({ close });
  const { port } = listener.address() as AddressInfo;
  forwarder?.advertise({ host: isWildcard(host) ? (advertisedHost ?? host) : host, port });
  return { address: { host, port }, drain: (limitMs) => endpoint.drain(limitMs) };
}
