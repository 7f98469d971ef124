/** Derives the configuration of each local node from that of the server: its ports, folders and share of the memory. */

import { ConfigError } from '../../base/index.ts';
import { MACHINE_LABEL } from '../../pd/index.ts';
import { addressText, parseAddress } from '../cluster-options.ts';
import type { Config } from '../config.ts';
import { type Layout, localGatewayDirectory, localNodeLayout, type Topology } from '../data-directory/layout.ts';
import { checkNodeSettings, memberNameAt, nodeAddress } from '../node/settings.ts';
import { HOST, MAX_PORT, nameOf, PORT_RANGE_SIZE, PORT_RANGES, STATUS_PORT_OFFSET } from '../playground/layout.ts';

export interface LocalNodePlan {
  readonly name: string;
  readonly config: Config;
  /** The node's own directory. */
  readonly layout: Layout;
  /** Only the first node may run a PD member and the binlog, so that a machine has one vote. */
  readonly isFirst: boolean;
  readonly firstDirectory: string;
  readonly isInCluster: boolean;
  readonly sharesPort: boolean;
  /** Otherwise, the node serves only the connections that the supervisor hands over. */
  readonly hasOwnPort: boolean;
  /** Holds the certificate and the RSA key, which must be the same for all clients of a port. */
  readonly keyDirectory: string;
}

/**
 * Returns where a server without a node record may have served its binlog: in a separate process up to release 0.15, and
 * on the first node during a held upgrade from it. `firstPdAddress` tells the ports that it began with.
 */
export function unrecordedBinlogAddresses({ server }: Config, firstPdAddress: string): readonly string[] {
  const bases = [server['sql-port'], parseAddress(firstPdAddress).port - PORT_RANGES.pd.offset];
  return bases.flatMap((base) => [PORT_RANGES.pd, PORT_RANGES.binlog].map(({ offset }) => `${HOST}:${base + offset}`));
}

function checkPorts({ server, node }: Config, nodes: number): void {
  const { 'sql-port': base, 'status-port': status } = server;
  if (base === 0) throw new ConfigError('--sql-port 0: a server with several processes needs fixed ports');
  if (base + PORT_RANGE_SIZE - 1 > MAX_PORT)
    throw new ConfigError(
      `--sql-port ${base}: several processes need ${PORT_RANGE_SIZE} consecutive ports up to ${MAX_PORT}`,
    );
  if (status >= base && status < base + PORT_RANGE_SIZE)
    throw new ConfigError(
      `--status-port ${status}: with several processes, the ${PORT_RANGE_SIZE} ports starting at ${base} are reserved`,
    );
  if (node.addr === '') return;
  const { port: first } = parseAddress(node.addr);
  const overlaps = (from: number, count: number): boolean => first < from + count && from < first + nodes;
  if (
    overlaps(base, 1) ||
    overlaps(status, 1) ||
    overlaps(base + STATUS_PORT_OFFSET, PORT_RANGE_SIZE - STATUS_PORT_OFFSET)
  )
    throw new ConfigError(`--addr ${node.addr}: the ${nodes} ports starting there overlap the MySQL or status ports`);
}

function addressesOf({ server, node }: Config, index: number): Config['node'] {
  if (node.addr === '') {
    const offset = index === 0 ? PORT_RANGES.pd.offset : PORT_RANGES.store.offset + index;
    return { ...node, addr: `${HOST}:${server['sql-port'] + offset}` };
  }
  if (index === 0) return node;
  const shifted = (text: string): string =>
    text && addressText({ ...parseAddress(text), port: parseAddress(text).port + index });
  return { ...node, addr: shifted(node.addr), 'advertise-addr': shifted(node['advertise-addr']), join: [] };
}

/** `budgetMb` is the memory of each node. Throws ConfigError. */
export function planLocalNodes(
  given: Config,
  serverLayout: Layout,
  topology: Topology,
  budgetMb: number,
): readonly LocalNodePlan[] {
  const { nodes, sharesPort, isInCluster } = topology;
  const { server, store, columnar } = given;
  const { 'sql-port': base } = server;
  checkPorts(given, nodes);
  const machine = isInCluster && { [MACHINE_LABEL]: memberNameAt(nodeAddress(given)) };
  return Array.from({ length: nodes }, (_, index) => {
    const isFirst = index === 0;
    const layout = localNodeLayout(serverLayout, index);
    const hasOwnPort = !sharesPort && index < Math.max(1, server.gateways);
    const ownSettings = !isFirst && {
      'data-dir': layout.directory,
      'sql-port': hasOwnPort ? base + index : base,
      'status-port': base + STATUS_PORT_OFFSET + (hasOwnPort ? 0 : PORT_RANGES.store.offset) + index,
      socket: sharesPort ? server.socket : '',
      init: '',
    };
    const config: Config = {
      ...given,
      server: { ...server, stores: 0, gateways: 0, ...ownSettings },
      node: addressesOf(given, index),
      store: { ...store, labels: { ...store.labels, ...machine } },
      limits: { ...given.limits, 'memory-budget-mb': budgetMb },
      flight: isFirst ? given.flight : { ...given.flight, mode: 'off' },
      http: isFirst ? given.http : { ...given.http, mode: 'off' },
      // No client would read the columnar replicas of a node without a port.
      columnar: sharesPort || hasOwnPort ? columnar : { ...columnar, mode: 'off' },
    };
    checkNodeSettings(config, {});
    return {
      name: nameOf('node', index + 1),
      config,
      layout,
      isFirst,
      firstDirectory: serverLayout.directory,
      isInCluster,
      sharesPort,
      hasOwnPort,
      keyDirectory: localGatewayDirectory(serverLayout, hasOwnPort ? index : 0),
    };
  });
}
