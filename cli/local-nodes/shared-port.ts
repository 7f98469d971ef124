/**
 * The MySQL port and Unix socket that local nodes share. Each accepted socket goes to the node with the fewest
 * connections, which then talks to the client directly. With a shared listener, the node that wakes first would take a
 * whole connection pool.
 */

import { once } from 'node:events';
import { createServer, type Server } from 'node:net';
import { resolve } from 'node:path';
import { listenOnSocket, type ResourceStack } from '../../base/index.ts';
import type { Config } from '../config.ts';
import type { NodeProcess } from './node-process.ts';

const LISTEN_BACKLOG = 4096;

/** Rejects with a listen error. Closing `opened` leaves the established connections open. */
export async function openSharedPort(
  { server: { host, 'sql-port': port, socket: path } }: Config,
  nodes: readonly NodeProcess[],
  opened: ResourceStack,
): Promise<void> {
  const newListener = (isUnixSocket: boolean): Server => {
    const listener = createServer({ pauseOnConnect: true }, (socket) => {
      // A tie goes to the first node, whose timestamps need no request.
      const node = nodes.reduce((best, one) => (one.connectionCount < best.connectionCount ? one : best));
      node.handOver(socket, isUnixSocket);
    });
    return opened.add(listener, (it) => void it.close());
  };
  await once(newListener(false).listen({ host, port, backlog: LISTEN_BACKLOG }), 'listening');
  if (path === '') return;
  const access = { readableAll: true, writableAll: true };
  await listenOnSocket(newListener(true), { path: resolve(path), backlog: LISTEN_BACKLOG, ...access });
}
