/** Lets one port serve both TLS and a plain protocol in which the client speaks first. */

import type { Server, Socket } from 'node:net';

/** The type of a TLS handshake record. */
const HANDSHAKE_BYTE = 0x16;
const FIRST_BYTE_TIMEOUT_MS = 60_000;

type Accept = (socket: Socket) => void;

/** Returns the next bytes, or undefined if the socket closes first. The rest stays in the socket. */
export function readFromSocket(socket: Socket, length: number): Promise<Buffer | undefined> {
  return new Promise((resolve) => {
    const poll = (): void => {
      const bytes = socket.read(length) as Buffer | null;
      if (bytes === null && !socket.destroyed && !socket.readableEnded) return;
      socket.off('readable', poll).off('end', poll).off('close', poll);
      resolve(bytes?.length === length ? bytes : undefined);
    };
    socket.on('readable', poll).on('end', poll).on('close', poll);
    if (socket.destroyed) poll();
  });
}

/**
 * Puts bytes back, as one chunk with the rest of the buffer. If a buffered chunk is invalid and another one follows it, a
 * new HTTP/2 session of Node 26 throws an exception that cannot be caught.
 */
export function unread(socket: Socket, bytes: Buffer): void {
  const rest = socket.read(socket.readableLength) as Buffer | null;
  socket.unshift(rest === null ? bytes : Buffer.concat([bytes, rest]));
}

/** Removes the listeners of `event`, and returns a function that passes a connection to them. */
export function takeListeners(server: Server, event: 'connection' | 'secureConnection'): Accept {
  const listeners = server.listeners(event);
  server.removeAllListeners(event);
  return (socket) => {
    for (const listener of listeners) listener.call(server, socket);
  };
}

/** Routes each connection by its first byte, which stays unread. Returns a function that closes all connections. */
export function detectTls(server: Server, routes: { readonly tls: Accept; readonly plain: Accept }): () => void {
  const sockets = new Set<Socket>();
  const route = async (socket: Socket): Promise<void> => {
    const destroy = (): void => void socket.destroy();
    sockets.add(socket);
    socket.on('error', () => undefined).once('close', () => sockets.delete(socket));
    socket.setTimeout(FIRST_BYTE_TIMEOUT_MS, destroy);
    const first = await readFromSocket(socket, 1);
    socket.setTimeout(0, destroy);
    if (first === undefined) return destroy();
    unread(socket, first);
    (first[0] === HANDSHAKE_BYTE ? routes.tls : routes.plain)(socket);
  };
  server.on('connection', (socket: Socket) => void route(socket));
  return () => {
    for (const socket of sockets) socket.destroy();
  };
}
