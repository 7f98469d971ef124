/** Starts a cluster of equal nodes as a user would: the first with `--addr`, and the others with `--join` too. */

import { type ClusterProcesses, LOOPBACK, startCluster } from './cluster-process.ts';
import type { RoleOptions } from './role-process.ts';

export type NodeCluster = ClusterProcesses;

/** They use mutual TLS by default. `stop` kills the nodes, unless it is given another signal. */
export async function startNodes(count: number, options: RoleOptions = {}): Promise<NodeCluster> {
  const { wrapper = [], nodeArguments = [], environment, checkout, isSecure = true } = options;
  const cluster = await startCluster({
    nodes: count,
    environment,
    tlsMode: () => (isSecure ? 'require' : undefined),
    siteOf: () => ({ ...LOOPBACK, wrapper }),
    nodeArguments: () => nodeArguments,
    checkoutOf: () => checkout,
  });
  return { ...cluster, stop: (signal = 'SIGKILL') => cluster.stop(signal) };
}
