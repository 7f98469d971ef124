/** Lets an HTTP server also accept HTTPS on its port. */

import type { Server } from 'node:http';
import type { Socket } from 'node:net';
import { type SecureContext, TLSSocket } from 'node:tls';
import { detectTls, reportIfBug, runtime, takeListeners } from '../base/index.ts';

/** A TLS connection is closed if `contextOf` has no context. Returns a function that closes the server and its connections. */
export function acceptHttps(
  server: Server,
  contextOf: () => Promise<SecureContext | undefined> | undefined,
): () => Promise<void> {
  // The HTTP servers of other runtimes do not expose their sockets.
  const closeSockets = runtime === 'node' ? routeTls(server, contextOf) : undefined;
  return () =>
    new Promise((done) => {
      server.close(() => done());
      server.closeAllConnections();
      closeSockets?.();
    });
}

function routeTls(server: Server, contextOf: Parameters<typeof acceptHttps>[1]): () => void {
  const accept = takeListeners(server, 'connection');
  const startTls = async (socket: Socket): Promise<void> => {
    const secureContext = await contextOf()?.catch(reportIfBug);
    if (secureContext === undefined || socket.destroyed) socket.destroy();
    else accept(new TLSSocket(socket, { secureContext, isServer: true }));
  };
  return detectTls(server, { plain: accept, tls: (socket) => void startTls(socket) });
}
