/** Single requests to the HTTP, status and Flight SQL ports. They accept the server's self-signed certificate. */

import { once } from 'node:events';
import { type IncomingMessage, request as plainRequest } from 'node:http';
import { connect } from 'node:http2';
import { request as tlsRequest } from 'node:https';
import { text } from 'node:stream/consumers';

type Headers = Readonly<Record<string, string>>;

export interface Reply {
  readonly status: number | undefined;
  readonly headers: IncomingMessage['headers'];
  readonly text: string;
}

export function basic(user: string, password = ''): { readonly authorization: string } {
  return { authorization: `Basic ${btoa(`${user}:${password}`)}` };
}

/** With a body, the request is a POST. */
export async function send(url: string, headers: Headers = {}, body?: object): Promise<Reply> {
  const options = { method: body === undefined ? 'GET' : 'POST', headers, agent: false, rejectUnauthorized: false };
  const request = (url.startsWith('https:') ? tlsRequest : plainRequest)(url, options).end(
    body && JSON.stringify(body),
  );
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  return { status: response.statusCode, headers: response.headers, text: await text(response) };
}

export function execute(origin: string, headers: Headers, query = 'DO 1', session?: unknown): Promise<Reply> {
  return send(`${origin}/psdb.v1alpha1.Database/Execute`, headers, { query, session });
}

/** Calls a method with an empty message. Returns the gRPC status, and the token that the server has sent. */
export async function callFlight(
  origin: string,
  method: 'Handshake' | 'GetSchema',
  headers: Headers,
): Promise<{ readonly status: number; readonly token: string | undefined }> {
  const session = connect(origin, { rejectUnauthorized: false });
  try {
    const path = `/arrow.flight.protocol.FlightService/${method}`;
    const call = session.request({ ':method': 'POST', ':path': path, 'content-type': 'application/grpc', ...headers });
    const received: Record<string, string> = {};
    for (const event of ['response', 'trailers']) call.on(event, (more) => Object.assign(received, more));
    call.end(Buffer.alloc(5));
    await once(call.resume(), method === 'Handshake' ? 'response' : 'close');
    return { status: Number(received['grpc-status'] ?? 0), token: received['authorization'] };
  } finally {
    session.destroy();
  }
}
