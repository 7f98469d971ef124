/**
 * The `Network` implementation on node:net. Nagle's algorithm is disabled, because it would delay small request and
 * response packets.
 */

import { once } from 'node:events';
import { type AddressInfo, connect, createServer, isIP, type Socket } from 'node:net';
import type { Address, Connection, Listener, Network, TlsClientOptions } from '../env.ts';

export function wrapSocket(socket: Socket): Connection {
  socket.setNoDelay(true);
  let failure: Error | undefined;
  socket.on('error', (error) => {
    failure = error;
  });
  return {
    remote: { host: socket.remoteAddress ?? '', port: socket.remotePort ?? 0 },
    write: (bytes) => socket.write(bytes),
    close: () => socket.destroy(),
    onData: (listener) => socket.on('data', listener),
    onDrain: (listener) => socket.on('drain', listener),
    onClose: (listener) => socket.on('close', () => listener(failure)),
    setPaused: (isPaused) => void (isPaused ? socket.pause() : socket.resume()),
    startTls: (options) => startTls(socket, options),
  };
}

async function startTls(socket: Socket, { verifies, ...options }: TlsClientOptions): Promise<Connection> {
  const tls = await import('node:tls');
  return new Promise((resolve, reject) => {
    const secure = tls.connect({
      ...options,
      socket,
      ...(isIP(options.host) === 0 && { servername: options.host }),
      rejectUnauthorized: verifies !== 'nothing',
      ...(verifies !== 'identity' && { checkServerIdentity: () => undefined }),
    });
    secure.once('error', reject);
    secure.once('close', () => reject(new Error('the connection was closed during the handshake')));
    secure.once('secureConnect', () => resolve(wrapSocket(secure)));
  });
}

export const realNetwork: Network = {
  async listen({ host, port }: Address, accept: (connection: Connection) => void): Promise<Listener> {
    const server = createServer((socket) => accept(wrapSocket(socket)));
    await once(server.listen(port, host), 'listening');
    return {
      address: { host, port: (server.address() as AddressInfo).port },
      close: () => new Promise((done) => server.close(() => done())),
    };
  },

  async connect({ host, port }: Address): Promise<Connection> {
    const socket = connect(port, host);
    await once(socket, 'connect');
    return wrapSocket(socket);
  },

  async fetch(url, request, timeoutMs, route): Promise<Response> {
    const signal = AbortSignal.timeout(Math.ceil(timeoutMs));
    if (route === undefined) return fetch(url, { ...request, redirect: 'manual', signal });
    const { routedFetch } = await import('./routed-fetch.ts');
    return routedFetch(url, request, signal, route);
  },

  findAwsCredentials: async (request) => (await import('./aws-credentials.ts')).findAwsCredentials(request),
};
