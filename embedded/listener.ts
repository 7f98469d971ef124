/** Accepts connections from other processes, on a loopback port or a Unix socket, without keeping the process alive. */

import { type AddressInfo, createServer, type Socket } from 'node:net';
import { isAbsolute, resolve as resolvePath } from 'node:path';
import { listenOnSocket } from '../base/index.ts';
import type { Listening } from './api.ts';

export interface ListenerOptions {
  readonly database: string;
  accept(socket: Socket, isUnixSocket: boolean): void;
}

/** As in Node's `listen`, a string of digits is a port, and any other string is the path of a socket. */
export async function openListener(place: number | string, { database, accept }: ListenerOptions): Promise<Listening> {
  const isPath = typeof place === 'string' && !/^\d+$/.test(place);
  const socketPath = isPath ? (isAbsolute(place) ? place : resolvePath(place)) : undefined;
  const clients = new Set<Socket>();
  const server = createServer({ noDelay: true }, (socket: Socket) => {
    socket.unref();
    clients.add(socket);
    socket.once('close', () => clients.delete(socket));
    accept(socket, isPath);
  });
  if (socketPath !== undefined) await listenOnSocket(server, { path: socketPath });
  else {
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject).listen({ host: '127.0.0.1', port: place }, resolve);
    });
  }
  server.unref();
  const close = async (): Promise<void> => {
    for (const client of clients) client.destroy();
    await new Promise((resolve) => server.close(resolve));
  };
  const closing = { close, [Symbol.asyncDispose]: close };
  const path = encodeURIComponent(database);
  if (socketPath !== undefined) {
    const url = `mysql://root@localhost/${path}?socketPath=${encodeURIComponent(socketPath)}`;
    return { url, port: 0, socketPath, ...closing };
  }
  const { port } = server.address() as AddressInfo;
  return { url: `mysql://root@127.0.0.1:${port}/${path}`, port, ...closing };
}
