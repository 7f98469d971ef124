/**
 * The `Network` implementation on node:net. Nagle's algorithm is disabled, because it would delay small request and
 * response packets.
 */

import { connect, createServer, isIP, type Socket } from 'node:net';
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
  listen(address: Address, accept: (connection: Connection) => void): Promise<Listener> {
    return new Promise((resolve, reject) => {
      const server = createServer((socket) => accept(wrapSocket(socket)));
      server.once('error', reject);
      server.listen(address.port, address.host, () => {
        server.off('error', reject);
        const bound = server.address();
        const port = bound !== null && typeof bound === 'object' ? bound.port : address.port;
        resolve({
          address: { host: address.host, port },
          close: () => new Promise((done) => server.close(() => done())),
        });
      });
    });
  },
  connect(address: Address): Promise<Connection> {
    return new Promise((resolve, reject) => {
      const socket = connect(address.port, address.host);
      socket.once('error', reject);
      socket.once('connect', () => {
        socket.off('error', reject);
        resolve(wrapSocket(socket));
      });
    });
  },
  fetch: (url, request, timeoutMs) =>
    fetch(url, { ...request, redirect: 'manual', signal: AbortSignal.timeout(Math.ceil(timeoutMs)) }),
};
