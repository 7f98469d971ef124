/** The clients of a SQL thread of a node. They reach PD and all stores, the node's own too, as those of `shoal sql` do. */

import type { Timers } from '../../base/index.ts';
import { type MembershipPolicy, RpcSecurity } from '../../base/rpc/index.ts';
import { openNodeThread } from '../../sql/index.ts';
import { admits, type MemberList } from '../access/member-list.ts';
import { failureLogger } from '../certificates/cluster-security.ts';
import { connectCluster } from '../roles/connect-cluster.ts';
import { openGatewayClients } from '../roles/gateway.ts';
import type { ThreadClients, ThreadParts } from './run-sql-thread.ts';
import {
  CREDENTIALS_SERVICE,
  type CredentialsService,
  type NodeSpec,
  type ThreadCredentials,
} from './thread-protocol.ts';

function outgoingPolicy(timers: Timers, list: () => MemberList): MembershipPolicy {
  return {
    timers,
    admits: (certificate) => admits(list(), certificate),
    respond: () => Promise.reject(new Error('a SQL thread has no cluster port')),
  };
}

/** Follows the renewals and the list of members that the store's thread sends. */
function openSecurity({ assembly, link }: ThreadParts, first: ThreadCredentials): RpcSecurity {
  const { env, config, log } = assembly.process;
  let { members } = first;
  const security = new RpcSecurity(first.certificates, {
    mode: config.security['tls-mode'],
    ...(members !== undefined && { membership: outgoingPolicy(env.timers, () => members!) }),
    onFailure: failureLogger(env, log),
  });
  link.serve<CredentialsService>(CREDENTIALS_SERVICE, {
    replace: (next) => {
      ({ members } = next);
      const { certificates: current } = security;
      if ((['ca', 'cert'] as const).some((part) => Buffer.compare(next.certificates[part], current[part]) !== 0))
        security.replace(next.certificates);
      security.closeRefusedConnections();
    },
  });
  return security;
}

export async function openNodeClients(parts: ThreadParts, spec: NodeSpec): Promise<ThreadClients> {
  const { assembly, peers, firstThread } = parts;
  const { env, log: logger } = assembly.process;
  const { endpoints, clusterId, credentials, tlsStatus } = spec;
  const security = credentials && openSecurity(parts, credentials);
  const links = { clock: env.clock, timers: env.timers, random: env.random, security, logger };
  assembly.provide('network', { links, tlsStatus, keeper: undefined });
  assembly.provide('pdAccess', { endpoints, clusterId });
  const options = await openGatewayClients(assembly, await connectCluster(assembly));
  return { options: { ...options, openDeployment: (given) => openNodeThread({ ...given, firstThread }, peers) } };
}
