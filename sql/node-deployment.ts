/** The deployment of one SQL thread of a node. It is a gateway, and adds what the threads of one server have in common. */

import type { Deployment } from './deployment.ts';
import { type GatewayOptions, openGateway } from './gateway-deployment.ts';
import type { SharedGlobals, SharedGlobalsOptions } from './session/cluster/shared-globals.ts';
import { isLocalVariable } from './session/variables/global-value.ts';
import type { LinkedPeers } from './threads/linked-peers.ts';
import { sharedSystemTables } from './threads/shared-tables.ts';
import { threadGlobals } from './threads/thread-globals.ts';

/** The variables that the gateways of a cluster do not share go to the threads of this node. */
function withNodeVariables(cluster: SharedGlobals, options: SharedGlobalsOptions, peers: LinkedPeers): SharedGlobals {
  const persisted = new Map([...options.persisted].filter(([name]) => isLocalVariable(name)));
  const node = threadGlobals({ ...options, persisted }, peers, { publish: () => undefined });
  return {
    join: async () => {
      await cluster.join();
      await node.join();
    },
    load: (version) => cluster.load(version),
    set: async (values, persist, author) => {
      const local = values.filter(([name]) => isLocalVariable(name));
      await cluster.set(
        values.filter(([name]) => !isLocalVariable(name)),
        persist,
        author,
      );
      if (local.length > 0) await node.set(local, undefined, author);
    },
  };
}

export async function openNodeThread(options: GatewayOptions, peers: LinkedPeers): Promise<Deployment> {
  const gateway = await openGateway(options);
  return {
    ...gateway,
    newSharedGlobals: (local) => withNodeVariables(gateway.newSharedGlobals(local), local, peers),
    shareSystemTables: (server) => sharedSystemTables(server, peers),
  };
}
