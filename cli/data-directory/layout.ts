/**
 * The layouts of a data directory: how to tell them apart, and where each keeps its data. Starting and recovery both
 * ask this module.
 *
 *   single server   STORE, pd/, binlog/
 *   node            the same, and NODE. Its PD, if it has one, is a member of a group.
 *   local nodes     the first node, with LOCAL_NODES. If there are more, STORES counts them and store-N/ holds them.
 *   separate role   the files of one role, without a marker
 *
 * Only releases up to 0.19 ran local nodes, and a start migrates them (`../former-local-nodes/`). Up to 0.18, they kept the
 * binlog in log/. It stays there on a node.
 */

import { join } from 'node:path';
import { z } from 'zod';
import { ConfigError, type Disk, tryOr } from '../../base/index.ts';
import { listFileNames, NODE_FILE } from '../../tikv-lite/index.ts';
import type { ServerCommand } from '../config.ts';

const FORMAT = 1;
const COUNT_FILE = 'STORES';
const RECORD_FILE = 'LOCAL_NODES';
const STATEMENT_LOGS = 'log';

const recordSchema = z.object({
  format: z.literal(FORMAT),
  /** The server has run with `--addr`. */
  isInCluster: z.boolean(),
  /** The stores that PD is or was asked to empty. Only their folders may be erased. */
  drainedStores: z.array(z.number().int()).default([]),
});

export interface LocalNodes extends Readonly<Omit<z.infer<typeof recordSchema>, 'format'>> {
  /** The number of folders that may hold data. */
  readonly count: number;
}

export interface Layout {
  readonly directory: string;
  /** A new directory counts as a single server's, and so does that of a separate role without a PD member. */
  readonly kind: 'single-server' | 'node' | 'local-nodes' | 'separate-role';
  /** Present for the kind 'local-nodes'. */
  readonly localNodes?: LocalNodes;
  readonly hasBinlogInLog: boolean;
}

/** Where each role of a process keeps its files. */
export interface Directories {
  /** `--data-dir`, which also holds the statement logs and temporary files. */
  readonly data: string;
  readonly store: string;
  readonly pd: string;
  /** The parent of `binlog/` and the `binlog-*` entries. */
  readonly binlog: string;
  /** The parent of a columnar node's files. */
  readonly columnarNode: string;
  /** The columnar replicas of the SQL layer. Without this folder, they are rebuilt at each start. */
  readonly replicas: string | undefined;
}

export function newLayout(directory: string): Layout {
  return { directory, kind: 'single-server', hasBinlogInLog: false };
}

/** Returns the folders of `shoal start`. */
export function serverDirectories({ directory, hasBinlogInLog }: Layout): Directories {
  return {
    data: directory,
    store: directory,
    pd: join(directory, 'pd'),
    binlog: hasBinlogInLog ? join(directory, STATEMENT_LOGS) : directory,
    columnarNode: join(directory, 'columnar-node'),
    replicas: join(directory, 'columnar'),
  };
}

/** A role that has a command of its own gets the directory itself. */
export function separateDirectories(command: Exclude<ServerCommand, 'start'>, directory: string): Directories {
  return {
    ...serverDirectories(newLayout(directory)),
    ...(command === 'pd' && { pd: directory }),
    ...(command === 'columnar' && { columnarNode: directory }),
    replicas: undefined,
  };
}

/** Returns the layout of one local node's own directory. `index` counts from 0. */
export function localNodeLayout(server: Layout, index: number): Layout {
  return index === 0 ? server : newLayout(join(server.directory, `store-${index + 1}`));
}

export async function pdStateIn(disk: Disk, pdDirectory: string): Promise<'none' | 'single-server' | 'member'> {
  if ((await disk.readFile(`${pdDirectory}/member`)) !== undefined) return 'member';
  return (await disk.readFile(`${pdDirectory}/cluster`)) === undefined ? 'none' : 'single-server';
}

/** A statement log may have any name that ends in `.log`. */
function isBinlogEntry(name: string): boolean {
  return /^binlog(-|$)/.test(name) && !name.includes('.log');
}

async function readNodeCount(disk: Disk, directory: string): Promise<number> {
  const bytes = await disk.readFile(`${directory}/${COUNT_FILE}`);
  if (bytes === undefined) return 1;
  const nodes = Number(Buffer.from(bytes).toString());
  if (Number.isSafeInteger(nodes) && nodes >= 2) return nodes;
  throw new ConfigError(`${directory}/${COUNT_FILE} does not contain a valid number of stores`);
}

