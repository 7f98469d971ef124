/** The child process of a local node. It takes its whole configuration, and its clients, from the supervisor. */

import { once } from 'node:events';
import { Socket } from 'node:net';
import { ConfigError, realEnv } from '../../base/index.ts';
import type { MySqlServer } from '../../sql/index.ts';
import { type LocalNode, openNode } from '../node/node.ts';
import { type RunOptions, runRole } from '../run-role.ts';
import { loadPasswordKey, loadServerCertificate } from '../tls-files.ts';
import { type NodeMessage, nextMessage, type SupervisorMessage } from './messages.ts';

/** A failure means that the supervisor has died, which also stops this process. */
function send(message: NodeMessage): void {
  process.send?.(message, () => undefined);
}

function receiveConnections(server: MySqlServer): void {
  const reportClosed = (): void => send({ kind: 'connection-closed' });
  process.on('message', (message: SupervisorMessage, socket) => {
    if (message.kind !== 'connection') return;
    if (socket instanceof Socket) server.accept(socket.once('close', reportClosed), message.isUnixSocket);
    else reportClosed();
  });
}

/** Nodes that share these files would otherwise each generate their own on first use. */
async function generateKeys(directory: string): Promise<void> {
  const certificate = await loadServerCertificate(realEnv.disk, realEnv.clock, directory);
  await certificate();
  await loadPasswordKey(realEnv.disk, directory);
}

export async function runLocalNode(options: RunOptions): Promise<void> {
  if (process.send === undefined) throw new ConfigError('--local-node is internal: use --cores');
  const stopRequested = nextMessage(process, 'stop').then(() => 'the server is stopping');
  const mayOpenGateway = nextMessage(process, 'open-gateway');
  const mayCloseStore = Promise.race([nextMessage(process, 'close-store'), once(process, 'disconnect')]);
  const start = await Promise.race([nextMessage(process, 'start'), stopRequested]);
  if (typeof start === 'string') process.exit();
  const { plan } = start;
  const local: LocalNode = {
    ...plan,
    endpoints: start.endpoints,
    receiveConnections: plan.hasOwnPort ? undefined : receiveConnections,
    beforeGatewayOpens: async (endpoints) => {
      await realEnv.disk.makeDirectory(plan.keyDirectory);
      if (plan.isFirst) await generateKeys(plan.keyDirectory);
      send({ kind: 'store-registered', endpoints });
      await mayOpenGateway;
    },
    beforeStoreCloses: async () => {
      send({ kind: 'gateway-closed' });
      await mayCloseStore;
    },
  };
  await runRole('start', plan.config, { ...options, stopRequested }, async (parts, opened) => {
    const node = await openNode(parts, opened, local);
    send({ kind: 'ready', listeners: node.listeners });
    return node;
  });
}
