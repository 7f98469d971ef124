/** Presents a request of Node's HTTP server to the handler of SQL over HTTP. */

import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import type { ValueOrPromise } from '../../base/index.ts';
import type { HttpClient, HttpExchange, HttpHeaders } from '../../sql/index.ts';

/** Who has sent a request, and how. For a forwarded request, it describes the way to the first gateway. */
export type RequestSender = Omit<HttpClient, 'tlsDetails'>;

export type NetworkTimeout = 'net_read_timeout' | 'net_write_timeout';
type Reserve = Parameters<HttpExchange['readBody']>[1];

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
  readonly #timeoutMs: (name: NetworkTimeout) => number;

  /** A client that stops sending its request or reading the response is disconnected after `timeoutMs`. */
  constructor(
    request: IncomingMessage,
    response: ServerResponse,
    sender: RequestSender,
    timeoutMs: (name: NetworkTimeout) => number,
  ) {
    this.method = request.method ?? '';
    this.path = request.url ?? '';
    this.client = clientOf(request.socket, sender);
    this.#request = request;
    this.#response = response;
    this.#timeoutMs = timeoutMs;
    response.on('close', () => {
      this.isAborted = !response.writableEnded;
      if (this.isAborted) this.onAbort?.();
    });
  }

  header(name: string): string | undefined {
    return this.#request.headers[name]?.toString();
  }

  readBody(maxBytes: number, reserve: Reserve): ValueOrPromise<Uint8Array | undefined> {
    const request = this.#request;
    const length = Number(request.headers['content-length']);
    // A short body usually arrives together with the headers.
    const hasArrived = length > 0 && length <= maxBytes && request.readableLength === length;
    if (!hasArrived) return this.#receiveBody(maxBytes, length, reserve);
    const body: Buffer = request.read(length);
    request.resume();
    return body;
  }

  /** The rest of a body that is refused is read and dropped, so that the client gets to see the response. */
  async #receiveBody(maxBytes: number, length: number, reserve: Reserve): Promise<Uint8Array | undefined> {
    const request = this.#request;
    const chunks: Buffer[] = [];
    let bytes = 0;
    try {
      if (length > maxBytes) return undefined;
      if (length > 0) await reserve(length);
      this.#response.setTimeout(this.#timeoutMs('net_read_timeout'));
      for await (const chunk of request.iterator({ destroyOnReturn: false })) {
        bytes += chunk.length;
        if (bytes > maxBytes) return undefined;
        chunks.push(chunk);
        await reserve(bytes);
      }
      return chunks.length === 1 ? chunks[0] : Buffer.concat(chunks);
    } catch (error) {
      // Nobody receives the response to a request that breaks off, so it need not be told apart.
      if (request.destroyed) return undefined;
      throw error;
    } finally {
      this.#response.setTimeout(0);
      request.resume();
    }
  }

  write(headers: HttpHeaders, text: string | Uint8Array): ValueOrPromise<void> {
    const response = this.#response;
    if (!response.headersSent) response.writeHead(200, headers);
    if (response.write(text) || response.destroyed) return undefined;
    response.setTimeout(this.#timeoutMs('net_write_timeout'));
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

  abortIfStalled(): void {
    if (this.#response.writableNeedDrain) this.destroy();
  }

  /** Closes the connection, for a response that cannot be completed. */
  destroy(): void {
    this.#response.destroy();
  }
}
