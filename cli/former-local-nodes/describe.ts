/** Describes the stores in a directory of local nodes, at the addresses that they had. */

import { ConfigError, type Host } from '../../base/index.ts';
import { MACHINE_LABEL } from '../../pd/index.ts';
import type { ProcessDescription } from '../assembly/description.ts';
import { describeProcess } from '../assembly/presets.ts';
import { addressText, parseAddress } from '../cluster-options.ts';
import type { Config } from '../config.ts';
import { type Layout, type LocalNodes, localNodeLayout } from '../data-directory/layout.ts';
import { localStoreBudgetMb, MIN_STORE_BUDGET_MB } from '../memory-settings.ts';
import { checkNodeSettings, memberNameAt, nodeAddress } from '../node/settings.ts';
import { HOST, PORT_RANGES } from '../playground/layout.ts';

function addressesOf({ server, node }: Config, { isInCluster }: LocalNodes, index: number): Config['node'] {
  if (!isInCluster) {
    const offset = index === 0 ? PORT_RANGES.pd.offset : PORT_RANGES.store.offset + index;
    return { ...node, addr: `${HOST}:${server['sql-port'] + offset}`, 'advertise-addr': '', join: [] };
  }
  if (index === 0) return node;
  const shifted = (text: string): string =>
    text && addressText({ ...parseAddress(text), port: parseAddress(text).port + index });
  return { ...node, addr: shifted(node.addr), 'advertise-addr': shifted(node['advertise-addr']), join: [] };
}

/** Returns one description for each folder. Only the first can have a PD member. Throws ConfigError. */
export function describeLocalStores(
  given: Config,
  layout: Layout,
  nodes: LocalNodes,
  host: Host,
): readonly ProcessDescription[] {
  const { count, isInCluster } = nodes;
  const { server, store, limits } = given;
  if (isInCluster && given.node.addr === '')
    throw new ConfigError(`${layout.directory} belongs to a cluster: run \`shoal start\` with --addr`);
  if (!isInCluster && server['sql-port'] === 0)
    throw new ConfigError(`--sql-port 0: ${layout.directory} has local nodes, whose migration needs fixed ports`);
  // In a cluster, the stores run beside a node that has the whole budget.
  const budgetMb = isInCluster ? MIN_STORE_BUDGET_MB : localStoreBudgetMb(count, given, host);
  const label = isInCluster && { [MACHINE_LABEL]: memberNameAt(nodeAddress(given)) };
  return Array.from({ length: count }, (_, index) => {
    const own = localNodeLayout(layout, index);
    const config: Config = {
      ...given,
      // Without a status port, no health check takes the server for ready.
      server: { ...server, 'data-dir': own.directory, 'status-port': 0, cores: 1 },
      node: addressesOf(given, nodes, index),
      store: { ...store, labels: { ...store.labels, ...label } },
      limits: { ...limits, 'memory-budget-mb': budgetMb },
    };
    checkNodeSettings(config, {});
    const machine = { isFirst: index === 0, isInCluster, firstDirectory: layout.directory, endpoints: [] };
    return {
      ...describeProcess('start', config, own),
      preset: 'store',
      roles: ['node-pd', 'store'],
      peers: { kind: 'nodes', join: config.node.join, machine },
    };
  });
}
