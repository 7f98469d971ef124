/** Finds the socket of a Flight SQL call, for which gRPC gives only the client's address and port. */

import type { Socket } from 'node:net';
import { isPeerSameUser } from '../../../base/index.ts';

export class ClientSockets {
  /** Clients of different addresses of the server can have the same address and port. */
  readonly #byPeer = new Map<string, Set<Socket>>();

  add(socket: Socket): void {
    const peer = `${socket.remoteAddress}:${socket.remotePort}`;
    const sockets = this.#byPeer.get(peer) ?? new Set();
    this.#byPeer.set(peer, sockets.add(socket));
    socket.once('close', () => {
      sockets.delete(socket);
      if (sockets.size === 0) this.#byPeer.delete(peer);
    });
  }

  /** Returns a check that stays with the sockets that the peer has now, even if another client gets its port later. */
  ownerCheckOf(peer: string): () => boolean {
    const sockets = [...(this.#byPeer.get(peer.replace(/[[\]]/g, '')) ?? [])];
    return () => sockets.length > 0 && sockets.every((socket) => isPeerSameUser(socket));
  }
}
