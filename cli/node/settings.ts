/** Checks the settings of `shoal start` that concern nodes, before anything is opened. */

import { ConfigError } from '../../base/index.ts';
import { parseAddress } from '../cluster-options.ts';
import type { Config } from '../config.ts';

/** A single server ignores the keys of these flags in a file that it shares with a cluster, but refuses the flags. */
const NODE_FLAGS = {
  token: '--token',
  tokenFile: '--token-file',
  ca: '--ca',
  labels: '--labels',
  pdMembers: '--pd-members',
  certAllowedCn: '--cert-allowed-cn',
};
const MAX_PORT = 65_535;

export function isWildcard(host: string): boolean {
  return /^[0.:]+$/.test(host);
}

export function nodeAddress({ node }: Config): string {
  return node['advertise-addr'] || node.addr;
}

export function joinsAnotherNode(config: Config): boolean {
  const [first] = config.node.join;
  return first !== undefined && first !== nodeAddress(config);
}

/** Returns the host of the MySQL and status ports, as the cluster lists it. */
export function gatewayHost(config: Config): string {
  const { host } = config.server;
  // Nodes on different machines would all have the same wildcard or loopback address.
  const isAmbiguous = isWildcard(host) || ['127.0.0.1', '::1', 'localhost'].includes(host);
  return isAmbiguous ? parseAddress(nodeAddress(config)).host : host;
}

/** Throws ConfigError. `flags` are the parsed flags of the command. */
export function checkNodeSettings(config: Config, flags: object): void {
  const { node, server } = config;
  if (node.addr === '') {
    const given = Object.entries(NODE_FLAGS).flatMap(([name, flag]) => (name in flags ? [flag] : []));
    if (node['advertise-addr'] !== '') given.push('--advertise-addr');
    if (node.join.length > 0) given.push('--join');
    if (given.length === 0) return;
    throw new ConfigError(
      `${given.at(-1)} requires --addr HOST:PORT, the address on which a node listens for the others`,
    );
  }
  for (const address of [node.addr, nodeAddress(config), ...node.join]) {
    const { port } = parseAddress(address);
    if (port === 0 || port > MAX_PORT)
      throw new ConfigError(`${address}: a node needs a fixed port from 1 to ${MAX_PORT}`);
  }
  if (isWildcard(parseAddress(nodeAddress(config)).host))
    throw new ConfigError(
      `other nodes cannot connect to ${nodeAddress(config)}: give this machine's address with --advertise-addr`,
    );
  if ([server['sql-port'], server['status-port']].includes(parseAddress(node.addr).port))
    throw new ConfigError(`--addr ${node.addr}: the port must differ from --sql-port and --status-port`);
  if (server.memory) throw new ConfigError('--memory cannot be combined with --addr: a node keeps its data on disk');
}

/** Returns the name of the PD member of the node at `address`. */
export function memberNameAt(address: string): string {
  return address.replaceAll(/[^A-Za-z0-9.]+/g, '-');
}
