/** Turns the plan of a local node into the description of its process. */

import type { ProcessDescription } from '../assembly/description.ts';
import { describeProcess } from '../assembly/presets.ts';
import { parseAddress } from '../cluster-options.ts';
import { nodeAddress } from '../node/settings.ts';
import type { LocalNodePlan } from './plan.ts';

/** `endpoints` are the addresses of PD. They are empty for the first node, which finds them. */
export function describeLocalNode(plan: LocalNodePlan, endpoints: readonly string[]): ProcessDescription {
  const { config, layout, isFirst, firstDirectory, isInCluster, sharesPort, hasOwnPort, keyDirectory } = plan;
  const node = describeProcess('start', config, layout);
  const advertisedPort = isFirst || hasOwnPort ? undefined : parseAddress(nodeAddress(config)).port;
  return {
    ...node,
    roles: node.roles.flatMap((role) => (role === 'store' ? [role, 'supervisor-link'] : [role])),
    directories: { ...node.directories, keys: keyDirectory },
    listeners: { ...node.listeners, mysql: { isShared: sharesPort, hasOwnPort, advertisedPort } },
    peers: { kind: 'nodes', join: config.node.join, machine: { isFirst, firstDirectory, isInCluster, endpoints } },
  };
}

/** Describes a local node that runs only its store and its PD member, and serves no client. */
export function describeLocalStore(plan: LocalNodePlan, endpoints: readonly string[]): ProcessDescription {
  return { ...describeLocalNode(plan, endpoints), preset: 'store', roles: ['node-pd', 'store', 'supervisor-link'] };
}
