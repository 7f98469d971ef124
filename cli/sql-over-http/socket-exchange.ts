/** Presents a request of Node's HTTP server to the handler of SQL over HTTP. */

import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import type { ValueOrPromise } from '../../base/index.ts';
import type { HttpClient, HttpExchange, HttpHeaders } from '../../sql/index.ts';

/** Who has sent a request, and how. For a forwarded request, it describes the way to the first gateway. */
export type RequestSender = Omit<HttpClient, 'tlsDetails'>;

function clientOf(socket: Socket, sender: RequestSender): HttpClient {
  const isEncrypted = sender.tls && socket instanceof TLSSocket;
  return {
    ...sender,
    tlsDetails: () =>
      isEncrypted && !socket.destroyed
        ? { version: socket.getProtocol() ?? '', cipher: socket.getCipher().name }
        : undefined,
  };
}

export class SocketExchange implements HttpExchange {
  readonly method: string;
  readonly path: string;
  readonly client: HttpClient;
  isAborted = false;
  onAbort: (() => void) | undefined;
  readonly #request: IncomingMessage;
  readonly #response: ServerResponse;
  readonly #writeTimeoutMs: () => number;

  /** A client that reads nothing of a response for `writeTimeoutMs` is disconnected. */
  constructor(request: IncomingMessage, response: ServerResponse, sender: RequestSender, writeTimeoutMs: () => number) {
    this.method = request.method ?? '';
    this.path = request.url ?? '';
    this.client = clientOf(request.socket, sender);
    this.#request = request;
    this.#response = response;
    this.#writeTimeoutMs = writeTimeoutMs;
    response.on('close', () => {
      this.isAborted = !response.writableEnded;
      if (this.isAborted) this.onAbort?.();
    });
  }

  header(name: string): string | undefined {
    return this.#request.headers[name]?.toString();
  }

  readBody(maxBytes: number): ValueOrPromise<Uint8Array | undefined> {
    const request = this.#request;
    const length = Number(request.headers['content-length']);
    // A short body usually arrives together with the headers.
    const hasArrived = length > 0 && length <= maxBytes && request.readableLength === length;
    if (!hasArrived) return this.#receiveBody(maxBytes);
    const body: Buffer = request.read(length);
    request.resume();
    return body;
  }

  /** The rest of a body that is too long is read and dropped, so that the client gets to see the response. */
  #receiveBody(maxBytes: number): Promise<Uint8Array | undefined> {
    const request = this.#request;
    return new Promise((resolve) => {
      const chunks: Buffer[] = [];
      let bytes = 0;
      const add = (chunk: Buffer): void => {
        bytes += chunk.length;
        if (bytes <= maxBytes) chunks.push(chunk);
        else resolve(undefined);
      };
      // Nobody receives the response to a request that breaks off, so it need not be told apart.
      const breakOff = (): void => resolve(undefined);
      const finish = (): void => {
        request.off('close', breakOff);
        resolve(chunks.length === 1 ? chunks[0] : Buffer.concat(chunks));
      };
      if (request.destroyed) breakOff();
      request.on('data', add).on('end', finish).on('close', breakOff);
    });
  }

  write(headers: HttpHeaders, text: string | Uint8Array): ValueOrPromise<void> {
    const response = this.#response;
    if (!response.headersSent) response.writeHead(200, headers);
    if (response.write(text) || response.destroyed) return undefined;
    response.setTimeout(this.#writeTimeoutMs());
    return new Promise((resolve) => {
      const resume = (): void => {
        response.off('drain', resume).off('close', resume).setTimeout(0);
        resolve();
      };
      response.on('drain', resume).on('close', resume);
    });
  }

  end(status: number, headers: HttpHeaders, text: string | Uint8Array): void {
    const response = this.#response;
    if (!response.headersSent) response.writeHead(status, { 'content-length': Buffer.byteLength(text), ...headers });
    response.end(text);
  }

  /** Closes the connection, for a response that cannot be completed. */
  destroy(): void {
    this.#response.destroy();
  }
}
