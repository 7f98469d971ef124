/**
 * The role 'binlog': a node that writes the binary log of a cluster and serves it to the gateways, which relay it to
 * replicas and CDC tools. If there are several nodes, they write identical files.
 */

import { Metrics, type ResourceStack } from '../../base/index.ts';
import { binlogpb } from '../../base/rpc/index.ts';
import { type BinlogNode, openBinlogNode, type PeerBinlogNodes } from '../../binlog/index.ts';
import {
  addBinlogService,
  announceNode,
  ClusterForker,
  LogComparer,
  RemoteComparedNodes,
  RemoteLog,
  startStatusPublisher,
} from '../../binlog/remote/index.ts';
import { ClockSkew, serverUuid as readServerUuid } from '../../sql/index.ts';
import { openClusterClock } from '../../tikv-lite/index.ts';
import type { Assembly, Role } from '../assembly/assembly.ts';
import type { OpenedRole } from '../assembly/process.ts';
import { reportOf } from '../assembly/process-status.ts';
import type { RoleServer } from '../assembly/role-server.ts';
import { watchClock } from '../clock-watch.ts';
import { addressText, lockDirectory } from '../cluster-options.ts';
import { registerBinlogMetrics } from '../status/binlog-metrics.ts';
import type { StatusSource } from '../status/status-server.ts';
import { expectedBinlogNodes, startFormatUpgrade, startGcBarrierRenewal } from './binlog-members.ts';
import { type ClusterConnection, connectCluster } from './connect-cluster.ts';

/** The shutdown timeout. The files are safe even without a graceful shutdown. */
const CLOSE_TIMEOUT_MS = 10_000;

export interface BinlogRoleOptions extends ClusterConnection {
  readonly directory: string;
}

export interface BinlogComponent {
  readonly node: BinlogNode;
  readonly comparer: LogComparer;
}

/** Opens a binlog node and adds its service to `server`. `announceBinlog` must follow once the server listens. */
export async function openBinlogComponent(
  server: RoleServer,
  place: BinlogRoleOptions,
  opened: ResourceStack,
): Promise<BinlogComponent> {
  const { env, log } = server.process;
  const { directory, pd, storage, history } = place;
  const serverUuid = await readServerUuid(storage, env.random);
  const isUsable = (address: string): boolean => address !== server.advertisedAddress;
  const access = { ...place, clusterId: pd.clusterId, serverUuid };
  const expected = async (): Promise<readonly string[]> => (await expectedBinlogNodes(place)).filter(isUsable);
  const others: PeerBinlogNodes = {
    log: opened.add(new RemoteLog({ ...access, isUsable, isPassive: true })),
    areExpected: async () => (await expected()).length > 0,
  };
  const forker = new ClusterForker(env, history);
  const feed = forker.guard(place.feed);
  const node = await openBinlogNode({ env, logger: log, directory, storage, feed, others, forker }, opened);
  const compared = opened.add(new RemoteComparedNodes(access, expected));
  const comparer = opened.add(await LogComparer.open({ env, logger: log, storage, node, others: compared }));
  addBinlogService(server.grpc, node, comparer);
  return { node, comparer };
}

/** Makes a binlog node known to the gateways and to garbage collection. */
export async function announceBinlog(
  server: RoleServer,
  { node, comparer }: BinlogComponent,
  cluster: ClusterConnection,
  opened: ResourceStack,
): Promise<StatusSource> {
  const { links, advertisedAddress: reachedAt } = server;
  const { storage } = cluster;
  await announceNode(storage, reachedAt, true);
  opened.add(reachedAt, (it) => announceNode(storage, it, false));
  opened.add(startGcBarrierRenewal(cluster, reachedAt, node));
  opened.add(startStatusPublisher(node, storage, links.timers));
  opened.add(startFormatUpgrade(cluster));
  comparer.start();
  const metrics = new Metrics();
  const skew = new ClockSkew(await openClusterClock(links.clock, storage), storage);
  opened.add(watchClock({ ...links, metrics, skew, sample: () => skew.sample() }));
  registerBinlogMetrics(metrics, skew, node, () => comparer.isWithholding);
  const health = async (): Promise<void> => {
    await node.status();
    await comparer.untilCompared('');
  };
  const role = { role: 'Binlog node', metrics, status: () => ({ binlog: node.written.file }), health };
  return server.registerRole({ ...role, type: 'binlog', tables: ['binlog'] }, opened);
}

async function openBinlog(assembly: Assembly): Promise<OpenedRole> {
  const { binlog: directory, store } = assembly.description.directories;
  const isLocked = directory === store && assembly.find('store') !== undefined;
  if (!isLocked) assembly.opened.add(await lockDirectory(assembly.process.env.disk, directory), (it) => it.release());
  const server = assembly.need('server');
  const place = { directory, ...(await connectCluster(assembly)) };
  const { opened } = assembly;
  const component = await openBinlogComponent(server, place, opened);
  const address = await server.listen(opened);
  assembly.status.add(reportOf(await announceBinlog(server, component, place, opened)));
  return {
    greeting: `The binary log is ready on ${addressText(address)}: replicas connect to any SQL gateway`,
    closesWithinMs: CLOSE_TIMEOUT_MS,
  };
}

export const binlogRole: Role = {
  reserveServices: (grpc) => grpc.addPlaceholderService(binlogpb.BinaryLogDefinition),
  open: openBinlog,
};
