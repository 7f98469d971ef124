/**
 * The layouts of a data directory: how to tell them apart, and where each keeps its data. Starting and recovery both
 * ask this module.
 *
 *   single server   STORE, pd/, binlog/
 *   node            the same, and NODE. Its PD, if it has one, is a member of a group.
 *   local nodes     the first node, with LOCAL_NODES. If there are more, STORES counts them and store-N/ holds them.
 *   separate role   the files of one role, without a marker
 *
 * Up to release 0.18, local nodes kept the binlog in log/. It stays there.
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
  /** The last `--stores`. There are more nodes than this if `--gateways` was higher. */
  stores: z.number().int(),
  /** All nodes serve the clients of one port. Otherwise, each of `--gateways` has a port. */
  sharesPort: z.boolean(),
  /** The server has run with `--addr`. */
  isInCluster: z.boolean(),
  /** Set while the number of nodes changes. Unless the next start asks for more nodes, it removes those beyond these. */
  keptNodes: z.number().int().positive().optional(),
  /** PD may be emptying the stores beyond `keptNodes`, or may have removed them. */
  isDraining: z.boolean().optional(),
  /** The stores that PD is or was asked to empty while `isDraining` is set. Only their folders may be erased. */
  drainedStores: z.array(z.number().int()).optional(),
});

export interface Topology extends Readonly<Omit<z.infer<typeof recordSchema>, 'format'>> {
  /** The number of folders that may hold data. */
  readonly nodes: number;
}

export interface Layout {
  readonly directory: string;
  /** A new directory counts as a single server's, and so does that of a separate role without a PD member. */
  readonly kind: 'single-server' | 'node' | 'local-nodes' | 'separate-role';
  readonly topology: Topology;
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
  /** The certificate and the RSA key for clients. */
  readonly keys: string;
}

const ONE_PROCESS: Topology = { nodes: 1, stores: 1, sharesPort: true, isInCluster: false };

export function newLayout(directory: string): Layout {
  return { directory, kind: 'single-server', topology: ONE_PROCESS, hasBinlogInLog: false };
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
    keys: directory,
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

/** Returns the folder of the keys of a local node that has a MySQL port of its own. */
export function localGatewayDirectory({ directory }: Layout, index: number): string {
  return index === 0 ? directory : join(directory, `sql-${index + 1}`);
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
async function readTopology(disk: Disk, directory: string, nodes: number): Promise<Topology | undefined> {
  const bytes = await disk.readFile(`${directory}/${RECORD_FILE}`);
  // Releases up to 0.15 ran separate roles on the same folders, and know only STORES.
  if (bytes === undefined) return nodes === 1 ? undefined : { ...ONE_PROCESS, nodes, stores: nodes, sharesPort: false };
  const { data } = recordSchema.safeParse(tryOr(undefined, () => JSON.parse(Buffer.from(bytes).toString())));
  if (data === undefined)
    throw new ConfigError(
      `${directory}/${RECORD_FILE} is damaged: delete it, and start the server with --cores or --stores`,
    );
  // One node of a cluster needs no supervisor.
  if (nodes === 1 && data.isInCluster) return undefined;
  return { ...data, nodes, stores: Math.min(data.stores, nodes) };
}

/** Rejects with ConfigError if a marker file is malformed. */
export async function readLayout(disk: Disk, directory: string): Promise<Layout> {
  const single = newLayout(directory);
  const nodes = await readNodeCount(disk, directory);
  const hasRecord = (await disk.readFile(`${directory}/${NODE_FILE}`)) !== undefined;
  // A single server becomes a local node at the moment when its PD becomes a member.
  if (nodes === 1 && !hasRecord && (await pdStateIn(disk, serverDirectories(single).pd)) !== 'member') return single;
  const topology = await readTopology(disk, directory, nodes);
  const hasBinlogInLog = (await listFileNames(disk, join(directory, STATEMENT_LOGS))).some(isBinlogEntry);
  if (topology !== undefined) return { directory, kind: 'local-nodes', topology, hasBinlogInLog };
  return { ...single, kind: hasRecord ? 'node' : 'separate-role', hasBinlogInLog };
}

/** An unchanged file is not written, so that a full disk is no obstacle. */
async function writeMarker(disk: Disk, path: string, value: unknown): Promise<void> {
  const bytes = Buffer.from(`${JSON.stringify(value)}\n`);
  const before = await disk.readFile(path);
  if (before === undefined || !bytes.equals(before)) await disk.replaceFile(path, bytes);
}

async function removeMarker(disk: Disk, directory: string, name: string): Promise<void> {
  if ((await disk.readFile(`${directory}/${name}`)) === undefined) return;
  await disk.remove(`${directory}/${name}`);
  await disk.syncDirectory(directory);
}

/** Until both files are written, LOCAL_NODES keeps or gets `keptNodes`, so a crash in between is an unfinished change. */
export async function writeTopology(disk: Disk, directory: string, topology: Topology): Promise<void> {
  const { nodes, keptNodes } = topology;
  const record = recordSchema.parse({ ...topology, format: FORMAT });
  const writeRecord = (): Promise<void> => writeMarker(disk, `${directory}/${RECORD_FILE}`, record);
  if (keptNodes !== undefined) await writeRecord();
  await (nodes === 1
    ? removeMarker(disk, directory, COUNT_FILE)
    : writeMarker(disk, `${directory}/${COUNT_FILE}`, nodes));
  await writeRecord();
}

/** Marks a single server that is about to become a local node. The mark has no effect until its PD is a member. */
export function beginConversion(disk: Disk, directory: string): Promise<void> {
  return writeTopology(disk, directory, ONE_PROCESS);
}

/** Removes the mark of a conversion that never took effect. */
export async function cancelConversion(disk: Disk, { directory, kind }: Layout): Promise<void> {
  if (kind === 'single-server') await removeMarker(disk, directory, RECORD_FILE);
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
