/** Decides from the flags and the data directory which local nodes `shoal start` runs. */

import { ConfigError } from '../../base/index.ts';
import type { Config } from '../config.ts';
import type { Layout, Topology } from '../data-directory/layout.ts';

/** Returns whether data must be moved off some nodes, or such a move must be settled, before `wanted` can run. */
export function needsDraining(former: Topology, wanted: Topology): boolean {
  return wanted.nodes < former.nodes || former.isDraining === true;
}

/** Returns whether a server of local nodes starts with `--addr` for the first time. */
export function becomesCluster({ kind, topology: former }: Layout, wanted: Topology): boolean {
  return kind === 'local-nodes' && !former.isInCluster && wanted.isInCluster;
}

function checkTransition({ server }: Config, layout: Layout, wanted: Topology): void {
  const { directory, topology: former } = layout;
  if (former.isInCluster && !wanted.isInCluster)
    throw new ConfigError(`${directory} belongs to a cluster: run \`shoal start\` with --addr`);
  if (becomesCluster(layout, wanted) && needsDraining(former, wanted))
    throw new ConfigError('--addr: lower the number of local nodes in a start without this flag first');
  if (!server['hold-upgrade']) return;
  if (becomesCluster(layout, wanted))
    throw new ConfigError(
      '--hold-upgrade: a server that starts a cluster cannot be rolled back; omit this flag or --addr',
    );
  if (wanted.nodes < (former.keptNodes ?? former.nodes))
    throw new ConfigError(
      `--hold-upgrade: finish the upgrade before you lower the number of local nodes, which is ${former.nodes}`,
    );
}

/** Returns undefined if the server is one process without a supervisor. Throws ConfigError if the settings conflict. */
export function resolveTopology(config: Config, layout: Layout): Topology | undefined {
  const { server, node } = config;
  const { cores, gateways } = server;
  const { topology: former } = layout;
  const hasOwnPorts = server.stores > 0 || gateways > 0;
  if (cores > 0 && hasOwnPorts) throw new ConfigError('--cores cannot be combined with --stores or --gateways');
  const stores = cores || server.stores || former.stores;
  if (stores === 1 && gateways > 1) throw new ConfigError('several gateways require several stores: add --stores');
  // The nodes that an earlier `--gateways` has added stay, unless the number is lowered.
  const kept = cores > 0 || stores < former.stores ? 0 : (former.keptNodes ?? former.nodes);
  const nodes = Math.max(stores, gateways, kept);
  if (nodes === 1 && layout.kind !== 'local-nodes') return undefined;
  if (server.memory)
    throw new ConfigError(
      `--memory requires a single store, and cannot be combined with ${cores > 0 ? '--cores' : '--stores'} ${stores}`,
    );
  const sharesPort = cores > 0 || (former.sharesPort && !hasOwnPorts);
  const wanted = { nodes, stores, sharesPort, isInCluster: node.addr !== '' };
  checkTransition(config, layout, wanted);
  return wanted;
}
