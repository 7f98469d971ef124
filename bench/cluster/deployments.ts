/** Starts the deployments whose costs are compared, each with all its processes on this machine. */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Connection, RowDataPacket } from 'mysql2/promise';
import type { ResourceStack } from '../../base/index.ts';
import { untilReplicated } from '../../test/support/cluster-view.ts';
import { type NodeCluster, startNodes } from '../../test/support/node-cluster.ts';
import { PlaygroundProcess } from '../../test/support/playground-process.ts';
import { startServer } from '../../test/support/server-process.ts';
import { openPeer } from '../oltp/peer.ts';
import { connect } from '../oltp/side-by-side.ts';
import { capture, type Target } from '../oltp/sysbench.ts';

export interface Deployment {
  readonly name: string;
  /** The MySQL ports that accept writes. */
  readonly ports: readonly number[];
  readonly pids: ReadonlyMap<string, number | undefined>;
  /** The status ports of the processes that have a store. */
  readonly storePorts: readonly number[];
  /** Resolves when the replicas have applied all transactions, so that their work is counted. */
  catchUp?(): Promise<void>;
  /** Makes PD spread the leaders evenly, whatever the load. */
  scatterLeaders?(): Promise<void>;
}

export function targetOf({ name, ports }: Deployment): Target {
  return { name, host: '127.0.0.1', port: ports[0] ?? 0, pid: undefined };
}

const PROGRAM = join(import.meta.dirname, '..', '..', 'cli', 'shoal.cjs');
export const REPLICAS = 3;
const ER_CANT_OPEN_LIBRARY = 1126;

export async function openSingle(opened: ResourceStack, checkout?: string): Promise<Deployment> {
  const { sqlPort, statusPort, child } = opened.add(await startServer({ checkout }), (it) => it.stop());
  return { name: 'one server', ports: [sqlPort], pids: new Map([['shoal', child.pid]]), storePorts: [statusPort] };
}

async function ignoreLoad({ pd, pdDirectory }: NodeCluster): Promise<void> {
  for (const scheduler of ['leader-affinity', 'balance-hot-region'])
    await capture(process.execPath, [
      PROGRAM,
      'ctl',
      '--data-dir',
      pdDirectory,
      '--pd',
      pd.address,
      'scheduler',
      'pause',
      scheduler,
    ]);
}

/** `checkout` is another built version of Shoal. */
export async function openNodes(
  opened: ResourceStack,
  checkout?: string,
  count = REPLICAS,
  isSecure = true,
): Promise<Deployment> {
  const cluster = opened.add(await startNodes(count, { checkout, isSecure }), (it) => it.stop());
  await untilReplicated(cluster, REPLICAS);
  const { nodes } = cluster;
  return {
    name: `${count} ${checkout === undefined ? 'nodes' : 'baseline nodes'}${isSecure ? '' : ' without TLS'}`,
    scatterLeaders: () => ignoreLoad(cluster),
    ports: nodes.map(({ sqlPort }) => sqlPort),
    pids: new Map(nodes.map(({ name, process }) => [name, process?.child.pid])),
    storePorts: nodes.map(({ statusPort }) => statusPort),
  };
}

/** A playground with its defaults: three PD members, three stores, two gateways and a binlog node. */
async function openRoles(opened: ResourceStack): Promise<Deployment> {
  const directory = opened.add(await mkdtemp(join(tmpdir(), 'shoal-costs-')), (it) => rm(it, { recursive: true }));
  const playground = await PlaygroundProcess.start(['--data-dir', directory]);
  const { parts } = opened.add(playground, async (it) => void (await it.end('SIGTERM')));
  return {
    name: 'separate roles',
    ports: parts.filter(({ role }) => role === 'sql').map(({ port }) => port),
    pids: new Map(parts.map(({ name, pid }) => [name, pid])),
    storePorts: parts.filter(({ role }) => role === 'store').map(({ statusPort }) => statusPort),
  };
}

/** Returns false if this build of MySQL lacks the plugin. */
async function enableSemisync(connection: Connection, side: 'source' | 'replica'): Promise<boolean> {
  try {
    await connection.query(`INSTALL PLUGIN rpl_semi_sync_${side} SONAME 'semisync_${side}.so'`);
  } catch (error) {
    if ((error as { readonly errno?: number }).errno === ER_CANT_OPEN_LIBRARY) return false;
    throw error;
  }
  await connection.query(`SET GLOBAL rpl_semi_sync_${side}_enabled = ON`);
  return true;
}

/** A source and two replicas, all with durable commits and a binlog. */
async function openMySql(opened: ResourceStack): Promise<Deployment> {
  const pids = new Map<string, number | undefined>();
  const start = async (name: string): Promise<{ readonly port: number; readonly sql: Connection }> => {
    const options = [`--server-id=${pids.size + 1}`, '--gtid-mode=ON', '--enforce-gtid-consistency=ON'];
    const server = opened.add(await openPeer(undefined, options), (it) => it.close());
    pids.set(name, server.pid);
    return { port: server.port, sql: opened.add(await connect(server), (it) => it.end()) };
  };
  const source = await start('source');
  const replicas = [await start('replica1'), await start('replica2')];
  const isSemisync = await enableSemisync(source.sql, 'source');
  for (const { sql } of replicas) {
    await enableSemisync(sql, 'replica');
    const place = "SOURCE_HOST = '127.0.0.1', SOURCE_PORT = ?, SOURCE_USER = 'root'";
    await sql.query(`CHANGE REPLICATION SOURCE TO ${place}, SOURCE_AUTO_POSITION = 1`, [source.port]);
    await sql.query('START REPLICA');
  }
  const catchUp = async (): Promise<void> => {
    const [[executed]] = await source.sql.query<RowDataPacket[]>('SELECT @@gtid_executed AS gtids');
    for (const { sql } of replicas) await sql.query('DO WAIT_FOR_EXECUTED_GTID_SET(?)', [executed?.['gtids']]);
  };
  return {
    name: `MySQL ×3, ${isSemisync ? 'semisync' : 'async'}`,
    ports: [source.port],
    pids,
    storePorts: [],
    catchUp,
  };
}

export const CLUSTERS: Readonly<Record<string, (opened: ResourceStack) => Promise<Deployment>>> = {
  nodes: openNodes,
  roles: openRoles,
  mysql: openMySql,
};
