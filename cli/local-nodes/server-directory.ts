/**
 * What a data directory records about its local nodes. The file STORES has their number, which cannot shrink because
 * each holds data, and LOCAL_NODES has the rest. Releases up to 0.15 ran separate roles on the same folders and know only
 * STORES, so neither an upgrade nor a rollback moves any data.
 */

import { join } from 'node:path';
import { z } from 'zod';
import { ConfigError, type Disk, tryOr } from '../../base/index.ts';
import type { Config } from '../config.ts';

const FORMAT = 1;

const recordSchema = z.object({
  format: z.literal(FORMAT),
  /** The lowest valid `--stores`. There are more nodes than this if `--gateways` was higher. */
  stores: z.number().int(),
  /** All nodes serve the clients of one port. Otherwise, each of `--gateways` has a port. */
  sharesPort: z.boolean(),
  /** The server has run with `--addr`. */
  isInCluster: z.boolean(),
});

export interface Topology extends Readonly<Omit<z.infer<typeof recordSchema>, 'format'>> {
  readonly nodes: number;
}

const ONE_PROCESS: Topology = { nodes: 1, stores: 1, sharesPort: false, isInCluster: false };

/** Rejects with ConfigError if a file is malformed. */
export async function readTopology(disk: Disk, { server }: Config): Promise<Topology> {
  const { 'data-dir': directory, memory } = server;
  const count = memory ? undefined : await disk.readFile(`${directory}/STORES`);
  if (count === undefined) return ONE_PROCESS;
  const nodes = Number(Buffer.from(count).toString());
  if (!Number.isSafeInteger(nodes) || nodes < 2)
    throw new ConfigError(`${directory}/STORES does not contain a valid number of stores`);
  const bytes = await disk.readFile(`${directory}/LOCAL_NODES`);
  if (bytes === undefined) return { ...ONE_PROCESS, nodes, stores: nodes };
  const { data } = recordSchema.safeParse(tryOr(undefined, () => JSON.parse(Buffer.from(bytes).toString())));
  if (data === undefined)
    throw new ConfigError(
      `${directory}/LOCAL_NODES is damaged: delete it, and start the server with --cores or --stores`,
    );
  return { ...data, nodes, stores: Math.min(data.stores, nodes) };
}

/** STORES is written last, and commits the change. An unchanged file is not written, so that a full disk is no obstacle. */
export async function writeTopology(disk: Disk, directory: string, topology: Topology): Promise<void> {
  const record = recordSchema.parse({ ...topology, format: FORMAT });
  for (const [name, value] of Object.entries({ LOCAL_NODES: record, STORES: topology.nodes })) {
    const bytes = Buffer.from(`${JSON.stringify(value)}\n`);
    const before = await disk.readFile(`${directory}/${name}`);
    if (before === undefined || !bytes.equals(before)) await disk.replaceFile(`${directory}/${name}`, bytes);
  }
}

/** Returns what `shoal start` must run. Throws ConfigError if the settings conflict. */
export function resolveTopology({ server, node }: Config, former: Topology): Topology {
  const { 'data-dir': directory, cores, gateways } = server;
  const hasOwnPorts = server.stores > 0 || gateways > 0;
  if (cores > 0 && hasOwnPorts) throw new ConfigError('--cores cannot be combined with --stores or --gateways');
  const stores = cores || server.stores || former.stores;
  const flag = `${cores > 0 ? '--cores' : '--stores'} ${stores}`;
  if (stores < (cores > 0 ? former.nodes : former.stores))
    throw new ConfigError(
      `${flag}: ${former.nodes} stores hold the data in ${directory}. Start as many, or copy the data into a new directory ` +
        'with `shoal backup` and `shoal restore`',
    );
  if (stores === 1) {
    if (gateways > 1) throw new ConfigError('several gateways require several stores: add --stores');
    return ONE_PROCESS;
  }
  if (server.memory) throw new ConfigError(`--memory requires a single store, and cannot be combined with ${flag}`);
  const isInCluster = node.addr !== '';
  if (former.isInCluster && !isInCluster)
    throw new ConfigError(`${directory} belongs to a cluster: run \`shoal start\` with --addr`);
  if (isInCluster && former.nodes > 1 && !former.isInCluster && server['hold-upgrade'])
    throw new ConfigError(
      '--hold-upgrade: a server that starts a cluster cannot be rolled back; omit this flag or --addr',
    );
  const sharesPort = cores > 0 || (former.sharesPort && !hasOwnPorts);
  return { nodes: Math.max(stores, gateways, former.nodes), stores, sharesPort, isInCluster };
}

export function binlogDirectoryIn(directory: string): string {
  return join(directory, 'log');
}

/** Moves the binlog of a former single process. Every start calls this, which completes an interrupted move. */
export async function moveBinlog(disk: Disk, directory: string): Promise<void> {
  const target = binlogDirectoryIn(directory);
  await disk.makeDirectory(target);
  for (const name of await disk.list(directory))
    if (name === 'binlog' || name.startsWith('binlog-')) await disk.rename(join(directory, name), join(target, name));
}
