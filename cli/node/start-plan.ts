/** Decides from a node's settings and its data directory whether it creates, grows, joins or resumes a cluster. */

import { ConfigError } from '../../base/index.ts';
import type { Config } from '../config.ts';
import type { DirectoryState } from '../data-directory/claim-directory.ts';
import { nodeAddress } from './settings.ts';

export interface StartPlan {
  /** 'grow' turns a single server into the first node. */
  readonly kind: 'create' | 'grow' | 'join' | 'resume';
  readonly clusterId: bigint | undefined;
  readonly peers: readonly string[];
}

/** Throws ConfigError if the settings contradict the directory. */
export function planStart(config: Config, { record, storeClusterId, pd }: DirectoryState): StartPlan {
  const { 'data-dir': directory, 'hold-upgrade': holdsUpgrade } = config.server;
  const { join } = config.node;
  const address = nodeAddress(config);
  const clusterId = storeClusterId ?? (record?.clusterId === undefined ? undefined : BigInt(record.clusterId));
  const known = record?.peers ?? [];
  if (pd === 'member' || record?.clusterId !== undefined) {
    const moved = (old: string): string => record?.moves?.[old] ?? old;
    const peers = known.filter((peer) => peer !== record?.address).map(moved);
    if (record !== undefined && moved(record.address) !== address && pd === 'member' && peers.length > 0)
      throw new ConfigError(
        `${directory} belongs to the node at ${moved(record.address)}, and a PD member cannot change its address by itself. Stop all nodes, and run \`shoal recover --move ${record.address}=${address}\` on each, listing every address that changes`,
      );
    return { kind: 'resume', clusterId, peers };
  }
  if (pd === 'single-server') {
    if (join.length > 0 && !join.includes(address))
      throw new ConfigError(
        `${directory} holds the data of a single server, which cannot join another cluster. Join with an empty --data-dir, or omit --join and let empty nodes join this one`,
      );
    if (clusterId === undefined)
      throw new ConfigError(`${directory}/STORE is missing: start the server without --addr first`);
    if (holdsUpgrade)
      throw new ConfigError(
        '--hold-upgrade: a server that becomes a node cannot be rolled back; omit this flag or --addr',
      );
    return { kind: 'grow', clusterId, peers: [] };
  }
  const peers = join.length > 0 ? join : known;
  if (peers.some((peer) => peer !== address)) return { kind: 'join', clusterId, peers };
  if (clusterId === undefined) return { kind: 'create', clusterId, peers: [] };
  throw new ConfigError(
    `${directory} holds a store of cluster ${clusterId}, but not its PD: name a node of that cluster with --join`,
  );
}