/** Returns undefined unless the directory belongs to local nodes. */
async function readLocalNodes(disk: Disk, directory: string): Promise<LocalNodes | undefined> {
  const count = await readNodeCount(disk, directory);
  const bytes = await disk.readFile(`${directory}/${RECORD_FILE}`);
  // Releases up to 0.15 ran separate roles on the same folders, and know only STORES.
  if (bytes === undefined) return count === 1 ? undefined : { count, isInCluster: false, drainedStores: [] };
  const { data } = recordSchema.safeParse(tryOr(undefined, () => JSON.parse(Buffer.from(bytes).toString())));
  if (data === undefined) throw new ConfigError(`${directory}/${RECORD_FILE} is damaged: put the intact file back`);
  return count === 1 && data.isInCluster ? undefined : { ...data, count };
}

/** Rejects with ConfigError if a marker file is malformed. */
export async function readLayout(disk: Disk, directory: string): Promise<Layout> {
  const single = newLayout(directory);
  const localNodes = await readLocalNodes(disk, directory);
  const hasBinlogInLog = (await listFileNames(disk, join(directory, STATEMENT_LOGS))).some(isBinlogEntry);
  if (localNodes !== undefined) return { directory, kind: 'local-nodes', localNodes, hasBinlogInLog };
  if ((await disk.readFile(`${directory}/${NODE_FILE}`)) !== undefined)
    return { directory, kind: 'node', hasBinlogInLog };
  const isMember = (await pdStateIn(disk, serverDirectories(single).pd)) === 'member';
  return isMember ? { directory, kind: 'separate-role', hasBinlogInLog } : single;
}

async function removeMarker(disk: Disk, directory: string, name: string): Promise<void> {
  if ((await disk.readFile(`${directory}/${name}`)) === undefined) return;
  await disk.remove(`${directory}/${name}`);
  await disk.syncDirectory(directory);
}

/** Adds to the stores whose folders may be erased. Release 0.19 takes the record for an interrupted `--cores 1`. */
export function markDraining(
  disk: Disk,
  directory: string,
  { isInCluster, drainedStores: earlier }: LocalNodes,
  storeIds: readonly number[],
): Promise<void> {
  const drainedStores = [...new Set([...earlier, ...storeIds])];
  const record = {
    format: FORMAT,
    stores: 1,
    sharesPort: true,
    isInCluster,
    keptNodes: 1,
    isDraining: true,
    drainedStores,
  };
  return disk.replaceFile(`${directory}/${RECORD_FILE}`, Buffer.from(`${JSON.stringify(record)}\n`));
}

/** Records that only the first node is left. In a cluster, that is an ordinary node. */
export async function forgetFurtherNodes(disk: Disk, directory: string, { isInCluster }: LocalNodes): Promise<void> {
  await removeMarker(disk, directory, COUNT_FILE);
  if (isInCluster) await forgetLocalNodes(disk, directory);
}

export function forgetLocalNodes(disk: Disk, directory: string): Promise<void> {
  return removeMarker(disk, directory, RECORD_FILE);
}

/** Gives a node whose PD has become a standalone one the files of a single server. Columnar replicas are rebuilt. */
export async function forgetNode(disk: Disk, { data, replicas }: Directories): Promise<void> {
  const logs = join(data, STATEMENT_LOGS);
  const binlogEntries = (await listFileNames(disk, logs)).filter(isBinlogEntry);
  for (const name of binlogEntries) await disk.rename(join(logs, name), join(data, name));
  if (binlogEntries.length > 0) await disk.syncDirectory(logs);
  if (replicas !== undefined) await disk.remove(replicas);
  await disk.syncDirectory(data);
  await removeMarker(disk, data, NODE_FILE);
}

/** Completes the move of the binlog into log/, which an earlier release may have left unfinished. */
export async function finishBinlogMove(disk: Disk, { data, binlog }: Directories): Promise<void> {
  if (binlog === data) return;
  for (const name of (await disk.list(data)).filter(isBinlogEntry))
    await disk.rename(join(data, name), join(binlog, name));
}

/**
 * Deletes the files of a local node whose store PD has removed, or has never known. The statement logs stay, because they
 * may be an audit trail. The store's identity goes last, so that an interrupted call can be repeated. Data without an
 * identity is left alone, because nothing says that it has been moved.
 */
export async function eraseLocalNode(disk: Disk, directory: string): Promise<void> {
  const identities = ['JOIN', 'STORE'];
  const names = await listFileNames(disk, directory);
  const isIdentified = identities.some((name) => names.includes(name));
  if (names.length === 0) return disk.remove(directory);
  if (!isIdentified && (names.includes('kv') || names.includes('raft'))) return;
  for (const name of names)
    if (![...identities, STATEMENT_LOGS].includes(name)) await disk.remove(join(directory, name));
  await disk.syncDirectory(directory);
  for (const name of identities) await removeMarker(disk, directory, name);
  if ((await listFileNames(disk, join(directory, STATEMENT_LOGS))).length === 0) await disk.remove(directory);
}
