/**
 * An HTTPS request with certificate authorities of its own, or through a proxy's CONNECT tunnel. Node's `fetch` has
 * options for neither. Failures have the form of those of `fetch`.
 */

import { once } from 'node:events';
import { request as httpRequest, type IncomingMessage } from 'node:http';
import { Agent, request as httpsRequest, type RequestOptions } from 'node:https';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { connect } from 'node:tls';
import { urlToHttpOptions } from 'node:url';
import { LruCache } from '../../collections/lru-cache.ts';
import { memoized } from '../../collections/memoized.ts';
import type { HttpsRoute } from '../env.ts';

const MAX_PROXIES = 4;
const IDLE_MS = 5000;
const CONNECT_TIMEOUT_MS = 30_000;
const STATUSES_WITHOUT_BODY = [204, 205, 304];

async function openTunnel(proxy: URL, { host, port, ca }: RequestOptions): Promise<Socket> {
  const path = `${host?.includes(':') === true ? `[${host}]` : host}:${port}`;
  const { auth, ...address } = urlToHttpOptions(proxy);
  const login = auth ? { 'proxy-authorization': `Basic ${Buffer.from(auth).toString('base64')}` } : {};
  const signal = AbortSignal.timeout(CONNECT_TIMEOUT_MS);
  const options = { ...address, method: 'CONNECT', path, headers: { host: path, ...login }, agent: false, signal };
  const request = proxy.protocol === 'https:' ? httpsRequest({ ...options, ca }) : httpRequest(options);
  const [{ statusCode }, socket] = (await once(request.end(), 'connect')) as [IncomingMessage, Socket];
  if (statusCode === 200) return socket;
  socket.destroy();
  throw new Error(`the proxy ${proxy.host} refuses the connection with status ${statusCode}`);
}

class TunnelAgent extends Agent {
  proxy: URL | undefined;

  override createConnection(options: RequestOptions, done: (error: unknown, socket?: Duplex) => void): undefined {
    const { host, servername, ca } = options;
    openTunnel(this.proxy as URL, options)
      .then((socket) => connect({ socket, host: host ?? undefined, servername, ca }))
      .then((socket) => done(null, socket), done);
  }
}

/** Connections are reused. Agents keep those with different authorities apart. */
const agents = new LruCache<string, Agent>(MAX_PROXIES);

function agentFor(proxy: URL | undefined): Agent {
  const options = { keepAlive: true, timeout: IDLE_MS };
  return memoized(agents, proxy?.href ?? '', () =>
    proxy === undefined ? new Agent(options) : Object.assign(new TunnelAgent(options), { proxy }),
  );
}

export async function routedFetch(
  url: string | URL,
  init: RequestInit,
  signal: AbortSignal,
  { authorities: ca, proxy }: HttpsRoute,
): Promise<Response> {
  // A Request encodes the body and adds its type, but would copy bytes.
  const bytes = init.body instanceof Uint8Array ? init.body : undefined;
  const prepared = new Request(url, bytes === undefined ? init : { ...init, body: null });
  const body = bytes ?? new Uint8Array(await prepared.arrayBuffer());
  const headers = Object.fromEntries(prepared.headers);
  try {
    const request = httpsRequest(url, { method: prepared.method, headers, agent: agentFor(proxy), ca, signal });
    // A store may respond and close the connection before it has read the whole body.
    request.on('error', () => undefined);
    const [response] = (await once(request.end(body), 'response')) as [IncomingMessage];
    const { statusCode: status = 0, headersDistinct } = response;
    const contents = await buffer(response);
    return new Response(STATUSES_WITHOUT_BODY.includes(status) ? null : contents, {
      status,
      headers: Object.entries(headersDistinct).map(([name, values = []]) => [name, values.join(', ')]),
    });
  } catch (cause) {
    throw signal.aborted ? signal.reason : new TypeError('fetch failed', { cause });
  }
}
