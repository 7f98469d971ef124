/**
 * A `fetch` for PlanetScale's driver that needs little CPU, so that one client process can keep a server busy. It sends the
 * headers of Node's `fetch` on one connection, one request at a time, and reads only responses that have a length.
 */

import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import type { Config } from '@planetscale/database';
import { defined, withResolvers } from '../../base/index.ts';

const FIXED_HEADERS = {
  connection: 'keep-alive',
  accept: '*/*',
  'accept-language': '*',
  'sec-fetch-mode': 'cors',
  'accept-encoding': 'gzip, deflate',
  pragma: 'no-cache',
  'cache-control': 'no-cache',
};
const END_OF_HEAD = '\r\n\r\n';

export class SocketFetch {
  readonly #socket: Socket;
  #received = '';
  #response = withResolvers<{ readonly status: number; readonly body: string } | Error>();

  private constructor(socket: Socket) {
    this.#socket = socket;
    socket.setEncoding('latin1').on('data', (text: string) => this.#receive(text));
    socket.on('error', (error) => this.#response.resolve(error));
    socket.on('close', () => this.#response.resolve(new Error('the server has closed the connection')));
  }

  static async open(host: string, port: number): Promise<SocketFetch> {
    const socket = connect({ host, port, noDelay: true });
    await once(socket, 'connect');
    return new SocketFetch(socket);
  }

  #receive(text: string): void {
    this.#received += text;
    const [head = '', body] = this.#received.split(END_OF_HEAD);
    if (body === undefined || body.length < Number(/^content-length: (\d+)/im.exec(head)?.[1])) return;
    this.#received = '';
    this.#response.resolve({ status: Number(head.split(' ', 2)[1]), body });
  }

  readonly fetch: NonNullable<Config['fetch']> = async (url, request) => {
    const { method, headers, body: sent } = defined(request, 'the driver describes its request');
    const { host, pathname } = new URL(url);
    const all = { host, ...headers, ...FIXED_HEADERS, 'content-length': Buffer.byteLength(sent) };
    const lines = Object.entries(all).map(([name, value]) => `\r\n${name}: ${value}`);
    this.#response = withResolvers();
    this.#socket.write(`${method} ${pathname} HTTP/1.1${lines.join('')}${END_OF_HEAD}${sent}`);
    const response = await this.#response.promise;
    if (response instanceof Error) throw response;
    const { status, body } = response;
    return { ok: status === 200, status, statusText: '', text: async () => body };
  };

  close(): void {
    this.#socket.destroy();
  }
}
