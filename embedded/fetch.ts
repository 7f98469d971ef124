/** `db.fetch`: SQL over HTTP without a socket. The client counts as local, as those of `db.mysql2` do. */

import { realEnv, reportIfBug } from '../base/index.ts';
import { HttpEndpoint, type HttpExchange, type HttpHeaders } from '../sql/index.ts';
import type { Instance } from './instance.ts';

const SESSION_TIMEOUT_MS = 60_000;
const LOCAL_CLIENT = {
  host: 'localhost',
  tls: false,
  isReadableOnNetwork: false,
  isOwner: () => true,
  tlsDetails: () => undefined,
};

/** A request in a form that can be passed to another tab. */
export interface PlainRequest {
  readonly method: string;
  readonly path: string;
  readonly headers: HttpHeaders;
  readonly body: Uint8Array;
  /** The database of a client that names none. It is the same in all requests of one owner. */
  readonly database: string;
  /** It is also the same in all requests of one owner. A tab with an earlier version sends none. */
  readonly httpTimeZone?: string | undefined;
}

export interface PlainResponse {
  readonly status: number;
  readonly headers: HttpHeaders;
  readonly text: string;
}

/** As over a network, a statement may still run after its request was aborted. */
export async function fetchFrom(
  serve: (request: PlainRequest) => Promise<PlainResponse>,
  { database, httpTimeZone }: Pick<PlainRequest, 'database' | 'httpTimeZone'>,
  request: Request,
): Promise<Response> {
  const { method, signal } = request;
  const body = new Uint8Array(await request.arrayBuffer());
  signal.throwIfAborted();
  const path = new URL(request.url).pathname;
  const { status, headers, text } = await new Promise<PlainResponse>((resolve, reject) => {
    signal.addEventListener('abort', () => reject(signal.reason));
    serve({ method, path, headers: Object.fromEntries(request.headers), body, database, httpTimeZone }).then(
      resolve,
      reject,
    );
  });
  return new Response(text, { status, headers });
}

function openEndpoint({ sql, sessions, server }: Instance, { database, httpTimeZone }: PlainRequest): HttpEndpoint {
  const { env, globals } = sql.context;
  return new HttpEndpoint({
    // A seeded database has predictable random numbers.
    env: { ...env, random: realEnv.random },
    sessions,
    newConnectionId: () => server.newConnectionId(),
    sessionTimeoutMs: SESSION_TIMEOUT_MS,
    timeZone: httpTimeZone,
    database,
    allowedOrigins: [],
    globalVariable: (name) => globals.number(name),
    figures: server.figures,
    onInternalError: reportIfBug,
  });
}

export function serveInProcess(instance: Instance, request: PlainRequest, owner: string): Promise<PlainResponse> {
  const { method, path, body } = request;
  const endpoint = instance.httpEndpoints.get(owner) ?? openEndpoint(instance, request);
  instance.httpEndpoints.set(owner, endpoint);
  return new Promise((resolve) => {
    let sent = '';
    const exchange: HttpExchange = {
      method,
      path,
      client: LOCAL_CLIENT,
      isAborted: false,
      header: (name) => request.headers[name],
      readBody: async (maxBytes) => (body.length <= maxBytes ? body : undefined),
      write: (_, text) => {
        sent += text;
      },
      end: (status, headers, text) => resolve({ status, headers, text: sent + text }),
    };
    void endpoint.handle(exchange);
  });
}
