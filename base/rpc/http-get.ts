/** HTTP GET requests to the nodes of a cluster. TiKV and its PD serve their status over HTTP, with the same mutual TLS. */

import http from 'node:http';
import https from 'node:https';
import type { Timers } from '../env/env.ts';
import { RpcError } from './rpc-error.ts';
import type { RpcSecurity } from './security.ts';

const MAX_RESPONSE_BYTES = 32 << 20;

export interface HttpRequest {
  /** The host:port of the node. */
  readonly address: string;
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly security: RpcSecurity | undefined;
  readonly timers: Timers;
  readonly timeoutMs: number;
}

/**
 * Returns the body of a response with status 200. Redirects are not followed. Rejects with RpcError: 'unimplemented' if
 * the node does not serve the path or does not speak HTTP/1.1, and otherwise 'unavailable'.
 */
export function httpGet({ address, path, headers = {}, security, timers, timeoutMs }: HttpRequest): Promise<string> {
  const url = `${security?.outgoing === undefined ? 'http' : 'https'}://${address}${path}`;
  const pems = Object.entries(security?.certificates ?? {}).map(([name, pem]) => [name, Buffer.from(pem)]);
  return new Promise((resolve, reject) => {
    const request = (security?.outgoing === undefined ? http : https).get(url, {
      ...Object.fromEntries(pems),
      headers,
      agent: false,
    });
    const fail = (reason: string, isUnserved = false): void => {
      timer.cancel();
      request.destroy();
      reject(new RpcError(isUnserved ? 'unimplemented' : 'unavailable', `GET ${address}${path} failed: ${reason}`));
    };
    const timer = timers.after(timeoutMs, () => fail(`no response within ${timeoutMs} ms`));
    request.on('error', ({ code = '', message }: NodeJS.ErrnoException) => fail(message, code.startsWith('HPE_')));
    request.on('response', (response) => {
      const chunks: Buffer[] = [];
      let bytes = 0;
      response.on('error', ({ message }) => fail(message));
      response.on('data', (chunk: Buffer) => {
        bytes += chunk.length;
        if (bytes > MAX_RESPONSE_BYTES) fail(`the response exceeds ${MAX_RESPONSE_BYTES} bytes`);
        else chunks.push(chunk);
      });
      response.on('end', () => {
        if (response.statusCode !== 200) return fail(`status ${response.statusCode}`, response.statusCode === 404);
        timer.cancel();
        resolve(Buffer.concat(chunks).toString());
      });
    });
  });
}
