/**
 * What a node's data directory says about its cluster, and how the node therefore starts. The file `NODE` is written
 * before the first attempt to join, so a node that is killed at any step resumes, with or without `--join`.
 */

import { z } from 'zod';
import { ConfigError, type Disk } from '../../base/index.ts';
import { NODE_FILE } from '../../tikv-lite/index.ts';
import type { Config } from '../config.ts';
import { nodeAddress } from './settings.ts';

export const FORMAT = 1;

const recordSchema = z.object({
  format: z.literal(FORMAT),
  address: z.string(),
  /** Absent until the cluster has admitted the node. */
  clusterId: z.string().regex(/^\d+$/).optional(),
  /** The last known addresses of the PD members, or the list in `--join` until the node is admitted. */
  peers: z.array(z.string()).readonly(),
  /** The new addresses from `shoal recover --move`, by old address, until the node has started with them. */
  moves: z.record(z.string(), z.string()).optional(),
});

export type NodeRecord = Omit<z.infer<typeof recordSchema>, 'format'>;

export interface DirectoryState {
  readonly record: NodeRecord | undefined;
  /** The cluster of the store, if there is one. */
  readonly storeClusterId: bigint | undefined;
  readonly pd: 'none' | 'single-server' | 'member';
}

export interface StartPlan {
  /** 'grow' turns a single server into the first node. */
  readonly kind: 'create' | 'grow' | 'join' | 'resume';
  readonly clusterId: bigint | undefined;
  readonly peers: readonly string[];
}

export async function writeRecord(disk: Disk, directory: string, record: NodeRecord): Promise<void> {
  const path = `${directory}/${NODE_FILE}`;
  const { address, clusterId, peers, moves } = record;
  const bytes = Buffer.from(`${JSON.stringify({ format: FORMAT, address, clusterId, peers, moves })}\n`);
  const before = await disk.readFile(path);
  if (before === undefined || !bytes.equals(before)) await disk.replaceFile(path, bytes);
}

/** Rejects with ConfigError if the file is damaged. */
export async function readRecord(disk: Disk, directory: string): Promise<NodeRecord | undefined> {
  const path = `${directory}/${NODE_FILE}`;
  const bytes = await disk.readFile(path);
  try {
    return bytes && recordSchema.parse(JSON.parse(Buffer.from(bytes).toString()));
  } catch (error) {
    if (!(error instanceof SyntaxError || error instanceof z.ZodError)) throw error;
    throw new ConfigError(`${path} is damaged: delete it, and start the node with --join`);
  }
}

export async function pdStateIn(disk: Disk, directory: string): Promise<DirectoryState['pd']> {
  if ((await disk.readFile(`${directory}/pd/member`)) !== undefined) return 'member';
  return (await disk.readFile(`${directory}/pd/cluster`)) === undefined ? 'none' : 'single-server';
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
