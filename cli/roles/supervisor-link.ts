/** The role 'supervisor-link': keeps a local node in step with the others, and takes its clients from the supervisor. */

import { once } from 'node:events';
import { Socket } from 'node:net';
import type { MySqlServer } from '../../sql/index.ts';
import type { Assembly, Role } from '../assembly/assembly.ts';
import type { OpenedRole } from '../assembly/process.ts';
import { nextMessage, type SupervisorMessage, sendToSupervisor } from '../local-nodes/messages.ts';
import { loadRootPassword } from '../root-password.ts';
import { loadPasswordKey, loadServerCertificate } from '../tls-files.ts';

function receiveConnections(server: MySqlServer): void {
  const reportClosed = (): void => sendToSupervisor({ kind: 'connection-closed' });
  process.on('message', (message: SupervisorMessage, socket) => {
    if (message.kind !== 'connection') return;
    if (socket instanceof Socket) server.accept(socket.once('close', reportClosed), message.isUnixSocket);
    else reportClosed();
  });
}

/** The first node generates the keys, because nodes that share them would otherwise each generate their own on first use. */
async function prepareKeys({
  process: { env, config },
  description: { directories, peers, roles },
}: Assembly): Promise<void> {
  if (!roles.includes('gateway')) return;
  await env.disk.makeDirectory(directories.keys);
  if (peers.kind !== 'nodes' || peers.machine?.isFirst !== true) return;
  const certificate = await loadServerCertificate(env.disk, env.clock, directories.keys);
  await certificate();
  await loadPasswordKey(env.disk, directories.keys);
  await loadRootPassword(env, config, directories.keys);
}

async function openLink(assembly: Assembly): Promise<OpenedRole> {
  const mayProceed = nextMessage(process, 'proceed');
  const mayCloseStore = Promise.race([nextMessage(process, 'close-store'), once(process, 'disconnect')]);
  await prepareKeys(assembly);
  sendToSupervisor({ kind: 'store-registered', endpoints: assembly.pdAccess.endpoints });
  await mayProceed;
  assembly.provide('receiveConnections', receiveConnections);
  let isStopping = false;
  return {
    drain: async () => {
      isStopping = true;
    },
    handOver: async () => {
      // A node that has failed to start must report its error before the supervisor stops it.
      if (!isStopping) return;
      sendToSupervisor({ kind: 'gateway-closed' });
      if (process.connected) await mayCloseStore;
    },
  };
}

export const supervisorLinkRole: Role = { open: openLink };
