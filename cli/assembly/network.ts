/** Prepares a process for its peers: its certificates, and the gRPC port if it has one. */

import { assert } from '../../base/index.ts';
import { openSecurity } from '../certificates/cluster-security.ts';
import { checkExposure } from '../certificates/exposure.ts';
import type { Assembly, Role } from './assembly.ts';
import { RoleServer } from './role-server.ts';

/** Provides 'network' and 'server'. The first role that needs the port makes it listen. */
export async function openNetwork(assembly: Assembly, roles: readonly Role[]): Promise<void> {
  const { process, description, opened } = assembly;
  const { env, log } = process;
  const { listeners, peers } = description;
  if (listeners.rpc !== undefined) {
    const server = assembly.provide('server', await RoleServer.open(process, description, opened));
    if (assembly.hasSeveralRoles) for (const role of roles) role.reserveServices?.(server.grpc);
    assembly.provide('network', server);
    return;
  }
  assert(peers.kind === 'pd', 'a node has a gRPC port');
  const { security, keeper } = await openSecurity(process, description, opened);
  assembly.provide('network', {
    links: { clock: env.clock, timers: env.timers, random: env.random, security, logger: log },
    tlsStatus: checkExposure(security, log),
    keeper,
  });
}
